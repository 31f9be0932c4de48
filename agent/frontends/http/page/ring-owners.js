// The field of the Ring panel that says which members own a key.
import {ask} from "./agent.js";
import {by_id, el} from "./dom.js";
import {state} from "./state.js";
import {render} from "./widgets.js";
import {shown} from "./words.js";

const retry_ms = 2000;

const field = /** @type {HTMLInputElement} */ (by_id("ring-key"));
/** @type {?{question: string, owners?: string[], error?: string}} */
let answer = null;
let busy = false;

export function start() {
    field.addEventListener("input", draw);
    by_id("ring-key-form").addEventListener("submit", (/** @type {Event} */ event) => event.preventDefault());
}

/** @param {string} question The key, and the name and the fingerprint of the ring. */
async function look_up(question) {
    const [key, ring] = JSON.parse(question);
    busy = true;
    try {
        const {owners} = await ask(`v1/ring/owners?key=${encodeURIComponent(key)}&ring=${encodeURIComponent(ring)}`);
        answer = {question, owners};
    } catch (failure) {
        const failed = (answer = {question, error: /** @type {Error} */ (failure).message});
        setTimeout(() => {
            if (answer === failed)
                answer = null;
            draw();
        }, retry_ms);
    }
    busy = false;
    draw();
}

/**
 * @param {string[]} owners
 * @returns {HTMLElement}
 */
function owners_line(owners) {
    if (owners.length === 0)
        return el("p", {}, "This key has no owner.");
    const names = owners.map((name) => el("bdi", {class: "owner"}, shown(name)));
    return el("p", {}, owners.length > 1 ? "Owners, in order: " : "Owner: ", names.flatMap((name, i) => (i ? [", ", name] : [name])));
}

// An answer holds only for one key in one state of the ring. The agent has no owners for a past ring.
export function draw() {
    const ring = state.past ? null : state.ring;
    by_id("ring-key-form").hidden = !ring;
    const question = ring && field.value ? JSON.stringify([field.value, ring.ring, ring.fingerprint]) : "";
    const known = question && answer?.question === question ? answer : null;
    if (question && !known && !busy && !document.hidden)
        look_up(question);
    const lines = known?.owners ? [owners_line(known.owners)]
        : known ? [el("p", {class: "error"}, `Cannot look up the key: ${shown(known.error)}`)] : [];
    render(by_id("ring-owners"), lines);
}
