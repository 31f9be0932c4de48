// Filters, sorts and groups the members as the view specifies. Does not touch the document.
import {failing_text} from "./failing.js";
import {failures, id_of, members_shown, state} from "./state.js";
import {is_service_tag, user_tags} from "./tags.js";
import {view} from "./view.js";
import {status_of} from "./words.js";

/** @typedef {import("./types.js").Member} Member */

/**
 * A member with the values that the table shows.
 * @typedef {object} Entry
 * @property {string} id
 * @property {Member} member
 * @property {?number} trip The round-trip time in milliseconds.
 * @property {number} failures
 * @property {string} failing See failing_text().
 * @property {number} since When the member got its status, or 0 if that is unknown.
 * @property {string} addr
 * @property {[string, string][]} tags
 */

/**
 * @typedef {object} Group
 * @property {?string} value The tag's value, or null for the members that lack the tag.
 * @property {Entry[]} entries
 */

export const compare_text = new Intl.Collator("en", {numeric: true}).compare;

/**
 * @param {{addr: string, port: number}} endpoint
 * @returns {string}
 */
export const address = ({addr, port}) => `${addr.includes(":") ? `[${addr}]` : addr}:${port}`;

/**
 * Returns the estimated round-trip time in milliseconds. Returns null if it is unknown, and for a failed or
 * left member, whose last estimate would suggest that it is reachable.
 * @param {Member} member
 * @returns {?number}
 */
export function round_trip(member) {
    const gone = member.status === "failed" || member.status === "left";
    return state.past || gone ? null : (state.trips.get(id_of(member)) ?? null);
}

/**
 * Returns a function that lists a member's roles. The history records the leaders but not the voters, so a
 * past view has no voters.
 * @returns {(member: Member) => string[]}
 */
export function role_finder() {
    const [source, key] = state.past ? [state.past.leader, "name"] : [state.leader, "leader"];
    const leader = source?.[key] ? id_of(source, key) : null;
    const voters = new Set(source?.voters?.map((/** @type {object} */ voter) => id_of(voter)));
    return (member) => {
        const id = id_of(member);
        const leads = id === leader && member.status !== "failed" && member.status !== "left";
        return [...(leads ? ["leader"] : []), ...(voters.has(id) ? ["voter"] : [])];
    };
}

/**
 * Returns the tags that the table shows. The services panel presents the others.
 * @param {Member} member
 * @returns {[string, string][]}
 */
export const plain_tags = (member) => user_tags(member.tags).filter(([key, value]) => !is_service_tag(key, value));

// "SERVICE MEMBER" for the instances that have no tag. They are known only in the live view.
let extra_instances = new Set();

/** @param {import("./types.js").Instance[]} instances */
export function set_extra_instances(instances) {
    extra_instances = new Set(instances.map((each) => `${each.service} ${id_of(each, "member")}`));
}

/** @returns {boolean} */
export const has_filters = () => Boolean(view.q.trim() || view.status || view.service || view.tags.size);

/**
 * @param {Member} member
 * @param {string} key
 * @returns {?string}
 */
const tag_value = (member, key) => (Object.hasOwn(member.tags, key) ? member.tags[key] : null);

/**
 * @param {Member} member
 * @returns {boolean}
 */
function has_selected_status(member) {
    switch (view.status) {
        case "": return true;
        case "failing": return failing_text(member) !== "";
        case "drained": return member.drained;
        case "held": return Boolean(member.held_out);
        case "!alive": return member.status !== "alive";
        default: return member.status === view.status;
    }
}

/**
 * Splits the text of the search field into words. A member's tag counts as one word, even if it contains spaces.
 * @param {Member[]} members
 * @returns {string[]}
 */
function search_words(members) {
    let rest = view.q.trim();
    const tags = /\s/.test(rest) ? members.flatMap((member) => user_tags(member.tags).map((tag) => tag.join("="))) : [];
    const longest_first = [...new Set(tags)].filter((tag) => /\s/.test(tag)).sort((a, b) => b.length - a.length);
    const begins_rest = (/** @type {string} */ tag) => rest.startsWith(tag) && !rest.charAt(tag.length).trim();
    const words = [];
    while (rest) {
        const word = longest_first.find(begins_rest) ?? rest.split(/\s/, 1)[0];
        words.push(word);
        rest = rest.slice(word.length).trimStart();
    }
    return words;
}

/**
 * A word of the form KEY=VALUE must be a whole tag, as if the user had clicked that tag. A status must be
 * whole too.
 * @param {Member} member
 * @param {string[]} tags
 * @param {string} word
 * @returns {boolean}
 */
function has_word(member, tags, word) {
    const texts = [member.name, address(member), ...(word.includes("=") ? [] : tags)];
    const statuses = [member.status, ...(member.drained ? ["drained"] : [])];
    return tags.includes(word) || statuses.includes(word.toLowerCase()) ||
        texts.some((text) => text.toLowerCase().includes(word.toLowerCase()));
}

/**
 * Returns the members that pass all filters.
 * @param {Member[]} members
 * @returns {Member[]}
 */
export function matching_members(members) {
    const words = search_words(members);
    return members.filter((member) => {
        if (!has_selected_status(member) || [...view.tags].some(([key, value]) => tag_value(member, key) !== value))
            return false;
        const tags = user_tags(member.tags);
        const has_extra = !state.past && extra_instances.has(`${view.service} ${id_of(member)}`);
        if (view.service && !has_extra && !tags.some(([key, value]) => is_service_tag(key, value) && key.split(".")[1] === view.service))
            return false;
        const texts = tags.map((tag) => tag.join("="));
        return words.every((word) => has_word(member, texts, word));
    });
}

/** @type {Record<string, (a: Entry, b: Entry) => number>} */
const orders = {
    name: () => 0,
    status: (a, b) => status_of(a.member.status).rank - status_of(b.member.status).rank || Number(!a.failing) - Number(!b.failing),
    trip: (a, b) => (a.trip ?? Infinity) - (b.trip ?? Infinity),
    failures: (a, b) => b.failures - a.failures,
    since: (a, b) => b.since - a.since,
    addr: (a, b) => compare_text(a.addr, b.addr),
};

/** @returns {{key: string, descending: boolean}} */
export const sort_order = () => ({key: view.sort.replace("-", "") || "status", descending: view.sort.startsWith("-")});

/**
 * Returns the matching members in the selected order.
 * @returns {Entry[]}
 */
export function sorted_entries() {
    const {counts} = failures();
    const entries = matching_members(members_shown()).map((member) => ({
        id: id_of(member),
        member,
        trip: round_trip(member),
        failures: counts.get(id_of(member)) ?? 0,
        failing: failing_text(member),
        since: Date.parse(member.since ?? "") || 0,
        addr: address(member),
        tags: plain_tags(member),
    }));
    const {key, descending} = sort_order();
    entries.sort((a, b) => orders[key](a, b) || compare_text(a.member.name, b.member.name));
    return descending ? entries.reverse() : entries;
}

/**
 * Splits entries by the value of a tag. The members that lack it come last.
 * @param {Entry[]} entries
 * @param {string} key
 * @returns {Group[]}
 */
export function group_by_tag(entries, key) {
    /** @type {Map<?string, Group>} */
    const groups = new Map();
    for (const entry of entries) {
        const value = tag_value(entry.member, key);
        const group = groups.get(value) ?? {value, entries: []};
        group.entries.push(entry);
        groups.set(value, group);
    }
    return [...groups.values()].sort((a, b) => (a.value === null ? 1 : b.value === null ? -1 : compare_text(a.value, b.value)));
}
