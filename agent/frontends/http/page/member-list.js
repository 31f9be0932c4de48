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
 * @param {Member} member
 * @returns {string[]} The badge of the member that serves the page, or none.
 */
export const self_badge = (member) => (member.name === state.node && !member.name_base64 ? ["this agent"] : []);

/**
 * @param {Member} member
 * @returns {string[]} The badges that follow its status.
 */
export const status_badges = (member) => [...(member.drained ? ["drained"] : []), ...(member.held_out ? ["held out"] : [])];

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
 * @param {Member} member
 * @returns {string[]} Its tags in the form KEY=VALUE.
 */
const tag_texts = (member) => user_tags(member.tags).map((tag) => tag.join("="));

/**
 * @param {string} text
 * @param {string} prefix Its case is ignored.
 * @returns {boolean}
 */
const starts_with = (text, prefix) => text.toLowerCase().startsWith(prefix.toLowerCase());

/**
 * Splits the text of the search field into words. A tag, or its beginning, counts as one word even if it
 * contains spaces.
 * @param {Set<string>} all_tags
 * @returns {string[]}
 */
function search_words(all_tags) {
    const with_spaces = [...all_tags].filter((tag) => /\s/.test(tag));
    const begins_tag = (/** @type {string} */ text) => text.includes("=") && with_spaces.some((tag) => starts_with(tag, text));
    const words = [];
    let rest = view.q.trim();
    while (rest) {
        const candidates = [...rest.matchAll(/\S+/g)].map((match) => rest.slice(0, match.index + match[0].length));
        const word = candidates.findLast(begins_tag) ?? candidates[0];
        words.push(word);
        rest = rest.slice(word.length).trimStart();
    }
    return words;
}

/**
 * Returns a function that tests whether a member matches every word of the search field.
 *
 * A word of the form KEY=VALUE that is some member's tag selects that tag, as a click on it does. Otherwise it
 * selects the tags that begin with it. A word of a status or a badge must be whole.
 * @param {Member[]} members
 * @returns {(member: Member) => boolean}
 */
function search_filter(members) {
    if (!view.q.trim())
        return () => true;
    const all_tags = new Set(members.flatMap(tag_texts));
    const words = search_words(all_tags);
    const roles_of = role_finder();
    return (member) => {
        const tags = tag_texts(member);
        const labels = [member.status, ...roles_of(member), ...self_badge(member), failing_text(member), ...status_badges(member)]
            .flatMap((label) => label.toLowerCase().split(" "));
        return words.every((word) => {
            const contains_word = (/** @type {string} */ text) => text.toLowerCase().includes(word.toLowerCase());
            if ([member.name, address(member)].some(contains_word) || labels.includes(word.toLowerCase()))
                return true;
            if (!word.includes("="))
                return tags.some(contains_word);
            return all_tags.has(word) ? tags.includes(word) : tags.some((tag) => starts_with(tag, word));
        });
    };
}

/**
 * Returns the members that pass all filters.
 * @param {Member[]} members
 * @returns {Member[]}
 */
export function matching_members(members) {
    const matches_search = search_filter(members);
    return members.filter((member) => {
        if (!has_selected_status(member) || [...view.tags].some(([key, value]) => tag_value(member, key) !== value))
            return false;
        const tags = user_tags(member.tags);
        const has_extra = !state.past && extra_instances.has(`${view.service} ${id_of(member)}`);
        if (view.service && !has_extra && !tags.some(([key, value]) => is_service_tag(key, value) && key.split(".")[1] === view.service))
            return false;
        return matches_search(member);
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
