// The keys and values of the member whose details are open.
import {ask, escaped} from "./agent.js";
import {el} from "./dom.js";
import {id_of, state} from "./state.js";
import {has_data_tag} from "./tags.js";
import {plural, shown} from "./words.js";

/** @typedef {{stale: boolean, data: Object<string, string>, data_base64?: Object<string, string>}} Copy */

const max_keys = 50;
const max_characters = 200;
const retry_ms = 1000;

/** @type {?{id: string, index: number, copy?: Copy, error?: string}} */
let loaded = null;
let busy = false;

/**
 * Fetches the member's data if the view has changed, at most once a second.
 * @param {{name: string, name_base64?: string}} member
 * @param {() => void} redraw
 */
async function refresh(member, redraw) {
    const id = id_of(member);
    const index = state.index ?? 0;
    if (busy || (loaded?.id === id && loaded.index >= index && !loaded.error))
        return;
    busy = true;
    try {
        const reply = await ask(`v1/data?member=${escaped(member.name, member.name_base64)}`);
        loaded = {id, index: reply.index, copy: reply.members[0]};
    } catch (failure) {
        loaded = {id, index, error: /** @type {Error} */ (failure).message};
    }
    redraw();
    setTimeout(() => {
        busy = false;
        redraw();
    }, retry_ms);
}

/**
 * @param {Copy} copy
 * @param {string} key
 * @returns {HTMLElement[]}
 */
function entry(copy, key) {
    const encoder = new TextEncoder();
    const value = copy.data[key];
    const binary = new Map(Object.entries(copy.data_base64 ?? {})).get(btoa(String.fromCharCode(...encoder.encode(key))));
    const size = plural(binary ? atob(binary).length : encoder.encode(value).length, "byte");
    const start = value.slice(0, max_characters).trimEnd().split("\n").map(shown).join("\n");
    const note = binary ? `binary, ${size}` : value.length > max_characters ? `… ${size}` : value ? "" : "empty";
    return [el("dt", {}, el("bdi", {}, shown(key))),
            el("dd", {}, binary ? null : el("bdi", {}, start), el("span", {class: "hint"}, note))];
}

/**
 * Returns the section's elements. There are none in a past view, or if the member has no keys.
 * @param {{name: string, name_base64?: string, tags: Object<string, string>}} member
 * @param {() => void} redraw
 * @returns {HTMLElement[]}
 */
export function data_section(member, redraw) {
    if (state.past || !has_data_tag(member.tags))
        return [];
    refresh(member, redraw);
    if (!loaded || loaded.id !== id_of(member))
        return [];
    const {copy, error} = loaded;
    const title = el("h3", {}, "Data");
    if (!copy)
        return error ? [title, el("p", {class: "error"}, `Cannot read the data: ${shown(error)}`)] : [];
    const keys = Object.keys(copy.data).sort();
    const notes = [copy.stale ? "This agent lacks the member's latest data." : "",
                   keys.length > max_keys ? `muster data list shows all ${plural(keys.length, "key")}.` : ""];
    return [title, el("dl", {class: "facts member-data"}, keys.slice(0, max_keys).flatMap((key) => entry(copy, key))),
            ...notes.filter(Boolean).map((note) => el("p", {class: "hint"}, note))];
}
