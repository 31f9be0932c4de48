// The agent, as the page asks it: only by the paths that serve this page.

// How far this browser's clock is behind the agent's: times are told by the agent's.
let offset = 0;
const seconds_of_doubt = 2;
export const now = () => Date.now() + offset;

function note_time(response) {
    const said = Date.parse(response.headers.get("Date") ?? "");
    const behind = said - Date.now();
    if (!Number.isNaN(said))
        offset = Math.abs(behind) > seconds_of_doubt * 1000 ? behind : 0;
}

const tick_ms = 100;

// What it answers; an Error in its own words. `aborted` ends it early.
export async function ask(path, {patience = 10, aborted = null} = {}) {
    // The timeout counts ticks instead of the clock's time. A browser that is short of CPU misses ticks, so its
    // own delay does not pass for the agent's.
    const timeout = new AbortController();
    let ticks_left = (patience * 1000) / tick_ms;
    const timer = setInterval(() => --ticks_left <= 0 && timeout.abort(), tick_ms);
    try {
        return await fetch_json(path, AbortSignal.any(aborted ? [timeout.signal, aborted] : [timeout.signal]));
    } finally {
        clearInterval(timer);
    }
}

async function fetch_json(path, signal) {
    const unreachable = () => {
        throw Object.assign(new Error("the agent does not respond"), {unreachable: true});
    };
    const response = await fetch(path, {signal, cache: "no-store"}).catch(unreachable);
    note_time(response);
    // A proxy in front of a stopped agent does not respond in JSON.
    const body = await response.json().catch(unreachable);
    if (!response.ok) {
        const error = new Error(body.error ?? `the agent returned HTTP status ${response.status}`);
        error.refused = response.status < 500;
        throw error;
    }
    return body;
}

// A peer's name in an address. What is not UTF-8 goes by its bytes.
export function escaped(name, base64) {
    if (!base64)
        return encodeURIComponent(name);
    return [...atob(base64)].map((c) => "%" + c.charCodeAt(0).toString(16).padStart(2, "0")).join("");
}

export const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

const connection = new EventTarget();
// Call when the agent responds again after a failure.
export const reconnected = () => connection.dispatchEvent(new Event("reconnect"));
export const on_reconnect = (listener, options = {}) => connection.addEventListener("reconnect", listener, options);

// Like pause(), but ends early when the agent responds again, so that no error outlasts the outage.
export function pause_until_reconnect(ms) {
    const waiting = new AbortController();
    return new Promise((resolve) => {
        on_reconnect(resolve, {signal: waiting.signal});
        setTimeout(resolve, ms);
    }).then(() => waiting.abort());
}

// While nobody looks at it the page asks for nothing: a browser has few connections for one agent,
// and other windows may need them.
export function seen() {
    return document.hidden
        ? new Promise((resolve) => {
              document.addEventListener("visibilitychange", resolve, {once: true});
          }).then(seen)
        : Promise.resolve();
}

// Aborted as soon as nobody looks any more.
export function while_seen() {
    const controller = new AbortController();
    document.addEventListener("visibilitychange", () => document.hidden && controller.abort(), {
        signal: controller.signal,
    });
    return controller;
}
