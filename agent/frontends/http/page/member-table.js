// The member table: its header, groups, paging and keyboard navigation.
import {arrange, by_id, el, set_text} from "./dom.js";
import {group_by_tag, has_filters, role_finder, sort_order, sorted_entries} from "./member-list.js";
import {columns, MemberRow} from "./member-row.js";
import {draw_expanded, more_button} from "./paging.js";
import {failures, members_shown, state} from "./state.js";
import {navigate, view} from "./view.js";
import {render, tag_button, target_of} from "./widgets.js";
import {plural, shown} from "./words.js";

/** @typedef {import("./member-list.js").Entry} Entry */
/** @typedef {import("./member-list.js").Group} Group */

// The table scrolls in its own frame on a wide screen. On a narrow one, every row lengthens the page.
const rows_per_page = () => (matchMedia("(min-width: 1100px)").matches ? 200 : 25);
const groups_per_page = 40;
// With more members than this, each group starts with a few rows, so that all groups are in sight.
const max_members_in_full_groups = 50;
const preview_rows = 5;
// A longer name needs so much of a row that the tags move to a line of their own.
const max_short_name = 24;

/** @type {Map<string, MemberRow>} */
const rows = new Map();
/** @type {Map<?string, HTMLElement>} */
const group_heads = new Map();
/**
 * The number of pages that the user has added to each group.
 * @type {Map<?string, number>}
 */
const group_pages = new Map();
let pages = 1;
let drawn_selection = "";
/** @type {MemberRow | undefined} */
let tab_stop;

/** @param {(id: string) => void} open_member */
export function start(open_member) {
    const body = by_id("member-rows");
    by_id("member-head").append(...columns.map(header_cell));
    by_id("member-more").addEventListener("click", () => {
        ++pages;
        draw_expanded(body, draw);
    });
    body.addEventListener("keydown", move_focus);
    body.addEventListener("focusin", (/** @type {Event} */ event) => {
        set_tab_stop(rows.get(target_of(event, ".member")?.dataset.id ?? "") ?? tab_stop);
    });
    body.addEventListener("click", (/** @type {Event} */ event) => {
        const id = target_of(event, ".member")?.dataset.id;
        if (id && !target_of(event, "a, button") && !getSelection()?.toString())
            open_member(id);
    });
}

/**
 * Moves the focus to a member's row, or to the table if it has no such row.
 * @param {string} id
 */
export const focus_on = (id) => (rows.get(id)?.link ?? by_id("members")).focus();

/**
 * @param {{key: string, title: string, number?: boolean}} column
 * @returns {HTMLElement}
 */
function header_cell({key, title, number}) {
    const attributes = {scope: "col", role: "columnheader", class: number ? `number ${key}` : key};
    if (key === "tags")
        return el("th", attributes, title);
    const button = el("button", {type: "button", class: "sort"}, title);
    button.addEventListener("click", () => {
        const order = sort_order();
        navigate({sort: order.key === key && !order.descending ? `-${key}` : key});
    });
    return el("th", attributes, button);
}

function draw_header() {
    const {key, descending} = sort_order();
    columns.forEach((column, i) => {
        by_id("member-head").children[i].ariaSort = column.key !== key ? null : descending ? "descending" : "ascending";
    });
}

/** Returns to the first page if the filters, the order or the grouping changed. */
function reset_paging() {
    const selection = JSON.stringify([view.q, view.status, view.service, [...view.tags], view.group, view.sort]);
    if (selection === drawn_selection)
        return;
    drawn_selection = selection;
    pages = 1;
    group_pages.clear();
    by_id("member-frame").scrollTop = 0;
    if (!by_id("member-rows").contains(document.activeElement))
        set_tab_stop(undefined);
}

export function draw() {
    reset_paging();
    draw_header();
    const entries = sorted_entries();
    const groups = view.group ? group_by_tag(entries, view.group) : [{value: null, entries}];
    const sections = groups.slice(0, pages * groups_per_page)
        .map((group) => ({group, visible: group.entries.slice(0, row_limit(group, groups.length, entries.length))}));
    const visible = sections.flatMap((section) => section.visible);
    prune(rows, visible.map((entry) => entry.id));
    prune(group_heads, sections.map((section) => section.group.value));

    const roles_of = role_finder();
    const exact_failures = failures().whole;
    const row_of = (/** @type {Entry} */ entry) => {
        const row = rows.get(entry.id) ?? new MemberRow(entry);
        rows.set(entry.id, row);
        row.update(entry, roles_of(entry.member), exact_failures);
        return row.element;
    };
    arrange(by_id("member-rows"), sections.flatMap((section) => [
        ...(view.group ? [group_head(section.group, section.visible.length)] : []),
        ...section.visible.map(row_of),
    ]));
    set_tab_stop(tab_stop?.element.isConnected ? tab_stop : rows.get(visible[0]?.id));

    const table = by_id("member-table");
    table.setAttribute("aria-rowcount", String(1 + entries.length + (view.group ? groups.length : 0)));
    table.toggleAttribute("data-long-names", visible.some((entry) => entry.member.name.length > max_short_name));
    set_text(by_id("member-count"), count_text(entries.length, visible.length));
    by_id("member-none").hidden = !state.known || entries.length > 0;
    if (view.group)
        draw_more(groups.length - sections.length, groups_per_page, "group");
    else
        draw_more(entries.length - visible.length, rows_per_page(), "member");
}

