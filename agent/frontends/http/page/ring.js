// The ring, drawn as one: what part of the keys each member owns, by zones. The table beneath says
// the same, and is what a screen reader is sent to.
import {ask, on_reconnect} from "./agent.js";
import {by_id, el, set_text, svg} from "./dom.js";
import {pending_ms} from "./cluster.js";
import {id_of, members_shown, ring_shown, state} from "./state.js";
import {view} from "./view.js";
import {duration, percent, plural, shown} from "./words.js";

const patterns = 8;
const outer = 100, inner = 66;
let drawn = "";

// Zones by their order: each has a colour, and a pattern for those who see none.
const zones_of = (ring) => [...new Set(ring.members.map((each) => each.zone))].sort();
const look = (zones, zone) => zones.indexOf(zone) % patterns;

// What is to be known of a member beside its share.
function marks(ring, member, standing) {
    const now = standing.get(id_of(member));
    return [
        !now ? "not in the member list" : now.status === "alive" ? "" : now.status,
        member.held_out || now?.held_out ? "held out" : "",
        now?.drained ? "drained" : member.weight === 0 ? "weight 0" : "",
        member.bad_weight ? "invalid weight tag" : "",
        ring.leaving.includes(member.name) ? "leaving the ring" : "",
    ].filter(Boolean);
}

// Where the agent tells of the ring that was chosen.
export function path_of(path, parameters = {}) {
    const name = view.ring;
    const question = new URLSearchParams({...(name && {ring: name}), ...parameters}).toString();
    return question ? `${path}?${question}` : path;
}

export function draw() {
    const place = by_id("ring");
    const ring = ring_shown();
    by_id("ring-more").hidden = !ring;
    by_id("ring-ask").hidden = !ring || !!state.past;
    draw_agreement();
    if (!ring) {
        const why = state.past?.ring_error ? `Cannot show the ring: ${state.past.ring_error}` : "Waiting for the agent.";
        if (drawn !== why)
            place.replaceChildren(el("p", {class: "quiet"}, shown(why)));
        drawn = why;
        return;
    }
    const standing = new Map(members_shown().map((member) => [id_of(member), member]));
    const members = ring.members.map((member) => ({...member, marks: marks(ring, member, standing)}));
    const key = JSON.stringify([state.past?.seq, ring.ring, ring.fingerprint, ring.approximate, ring.starting, ring.pending, ring.joining, ring.leaving, ring.held_out, members.map((m) => m.marks)]);
    if (key !== drawn) {
        drawn = key;
        place.replaceChildren(...picture(ring, members), ...about_to_move(ring), ...caveat(ring), legend(ring, members), ...apart(ring, members));
        by_id("ring-table").replaceChildren();
    }
    // Long, and closed at first.
    if (by_id("ring-more").open && !by_id("ring-table").hasChildNodes())
        by_id("ring-table").append(table(members));
    run();
}

// While a change is ahead: how long yet.
export function run() {
    const text = by_id("ring-pending");
    if (text && state.ring)
        set_text(text, `in ${duration(pending_ms() + 999)}`);
}

// ---- who agrees ----

// Asks all agents: only when somebody wants to know.
let agreement = null;  // {fingerprint, status} or {fingerprint, error}
let asking = false;

export function start() {
    on_reconnect(() => (agreement = null));
    by_id("ring-agree").addEventListener("click", async () => {
        if (asking)
            return;
        asking = true;
        draw_agreement();
        const {fingerprint} = state.ring;
        try {
            agreement = {fingerprint, status: await ask(path_of("v1/ring/status"))};
        } catch (error) {
            agreement = {fingerprint, error: error.message};
        }
        asking = false;
        draw_agreement();
    });
}

// An answer is worth something only for the ring that it was about.
function draw_agreement() {
    const place = by_id("ring-agreement");
    const about = !state.past && agreement?.fingerprint === state.ring?.fingerprint ? agreement : null;
    const lines = asking ? ["Querying all agents."] : !about ? [] : about.error ? [`✕ ${shown(about.error)}`] : in_words(about.status);
    if (place.textContent !== lines.join(""))
        place.replaceChildren(...lines.map((line) => el("p", {}, el("bdi", {}, line))));
}

