// The table of members: sorted, filtered, a part of it at a time. Rows are kept and changed where
// they differ, so that the focus, and what a person has selected, stays.
import {arrange, by_id, el, set_text} from "./dom.js";
import {failures, id_of, members_shown, state, suspicion_of} from "./state.js";
import {user_tags} from "./tags.js";
import {duration, milliseconds, moment, plural, shown, status_of} from "./words.js";
import {now} from "./agent.js";

const step = 200;  // rows that come at once
const columns = [
    {key: "name", title: "Name", compare: (a, b) => by_name(a, b)},
    {key: "status", title: "Status", compare: (a, b) => a.rank - b.rank || by_name(a, b)},
    {key: "trip", title: "Round trip", number: true, compare: (a, b) => (a.trip ?? Infinity) - (b.trip ?? Infinity) || by_name(a, b)},
    {key: "failures", title: "Failures, 24 h", number: true, compare: (a, b) => b.failures - a.failures || by_name(a, b)},
    {key: "since", title: "In status", number: true, compare: (a, b) => b.since - a.since || by_name(a, b)},
    {key: "addr", title: "Address", compare: (a, b) => a.addr.localeCompare(b.addr, "en", {numeric: true}) || by_name(a, b)},
    {key: "tags", title: "Tags"},
];
const collator = new Intl.Collator("en", {numeric: true});
const by_name = (a, b) => collator.compare(a.name, b.name);

let sorted_by = columns[1];
let descending = false;
let limit = step;
let open_row = () => {};
let reached = null;  // the id of the row that the Tab key reaches
let visited = null;  // that of the row that had the focus last; null: the first one is reached
const rows = new Map();

export function start(open) {
    open_row = open;
    by_id("member-head").append(...columns.map(head));
    by_id("member-filter").addEventListener("submit", (event) => event.preventDefault());
    for (const id of ["member-text", "member-status"]) {
        by_id(id).addEventListener("input", () => {
            limit = step;
            visited = null;
            draw();
        });
    }
    by_id("member-more").addEventListener("click", () => {
        limit += step;
        draw();
    });
    by_id("member-rows").addEventListener("keydown", go);
    by_id("member-rows").addEventListener("click", (event) => {
        const row = event.target.closest("tr");
        if (row && (event.target.closest("button") || !getSelection().toString()))
            open_row(row.dataset.id);
    });
    by_id("member-rows").addEventListener("focusin", (event) => {
        visited = event.target.closest("tr")?.dataset.id ?? null;
        reach(visited);
    });
    mark_order();
}

export const focus_on = (id) => rows.get(id)?.button.focus();

function head(column) {
    const cell = el("th", {scope: "col", role: "columnheader", class: column.number ? `number ${column.key}` : column.key});
    if (!column.compare) {
        cell.append(column.title);
        return cell;
    }
    const button = el("button", {type: "button", class: "sort"}, column.title, el("span", {class: "arrow", "aria-hidden": "true"}));
    button.addEventListener("click", () => {
        descending = sorted_by === column && !descending;
        sorted_by = column;
        visited = null;
        mark_order();
        draw();
    });
    cell.append(button);
    return cell;
}

function mark_order() {
    columns.forEach((column, i) => {
        const cell = by_id("member-head").children[i];
        const chosen = column === sorted_by;
        cell.toggleAttribute("aria-sort", false);
        if (chosen)
            cell.setAttribute("aria-sort", descending ? "descending" : "ascending");
        const arrow = cell.querySelector(".arrow");
        if (arrow)
            set_text(arrow, chosen ? (descending ? " ▼" : " ▲") : "");
    });
}

// ---- what is shown ----

function entries() {
    const {counts} = failures();
    return members_shown().map((member) => {
        const id = id_of(member);
        const tags = user_tags(member.tags);
        return {
            id,
            member,
            name: member.name,
            rank: status_of(member.status).rank,
            trip: state.past ? null : (state.trips.get(id) ?? null),
            failures: counts.get(id) ?? 0,
            since: Date.parse(suspicion_of(member)?.time ?? member.since ?? "") || 0,
            addr: address(member),
            tags: tags.map(([key, value]) => `${key}=${value}`),
        };
    });
}

export const address = (member) => (member.addr.includes(":") ? `[${member.addr}]` : member.addr) + `:${member.port}`;

function chosen(all) {
    const words = by_id("member-text").value.toLowerCase().split(/\s+/).filter(Boolean);
    const status = by_id("member-status").value;
    return all.filter(({member, addr, tags}) => {
        if (status === "drained" ? !member.drained
            : status === "held" ? !member.held_out
            : status === "!alive" ? member.status === "alive"
            : status && member.status !== status)
            return false;
        const text = `${member.name}\n${addr}\n${tags.join("\n")}`.toLowerCase();
        return words.every((word) => text.includes(word));
    });
}

