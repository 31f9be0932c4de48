// Turns the history into the timeline's lanes. Pure.
import {id_of, is_of_member} from "./state.js";
import {is_drained} from "./tags.js";
import {is_internal, is_trouble} from "./words.js";

/** @typedef {import("./types.js").Change} Change */
/** @typedef {import("./types.js").Member} Member */
/** @typedef {import("./time-axis.js").Period} Period */

/**
 * A time during which a member had one status. "drained" counts as a status here.
 * @typedef {{status: string, start: number, end: number}} Span
 */

/** @typedef {"failed" | "problem" | "left" | "changed" | "joined"} MarkKind */
/**
 * `since` is when the change took effect, which may be before it was recorded.
 * @typedef {{change: Change, time: number, since: number, kind: MarkKind}} Mark
 */

/**
 * @typedef {object} Lane
 * @property {string} id The member's ID.
 * @property {string} name
 * @property {Mark[]} marks One for each change, in order.
 * @property {boolean} was_down True if the member was failed when the period began.
 * @property {number} rank Lanes with a lower rank are more important.
 */

/** @type {Record<MarkKind, number>} */
const ranks = {failed: 0, problem: 1, left: 2, changed: 3, joined: 4};

/**
 * @param {Change} change
 * @returns {MarkKind}
 */
function kind_of(change) {
    if (change.event === "member-failed")
        return "failed";
    // The other reasons for service-down repeat a member event, such as a drain.
    if (is_trouble(change) || (change.event === "service-down" && change.reason === "down" && !change.drained))
        return "problem";
    if (change.event === "member-leave" || change.event === "member-reap")
        return "left";
    return ["member-join", "member-cleared", "service-up", "start"].includes(change.event) ? "joined" : "changed";
}

/**
 * Returns the IDs and names of the members that were failed at `time`.
 * @param {Change[]} changes
 * @param {Member[]} members The current ones. They cover the failures that precede the loaded changes.
 * @param {number} time
 * @returns {[string, string][]}
 */
function down_at(changes, members, time) {
    const last_events = new Map(changes.filter((change) => is_of_member(change) && Date.parse(change.time) < time)
        .map((change) => [id_of(change, "member"), change]));
    return [
        ...[...last_events].filter(([, change]) => change.to === "failed").map(([id, change]) => [id, change.member]),
        ...members.filter((member) => member.status === "failed" && Date.parse(member.since ?? "") < time).map((member) => [id_of(member), member.name]),
    ];
}

/**
 * Sorts the period's changes into one lane for each member, and a list of those about the whole cluster.
 * A member that was down throughout has a lane too. Members that failed come first, and members that only
 * joined come last.
 * @param {Change[]} changes
 * @param {Member[]} members
 * @param {Period} period
 * @returns {{cluster: Mark[], lanes: Lane[]}}
 */
export function build_lanes(changes, members, period) {
    /** @type {Mark[]} */
    const cluster = [];
    /** @type {Map<string, Lane>} */
    const lanes = new Map(down_at(changes, members, period.start).map(([id, name]) => [id, {id, name, marks: [], was_down: true, rank: ranks.failed}]));
    let started = null;
    for (const change of changes) {
        const time = Date.parse(change.time);
        started = change.event === "start" ? time : started;
        // A restarted agent lists a member that it cannot reach as failed from the start.
        const is_unreached = change.event === "member-failed" && change.cause?.kind === "restart";
        const mark = {change, time, since: is_unreached ? (started ?? time) : time, kind: kind_of(change)};
        if (is_internal(change) || mark.time < period.start || mark.time > period.end)
            continue;
        if (change.member === undefined || change.event === "start") {
            cluster.push(mark);
            continue;
        }
        const id = id_of(change, "member");
        const lane = lanes.get(id) ?? {id, name: change.member, marks: [], was_down: false, rank: Infinity};
        lane.marks.push(mark);
        lane.rank = Math.min(lane.rank, ranks[mark.kind]);
        lanes.set(id, lane);
    }
    const latest = (/** @type {Lane} */ lane) => lane.marks.findLast((mark) => ranks[mark.kind] === lane.rank)?.change.seq ?? 0;
    return {cluster, lanes: [...lanes.values()].sort((a, b) => a.rank - b.rank || latest(b) - latest(a))};
}

/**
 * Returns `members`, followed by each other member in `changes` as its last member event describes it.
 * A reaped member keeps the status that it had before.
 * @param {Member[]} members
 * @param {Change[]} changes
 * @returns {Member[]}
 */
export function with_absent_members(members, changes) {
    const last_events = new Map(changes.filter(is_of_member).map((change) => [id_of(change, "member"), change]));
    for (const member of members)
        last_events.delete(id_of(member));
    const absent = [...last_events.values()].map(({member: name = "", member_base64, addr = "", port = 0, from, to, tags = {}}) => {
        const status = (to === "none" ? from : to) ?? "none";
        return {name, name_base64: member_base64, addr, port, status, tags, since: null, drained: is_drained(tags), held_out: null};
    });
    return [...members, ...absent];
}

/**
 * Returns the statuses that a member had during the period. The time in which it was not a member has no span.
 * @param {Lane} lane
 * @param {Period} period
 * @returns {Span[]}
 */
export function spans_of(lane, period) {
    const events = lane.marks.filter((mark) => is_of_member(mark.change));
    if (events.length === 0)
        return lane.was_down ? [{status: "failed", start: period.start, end: period.end}] : [];
    const status = (/** @type {string | undefined} */ name, /** @type {Change["tags"]} */ tags) =>
        (name === "alive" && is_drained(tags) ? "drained" : (name ?? "none"));
    const {from, tags, tags_before} = events[0].change;
    const spans = [{status: status(from, tags_before ?? tags), start: period.start, end: period.end}];
    for (const {change, since} of events) {
        const last = spans[spans.length - 1];
        const next = status(change.to, change.tags);
        if (next !== last.status) {
            // The agent's clock may have been set back between two changes.
            last.end = Math.max(last.start, since);
            spans.push({status: next, start: last.end, end: period.end});
        }
    }
    return spans.filter((span) => span.status !== "none");
}

/**
 * Returns the parts of `spans` that are outside all `gaps`.
 * @param {Span[]} spans
 * @param {{start: number, end: number}[]} gaps
 * @returns {Span[]}
 */
export function without_gaps(spans, gaps) {
    return gaps.reduce((parts, gap) => parts
        .flatMap((span) => [{...span, end: Math.min(span.end, gap.start)}, {...span, start: Math.max(span.start, gap.end)}])
        .filter((span) => span.start < span.end), spans);
}

/**
 * Merges marks that would overlap. The most important one represents them, or else the last one.
 * @param {Mark[]} marks
 * @param {number} min_gap In milliseconds.
 * @returns {(Mark & {count: number})[]}
 */
export function merge_marks(marks, min_gap) {
    /** @type {(Mark & {count: number})[]} */
    const merged = [];
    let group_start = -Infinity;
    for (const mark of marks.toSorted((a, b) => a.time - b.time)) {
        if (mark.time - group_start >= min_gap) {
            group_start = mark.time;
            merged.push({...mark, count: 1});
            continue;
        }
        const last = merged[merged.length - 1];
        Object.assign(last, ranks[mark.kind] <= ranks[last.kind] ? mark : {}, {count: last.count + 1});
    }
    return merged;
}
