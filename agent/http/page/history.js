// The history: followed as it is written, shown as a list and as a strip of time, and the way back
// to how the cluster was.
import {ask, pause, seen} from "./agent.js";
import {announce, arrange, by_id, coalesced, el, set_text, svg} from "./dom.js";
import {change_of, state} from "./state.js";
import {events, is_trouble, kind, moment, plural, sentence, shown, status_of, why} from "./words.js";

const page = 1000;    // changes in one answer, at most
const first = 3000;   // of the newest, to begin with
const most = 20000;   // kept here
const step = 100;     // shown at once

let told = () => {};    // a change has come
let moved = () => {};   // another moment is looked at
let limit = step;
let problem = "";
let wanted = null;      // the change that the slider is at, until it is shown
let stale = true;       // what is here is of another journal, or has a hole
const items = new Map();

export function start(on_change, on_move) {
    told = on_change;
    moved = on_move;
    for (const id of ["history-kind", "history-text"]) {
        by_id(id).addEventListener("input", () => {
            limit = step;
            draw();
        });
    }
    by_id("history-filter").addEventListener("submit", (event) => event.preventDefault());
    by_id("history-more").addEventListener("click", show_more);
    by_id("slider").addEventListener("input", slide);
    by_id("moment-form").addEventListener("submit", (event) => {
        event.preventDefault();
        go_to_moment(by_id("moment").value);
    });
    by_id("past-live").addEventListener("click", back);
    by_id("past-earlier").addEventListener("click", () => travel(state.past.seq - 1));
    by_id("past-later").addEventListener("click", () => travel(state.past.seq + 1));
    by_id("changes").addEventListener("click", (event) => {
        const seq = Number(event.target.closest("button")?.dataset.seq);
        if (seq)
            travel(seq);
    });
}

export function show_member(name) {
    by_id("history-text").value = name;
    by_id("history-kind").value = "";
    limit = step;
    draw();
    by_id("history-text").focus();
    by_id("history").scrollIntoView({block: "start"});
}

// ---- what is here ----

// Follows the history for as long as the page is open.
export async function follow() {
    for (;;) {
        await seen();
        try {
            await catch_up();
            problem = "";
            draw();
            await listen();
        } catch (error) {
            problem = error.message;
            draw();
            await pause(3000);
        }
    }
}

async function catch_up() {
    const head = await ask(`v1/history?from=${state.newest}&limit=1`);
    // An agent that was started again may have another journal, with the same numbers.
    const last = state.changes.at(-1);
    if (last && (head.changes[0]?.seq !== last.seq || head.changes[0].time !== last.time))
        stale = true;
    if (head.newest < state.newest || head.oldest > state.newest + 1 || head.newest - state.newest > first)
        stale = true;
    state.oldest = head.oldest;
    let from = stale ? Math.max(head.oldest, head.newest - first + 1) : state.newest + 1;
    const changes = [];
    for (let more = from <= head.newest; more;) {
        const reply = await ask(`v1/history?from=${from}&limit=${page}`);
        changes.push(...reply.changes);
        from = reply.next;
        more = reply.more && reply.changes.length > 0;
    }
    state.changes = stale ? changes : state.changes.concat(changes);
    state.newest = state.changes.at(-1)?.seq ?? head.newest;
    if (stale)
        items.clear();
    stale = false;
    forget();
    told(null);
}

const forget = () => {
    if (state.changes.length > most)
        state.changes = state.changes.slice(-most);
};

// Until the connection is gone for good, nobody looks, or a change is missing.
function listen() {
    return new Promise((resolve) => {
        const source = new EventSource(`v1/watch?from=${state.newest + 1}`);
        const end = () => {
            document.removeEventListener("visibilitychange", look);
            source.close();
            resolve(pause(500));
        };
        const look = () => document.hidden && end();
        document.addEventListener("visibilitychange", look);
        const hear = (event) => {
            const change = JSON.parse(event.data);
            if (change.seq === state.newest + 1)
                return take(change);
            stale = true;  // a gap, or another journal's number
            end();
        };
        for (const name of events)
            source.addEventListener(name, hear);
        source.addEventListener("error", end);  // by itself it would go on in a journal that may be another
    });
}

