// One row of the member table. A row is updated in place, so the focus and selected text survive a redraw.
import {el, set_text} from "./dom.js";
import {self_badge, status_badges} from "./member-list.js";
import {time_shown} from "./state.js";
import {url_of, view} from "./view.js";
import {badge, member_link, render, tag_button} from "./widgets.js";
import {duration, milliseconds, moment, status_of} from "./words.js";

/** @typedef {import("./member-list.js").Entry} Entry */

export const columns = [
    {key: "name", title: "Name"},
    {key: "status", title: "Status"},
    {key: "since", title: "In status", number: true},
    {key: "trip", title: "Round trip", number: true},
    {key: "failures", title: "Failures, 24 h", number: true},
    {key: "addr", title: "Address"},
    {key: "tags", title: "Tags"},
];

export class MemberRow {
    #roles = el("span", {class: "badges"});
    #status = el("span");
    #sign = el("span", {class: "sign", "aria-hidden": "true"});
    #notes = el("span", {class: "badges"});
    /** @type {Record<string, HTMLElement>} */
    #cells = {};
    #drawn_tags = "";
    #tab_stop = false;

    /** @param {Entry} entry */
    constructor(entry) {
        this.link = member_link(entry.id, entry.member.name);
        for (const {key, title, number} of columns.slice(1))
            this.#cells[key] = el("td", {role: "cell", class: number ? `number ${key}` : key, "data-title": title});
        this.#cells.status.append(this.#sign, " ", this.#status, " ", this.#notes);
        this.element = el("tr", {role: "row", class: "member", "data-id": entry.id},
                          el("th", {scope: "row", role: "rowheader", class: "name"}, this.link, " ", this.#roles),
                          ...Object.values(this.#cells));
    }

    /**
     * @param {Entry} entry
     * @param {string[]} roles
     * @param {boolean} exact_failures False if the failure count is only a lower bound.
     */
    update(entry, roles, exact_failures) {
        const {member} = entry;
        const {trip, failures, since, addr} = this.#cells;
        this.element.dataset.status = member.status;
        this.element.toggleAttribute("data-failing", entry.failing !== "");
        this.element.setAttribute("aria-current", String(entry.id === view.member));
        this.link.setAttribute("href", url_of({member: entry.id}));
        render(this.#roles, [...roles, ...self_badge(member)].map(badge));
        render(this.#notes, [
            ...(entry.failing ? [el("span", {class: "badge failing"}, entry.failing)] : []),
            ...status_badges(member).map(badge),
        ]);
        set_text(this.#sign, entry.failing && member.status === "alive" ? "!" : status_of(member.status).sign);
        set_text(this.#status, member.status);
        set_text(trip, entry.trip === null ? "–" : milliseconds(entry.trip));
        trip.toggleAttribute("data-empty", entry.trip === null);
        set_text(failures, `${exact_failures ? "" : "≥ "}${entry.failures}`);
        failures.toggleAttribute("data-empty", entry.failures === 0);
        set_text(since, entry.since ? duration(time_shown() - entry.since) : "–");
        since.title = entry.since ? `since ${moment(new Date(entry.since).toISOString())} UTC` : "";
        set_text(addr, entry.addr);
        this.#update_tags(entry.tags);
    }

    /**
     * Sets whether the Tab key stops at this row's link and tags.
     * @param {boolean} tab_stop
     */
    set_tab_stop(tab_stop) {
        this.#tab_stop = tab_stop;
        for (const control of [this.link, ...this.#cells.tags.children])
            control.setAttribute("tabindex", tab_stop ? "0" : "-1");
    }

    /** @param {[string, string][]} tags */
    #update_tags(tags) {
        const wanted = JSON.stringify([tags, [...view.tags]]);
        if (wanted === this.#drawn_tags)
            return;
        this.#drawn_tags = wanted;
        render(this.#cells.tags, tags.map(([key, value]) => tag_button(key, value)));
        this.set_tab_stop(this.#tab_stop);
    }
}
