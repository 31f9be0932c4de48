// Finds out which members a ring-changed event added, removed or modified.
//
// The event contains only the ring's old and new fingerprints. The agent can rebuild a ring from
// its history, but the result may differ from the ring that was in use, for example while a change
// was pending. A rebuilt ring is therefore used only if its fingerprint matches the event's.
import {ask, seen} from "./agent.js";
import {id_of, state} from "./state.js";

const max_events = 20;  // each event costs the agent a few ring computations
const max_names = 5;
const max_cached_rings = 4;

const attempts = new WeakMap();  // event -> whether a leave had followed it at the last attempt
const cache = new Map();  // "fingerprint ring" -> members, oldest first
let running = false;

// A ring drops a member when it starts to leave, but the history records only the end of the leave.
const next_leave = (change) => state.changes.find((each) => each.seq > change.seq && each.event === "member-leave");

// Returns the members of the ring with this fingerprint, which came into use at the change `origin`.
// Returns null if that ring cannot be rebuilt.
async function members_of(ring, fingerprint, origin) {
    const key = `${fingerprint} ${ring}`;
    for (const change of [origin, origin && next_leave(origin)]) {
        if (cache.has(key) || !change || change.seq < state.oldest)
            continue;
        await seen();
        const reply = await ask(`v1/ring?${new URLSearchParams({ring, at: change.seq})}`);
        if (reply.fingerprint !== fingerprint)
            continue;
        if (cache.size >= max_cached_rings)
            cache.delete(cache.keys().next().value);
        cache.set(key, reply.members);
    }
    return cache.get(key) ?? null;
}

function names(members) {
    const listed = members.slice(0, max_names).map((member) => member.name).join(", ");
    return members.length > max_names ? `${listed} and ${members.length - max_names} more` : listed;
}

// Returns a text such as "web-6 added; web-5 removed". A member with weight 0 owns no keys, so it
// counts as absent.
function describe(members_before, members_after) {
    const owners = (members) => new Map(members.filter((each) => each.weight > 0).map((each) => [id_of(each), each]));
    const before = owners(members_before);
    const after = owners(members_after);
    const missing = (from, other) => [...from.values()].filter((each) => !other.has(id_of(each)));
    const modified = (field) =>
        [...after.values()].filter((each) => before.has(id_of(each)) && before.get(id_of(each))[field] !== each[field]);
    return [
        [missing(after, before), "added"],
        [missing(before, after), "removed"],
        [modified("weight"), "changed weight"],
        [modified("zone"), "changed zone"],
    ].filter(([members]) => members.length).map(([members, verb]) => `${names(members)} ${verb}`).join("; ");
}

// Returns an empty string if either ring cannot be rebuilt.
async function difference(change) {
    // The old ring dates from the previous change of this ring. If there is none, it may be the empty
    // ring that the agent started with.
    const earlier = state.changes.filter((each) => each.seq < change.seq);
    const origin = earlier.findLast((each) => each.event === "ring-changed" && each.ring === change.ring) ??
                   earlier.findLast((each) => each.event === "start");
    const before = await members_of(change.ring, change.before, origin);
    const after = before && await members_of(change.ring, change.after, change);
    return after ? describe(before, after) : "";
}

function next_event() {
    return state.changes.filter((each) => each.event === "ring-changed" && !each.ring_base64)
        .slice(-max_events).find((each) => !each.difference && attempts.get(each) !== Boolean(next_leave(each)));
}

// Sets `difference` on the newest ring-changed events in state.changes, and calls `on_described` for
// each. Sends one request at a time. An event that could not be described is tried once more after
// the next leave. Call when a ring change or a leave has arrived.
export async function describe_ring_changes(on_described) {
    if (running)
        return;
    running = true;
    for (let change = next_event(); change; change = next_event()) {
        attempts.set(change, Boolean(next_leave(change)));
        change.difference = await difference(change).catch(() => "");
        if (change.difference)
            on_described(change);
    }
    running = false;
}
