// The locks panel: each lock with its holders and waiters.
import {by_id, el, set_text} from "./dom.js";
import {LeaderListing} from "./leader-listing.js";
import {draw_expanded, Pager} from "./paging.js";
import {id_of} from "./state.js";
import {badge, member_link, placeholder, render} from "./widgets.js";
import {duration, plural, shown} from "./words.js";

/** @typedef {import("./types.js").Lock} Lock */

const initial_locks = 6;
const page_size = 50;
const initial_members = 8;

/** @type {LeaderListing<Lock>} */
const listing = new LeaderListing("locks");
let limit = initial_locks;
const pager = new Pager(initial_members);

export function start() {
    pager.start(by_id("lock-list"), draw);
    by_id("lock-more").addEventListener("click", () => {
        limit += page_size;
        draw_expanded(by_id("lock-list"), draw);
    });
}

/** @param {() => void} on_change */
export const follow = (on_change) => listing.follow(on_change);

/**
 * Returns a phrase for each lock that a member holds or waits for.
 * @param {string} id
 * @returns {string[]}
 */
export function locks_of(id) {
    const includes = (/** @type {object[]} */ entries) => entries.some((each) => id_of(each, "member") === id);
    return listing.entries().flatMap((lock) => [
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

export function draw() {
    const all = listing.entries();
    const items = all.slice(0, limit).map(lock_item);
    render(by_id("lock-list"), [items.length ? el("ul", {}, items) : placeholder(listing.empty_text("No lock is held."))]);
    set_text(by_id("lock-count"), all.length ? plural(all.length, "lock") : "");
    by_id("lock-more").hidden = all.length === items.length;
}
