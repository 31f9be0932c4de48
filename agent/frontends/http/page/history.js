// The history: polled for new changes, and shown as a list.
import {ask, pause, pause_until_reconnect, seen} from "./agent.js";
import {arrange, by_id, coalesced, el, set_text} from "./dom.js";
import {id_of, state} from "./state.js";
import {go_to_change, reload as reload_past} from "./time-travel.js";
import {name_in, navigate, view} from "./view.js";
import {bind_field, set_hidden} from "./widgets.js";
import {is_internal, is_trouble, kind, moment, plural, sentence, shown, status_of, why} from "./words.js";

const page = 1000;    // changes in one answer, at most
const first = 3000;   // of the newest, to begin with
const most = 20000;   // kept here
const step = 100;     // shown at once
const poll_ms = 500;

let told = () => {};    // a change has come
let limit = step;
let problem = "";
let stale = true;       // what is here is of another journal, or has a hole
const items = new Map();
const view_error = el("p", {class: "error", role: "alert"});  // moves to the change that was last clicked

export function start(on_change) {
    told = on_change;
    bind_field("history-kind", "events");
    bind_field("history-text", "find");
    by_id("history-filter").addEventListener("input", () => (limit = step));
    by_id("history-filter").addEventListener("submit", (event) => event.preventDefault());
    by_id("history-member").addEventListener("click", () => {
        navigate({about: ""});
        by_id("history-text").focus();
    });
    by_id("history-more").addEventListener("click", show_more);
    by_id("changes").addEventListener("click", (event) => {
        const seq = Number(event.target.closest("button")?.dataset.seq);
        if (!seq)
            return;
        event.target.closest("li").append(view_error);
        go_to_change(seq, {error_place: view_error});
    });
}

export function show_member(id) {
    limit = step;
    navigate({about: id, find: "", events: ""});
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
            await load_past();
            if (problem) {
                problem = "";
                draw();
            }
            await pause(poll_ms);
        } catch (error) {
            problem = error.message;
            draw();
            await pause_until_reconnect(3000);
        }
    }
}

async function catch_up() {
    const head = await ask(`v1/history?from=${state.newest}&limit=1`);
    // An agent that was started again may have another journal, with the same numbers.
    const last = state.changes.at(-1);
    if (last && (head.changes[0]?.seq !== last.seq || head.changes[0].time !== last.time)) {
        stale = true;
        reload_past();
    }
    if (head.newest < state.newest || head.oldest > state.newest + 1 || head.newest - state.newest > first)
        stale = true;
    if (!stale && head.newest === state.newest && head.oldest === state.oldest)
        return;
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
    else
        changes.forEach((change) => told(change));
    stale = false;
    forget();
    told(null);
    draw();
}

const forget = () => {
    if (state.changes.length > most)
        state.changes = state.changes.slice(-most);
};

async function show_more() {
    const here = chosen().length;
    limit += step;
    if (here < limit)
        await load_older();
    draw();
}

// Loads one page of older changes. Returns false if it added none.
export async function load_older() {
    const oldest_here = state.changes[0]?.seq ?? 0;
    if (oldest_here <= state.oldest)
        return false;
    const from = Math.max(state.oldest, oldest_here - page);
    try {
        const reply = await ask(`v1/history?from=${from}&limit=${oldest_here - from}`);
        if (state.changes[0]?.seq === oldest_here)
            state.changes = reply.changes.filter((each) => each.seq < oldest_here).concat(state.changes);
    } catch (error) {
        problem = error.message;
    }
    told(null);
    draw();
    return state.changes[0]?.seq < oldest_here;
}

// Loads the changes back to the past view, so that the timeline can show its surroundings.
export async function load_past() {
    let more = true;
    while (more && state.past?.seq < state.changes[0]?.seq && state.changes.length < most)
        more = await load_older();
}

// ---- drawing ----

export const draw = coalesced(draw_list);

const is_about = (change) => "member" in change && id_of(change, "member") === view.about;

function chosen() {
    const wanted = view.events;
    const words = view.find.toLowerCase().split(/\s+/).filter(Boolean);
    return state.changes.filter((change) => {
        if (is_internal(change) || (view.about && !is_about(change)))
            return false;
        const is_of_kind = kind(change) === wanted || (wanted === "leader" && (change.new_leader || "voter_majority" in change));
        if (wanted === "trouble" ? !is_trouble(change) : wanted && !is_of_kind)
            return false;
        const text = words.length ? `${change.member ?? ""} ${sentence(change)} ${why(change)}`.toLowerCase() : "";
        return words.every((word) => text.includes(word));
    });
}

function draw_list() {
    const some = chosen();
    by_id("history-member").hidden = !view.about;
    set_text(by_id("history-member-name"), view.about && shown(some[0]?.member ?? name_in(view.about)));
    const part = some.slice(-limit).reverse();
    const keep = new Set(part.map((each) => each.seq));
    for (const seq of [...items.keys()].filter((seq) => !keep.has(seq)))
        items.delete(seq);
    arrange(by_id("changes"), part.map(item_of));
    const rest = (state.changes[0]?.seq ?? 0) > state.oldest;
    set_hidden(by_id("history-more"), some.length <= limit && !rest,
               by_id("changes").lastElementChild?.querySelector("button") ?? by_id("history-text"));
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