/**
 * Deletes all keys except `kept`.
 * @template Key
 * @param {Map<Key, unknown>} map
 * @param {Key[]} kept
 */
function prune(map, kept) {
    const keys = new Set(kept);
    for (const key of [...map.keys()].filter((each) => !keys.has(each)))
        map.delete(key);
}

/**
 * @param {Group} group
 * @param {number} group_count
 * @param {number} member_count
 * @returns {number}
 */
function row_limit(group, group_count, member_count) {
    if (!view.group)
        return pages * rows_per_page();
    const initial = member_count <= max_members_in_full_groups ? member_count : group_count === 1 ? rows_per_page() : preview_rows;
    return initial + (group_pages.get(group.value) ?? 0) * rows_per_page();
}

/**
 * @param {Group} group
 * @param {number} visible The number of its members that have a row.
 * @returns {HTMLElement}
 */
function group_head({value, entries}, visible) {
    let head = group_heads.get(value);
    if (!head) {
        head = el("tr", {role: "row", class: "group"}, el("th", {role: "rowheader", colspan: columns.length}));
        head.addEventListener("click", (/** @type {Event} */ event) => {
            if (target_of(event, ".text-button")) {
                group_pages.set(value, (group_pages.get(value) ?? 0) + 1);
                draw_expanded(by_id("member-rows"), draw);
            }
        });
        group_heads.set(value, /** @type {HTMLElement} */ (head));
    }
    const row = /** @type {HTMLElement} */ (head);
    const problems = ["failed", "suspect"].flatMap((status) => {
        const count = entries.filter((entry) => entry.member.status === status).length;
        return count ? [el("span", {"data-status": status}, `${count.toLocaleString("en")} ${status}`)] : [];
    });
    const failing = entries.filter((entry) => entry.failing).length;
    if (failing)
        problems.push(el("span", {"data-failing": true}, `${failing.toLocaleString("en")} with a failing instance`));
    const more = Math.min(entries.length - visible, rows_per_page());
    render(row.children[0], [
        value === null ? el("bdi", {}, `no tag ${shown(view.group)}`) : tag_button(view.group, value),
        el("span", {class: "hint"}, plural(entries.length, "member")),
        ...problems,
        ...(more ? [more_button("group", more)] : []),
    ]);
    return row;
}

/**
 * @param {number} matching
 * @param {number} visible
 * @returns {string}
 */
function count_text(matching, visible) {
    if (!state.known)
        return "Waiting for the agent.";
    const total = plural(members_shown().length, "member");
    const partial = visible < matching && !view.group;
    if (has_filters())
        return `${matching.toLocaleString("en")} of ${total}${partial ? `, showing the first ${visible}` : ""}`;
    return partial ? `Showing the first ${visible} of ${total}` : total;
}

/**
 * @param {number} remaining
 * @param {number} page_size
 * @param {string} noun
 */
function draw_more(remaining, page_size, noun) {
    by_id("member-more").hidden = remaining === 0;
    set_text(by_id("member-more"), `Show ${plural(Math.min(remaining, page_size), `more ${noun}`)}`);
}

/**
 * The Tab key stops at one row only. The arrow keys reach the others.
 * @param {MemberRow | undefined} row
 */
function set_tab_stop(row) {
    if (row === tab_stop)
        return;
    tab_stop?.set_tab_stop(false);
    row?.set_tab_stop(true);
    tab_stop = row;
}

/** @param {KeyboardEvent} event */
function move_focus(event) {
    const all = /** @type {HTMLElement[]} */ ([...by_id("member-rows").querySelectorAll(".member")]);
    const at = all.findIndex((row) => row === target_of(event, ".member"));
    const to = {ArrowDown: at + 1, ArrowUp: at - 1, PageDown: at + 10, PageUp: at - 10, Home: 0, End: all.length - 1}[event.key];
    if (to === undefined || at < 0 || event.ctrlKey || event.altKey || event.metaKey)
        return;
    event.preventDefault();
    focus_on(all[Math.max(0, Math.min(all.length - 1, to))].dataset.id ?? "");
}
