// The controls above the member table: search, status, grouping and the active filters.
import {by_id, el} from "./dom.js";
import {compare_text, has_filters, plain_tags} from "./member-list.js";
import {members_shown} from "./state.js";
import {navigate, view} from "./view.js";
import {bind_field, render, tag_button, target_of} from "./widgets.js";
import {shown} from "./words.js";

const max_group_keys = 100;

export function start() {
    bind_field("member-text", "q");
    bind_field("member-status", "status");
    bind_field("member-group", "group");
    by_id("member-filter").addEventListener("submit", (event) => event.preventDefault());
    by_id("active-filters").addEventListener("click", (event) => {
        if (!target_of(event, "button"))
            return;
        // Each of these buttons removes itself, so the focus needs a new place.
        by_id("members").focus({preventScroll: true});
        if (target_of(event, "#clear-service"))
            navigate({service: ""});
        if (target_of(event, "#clear-filters"))
            navigate({q: "", status: "", service: "", tags: new Map()});
    });
}

/**
 * Returns the most common tag keys in alphabetical order. The selected key is always among them.
 * @returns {string[]}
 */
function group_keys() {
    /** @type {Map<string, number>} */
    const counts = new Map();
    for (const [key] of members_shown().flatMap(plain_tags))
        counts.set(key, (counts.get(key) ?? 0) + 1);
    const common = [...counts].sort((a, b) => b[1] - a[1]).slice(0, max_group_keys).map(([key]) => key);
    return [...new Set([...common, view.group])].filter(Boolean).sort(compare_text);
}

export function draw() {
    render(by_id("member-group"),
           [el("option", {value: ""}, "none"), ...group_keys().map((key) => el("option", {value: key}, shown(key)))]);
    const buttons = [...view.tags].map(([key, value]) => tag_button(key, value));
    if (view.service) {
        buttons.push(el("button", {type: "button", id: "clear-service", class: "tag", "aria-pressed": "true"},
                        "service ", el("bdi", {}, shown(view.service))));
    }
    if (has_filters())
        buttons.push(el("button", {type: "button", id: "clear-filters", class: "text-button"}, "Clear filters"));
    render(by_id("active-filters"), buttons);
}