function in_words({agree, differ, silent}) {
    const all = differ.length + silent.length === 0;
    return [
        `${all ? "✓ All" : "✕ Not all"} agents use this ring: ${all ? plural(agree.length, "agent") : `${agree.length} of ${agree.length + differ.length + silent.length}`}.`,
        ...differ.slice(0, 12).map((other) => `${shown(other.name)} ${other.fingerprint ? `uses ${other.fingerprint.slice(0, 8)}${other.pending ? " and has a change pending" : ""}` : "has no such ring"}.`),
        differ.length > 12 ? `${differ.length - 12} more not shown.` : "",
        silent.length ? `No response from ${names(silent)}.` : "",
    ].filter(Boolean);
}

// ---- the picture ----

function picture(ring, members) {
    const zones = zones_of(ring);
    const owners = members.filter((each) => each.share > 0)
        .sort((a, b) => zones.indexOf(a.zone) - zones.indexOf(b.zone) || (a.name < b.name ? -1 : 1));
    if (ring.starting)
        return [el("p", {class: "quiet"}, "The ring was empty, because this agent was starting.")];
    if (owners.length === 0)
        return [el("p", {class: "quiet"}, "Keys have no owner: this ring has no member with a weight above 0.")];
    const total = owners.reduce((sum, each) => sum + each.share, 0);
    const arcs = [], labels = [];
    let from = 0;
    for (const owner of owners) {
        const to = from + owner.share / total;
        arcs.push(svg("path", {
            d: arc(from, to), class: `arc zone-${look(zones, owner.zone)}${owner.marks.length ? " moving" : ""}${owners.length > 60 ? " thin" : ""}`,
            fill: `url(#zone-${look(zones, owner.zone)})`,
        }, svg("title", {}, `${shown(owner.name)}: ${[percent(owner.share), owner.zone ? `zone ${shown(owner.zone)}` : "", ...owner.marks].filter(Boolean).join(", ")}`)));
        if (owner.share / total >= 0.045)
            labels.push(label(owner, (from + to) / 2));
        from = to;
    }
    const first = owners.reduce((a, b) => (b.share > a.share ? b : a));
    const summary = `Ring ${shown(ring.ring)}: ${plural(owners.length, "member owns", "members own")} all keys` +
        (zones.length > 1 ? `, in ${zones.length} zones` : "") +
        `. ${shown(first.name)} has the largest share, ${percent(first.share)}. The table lists every share.`;
    return [svg("svg", {viewBox: "-190 -128 380 256", class: "ring", role: "img", "aria-label": summary},
                svg("defs", {}, zones.slice(0, patterns).map((_, i) => pattern(i))), arcs, labels,
                svg("text", {class: "ring-name", y: -8}, short(shown(ring.ring), 16)),
                svg("text", {class: "ring-print", y: 10}, ring.fingerprint.slice(0, 8)),
                svg("text", {class: "ring-print", y: 27}, state.past ? "past state" : ring.pending ? "about to change" : "settled"))];
}

const at = (turn, radius) => {
    const angle = (turn - 0.25) * 2 * Math.PI;
    return [radius * Math.cos(angle), radius * Math.sin(angle)].map((x) => x.toFixed(2)).join(" ");
};

// A part of the ring, in turns. One that is all of it is two halves.
function arc(from, to) {
    if (to - from > 0.9999)
        return `M${at(0, outer)}A${outer} ${outer} 0 0 1 ${at(0.5, outer)}A${outer} ${outer} 0 0 1 ${at(1, outer)}Z` +
               `M${at(0, inner)}A${inner} ${inner} 0 0 0 ${at(0.5, inner)}A${inner} ${inner} 0 0 0 ${at(1, inner)}Z`;
    const large = to - from > 0.5 ? 1 : 0;
    return `M${at(from, outer)}A${outer} ${outer} 0 ${large} 1 ${at(to, outer)}L${at(to, inner)}A${inner} ${inner} 0 ${large} 0 ${at(from, inner)}Z`;
}

function label(owner, turn) {
    const [x, y] = at(turn, outer + 9).split(" ").map(Number);
    const side = Math.abs(x) < 25 ? "" : x > 0 ? " right" : " left";
    return svg("text", {class: `arc-label${side}`, x, y: y + (side ? 4 : y > 0 ? 8 : 0)},
               `${owner.marks.length ? "! " : ""}${short(shown(owner.name), 12)}`);
}

