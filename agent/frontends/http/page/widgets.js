// Small elements that several panels share: links to members, tags, badges and bound form fields.
import {by_id, el} from "./dom.js";
import {navigate, url_of, view} from "./view.js";
import {shown} from "./words.js";

// Applies to a tag's key and to its value. With a short key, the tag then fits into the narrowest column of tags.
const max_tag_part_length = 22;

/**
 * Returns a link that opens a member's details.
 * @param {string} id
 * @param {string} name
 * @param {string} [scope] Distinguishes the links to one member within a panel. See render().
 * @returns {HTMLElement}
 */
export function member_link(id, name, scope = "") {
    const href = url_of({member: id});
    const key = JSON.stringify([scope, id]);
    return el("a", {class: "open", href, title: shown(name), "data-member": id, "data-key": key}, el("bdi", {}, shown(name)));
}

/**
 * Replaces the middle of a text that is too long with an ellipsis. Versions and hashes often differ only at the end.
 * @param {string} text
 * @param {number} max_length
 * @returns {string}
 */
function shorten(text, max_length) {
    const characters = [...text];
    if (characters.length <= max_length)
        return text;
    const tail = Math.floor(max_length / 3);
    return `${characters.slice(0, max_length - tail - 1).join("")}…${characters.slice(-tail).join("")}`;
}

/**
 * Returns a button that adds a tag to the member filter, or removes it if it is already there. A long tag is
 * shortened, and its tooltip has all of it.
 * @param {string} key
 * @param {string} value
 * @param {object} [options]
 * @param {boolean} [options.full] Shows the whole tag, however long it is.
 * @returns {HTMLElement}
 */
export function tag_button(key, value, {full = false} = {}) {
    const key_text = full ? shown(key) : shorten(shown(key), max_tag_part_length);
    const value_text = full ? shown(value) : shorten(shown(value), max_tag_part_length);
    const whole = `${shown(key)}=${shown(value)}`;
    const attributes = {
        type: "button",
        class: "tag",
        title: `${key_text}=${value_text}` === whole ? null : whole,
        "aria-pressed": String(view.tags.get(key) === value),
        "data-tag": key,
        "data-value": value,
        "data-key": `${key}=${value}`,
    };
    return el("button", attributes, el("bdi", {class: "tag-key"}, `${key_text}=`), el("bdi", {}, value_text));
}

/**
 * @param {string} text
 * @returns {HTMLElement}
 */
export const badge = (text) => el("span", {class: "badge", "data-badge": text}, text);

/**
 * Returns a placeholder for a panel that has nothing to list.
 * @param {string} text
 * @returns {HTMLElement}
 */
export const placeholder = (text) => el("p", {class: "quiet"}, text);

/**
 * Returns the nearest element that matches `selector`, starting at the event's target.
 * @param {Event} event
 * @param {string} selector
 * @returns {?HTMLElement}
 */
export const target_of = (event, selector) => (event.target instanceof Element ? event.target.closest(selector) : null);

/**
 * Handles clicks on all member links and tag buttons.
 * @param {(id: string) => void} open_member
 */
export function start(open_member) {
    document.addEventListener("click", (event) => {
        const id = target_of(event, "[data-member]")?.dataset.member;
        // With a modifier key, the browser opens the link in a new tab or window.
        if (id && !event.ctrlKey && !event.metaKey && !event.shiftKey) {
            event.preventDefault();
            open_member(id);
        }
        const {tag, value = ""} = target_of(event, "[data-tag]")?.dataset ?? {};
        if (tag !== undefined)
            toggle_tag(tag, value);
    });
}

/**
 * @param {string} key
 * @param {string} value
 */
function toggle_tag(key, value) {
    const tags = new Map(view.tags);
    if (tags.get(key) === value)
        tags.delete(key);
    else
        tags.set(key, value);
    navigate({tags});
}

/**
 * Replaces the children of `parent` unless they are equal to `children`, so that selected text survives a
 * redraw. If a child had the focus, the new element with the same `data-key` gets it. Elements that
 * share a key are matched in document order.
 * @param {Element} parent
 * @param {Element[]} children
 */
export function render(parent, children) {
    if (children.length === parent.children.length && children.every((child, i) => child.isEqualNode(parent.children[i])))
        return;
    const focused = /** @type {HTMLElement} */ (document.activeElement);
    const key = parent.contains(focused) ? focused.dataset.key : undefined;
    const same_key = () =>
        /** @type {HTMLElement[]} */ (key ? [...parent.querySelectorAll("[data-key]")] : []).filter((each) => each.dataset.key === key);
    const index = same_key().indexOf(focused);
    parent.replaceChildren(...children);
    const candidates = same_key();
    (candidates[index] ?? candidates.at(-1))?.focus({preventScroll: true});
}

/**
 * Hides or shows a control. If it is hidden while it has the focus, `successor` gets the focus.
 * @param {HTMLElement} control
 * @param {boolean} hidden
 * @param {HTMLElement} successor
 */
export function set_hidden(control, hidden, successor) {
    if (hidden && control === document.activeElement)
        successor.focus({preventScroll: true});
    control.hidden = hidden;
}

/** @type {Map<HTMLInputElement, "q" | "status" | "group" | "range" | "events" | "find">} */
const bound_fields = new Map();

/**
 * Makes an input or a select element edit one key of the view.
 * @param {string} id
 * @param {"q" | "status" | "group" | "range" | "events" | "find"} key
 */
export function bind_field(id, key) {
    const field = /** @type {HTMLInputElement} */ (by_id(id));
    bound_fields.set(field, key);
    const edit = () => navigate({[key]: field.value}, {gesture: field.type === "search" ? id : ""});
    field.addEventListener("input", edit);
    field.addEventListener("change", edit);
}

/** Copies the view into the bound fields. */
export function draw_fields() {
    for (const [field, key] of bound_fields) {
        if (field.value !== view[key])
            field.value = view[key];
    }
}
