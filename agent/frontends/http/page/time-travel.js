// Shows the cluster as it was at a past time. Sets `state.past` to match the view's `at`.
import {ask, now, on_reconnect, pause_until_reconnect, seen} from "./agent.js";
import {announce, by_id, set_text} from "./dom.js";
import {state} from "./state.js";
import {parse_time} from "./time-spec.js";
import {navigate, view} from "./view.js";
import {is_internal, moment, sentence, shown} from "./words.js";

/**
 * How the user has asked for a view.
 * @typedef {object} Action
 * @property {string} [gesture] See navigate().
 * @property {HTMLElement} [error_place] Where an error appears. By default, that is above the timeline.
 */

const retry_ms = 2000;
const starting_note = "This agent was starting, and had not reached its cluster yet. It did not know which of the other members were alive.";

let on_move = () => {};
let loaded_at = "";     // the `at` that `state.past` belongs to
let requested_at = "";  // the view's `at` when sync() last ran
let last_request = 0;   // replies to earlier requests are ignored
/**
 * The change that is being loaded. Further steps start from it.
 * @type {?number}
 */
let pending_seq = null;
/** @type {?{place: HTMLElement, is_final: boolean}} */
let shown_error = null;

/** @param {() => void} listener Called after `state.past` has changed. */
export function start(listener) {
    on_move = listener;
    on_reconnect(() => shown_error?.is_final || clear_error());
    by_id("past-live").addEventListener("click", () => go_live());
    by_id("past-earlier").addEventListener("click", () => step(-1, {error_place: by_id("past-error")}));
    by_id("past-later").addEventListener("click", () => step(1, {error_place: by_id("past-error")}));
    by_id("moment-form").addEventListener("submit", (/** @type {Event} */ event) => {
        event.preventDefault();
        const time = Date.parse(`${/** @type {HTMLInputElement} */ (by_id("moment")).value}Z`);
        if (Number.isNaN(time))
            show_error("Enter a date and a time.", true);
        else
            go_to(timestamp(time));
    });
}

function clear_error() {
    if (shown_error)
        set_text(shown_error.place, "");
    shown_error = null;
}

/**
 * @param {string} text
 * @param {boolean} is_final False if the error goes when the agent responds again.
 * @param {HTMLElement} [place]
 */
function show_error(text, is_final, place = by_id("moment-error")) {
    clear_error();
    shown_error = {place, is_final};
    set_text(place, shown(text));
}

/**
 * @param {number} time
 * @returns {string}
 */
const timestamp = (time) => new Date(time).toISOString().replace(".000Z", "Z");

/**
 * Returns an error for a time that cannot be shown. Like the agent's own refusals, it is not retried.
 * @param {string} message
 * @returns {Error}
 */
const refusal = (message) => Object.assign(new Error(message), {refused: true});

/**
 * Fetches a change. The loaded history is not used, because it may belong to a previous journal.
 * @param {number | string} seq
 * @returns {Promise<import("./types.js").Change | undefined>} Undefined if the change has not happened yet.
 */
async function fetch_change(seq) {
    const [change] = (await ask(`v1/history?from=${seq}&limit=1`)).changes;
    if (change?.seq > Number(seq))
        throw refusal(`The history starts at ${moment(change.time)} UTC.`);
    return change;
}

/**
 * Fetches the members after a change. A new journal reuses the numbers, so the result's `at` also has the
 * change's time.
 * @param {string} seq
 * @param {string} [recorded] The time that the change must have.
 * @returns {Promise<object>} A value for `state.past`.
 */
async function fetch_at_change(seq, recorded) {
    const change = await fetch_change(seq);
    if (recorded && change?.time !== recorded)
        throw refusal("That change belongs to a different history. The agent has a new journal, or the URL is from another agent.");
    if (!change)
        throw refusal("The history has no such change.");
    const {members, leader, starting} = await ask(`v1/members?at=${seq}`);
    return {at: `${change.seq}@${change.time}`, seq: change.seq, time: Date.parse(change.time), members, leader, starting, change};
}

/**
 * Fetches the members at any time that the agent can parse. The result's `at` is a timestamp with a zone.
 * @param {string} at
 * @returns {Promise<object>} A value for `state.past`.
 */
async function fetch_at_time(at) {
    // This request validates `at`. Its response also sets now() to the agent's clock.
    const reply = await ask(`v1/members?at=${encodeURIComponent(at)}`).catch((error) => {
        if (!error.refused)
            throw error;
        return {refusal: refusal(error.message.replace("parameter 'at': ", ""))};
    });
    const time = parse_time(at, now());
    if (time > now() + 5000)
        throw refusal("That time is in the future.");
    if (reply.refusal)
        throw reply.refusal;
    const {index: seq, members, leader, downtime, starting} = reply;
    if (!Number.isNaN(time) && !/^\d{4}-\d\d-\d\dT.*(Z|[+-]\d\d:\d\d)$/.test(at))
        return fetch_at_time(timestamp(time));
    const change = await fetch_change(seq);
    if (!change)
        throw refusal("The history has no such change.");
    return {at, is_time: true, seq, time: Number.isNaN(time) ? Date.parse(change.time) : time, members, leader, downtime, starting, change};
}

/**
 * @param {string} at The view's `at`.
 * @returns {Promise<object>} A value for `state.past`. Its `at` is the form to put in the URL.
 */
