// The locks panel: each lock with its holders and waiters.
import {ask, pause, seen} from "./agent.js";
import {by_id, el, set_text} from "./dom.js";
import {draw_expanded, Pager} from "./paging.js";
import {id_of, state} from "./state.js";
import {badge, member_link, placeholder, render} from "./widgets.js";
import {duration, plural, shown} from "./words.js";

/** @typedef {import("./types.js").Lock} Lock */

// The agent forwards each request to the leader, so the page polls slowly.
const poll_interval_ms = 5000;
const initial_locks = 6;
const page_size = 50;
const initial_members = 8;

/** @type {?Lock[]} */
let locks = null;
let error = "";
let limit = initial_locks;
const pager = new Pager(initial_members);

export function start() {
    pager.start(by_id("lock-list"), draw);
    by_id("lock-more").addEventListener("click", () => {
        limit += page_size;
        draw_expanded(by_id("lock-list"), draw);
    });
}

/**
 * Returns why the locks cannot be listed now, or an empty string if they can.
 * @returns {string}
 */
function unavailable_reason() {
    if (state.past)
        return "Locks are shown only in the live view.";
    if (!state.leader)
        return "Waiting for the agent.";
    if (state.leader.mode !== "quorum")
        return "Locks need voters, and this agent knows of none.";
    return state.leader.leader === null ? "Locks cannot be listed while there is no leader." : "";
}

/**
 * Polls the locks while the page is visible and live, and the cluster has an elected leader.
 * @param {() => void} on_change
 */
export async function follow(on_change) {
    for (;;) {
        await seen();
        if (unavailable_reason()) {
            locks = null;
            error = "";
            await pause(250);
            continue;
        }
        try {
            // The reply has a reason if the leader's version does not support locks.
            ({locks, reason: error = ""} = await ask("v1/locks"));
        } catch (failure) {
            locks = null;
            error = /** @type {Error} */ (failure).message;
        }
        on_change();
        await pause(poll_interval_ms);
    }
}

/** @returns {Lock[]} */
const current_locks = () => (unavailable_reason() ? [] : (locks ?? []));

/**
 * Returns a phrase for each lock that a member holds or waits for.
 * @param {string} id
 * @returns {string[]}
 */
export function locks_of(id) {
    const includes = (/** @type {object[]} */ entries) => entries.some((each) => id_of(each, "member") === id);
    return current_locks().flatMap((lock) => [
        ...(includes(lock.holders) ? [`holds ${shown(lock.name)}`] : []),
        ...(includes(lock.waiters) ? [`waits for ${shown(lock.name)}`] : []),
    ]);
}

/**
 * Returns one row of a lock's description list, or nothing if `entries` is empty.
 * @template {{member: string}} T
 * @param {string} lock_name
 * @param {string} title
 * @param {string} class_name
 * @param {T[]} entries
 * @param {(entry: T) => ?HTMLElement} detail
 * @returns {HTMLElement[]}
 */
function member_list(lock_name, title, class_name, entries, detail) {
    const {visible, button} = pager.page(`${class_name} ${lock_name}`, entries);
    const items = visible.map((entry) => el("li", {}, member_link(id_of(entry, "member"), entry.member, lock_name), detail(entry)));
    return items.length ? [el("dt", {}, title), el("dd", {}, el("ol", {class: class_name}, items), button)] : [];
}

/**
 * @param {Lock} lock
 * @returns {HTMLElement}
 */
function lock_item({name, limit: slots, holders, waiters}) {
    const held = slots > 1 ? `${holders.length} of ${slots} held` : holders.length ? "held" : "free";
    const describe = (/** @type {Lock["holders"][0]} */ holder) =>
        el("span", {class: "hint"}, holder.kept ? badge("kept") : null, holder.revoked ? badge("revoked") : null,
           typeof holder.age_ms === "number" ? ` for ${duration(holder.age_ms)},` : null, ` token ${shown(holder.token)}`);
    return el("li", {class: "item"},
              el("p", {class: "item-head"},
                 el("bdi", {class: "item-name"}, shown(name)),
                 el("span", {class: "item-count"}, waiters.length ? `${held}, ${waiters.length} waiting` : held)),
              el("dl", {class: "facts"},
                 member_list(name, "Held by", "holders", holders, describe),
                 member_list(name, "Waiting", "waiters", waiters, () => null)));
}

/** @returns {string} */
function empty_text() {
    if (unavailable_reason())
        return unavailable_reason();
    if (error)
        return `Cannot list the locks: ${shown(error)}`;
    return locks ? "No lock is held." : "Waiting for the leader.";
}

export function draw() {
    const all = current_locks();
    const items = all.slice(0, limit).map(lock_item);
    render(by_id("lock-list"), [items.length ? el("ul", {}, items) : placeholder(empty_text())]);
    set_text(by_id("lock-count"), all.length ? plural(all.length, "lock") : "");
    by_id("lock-more").hidden = all.length === items.length;
}