export function draw() {
    const all = entries();
    const some = chosen(all).sort(sorted_by.compare);
    if (descending)
        some.reverse();
    const part = some.slice(0, limit);
    const {whole} = failures();
    const drawn = part.map((entry) => row_of(entry, whole));
    for (const id of [...rows.keys()].filter((id) => !part.some((entry) => entry.id === id)))
        rows.delete(id);
    arrange(by_id("member-rows"), drawn);
    reach(rows.has(visited) ? visited : (part[0]?.id ?? null));
    by_id("member-table").setAttribute("aria-rowcount", some.length + 1);
    set_text(by_id("member-count"),
             !state.known ? "Waiting for the agent."
             : some.length === all.length ? (part.length < some.length ? `Showing the first ${part.length} of ${plural(all.length, "member")}` : plural(all.length, "member"))
             : some.length === 0 ? `0 of ${plural(all.length, "member")}`
             : `${some.length.toLocaleString("en")} of ${plural(all.length, "member")}` + (part.length < some.length ? `, showing the first ${part.length}` : ""));
    const more = by_id("member-more");
    more.hidden = part.length === some.length;
    set_text(more, `Show ${Math.min(step, some.length - part.length)} more of ${(some.length - part.length).toLocaleString("en")}`);
}

function row_of(entry, whole) {
    let row = rows.get(entry.id);
    if (!row) {
        row = new_row(entry);
        rows.set(entry.id, row);
    }
    const {member} = entry;
    const {sign} = status_of(member.status);
    const marks = [member.held_out ? "held out" : "", member.drained ? "drained" : ""].filter(Boolean);
    set_text(row.button, shown(entry.name));
    set_text(row.self, entry.name === state.node && !member.name_base64 ? "this agent" : "");
    set_text(row.sign, sign);
    set_text(row.status, [member.status, ...marks].join(", "));
    set_text(row.trip, entry.trip === null ? "–" : milliseconds(entry.trip));
    set_text(row.failures, entry.failures === 0 && whole ? "0" : `${whole ? "" : "≥ "}${entry.failures}`);
    set_text(row.since, entry.since ? duration((state.past?.time ?? now()) - entry.since) : "–");
    row.since.title = entry.since ? `since ${moment(new Date(entry.since).toISOString())} UTC` : "";
    set_text(row.addr, entry.addr);
    if (row.shown_tags !== entry.tags.join("\n")) {
        row.shown_tags = entry.tags.join("\n");
        row.tags.replaceChildren(...entry.tags.map((tag) => el("bdi", {class: "tag"}, shown(tag))));
        row.tags.title = entry.tags.map(shown).join("\n");
    }
    if (row.tr.dataset.status !== member.status)
        row.tr.dataset.status = member.status;
    return row.tr;
}

function new_row(entry) {
    const row = {
        button: el("button", {type: "button", class: "open", tabindex: "-1"}),
        self: el("span", {class: "self"}),
        sign: el("span", {class: "sign", "aria-hidden": "true"}),
        status: el("span"),
        shown_tags: null,
    };
    const cell = (key, number, ...children) =>
        el("td", {role: "cell", class: number ? `number ${key}` : key, "data-title": columns.find((c) => c.key === key).title}, ...children);
    Object.assign(row, {
        trip: cell("trip", true),
        failures: cell("failures", true),
        since: cell("since", true),
        addr: cell("addr", false),
        tags: cell("tags", false),
    });
    row.tr = el("tr", {role: "row"},
                el("th", {scope: "row", role: "rowheader", class: "name"}, el("bdi", {}, row.button), " ", row.self),
                cell("status", false, row.sign, " ", row.status), row.trip, row.failures, row.since, row.addr, row.tags);
    row.tr.dataset.id = entry.id;
    return row;
}

// ---- the keyboard ----

// One row is reached by Tab; the arrow keys go from there.
function reach(id) {
    if (id !== reached && rows.has(reached))
        rows.get(reached).button.tabIndex = -1;
    reached = id;
    if (rows.has(id))
        rows.get(id).button.tabIndex = 0;
}

function go(event) {
    const all = [...by_id("member-rows").children];
    const at = all.indexOf(event.target.closest("tr"));
    const page = 10;
    const to = {ArrowDown: at + 1, ArrowUp: at - 1, PageDown: at + page, PageUp: at - page, Home: 0, End: all.length - 1}[event.key];
    if (to === undefined || at < 0 || event.ctrlKey || event.altKey || event.metaKey)
        return;
    event.preventDefault();
    focus_on(all[Math.max(0, Math.min(all.length - 1, to))].dataset.id);
}
