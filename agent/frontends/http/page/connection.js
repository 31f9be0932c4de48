// Whether what the page shows is current: the header's status, the warning and the title of the tab.
import {now, reconnected} from "./agent.js";
import {by_id, set_text} from "./dom.js";
import {state} from "./state.js";
import {moment, shown} from "./words.js";

// The page is live only when each of these has been read since the last failure or pause.
const sources = ["members", "leader"];

let awaited = new Set(sources);
let answered_at = 0;  // by the agent's clock
let problem = "";     // why the agent has refused a request
let interruption = new AbortController();
let on_change = () => {};

/** @param {() => void} listener Called when the page becomes live or stale. */
export function start(listener) {
    on_change = listener;
    document.addEventListener("visibilitychange", () => {
        awaited = new Set(sources);
        on_change();
    });
    // The banners cover the top of the window, so scrolling to an element must leave room for them.
    // The Content-Security-Policy forbids inline styles.
    const sheet = new CSSStyleSheet();
    document.adoptedStyleSheets = [sheet];
    new ResizeObserver(() => sheet.replaceSync(`:root { --banners: ${by_id("banners").offsetHeight}px; }`)).observe(by_id("banners"));
}

/**
 * Returns a signal that is aborted when the connection is lost. A long poll would not notice that for a long time.
 * @returns {AbortSignal}
 */
export const while_connected = () => interruption.signal;

/**
 * @param {string} source
 * @returns {boolean} True if what the page has from this source may be out of date.
 */
export const is_awaited = (source) => awaited.has(source);

/** @param {string} source */
export function note_reply(source) {
    const was_awaited = awaited.delete(source);
    if (awaited.size > 0)
        return;
    answered_at = now();
    if (state.stale_since !== null) {
        state.stale_since = null;
        reconnected();
    }
    if (was_awaited)
        on_change();
}

/**
 * @param {string} source
 * @param {Error & {unreachable?: boolean}} error
 */
export function note_failure(source, error) {
    problem = error.unreachable ? "" : error.message;
    awaited.add(source);
    if (state.stale_since === null) {
        state.stale_since = answered_at;
        awaited = new Set(sources);
        interruption.abort();
        interruption = new AbortController();
    }
    on_change();
}

/** @returns {[string, string]} The header's state and text. */
function status() {
    if (state.stale_since !== null)
        return ["lost", "✕ Not connected"];
    if (awaited.size > 0)
        return ["wait", "Connecting"];
    return state.past ? ["past", "Connected"] : ["live", "✓ Live"];
}

/** @returns {string} */
function warning() {
    const since = state.stale_since ? ` since ${moment(new Date(state.stale_since).toISOString())} UTC` : "";
    return `✕ No ${problem ? "data" : "response"} from the agent${since}${problem ? `: ${shown(problem)}` : ""}. ` +
        `${state.stale_since ? "This page is out of date. " : ""}Retrying.`;
}

/**
 * Returns the words that precede the name in the title of the tab.
 * @returns {string[]}
 */
function title_notes() {
    if (state.stale_since !== null)
        return ["NO RESPONSE"];
    // A hidden page sends no requests, so its counts would be out of date.
    if (document.hidden && !state.past)
        return ["paused"];
    const members = state.past?.members ?? state.members;
    const [trouble] = ["failed", "suspect"].flatMap((name) => {
        const count = members.filter((member) => member.status === name).length;
        return count ? [`${count} ${name}`] : [];
    });
    return [...(state.past ? ["PAST"] : []), ...(trouble ? [trouble] : [])];
}

export function draw() {
    const [name, text] = status();
    by_id("connection").dataset.state = name;
    set_text(by_id("connection"), text);
    by_id("stale").hidden = name !== "lost";
    set_text(by_id("stale"), name === "lost" ? warning() : "");
    document.documentElement.toggleAttribute("data-stale", name === "lost" || Boolean(state.past?.downtime));
    document.title = [...title_notes(), `muster${state.node ? ` on ${shown(state.node)}` : ""}`].join(", ");
}
