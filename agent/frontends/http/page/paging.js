// Lists that start short and grow with a "Show N more" button.
import {el} from "./dom.js";
import {target_of} from "./widgets.js";

const page_size = 50;

/**
 * @param {string} key Identifies the list within its panel.
 * @param {number} count
 * @returns {HTMLElement}
 */
export const more_button = (key, count) =>
    el("button", {type: "button", class: "text-button", "data-more": key, "data-key": `more ${key}`}, `Show ${count} more`);

/**
 * Calls `draw` to add entries to a list. If that removes or hides the focused button, the first new entry
 * gets the focus.
 * @param {HTMLElement} list
 * @param {() => void} draw
 */
export function draw_expanded(list, draw) {
    const entries = () => /** @type {HTMLElement[]} */ ([...list.querySelectorAll("[data-key]:not([data-more])")]);
    const has_focus = () => !document.activeElement?.matches("body, [hidden]");
    const keys = entries().map((entry) => entry.dataset.key);
    const had_focus = has_focus();
    draw();
    if (had_focus && !has_focus())
        entries().find((entry, i) => entry.dataset.key !== keys[i])?.focus();
}

/** Remembers how far the user has expanded each list of a panel. */
export class Pager {
    /** @type {Map<string, number>} */
    #limits = new Map();
    #initial_limit;

    /** @param {number} initial_limit */
    constructor(initial_limit) {
        this.#initial_limit = initial_limit;
    }

    /**
     * Handles clicks on the buttons that page() returns.
     * @param {HTMLElement} panel
     * @param {() => void} draw
     */
    start(panel, draw) {
        panel.addEventListener("click", (event) => {
            const key = target_of(event, "[data-more]")?.dataset.more;
            if (key === undefined)
                return;
            this.#limits.set(key, this.#limit(key) + page_size);
            draw_expanded(panel, draw);
        });
    }

    /**
     * Returns the entries to show, and a button if there are more.
     * @template T
     * @param {string} key
     * @param {T[]} entries
     * @returns {{visible: T[], button: ?HTMLElement}}
     */
    page(key, entries) {
        const visible = entries.slice(0, this.#limit(key));
        const more = Math.min(entries.length - visible.length, page_size);
        return {visible, button: more ? more_button(key, more) : null};
    }

    /**
     * @param {string} key
     * @returns {number}
     */
    #limit(key) {
        return this.#limits.get(key) ?? this.#initial_limit;
    }
}
