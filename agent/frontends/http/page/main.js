// The page: asks the agent, and has the parts drawn. It polls the history twice a second, the leader each
// second, the members and the rings when something changes, and round trips now and then. It asks for nothing
// while nobody looks.
//
// No request waits for a change. A browser opens at most six connections to an agent, and all its windows
// share them, so a few streams or long polls would block every other request.
import {ask, on_reconnect, pause, pause_until_reconnect, seen, while_seen} from "./agent.js";
import * as cluster from "./cluster.js";
import * as connection from "./connection.js";
import * as details from "./details.js";
import {announce, by_id, coalesced, el, set_text} from "./dom.js";
import * as history from "./history.js";
import * as hosts from "./hosts.js";
import * as jobs from "./jobs.js";
import * as locks from "./locks.js";
import * as map from "./map.js";
import * as filters from "./member-filters.js";
import * as members from "./member-table.js";
import * as ring from "./ring.js";
import * as ring_owners from "./ring-owners.js";
import * as services from "./services.js";
import {id_of, state} from "./state.js";
import * as time_travel from "./time-travel.js";
import * as timeline from "./timeline.js";
import * as trace from "./trace.js";
import {navigate, view, watch_view} from "./view.js";
import * as widgets from "./widgets.js";
import {is_internal, sentence, shown} from "./words.js";

function draw_now() {
    set_text(by_id("node"), shown(state.node) || "the agent");
    connection.draw();
    cluster.draw_summary();
    time_travel.draw();
    timeline.draw();
    filters.draw();
    widgets.draw_fields();
    members.draw();
    services.draw();
    locks.draw();
    jobs.draw();
    hosts.draw();
    cluster.draw_suspicions();
    cluster.draw_leader();
    ring.draw();
    ring_owners.draw();
    map.draw();
    details.draw();
}

const draw = coalesced(draw_now);

// ---- the URL ----

let ring_name = view.ring;

function on_view() {
    time_travel.sync();
    if (ring_name !== view.ring) {
        ring_name = view.ring;
        state.ring = null;
        if (state.past)
            Object.assign(state.past, {ring: null, ring_error: ""});
        ask_ring();
        ask_past_ring();
    }
    draw_now();
    history.draw();
}

// ---- the connection ----

// Calls `turn` again and again while somebody looks; it gives the milliseconds to its next turn.
async function repeat(source, turn) {
    for (;;) {
        await seen();
        const looking = while_seen();
        const signal = AbortSignal.any([looking.signal, connection.while_connected()]);
        let next = 0;
        try {
            next = await turn(signal);
            connection.note_reply(source);
        } catch (error) {
            if (!signal.aborted) {
                connection.note_failure(source, error);
                next = 1000;
            }
        }
        looking.abort();
        await pause(next);
    }
}

// ---- what is asked ----

// The newest change that the page knew when it last asked for the members.
let members_seq = 0;

// Waits for a new change. A few changes of the member list are not in the history, so the wait is limited.
async function until_members_are_due(aborted) {
    const end = performance.now() + (state.members.length > 500 ? 20000 : 2000);
    while (members_seq === state.newest && performance.now() < end && !aborted.aborted && !connection.is_awaited("members"))
        await pause(50);
    members_seq = state.newest;
}

async function turn_members(aborted) {
    await until_members_are_due(aborted);
    const reply = await ask("v1/members", {aborted});
    const next = reply.members.length > 500 ? 1000 : 200;
    const is_same = reply.index === state.index && JSON.stringify(reply.members) === JSON.stringify(state.members);
    if (is_same && !connection.is_awaited("members"))
        return next;
    state.members = reply.members;
    state.index = reply.index;
    // On a narrow screen, the details that the URL names are below the table.
    if (!state.known && view.member)
        setTimeout(() => requestAnimationFrame(() => by_id("details").scrollIntoView({block: "nearest"})));
    state.known = true;
    ask_ring();
    draw();
    return next;
}

async function turn_leader(aborted) {
    const leader = await ask("v1/leader", {patience: 5, aborted});
    const roles = (each) => JSON.stringify([each?.mode, each?.leader, each?.voters]);
    if (roles(leader) !== roles(state.leader))
        draw();
    state.leader = {...leader, heard_at: performance.now()};
    draw_leader();
    // A lease is renewed well before its end: seldom enough, and often enough to see that.
    return leader.lease_ms > 0 ? Math.max(250, Math.min(1000, leader.lease_ms / 2)) : 1000;
}

const draw_leader = coalesced(() => {
    cluster.draw_summary();
    cluster.draw_leader();
});

