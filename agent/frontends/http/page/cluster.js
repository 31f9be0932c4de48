// The summary, the suspicions and the leader: small, and drawn anew.
import {by_id, el, set_text} from "./dom.js";
import * as services from "./services.js";
import {age_of, members_shown, ring_shown, state, suspicion_of, time_shown} from "./state.js";
import {by_whom, duration, plural, shown, status_of, statuses, why} from "./words.js";

// ---- the summary ----

const tiles = new Map();

function tile(key, title) {
    if (!tiles.has(key)) {
        const parts = {value: el("dd", {class: "value"}), frame: el("div", {class: "tile"})};
        parts.frame.append(el("dt", {}, title), parts.value);
        by_id("summary").append(parts.frame);
        tiles.set(key, parts);
    }
    return tiles.get(key);
}

function put(key, title, text, mood = "") {
    const parts = tile(key, title);
    set_text(parts.value, text);
    if (parts.frame.dataset.mood !== mood)
        parts.frame.dataset.mood = mood;
}

export function draw_summary() {
    const counts = Object.fromEntries(Object.keys(statuses).map((status) => [status, 0]));
    for (const member of members_shown())
        counts[member.status] = (counts[member.status] ?? 0) + 1;
    const count = (status) => `${status_of(status).sign} ${counts[status].toLocaleString("en")}`;
    put("alive", "Alive", count("alive"), counts.alive ? "good" : "");
    put("suspect", "Suspect", count("suspect"), counts.suspect ? "doubt" : "");
    put("failed", "Failed", count("failed"), counts.failed ? "bad" : "");
    put("left", "Left or leaving", `${status_of("left").sign} ${(counts.left + counts.leaving).toLocaleString("en")}`);
    put("leader", "Leader", leader_words(), leader_shown()?.name === null ? "bad" : "");
    put("quorum", "Quorum", quorum_words(), has_quorum() === false ? "bad" : "");
    put("ring", "Ring", ring_words(), !state.past && state.ring?.pending ? "doubt" : "");
    put("services", "Services", ...services.summary());
}

// {name, term}, as the agent reports it now or reported it then. Undefined: that is not known.
const leader_shown = () => (state.past ? state.past.leader : state.leader ? {name: state.leader.leader, term: state.leader.term} : undefined);

function leader_words() {
    const leader = leader_shown();
    if (!leader)
        return "unknown";
    return leader.name === null ? "✕ none" : shown(leader.name) + (leader.term !== null ? `, term ${leader.term}` : "");
}

const has_quorum = () =>
    state.past || !state.leader || state.leader.mode !== "quorum" ? null : state.leader.reachable >= state.leader.needed;

function quorum_words() {
    const {leader} = state;
    if (state.past || !leader)
        return "unknown";
    if (leader.mode !== "quorum")
        return "not configured";
    if (leader.voters.length === 0)
        return "voters not known yet";
    return `${has_quorum() ? "✓" : "✕"} ${leader.reachable} of ${leader.voters.length}, ${leader.needed} needed`;
}

function ring_words() {
    const ring = ring_shown();
    if (!ring)
        return "unknown";
    if (state.past)
        return ring.fingerprint.slice(0, 8);
    return ring.pending ? `→ changes in ${duration(pending_ms() + 999)}` : `✓ settled, ${ring.fingerprint.slice(0, 8)}`;
}

export const pending_ms = () =>
    Math.max(0, (state.ring.pending_ms ?? 0) - age_of(state.ring));

// ---- who suspects whom ----

export function draw_suspicions() {
    const suspects = members_shown().filter((member) => member.status === "suspect");
    const place = by_id("suspicions");
    if (suspects.length === 0) {
        if (place.dataset.shown !== "none")
            place.replaceChildren(el("p", {class: "quiet"}, "No members are suspected."));
        place.dataset.shown = "none";
        return;
    }
    place.dataset.shown = "some";
    const most = 50;
    place.replaceChildren(
        el("ul", {class: "suspicions"}, suspects.slice(0, most).map(suspicion)),
        ...(suspects.length > most ? [el("p", {class: "hint"}, `and ${plural(suspects.length - most, "other")}`)] : []));
}

