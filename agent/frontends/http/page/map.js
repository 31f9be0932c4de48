// The map: members where their network coordinates have them, so that how far two are apart is about
// their round trip. Those who would lie on each other are one place, with their number.
import {by_id, el, svg} from "./dom.js";
import {round_trip} from "./member-list.js";
import {id_of, state} from "./state.js";
import {render} from "./widgets.js";
import {milliseconds, plural, shown, status_of} from "./words.js";

const width = 360, height = 270, margin = 20;
const near = 34;  // so near to each other they are one place
let open = () => {};
let drawn = "";
let places = [];
let reached = null;  // the key of the place that the Tab key reaches
let chosen = null;   // that of which the members are listed

export function start(open_member) {
    open = open_member;
    const map = by_id("map-places");
    map.addEventListener("keydown", go);
    map.addEventListener("click", (event) => choose(event.target.closest(".place")?.dataset.key));
    map.addEventListener("focusin", (event) => reach(event.target.closest(".place")?.dataset.key));
    by_id("map-here").addEventListener("click", (event) => {
        const id = event.target.closest("button")?.dataset.id;
        if (id)
            open(id);
    });
}

export function draw() {
    const map = by_id("map-places");
    const placed = state.past ? [] : state.members.filter((member) => state.places.has(id_of(member)));
    const key = state.past ? "past" : JSON.stringify([state.node, placed.map((member) => [id_of(member), member.status, state.places.get(id_of(member))])]);
    if (key === drawn)
        return;
    drawn = key;
    const had_focus = map.contains(document.activeElement);
    const scale = scale_of(placed);
    places = placed.length > 1 ? gather(placed, scale) : [];
    const missing = state.members.length - placed.length;
    by_id("map-words").textContent = state.past ? "The map is shown only in the live view."
        : !places.length ? "No map yet: it needs the network coordinates of at least two members."
        : `The distance between two members approximates their round-trip time.${missing ? ` ${plural(missing, "member")} ${missing === 1 ? "has" : "have"} no coordinates yet.` : ""}`;
    map.replaceChildren(...(places.length ? [picture(scale)] : []));
    reach(places.some((place) => place.key === reached) ? reached : places[0]?.key);
    if (had_focus)
        element(reached)?.focus({preventScroll: true});
    list();
}

// ---- where everybody is ----

function scale_of(members) {
    const all = members.map((member) => state.places.get(id_of(member)));
    const low = [0, 1].map((i) => Math.min(...all.map((place) => place[i])));
    const high = [0, 1].map((i) => Math.max(...all.map((place) => place[i])));
    const ms = Math.max((high[0] - low[0]) / (width - 2 * margin), (high[1] - low[1]) / (height - 2 * margin), 1e-6);
    return {ms, at: ([x, y]) => [width / 2 + (x - (low[0] + high[0]) / 2) / ms, height / 2 + (y - (low[1] + high[1]) / 2) / ms]};
}

// A place is where the first of its members is; the agent itself is the very first.
function gather(members, scale) {
    const all = [];
    for (const member of members.toSorted((a, b) => (b.name === state.node) - (a.name === state.node) || (a.name < b.name ? -1 : 1))) {
        const [x, y] = scale.at(state.places.get(id_of(member)));
        const place = all.find((each) => Math.hypot(each.x - x, each.y - y) < near);
        if (place)
            place.members.push(member);
        else
            all.push({key: id_of(member), x, y, members: [member]});
    }
    for (const place of all) {
        place.members.sort((a, b) => status_of(a.status).rank - status_of(b.status).rank || (a.name < b.name ? -1 : 1));
        // By how most of them are; who is not well is counted apart.
        place.status = place.members[Math.floor(place.members.length / 2)].status;
        place.self = place.members.some((member) => member.name === state.node);
    }
    return all.sort((a, b) => a.y - b.y || a.x - b.x);
}

// ---- the picture ----

function picture(scale) {
    const labels = room_for_labels();
    return svg("svg", {viewBox: `0 0 ${width} ${height}`, class: "map"},
               places.map((place) => svg("g", {class: "place", role: "button", tabindex: -1, "data-key": place.key, "data-status": place.status,
                                               "aria-label": words(place)},
                   svg("title", {}, words(place)),
                   svg("circle", {cx: place.x, cy: place.y, r: near / 2, class: "reach"}),
                   svg("circle", {cx: place.x, cy: place.y, r: radius(place), class: place.members.length > 1 ? "many" : "one"}),
                   place.self ? svg("circle", {cx: place.x, cy: place.y, r: radius(place) + 3, class: "here"}) : null,
                   signs(place), labels.get(place) ?? null)),
               ruler(scale.ms));
}

const radius = (place) => (place.members.length === 1 ? 4.5 : Math.min(12, 8 + Math.log10(place.members.length) * 2));

// How many are as the one who concerns most, if something is wrong; [status, 0] if nothing is.
function trouble(place) {
    const {status} = place.members[0];
    const wrong = status === "failed" || status === "suspect";
    return [status, wrong ? place.members.filter((member) => member.status === status).length : 0];
}

