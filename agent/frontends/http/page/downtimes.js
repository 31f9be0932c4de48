// The periods in which the serving agent was down, for the timeline. The agent has one before each of its starts.
import {ask, escaped} from "./agent.js";
import {state} from "./state.js";

/** @typedef {import("./types.js").Change} Change */
/** @typedef {{start: number, end: number}} Downtime */

// Each start takes a request, and a crash loop leaves many.
const max_starts = 100;

/** @type {WeakMap<Change, ?Downtime>} */
const before_start = new WeakMap();
let busy = false;

/**
 * @param {Change} start
 * @param {() => void} on_load
 */
async function load(start, on_load) {
    const at = new Date(Date.parse(start.time) - 1).toISOString();
    busy = true;
    // After a failure that is not a refusal, the next redraw asks again.
    const reply = await ask(`v1/members?at=${at}&name=${escaped(start.member, start.member_base64)}`)
        .catch((error) => (error.refused ? {} : null));
    busy = false;
    if (!reply)
        return;
    const {downtime} = reply;
    before_start.set(start, downtime ? {start: Date.parse(downtime.from), end: Date.parse(downtime.until)} : null);
    on_load();
}

/**
 * Returns the known downtimes that end after `time`, in order, and requests one that is missing.
 * @param {number} time
 * @param {() => void} on_load Called when there may be another one.
 * @returns {Downtime[]}
 */
export function downtimes_after(time, on_load) {
    const starts = state.changes.filter((change, i) => i > 0 && change.event === "start" && Date.parse(change.time) > time).slice(-max_starts);
    const missing = starts.findLast((start) => !before_start.has(start));
    if (missing && !busy && !document.hidden)
        load(missing, on_load);
    return starts.flatMap((start) => before_start.get(start) ?? []);
}
