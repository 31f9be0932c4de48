// What the page knows, and questions about it. One object, written by main.js, connection.js, history.js and time-travel.js.
import {now} from "./agent.js";

export const state = {
    node: "",           // who is asked
    members: [],        // as they are now
    index: null,        // of that member list
    known: false,       // they have been told once
    past: null,         // what is looked at instead: {at, is_time, seq, time, members, leader, downtime, starting}, and ring once it has come
    stale_since: null,  // while the agent does not respond: when it last did, or 0
    trips: new Map(),   // id -> milliseconds, from this agent
    places: new Map(),  // id -> [x, y] on the map, in milliseconds
    leader: null,       // with heard_at: performance.now()
    ring: null,         // the same
    changes: [],        // the newest of the history, without a hole, in order
    oldest: 1,          // that the agent still has
    newest: 0,
};

// Names may differ only in bytes that no text can show.
export const id_of = (record, key = "name") =>
    record[`${key}_base64`] !== undefined ? `bytes ${record[`${key}_base64`]}` : `text ${record[key]}`;

export const is_of_member = (change) => change.event.startsWith("member-") && "member" in change;

export const members_shown = () => (state.past ? state.past.members : state.members);
export const ring_shown = () => (state.past ? state.past.ring : state.ring);

// The latest time of which the page knows. It stands still while the agent does not respond.
export const present = () => state.stale_since || now();
// The time that the members are from. Durations end there.
export const time_shown = () => (state.past?.downtime ? Date.parse(state.past.downtime.from) : state.past?.time ?? present());
// Milliseconds since `reply` arrived, for what counts down between two replies.
export const age_of = (reply) => (state.stale_since === null ? performance.now() - reply.heard_at : 0);

const day = 24 * 3600 * 1000;

// How often each has failed in the 24 hours before the moment that is looked at. `whole`: the
// changes that are here reach so far.
export function failures() {
    const key = [state.newest, state.changes.length, state.past?.seq, Math.floor(now() / 10000)].join();
    if (counted?.key !== key)
        counted = {key, ...count_failures()};
    return counted;
}

let counted = null;
function count_failures() {
    const counts = new Map();
    const since = time_shown() - day;
    let first = state.past ? state.changes.findLastIndex((change) => change.seq <= state.past.seq) + 1 : state.changes.length;
    while (first > 0 && Date.parse(state.changes[first - 1].time) >= since) {
        const change = state.changes[--first];
        if (change.event === "member-failed")
            counts.set(id_of(change, "member"), (counts.get(id_of(change, "member")) ?? 0) + 1);
    }
    const whole = first > 0 || state.changes.length === 0 || state.changes[0].seq <= state.oldest;
    return {counts, whole};
}

// The last change of a kind up to the moment that is looked at; undefined: it is not among those here.
function last_change(wanted) {
    const end = state.past?.seq ?? Infinity;
    return state.changes.findLast((change) => change.seq <= end && wanted(change));
}

// The change by which a member came to be suspected. Undefined: it is not suspected, or that change is not loaded.
export function suspicion_of(member) {
    if (member.status !== "suspect")
        return undefined;
    const id = id_of(member);
    const change = last_change((each) => is_of_member(each) && id_of(each, "member") === id);
    return change?.event === "member-suspect" ? change : undefined;
}