// What is wrong is told by a sign above it, and not by colour alone.
function signs(place) {
    const many = place.members.length > 1;
    const [status, count] = trouble(place);
    return [many ? svg("text", {x: place.x, y: place.y + 3.5}, String(place.members.length)) : null,
            count ? svg("text", {x: place.x, y: place.y - radius(place) - 4, class: status}, status_of(status).sign + (many ? count : "")) : null];
}

// Names stand where they lie on nothing; this agent's, and those of whom something is wrong, first.
function room_for_labels() {
    const labels = new Map();
    const taken = places.map((place) => [place.x - near / 2, place.y - near / 2, place.x + near / 2, place.y + near / 2]);
    const by_concern = places.toSorted((a, b) => b.self - a.self || status_of(a.status).rank - status_of(b.status).rank);
    for (const place of by_concern) {
        const name = shown((place.self ? state.node : place.members[0].name));
        const text = name.length > 18 ? `${name.slice(0, 17)}…` : name;
        const long = text.length * 6.4;
        const beside = radius(place) + (place.self ? 7 : 5);
        const from = place.x + beside + long < width ? place.x + beside : place.x - long - beside;
        const box = [from, place.y - 6, from + long, place.y + 6];
        if ((place.members.length > 1 && !place.self) || from < 0 ||
            taken.some((other) => other !== taken[places.indexOf(place)] && box[0] < other[2] && other[0] < box[2] && box[1] < other[3] && other[1] < box[3]))
            continue;
        taken.push(box);
        labels.set(place, svg("text", {x: from, y: place.y + 4, class: "label"}, text));
    }
    return labels;
}

// A length that is easy to read.
function ruler(ms) {
    const most = 90 * ms;
    const ten = 10 ** Math.floor(Math.log10(most));
    const length = [5, 2, 1].map((times) => times * ten).find((each) => each <= most);
    const end = 8 + length / ms;
    return svg("g", {class: "ruler", "aria-hidden": "true"}, svg("path", {d: `M8 ${height - 10}V${height - 5}H${end}V${height - 10}`}),
               svg("text", {x: end + 5, y: height - 4, class: "label"}, length < 0.1 ? `${Number((length * 1000).toPrecision(1))} µs` : `${Number(length.toPrecision(1))} ms`));
}

function words(place) {
    const most = 5;
    const names = place.members.slice(0, most).map((member) => shown(member.name) + (member.status === "alive" ? "" : ` (${member.status})`));
    const trips = place.members.map(round_trip).filter((trip) => trip !== null);
    const [status, count] = trouble(place);
    return [place.members.length > 1 ? `${plural(place.members.length, "member")}${count ? `, ${count} ${status}` : ""}: ` : "", names.join(", "),
            place.members.length > most ? ` and ${place.members.length - most} more` : "",
            place.self ? ", this agent" : trips.length ? `, ${milliseconds(Math.min(...trips))} from this agent` : ""].join("");
}

// ---- going from place to place ----

const element = (key) => [...by_id("map-places").querySelectorAll(".place")].find((each) => each.dataset.key === key);

function reach(key) {
    if (key === undefined)
        return;
    element(reached)?.setAttribute("tabindex", "-1");
    reached = key;
    element(key)?.setAttribute("tabindex", "0");
}

function go(event) {
    const here = places.find((place) => place.key === event.target.closest(".place")?.dataset.key);
    if (!here || event.ctrlKey || event.altKey || event.metaKey)
        return;
    if (event.key === "Enter" || event.key === " ") {
        event.preventDefault();
        return choose(here.key);
    }
    const way = {ArrowRight: [1, 0], ArrowLeft: [-1, 0], ArrowDown: [0, 1], ArrowUp: [0, -1]}[event.key];
    if (!way)
        return;
    event.preventDefault();
    // The nearest in that direction; what lies aside counts as farther.
    const far = (place) => {
        const [x, y] = [place.x - here.x, place.y - here.y];
        const along = x * way[0] + y * way[1];
        return along > 0.5 ? along + 2 * Math.abs(x * way[1] + y * way[0]) : Infinity;
    };
    const next = places.reduce((a, b) => (far(b) < far(a) ? b : a));
    if (far(next) < Infinity)
        element(next.key).focus({preventScroll: true});
}

// One member is opened; of several there is a list.
function choose(key) {
    const place = places.find((each) => each.key === key);
    if (!place)
        return;
    chosen = place.members.length > 1 ? key : null;
    list();
    if (place.members.length === 1)
        open(id_of(place.members[0]));
}

function list() {
    const most = 60;
    const members = places.find((each) => each.key === chosen)?.members ?? [];
    render(by_id("map-here"), [...members.slice(0, most).map((member) =>
        el("li", {"data-status": member.status}, status_of(member.status).sign, " ", el("button", {type: "button", class: "open", "data-id": id_of(member), "data-key": id_of(member)}, shown(member.name)))),
        ...(members.length > most ? [el("li", {class: "hint"}, `and ${members.length - most} more`)] : [])]);
}