const short = (text, most) => (text.length > most ? text.slice(0, most - 1) + "…" : text);

// What tells a zone without its colour.
function pattern(i, id = `zone-${i}`) {
    const strokes = [null, "M0 8L8 0M-2 2L2 -2M6 10L10 6", "M0 4H8", "M4 0V8", "M0 0L8 8M-2 6L2 10M6 -2L10 2", "M2 4a2 2 0 1 0 4 0a2 2 0 1 0 -4 0", "M0 4H8M4 0V8", "M0 6L4 2L8 6"];
    return svg("pattern", {id, width: 8, height: 8, patternUnits: "userSpaceOnUse"},
               svg("rect", {width: 8, height: 8, class: `ground-${i}`}),
               strokes[i] ? svg("path", {d: strokes[i], class: "hatch"}) : null);
}

function legend(ring, members) {
    const zones = zones_of(ring);
    const most = 12;
    return el("ul", {class: "legend"}, zones.slice(0, most).map((zone) => {
        const some = members.filter((each) => each.zone === zone);
        return el("li", {}, svg("svg", {width: 18, height: 12, "aria-hidden": "true", class: "swatch"}, svg("defs", {}, pattern(look(zones, zone), `swatch-${look(zones, zone)}`)),
                                svg("rect", {width: 18, height: 12, fill: `url(#swatch-${look(zones, zone)})`})), " ",
                  el("bdi", {}, zone ? `zone ${shown(zone)}` : "no zone"),
                  `: ${plural(some.length, "member")}, ${percent(some.reduce((sum, each) => sum + each.share, 0))}`);
    }), zones.length > most ? el("li", {}, `and ${plural(zones.length - most, "other zone")}`) : null);
}

// ---- what will be, and who has no part ----

function names(all) {
    const most = 12;
    return all.slice(0, most).map(shown).join(", ") + (all.length > most ? ` and ${all.length - most} more` : "");
}

function about_to_move(ring) {
    if (!ring.pending)
        return [];
    return [el("p", {class: "moving-note"}, el("strong", {}, "About to change "), el("span", {id: "ring-pending"}),
               ring.moving !== null ? `: ${percent(ring.moving)} of the keys will move` : "",
               ring.leaving.length ? `. Leaving: ${names(ring.leaving)}` : "",
               ring.joining.length ? `. Joining: ${names(ring.joining)}` : "", ".")];
}

const caveat = (ring) => (ring.approximate
    ? [el("p", {class: "moving-note"}, "This ring is built from the members of that time. It differs from the one that the agent used then.")] : []);

function apart(ring, members) {
    const marked = members.filter((each) => each.marks.length);
    const strangers = ring.held_out.filter((name) => !members.some((each) => each.name === name));
    if (marked.length + strangers.length === 0)
        return [];
    const most = 12;
    const all = [...marked.map((each) => `${shown(each.name)}: ${each.marks.join(", ")}`), ...strangers.map((name) => `${shown(name)}: held out`)];
    return [el("ul", {class: "marked"}, all.slice(0, most).map((text) => el("li", {}, "! ", el("bdi", {}, text))),
               all.length > most ? el("li", {}, `and ${all.length - most} more: see the table`) : null)];
}

function table(members) {
    const rows = members.toSorted((a, b) => b.share - a.share || (a.name < b.name ? -1 : 1));
    const head = ["Member", "Zone", "Weight", "Share", "Notes"];
    return el("table", {}, el("caption", {class: "unseen"}, "Ring members, sorted by share of keys"),
              el("thead", {}, el("tr", {}, head.map((title, i) => el("th", {scope: "col", class: i === 2 || i === 3 ? "number" : null}, title)))),
              el("tbody", {}, rows.map((each) => el("tr", {},
                  el("th", {scope: "row", class: "name"}, el("bdi", {}, shown(each.name))), el("td", {}, el("bdi", {}, shown(each.zone) || "–")),
                  el("td", {class: "number"}, String(each.weight)), el("td", {class: "number"}, percent(each.share)), el("td", {}, each.marks.join(", "))))));
}
