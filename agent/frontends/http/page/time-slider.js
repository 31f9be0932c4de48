// The slider below the timeline. Dragging it selects a time, and the arrow keys step from change to change.
import {by_id} from "./dom.js";
import {state} from "./state.js";
import {describe_past, go_live, go_to_time, step} from "./time-travel.js";

/** @typedef {import("./time-axis.js").Period} Period */

// The page fetches a past view only once the slider has rested for this long.
const debounce_ms = 120;
const action = {gesture: "slider"};

const slider = /** @type {HTMLInputElement} */ (by_id("slider"));
/** @type {?Period} */
let period = null;
let timer = 0;
let dragging = false;

export function start() {
    slider.addEventListener("input", () => {
        const time = Number(slider.value);
        const at_present = period?.live && time >= period.end;
        clearTimeout(timer);
        timer = setTimeout(() => (at_present ? go_live(action) : go_to_time(time, action)), debounce_ms);
    });
    slider.addEventListener("pointerdown", () => (dragging = true));
    for (const name of ["pointerup", "pointercancel"])
        addEventListener(name, () => (dragging = false));
    slider.addEventListener("keydown", (event) => {
        const direction = {ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1}[event.key];
        if (!direction || event.altKey || event.ctrlKey || event.metaKey)
            return;
        event.preventDefault();
        step(direction, action);
    });
}

/** @param {Period} shown_period */
export function draw(shown_period) {
    slider.setAttribute("aria-valuetext", state.past ? describe_past() : "live");
    if (dragging)
        return;
    period = shown_period;
    slider.min = String(period.start);
    slider.max = String(period.end);
    slider.value = String(state.past?.time ?? period.end);
}