function suspicion(member) {
    const change = suspicion_of(member);
    const accusers = change ? [by_whom(change.cause), ...(change.cause.others ?? []).map(shown)] : [];
    return el("li", {}, el("span", {class: "sign", "aria-hidden": "true"}, statuses.suspect.sign), " ",
              el("bdi", {class: "name"}, shown(member.name)),
              accusers.length ? [" is suspected by ", el("bdi", {}, accusers.join(", "))] : " is suspected",
              change ? el("span", {class: "hint"}, ` (${why(change)}), for ${duration(time_shown() - Date.parse(change.time))}`) : null);
}

// ---- the leader ----

let lease = null;  // {bar, text}, while there is one
let longest = 1;   // of the leases that were seen
let drawn = "";

export function draw_leader() {
    const place = by_id("leader");
    const {leader} = state;
    const key = JSON.stringify(state.past ? [state.past.leader] : [false, leader && {...leader, lease_ms: leader.lease_ms > 0, age_ms: 0, heard_at: 0}]);
    if (key !== drawn) {
        drawn = key;
        lease = null;
        place.replaceChildren(...(state.past ? past_leader() : leader ? parts_of(leader) : [el("p", {class: "quiet"}, "Waiting for the agent.")]));
    }
    run_lease();
}

function past_leader() {
    const {leader} = state.past;
    const text = !leader ? "This agent has no record of the leader at that time."
        : leader.name === null ? "This agent knew of no leader at that time." : `The leader was ${leader_words()}.`;
    return [el("p", {}, el("bdi", {}, text)),
            el("p", {class: "hint"}, "Leases and voters are shown only in the live view.")];
}

function parts_of(leader) {
    const rows = [];
    const add = (key, ...value) => rows.push(el("dt", {}, key), el("dd", {}, ...value));
    add("Leader", leader.leader === null ? "✕ none" : el("bdi", {class: "name"}, shown(leader.leader)), leader.self ? " (this agent)" : "");
    if (leader.leader === null)
        add("Reason", shown(leader.reason));
    add("Term", leader.term === null ? "–" : el("span", {id: "leader-term"}, String(leader.term)));
    if (leader.mode === "quorum" && leader.lease_ms > 0) {
        lease = {bar: el("progress", {id: "lease", max: 1, value: 0, "aria-label": "Time left on the lease"}), text: el("span", {id: "lease-text"})};
        add("Lease", lease.bar, " ", lease.text);
    }
    add("Mode", leader.mode === "quorum" ? "quorum: elected by a majority of voters, fenced by the term" : "view: chosen from this agent's member list, not fenced");
    if (leader.voters.length) {
        add("Voters", el("ul", {class: "voters"}, leader.voters.map((voter) =>
            el("li", {"data-mood": voter.reachable ? "good" : "bad"}, voter.reachable ? "✓ " : "✕ ", el("bdi", {}, shown(voter.name)),
               voter.reachable ? "" : " is unreachable"))));
        add("Quorum", `${leader.reachable} of ${leader.voters.length} reachable, ${leader.needed} needed`);
    }
    const conflict = (leader.conflict ?? []).map((other) =>
        el("p", {class: "error"}, `Conflict with another election cluster: ${shown(other.cluster_id)}`,
           other.leader ? `, leader ${shown(other.leader)}` : "", `, term ${other.term}. Run "muster doctor" for advice.`));
    return [el("dl", {class: "facts"}, rows), ...conflict];
}

// Between two answers of the agent the lease goes on running down here.
export function run_lease() {
    if (!lease || !state.leader)
        return;
    const left = Math.max(0, state.leader.lease_ms - age_of(state.leader));
    longest = Math.max(longest, state.leader.lease_ms);
    lease.bar.value = left / longest;
    set_text(lease.text, `${(left / 1000).toFixed(1)} s left`);
}