// One answer at a time; asked again if something has changed meanwhile.
let ring_asked = false, ring_again = false;
async function ask_ring() {
    ring_again = true;
    if (ring_asked)
        return;
    ring_asked = true;
    while (ring_again && !document.hidden) {
        ring_again = false;
        const name = view.ring;
        try {
            const reply = await ask(ring.path_of("v1/ring"));
            if (name !== view.ring)
                continue;
            state.ring = {...reply, heard_at: performance.now()};
            offer_rings();
            draw();
        } catch (error) {
            state.ring = null;  // the connection's state is told by others
            draw();
            if (error.refused && name === view.ring)
                navigate({ring: ""}, {replace: true});  // the URL names a ring that this agent does not have
        }
        await pause(200);
    }
    ring_asked = false;
}

// The ring of the moment that is looked at. Only the reply to the last request counts.
let last_past_ring = 0;
async function ask_past_ring() {
    const {past} = state;
    const request = ++last_past_ring;
    if (!past)
        return;
    const result = await ask(ring.path_of("v1/ring", {at: past.is_time ? past.at : past.seq}))
        .then((reply) => ({ring: reply}), (error) => ({ring: null, ring_error: error.message}));
    if (request !== last_past_ring)
        return;
    Object.assign(past, result);
    draw();
}

let ring_names = [];  // of all configured rings

function offer_rings() {
    const choice = by_id("ring-name");
    const names = [...new Set([...ring_names, state.ring.ring])].sort();
    widgets.render(choice, names.map((name) => el("option", {value: name}, shown(name))));
    choice.value = state.ring.ring;
    by_id("ring-choice").hidden = choice.options.length < 2;
}

// Whether the agent answers is not told by this: it may have no such ring.
async function follow_ring() {
    for (;;) {
        await seen();
        ring_names = await ask("v1/info").then((info) => Object.keys(info.ring_members ?? {}), () => ring_names);
        await ask_ring();
        await pause_until_reconnect(state.ring?.pending ? 1000 : 10000);
    }
}

async function follow_trips() {
    for (;;) {
        await seen();
        const reply = await ask("v1/coordinates").catch(() => null);
        if (reply) {
            state.node = reply.node;
            state.trips = new Map(reply.members.filter((each) => each.rtt_ms !== null && each.name !== reply.node)
                                      .map((each) => [id_of(each), each.rtt_ms]));
            state.places = new Map(reply.members.filter((each) => each.place_ms).map((each) => [id_of(each), each.place_ms]));
            draw();
        }
        await pause_until_reconnect(reply ? 15000 : 2000);
    }
}

function on_change(change) {
    if (change) {
        if (!is_internal(change) && /^(member-(join|leave|failed|suspect|cleared)|new-leader|quorum-|members-)/.test(change.event))
            announce(sentence(change));
        if (change.event === "ring-changed")
            ask_ring();
    }
    draw();
}

// ---- the theme ----

function theme() {
    const choices = ["system", "light", "dark"];
    const button = by_id("theme");
    const root = document.documentElement;
    const say = () => set_text(button, `Theme: ${root.dataset.theme ?? "system"}`);
    button.addEventListener("click", () => {
        const next = choices[(choices.indexOf(root.dataset.theme ?? "system") + 1) % choices.length];
        if (next === "system")
            delete root.dataset.theme;
        else
            root.dataset.theme = next;
        try {
            localStorage.setItem("muster-theme", next);
        } catch {
            // It holds as long as this page is open.
        }
        say();
    });
    say();
}

// ---- the beginning ----

theme();
// A hidden page gets no animation frames, but its title is visible.
connection.start(() => {
    connection.draw();
    draw();
});
on_reconnect(ask_past_ring);
details.start(history.show_member);
widgets.start(details.show);
filters.start();
members.start(details.show);
services.start();
locks.start();
jobs.start();
history.start(on_change);
timeline.start(history.load_older);
time_travel.start(() => {
    ask_past_ring();
    history.load_past();
    history.draw();
    draw_now();
});
ring.start();
ring_owners.start();
map.start(details.show);
by_id("ring-name").addEventListener("change", (event) => navigate({ring: event.target.value}));
by_id("ring-more").addEventListener("toggle", draw);
watch_view(on_view);
on_view();
repeat("members", turn_members);
repeat("leader", turn_leader);
follow_ring();
follow_trips();
history.follow();
trace.follow();
services.follow(draw);
locks.follow(draw);
jobs.follow(jobs.draw);
hosts.follow(hosts.draw);

// What runs down between two answers; rarely where motion is not wanted.
const calm = matchMedia("(prefers-reduced-motion: reduce)");
(async () => {
    for (;;) {
        await seen();
        cluster.run_lease();
        ring.run();
        await pause(calm.matches ? 1000 : 200);
    }
})();
// For how long members are as they are.
setInterval(() => !document.hidden && draw(), 10000);