function take(change) {
    state.changes.push(change);
    state.newest = change.seq;
    forget();
    told(change);
    draw();
}

async function show_more() {
    const here = chosen().length;
    limit += step;
    const oldest_here = state.changes[0]?.seq ?? 0;
    if (here < limit && oldest_here > state.oldest) {
        const from = Math.max(state.oldest, oldest_here - page);
        try {
            const reply = await ask(`v1/history?from=${from}&limit=${oldest_here - from}`);
            if (state.changes[0]?.seq === oldest_here)
                state.changes = reply.changes.filter((each) => each.seq < oldest_here).concat(state.changes);
        } catch (error) {
            problem = error.message;
        }
    }
    draw();
}

// ---- another moment ----

let asked = 0;

// How it was after a change. Beyond the last one it is how it is.
export function travel(seq) {
    return seq > state.newest ? back() : look_at(String(seq), null);
}

async function look_at(question, time) {
    const mine = ++asked;
    wanted = time === null ? Number(question) : null;
    set_text(by_id("moment-error"), "");
    try {
        const reply = await ask(`v1/members?at=${encodeURIComponent(question)}`);
        const seq = reply.index;
        if (seq < state.oldest)
            throw new Error(`The history starts at ${moment((await ask(`v1/history?from=${state.oldest}&limit=1`)).changes[0]?.time)} UTC.`);
        const change = change_of(seq) ?? (await ask(`v1/history?from=${seq}&limit=1`)).changes.find((each) => each.seq === seq);
        if (mine !== asked)
            return;
        wanted = null;
        state.past = {seq, time: time ?? Date.parse(change?.time ?? ""), members: reply.members, change};
        announce(`Viewing the past: ${past_words()}`);
    } catch (error) {
        if (mine !== asked)
            return;
        wanted = null;
        set_text(by_id("moment-error"), shown(error.message));
    }
    draw();
    moved();
}

function back() {
    ++asked;
    wanted = null;
    if (!state.past)
        return;
    const from_banner = by_id("past").contains(document.activeElement);
    state.past = null;
    announce("Back to live");
    draw();
    moved();
    if (from_banner)
        by_id("slider").focus({preventScroll: true});
}

function go_to_moment(text) {
    const time = Date.parse(text + "Z");
    if (Number.isNaN(time))
        return set_text(by_id("moment-error"), "Enter a date and a time.");
    return look_at(new Date(time).toISOString(), time);
}

let sliding = 0;
function slide() {
    const seq = Number(by_id("slider").value);
    ++asked;
    wanted = seq;
    clearTimeout(sliding);
    sliding = setTimeout(() => (seq >= state.newest ? back() : travel(seq)), 120);
    tell_slider(seq);
}

// "2026-11-27 03:12:07 UTC, after change 41"
function past_words() {
    const {seq, time, change} = state.past;
    const when = Number.isNaN(time) ? "" : `${moment(new Date(time).toISOString())} UTC, `;
    return `${when}after change ${seq}${change ? ` (${sentence(change)})` : ""}`;
}

function tell_slider(seq) {
    const live = seq >= state.newest && !state.past;
    const change = change_of(seq);
    const words = live ? `live (latest change: ${state.newest})` : `after change ${seq}${change ? `, ${moment(change.time)} UTC: ${sentence(change)}` : ""}`;
    set_text(by_id("slider-text"), words);
    by_id("slider").setAttribute("aria-valuetext", words);
}

// ---- drawing ----

export const draw = coalesced(() => {
    draw_past();
    draw_slider();
    draw_strip();
    draw_list();
});

function draw_past() {
    by_id("past").hidden = !state.past;
    document.documentElement.toggleAttribute("data-past", !!state.past);
    if (!state.past)
        return;
    set_text(by_id("past-when"), past_words());
    by_id("past-earlier").disabled = state.past.seq <= state.oldest;
}

function draw_slider() {
    const slider = by_id("slider");
    const value = wanted ?? (state.past ? state.past.seq : state.newest);
    slider.min = Math.min(state.oldest, state.newest);
    slider.max = state.newest;
    slider.value = value;
    tell_slider(value);
}