function fetch_past(at) {
    const [, seq, recorded] = /^(\d+)(?:@(.+))?$/.exec(at) ?? [];
    return seq ? fetch_at_change(seq, recorded) : fetch_at_time(at);
}

/** @param {?object} past */
function set_past(past) {
    const banner_had_focus = by_id("past").contains(document.activeElement);
    loaded_at = past?.at ?? "";
    state.past = past;
    by_id("past").hidden = !past;
    document.documentElement.toggleAttribute("data-past", Boolean(past));
    announce(past ? `Viewing the past: ${describe_past()}` : "Back to live");
    if (!past && banner_had_focus)
        by_id("slider").focus({preventScroll: true});
    on_move();
}

/**
 * Shows a past view and then puts it in the URL. After an error the page stays where it was.
 * @param {string} at
 * @param {Action} [action]
 */
async function go_to(at, {gesture = "", error_place = by_id("moment-error")} = {}) {
    const request = ++last_request;
    pending_seq = /^\d+$/.test(at) ? Number(at) : null;
    clear_error();
    try {
        const past = await fetch_past(at);
        if (request !== last_request)
            return;
        set_past(past);
        navigate({at: loaded_at}, {gesture});
    } catch (failure) {
        if (request !== last_request)
            return;
        const error = /** @type {Error & {refused?: boolean}} */ (failure);
        show_error(`Cannot show the past: ${error.message}`, Boolean(error.refused), error_place);
        error_place.scrollIntoView({block: "nearest"});
    }
    pending_seq = null;
}

/** Loads the time that the URL names, if it changed. Call it after each change of the view. */
export async function sync() {
    if (view.at === requested_at)
        return;
    const at = (requested_at = view.at);
    const request = ++last_request;
    pending_seq = null;
    if (at === loaded_at)
        return;
    try {
        const past = at ? await fetch_past(at) : null;
        if (request !== last_request)
            return;
        clear_error();
        set_past(past);
        navigate({at: loaded_at}, {replace: true});
    } catch (failure) {
        if (request !== last_request)
            return;
        const error = /** @type {Error & {refused?: boolean}} */ (failure);
        show_error(`Cannot show the cluster at ${at}: ${error.message}`, Boolean(error.refused));
        requested_at = loaded_at;
        if (error.refused)
            return navigate({at: loaded_at}, {replace: true});
        await pause_until_reconnect(retry_ms).then(seen);
        if (request === last_request)
            sync();
    }
}

/** Discards the past view and loads it again. Call it when the agent may have a new journal. */
export function reload() {
    if (!state.past)
        return;
    set_past(null);
    requested_at = "";
    sync();
}

/** @param {Action} [action] */
export function go_live({gesture = ""} = {}) {
    ++last_request;
    pending_seq = null;
    clear_error();
    navigate({at: ""}, {gesture});
}

/**
 * Shows the cluster after a change. A change that has not happened yet selects the live view.
 * @param {number} seq
 * @param {Action} [action]
 */
export function go_to_change(seq, action = {}) {
    if (seq > state.newest)
        go_live(action);
    else
        go_to(String(Math.max(seq, state.oldest)), action);
}

/**
 * Shows the cluster at a point of the timeline. A point before the loaded history selects its first change.
 * @param {number} time
 * @param {Action} [action]
 */
export function go_to_time(time, action = {}) {
    const first = state.changes[0];
    const has_older = first?.seq > state.oldest;
    if (first && !has_older && time <= Date.parse(first.time) + 1)
        go_to_change(first.seq, action);
    else
        go_to(timestamp(Math.round(time)), action);
}

/**
 * Moves to the previous or the next change that the history lists. In a view of a time, the previous one is
 * the change that the banner names.
 * @param {number} direction -1 or 1.
 * @param {Action} [action]
 */
export function step(direction, action = {}) {
    if (direction < 0 && pending_seq === null && state.past?.is_time) {
        go_to_change(state.past.seq, action);
        return;
    }
    const unlisted = new Set(state.changes.filter(is_internal).map((change) => change.seq));
    let seq = (pending_seq ?? state.past?.seq ?? state.newest + 1) + direction;
    while (unlisted.has(seq))
        seq += direction;
    go_to_change(seq, action);
}

/**
 * Returns a text such as "2026-11-27 03:12:07 UTC, after change 41 (web-1 failed)". Requires a past view.
 * @returns {string}
 */
export function describe_past() {
    const {seq, time, change} = state.past;
    return `${moment(timestamp(time))} UTC, after change ${seq} (${sentence(change)})`;
}

/**
 * @param {{from: string, until: string, exact: boolean}} downtime
 * @returns {string}
 */
function describe_downtime({from, until, exact}) {
    const period = `between ${moment(from)} and ${moment(until)} UTC`;
    return `${exact ? `This agent was not running ${period}` : `This agent may not have been running: it went down ${period}`}. ` +
        "The page shows what it last knew before that.";
}

export function draw() {
    if (!state.past)
        return;
    set_text(by_id("past-downtime"), state.past.downtime ? describe_downtime(state.past.downtime) : "");
    set_text(by_id("past-starting"), state.past.starting ? starting_note : "");
    set_text(by_id("past-when"), describe_past());
    // A button with the attribute `disabled` would lose the focus. A step before the first change stays there.
    by_id("past-earlier").setAttribute("aria-disabled", String(state.past.seq - (state.past.is_time ? 0 : 1) < state.oldest));
}
