// Finds the members that have a failing instance, which is one whose check is down. Does not touch the document.
import {id_of, state} from "./state.js";
import {plural, shown} from "./words.js";

/** @typedef {import("./types.js").Member} Member */

// A longer name would widen the table's status column too much.
const max_name_length = 16;

/**
 * The names of the failing instances, by the member's ID.
 * @type {Map<string, string[]>}
 */
let down = new Map();

/** @param {import("./types.js").Instance[]} instances */
export function set_instances(instances) {
    down = new Map();
    for (const instance of instances.filter((each) => each.reason === "down" && !each.drained)) {
        const id = id_of(instance, "member");
        down.set(id, [...(down.get(id) ?? []), instance.id ? `${instance.service}.${instance.id}` : instance.service]);
    }
}

/**
 * Returns a text such as "db failing" or "2 instances failing". It is empty if the member has no failing
 * instance, and in a past view.
 * @param {Member} member
 * @returns {string}
 */
export function failing_text(member) {
    const names = state.past ? undefined : down.get(id_of(member));
    if (!names)
        return "";
    return `${names.length === 1 && names[0].length <= max_name_length ? shown(names[0]) : plural(names.length, "instance")} failing`;
}