const height = 30;
let drawn_strip = "";

function draw_strip() {
    const key = [state.oldest, state.newest, state.changes[0]?.seq, state.past?.seq].join();
    if (key === drawn_strip)
        return;
    drawn_strip = key;
    // Above the slider's knob for the same change.
    const from = state.oldest, bins = 160;
    const bin_of = (seq) => Math.round(((seq - from) * (bins - 1)) / Math.max(1, state.newest - from));
    const all = new Array(bins).fill(0), bad = new Array(bins).fill(0);
    for (const change of state.changes) {
        ++all[bin_of(change.seq)];
        bad[bin_of(change.seq)] += is_trouble(change) ? 1 : 0;
    }
    const top = Math.max(1, ...all);
    const bars = all.flatMap((count, i) => {
        const high = count && Math.max(3, (height * Math.log1p(count)) / Math.log1p(top));
        const low = high * (count ? bad[i] / count : 0);
        return count ? [svg("rect", {x: i + 0.1, y: height - high, width: 0.8, height: high, class: "bar"}),
                        bad[i] ? svg("rect", {x: i + 0.1, y: height - Math.max(3, low), width: 0.8, height: Math.max(3, low), class: "bar bad"}) : null] : [];
    });
    const unread = bin_of(state.changes[0]?.seq ?? from);
    by_id("strip").replaceChildren(
        svg("svg", {viewBox: `0 0 ${bins} ${height}`, preserveAspectRatio: "none", "aria-hidden": "true"},
            unread > 0 ? svg("rect", {x: 0, y: 0, width: unread, height, class: "unread"}) : null, bars,
            state.past ? svg("rect", {x: bin_of(state.past.seq), y: 0, width: 0.6, height, class: "cursor"}) : null),
        el("p", {class: "axis", "aria-hidden": "true"}, el("span", {}, state.changes.length ? moment(state.changes[0].time) : ""),
           el("span", {}, state.changes.length ? moment(state.changes.at(-1).time) : "")));
}

function chosen() {
    const wanted = by_id("history-kind").value;
    const words = by_id("history-text").value.toLowerCase().split(/\s+/).filter(Boolean);
    return state.changes.filter((change) => {
        if (wanted === "trouble" ? !is_trouble(change) : wanted && kind(change) !== wanted)
            return false;
        const text = words.length ? `${change.member ?? ""} ${sentence(change)} ${why(change)}`.toLowerCase() : "";
        return words.every((word) => text.includes(word));
    });
}

function draw_list() {
    const some = chosen();
    const part = some.slice(-limit).reverse();
    const keep = new Set(part.map((each) => each.seq));
    for (const seq of [...items.keys()].filter((seq) => !keep.has(seq)))
        items.delete(seq);
    arrange(by_id("changes"), part.map(item_of));
    const rest = (state.changes[0]?.seq ?? 0) > state.oldest;
    by_id("history-more").hidden = some.length <= limit && !rest;
    set_text(by_id("history-count"), problem ? `Cannot read the history: ${shown(problem)}`
        : `${plural(some.length, "change")}${rest ? " in the history loaded so far" : ""}${some.length > part.length ? `, showing the newest ${part.length}` : ""}`);
}

function item_of(change) {
    let item = items.get(change.seq);
    if (!item) {
        item = new_item(change);
        items.set(change.seq, item);
    }
    if (state.past?.seq === change.seq)
        item.setAttribute("aria-current", "true");
    else
        item.removeAttribute("aria-current");
    return item;
}

function new_item(change) {
    const reason = why(change);
    const sign = change.to ? status_of(change.to).sign : is_trouble(change) ? "!" : "·";
    return el("li", {"data-trouble": is_trouble(change)},
              el("time", {datetime: change.time}, moment(change.time)),
              el("span", {class: "sign", "aria-hidden": "true"}, sign),
              el("span", {class: "what"}, el("bdi", {}, sentence(change)), reason ? el("span", {class: "hint"}, ": ", el("bdi", {}, reason)) : null),
              el("button", {type: "button", class: "view", "data-seq": change.seq, "aria-label": `View ${change.seq}: the cluster after this change`}, `View ${change.seq}`));
}
