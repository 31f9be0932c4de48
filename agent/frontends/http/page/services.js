// The services panel: each service with its instances and their health.
import {ask, pause, seen} from "./agent.js";
import {by_id, el, set_text, svg} from "./dom.js";
import {set_instances} from "./failing.js";
import {address, compare_text, set_extra_instances} from "./member-list.js";
import {draw_expanded, Pager} from "./paging.js";
import {id_of, state} from "./state.js";
import {navigate, view} from "./view.js";
import {member_link, placeholder, render, target_of} from "./widgets.js";
import {plural, shown} from "./words.js";

/** @typedef {import("./types.js").Instance} Instance */

const poll_interval_ms = 1000;
const initial_services = 8;
const initial_instances = 4;
const page_size = 50;
const max_labels = 6;

/** @type {?{index: number, instances: Instance[], incomplete?: string[]}} */
let catalog = null;
let error = "";
let service_limit = initial_services;
const pager = new Pager(initial_instances);

export function start() {
    pager.start(by_id("service-list"), draw);
    by_id("service-list").addEventListener("click", (/** @type {Event} */ event) => {
        const {filter} = target_of(event, "button")?.dataset ?? {};
        if (filter) {
            navigate({service: view.service === filter ? "" : filter});
            by_id("member-filter").scrollIntoView({block: "nearest"});
        }
    });
    by_id("service-more").addEventListener("click", () => {
        service_limit += page_size;
        draw_expanded(by_id("service-list"), draw);
    });
}

/**
 * Fetches the instances whenever the member list has changed. A second long poll would occupy another of the
 * six connections that a browser allows to one host.
 * @param {() => void} on_change
 */
export async function follow(on_change) {
    for (;;) {
        await seen();
        if (state.known && catalog?.index !== state.index) {
            try {
                catalog = await ask("v1/services");
                error = "";
            } catch (failure) {
                catalog = null;
                error = /** @type {Error} */ (failure).message;
            }
            set_extra_instances((catalog?.instances ?? []).filter((each) => each.extra));
            set_instances(catalog?.instances ?? []);
            on_change();
        }
        await pause(state.known ? poll_interval_ms : 100);
    }
}

/**
 * Returns the instances on one member. Returns none in a past view.
 * @param {string} id
 * @returns {Instance[]}
 */
export const instances_on = (id) => (state.past ? [] : (catalog?.instances ?? []).filter((each) => id_of(each, "member") === id));

/**
 * The agent reports an instance that was drained on its own as down.
 * @param {Instance} instance
 * @returns {string}
 */
const reason_of = ({reason, drained}) => (drained && reason === "down" ? "drained" : (reason ?? "unhealthy"));

/**
 * Returns "healthy", or the reason why the instance is not.
 * @param {Instance} instance
 * @returns {string}
 */
export function health_of(instance) {
    if (instance.healthy)
        return instance.suspect ? "suspect" : "healthy";
    return shown(reason_of(instance)).replace("-", " ");
}

/**
 * @param {Instance} instance
 * @returns {"good" | "doubt" | "bad"}
 */
function mood_of(instance) {
    if (instance.healthy)
        return instance.suspect ? "doubt" : "good";
    // An operator causes these states on purpose.
    return ["drained", "leaving", "zero-weight", "no-port"].includes(reason_of(instance)) ? "doubt" : "bad";
}

const moods = {bad: {rank: 0, sign: "✕"}, doubt: {rank: 1, sign: "!"}, good: {rank: 2, sign: "●"}};

/**
 * Returns the instance's own tags and meta, or null if it has none. The tooltip lists them all.
 * @param {Instance} instance
 * @returns {?HTMLElement}
 */
function description_of({instance_tags, meta}) {
    const texts = [...instance_tags ?? [], ...Object.entries(meta ?? {}).map(([key, value]) => `${key}=${value}`)].map(shown);
    if (texts.length === 0)
        return null;
    return el("span", {class: "description", title: texts.join("\n")},
              texts.slice(0, max_labels).map((text) => el("bdi", {class: "badge"}, text)),
              texts.length > max_labels ? el("span", {class: "hint"}, `and ${texts.length - max_labels} more`) : null);
}

/**
 * @param {Instance} instance
 * @returns {HTMLElement}
 */
function instance_item(instance) {
    const mood = mood_of(instance);
    return el("li", {"data-mood": mood},
              el("span", {class: "sign", "aria-hidden": "true"}, moods[mood].sign),
              el("span", {class: "who"}, member_link(id_of(instance, "member"), instance.member, `${instance.service}.${instance.id}`),
                 instance.id ? el("bdi", {class: "hint"}, ` ${shown(instance.id)}`) : null),
              el("span", {class: "addr"}, address(instance)),
              el("span", {class: "health"}, health_of(instance)),
              description_of(instance));
}

/**
 * @param {string} name
 * @param {Instance[]} instances
 * @returns {HTMLElement}
 */
function service_item(name, instances) {
    const healthy = instances.filter((each) => each.healthy).length;
    const sorted = instances.toSorted((a, b) => moods[mood_of(a)].rank - moods[mood_of(b)].rank || compare_text(a.member, b.member));
    const {visible, button} = pager.page(name, sorted);
    const filter = {
        type: "button",
        class: "item-name text-button",
        title: "Show only the members that offer this service",
        "aria-pressed": String(view.service === name),
        "data-filter": name,
        "data-key": `filter ${name}`,
    };
    return el("li", {class: "item", "data-mood": healthy === 0 ? "bad" : null},
              el("p", {class: "item-head"},
                 el("button", filter, shown(name)),
                 el("span", {class: "item-count"}, `${healthy.toLocaleString("en")} of ${instances.length.toLocaleString("en")} healthy`),
                 svg("svg", {class: "meter", "aria-hidden": "true"},
                     svg("rect", {width: `${(100 * healthy) / instances.length}%`, height: "100%"}))),
              el("ul", {class: "instances"}, visible.map(instance_item)),
              button);
}

/**
 * Returns the instances of each service. Services without a healthy instance come first.
 * @returns {[string, Instance[]][]}
 */
function by_service() {
    /** @type {Map<string, Instance[]>} */
    const services = new Map();
    for (const instance of state.past ? [] : (catalog?.instances ?? [])) {
        const instances = services.get(instance.service) ?? [];
        instances.push(instance);
        services.set(instance.service, instances);
    }
    const is_up = (/** @type {Instance[]} */ instances) => Number(instances.some((each) => each.healthy));
    return [...services].sort((a, b) => is_up(a[1]) - is_up(b[1]) || compare_text(a[0], b[0]));
}

/**
 * Returns the text and the mood of the summary's tile.
 * @returns {[string, string]}
 */
export function summary() {
    if (state.past || !catalog)
        return ["unknown", ""];
    const total = catalog.instances.length;
    if (total === 0)
        return ["none", ""];
    const down = by_service().filter(([, instances]) => !instances.some((each) => each.healthy));
    if (down.length)
        return [`✕ ${down.length === 1 ? shown(down[0][0]) : plural(down.length, "service")} unavailable`, "bad"];
    const healthy = catalog.instances.filter((each) => each.healthy).length;
    const text = `${healthy.toLocaleString("en")} of ${total.toLocaleString("en")} healthy`;
    return healthy < total ? [`! ${text}`, "doubt"] : [`✓ ${text}`, ""];
}

/** @returns {string} */
function empty_text() {
    if (state.past)
        return "Services are shown only in the live view.";
    if (error)
        return `Cannot list the services: ${shown(error)}`;
    return catalog ? "No member offers a service." : "Waiting for the agent.";
}

export function draw() {
    const services = by_service();
    const items = services.slice(0, service_limit).map(([name, instances]) => service_item(name, instances));
    const missing = state.past ? 0 : catalog?.incomplete?.length;
    const notes = missing ? [el("p", {class: "hint"}, `The instances of ${plural(missing, "member")} may be missing. See muster doctor.`)] : [];
    render(by_id("service-list"), [...notes, items.length ? el("ul", {}, items) : placeholder(empty_text())]);
    set_text(by_id("service-count"), services.length ? plural(services.length, "service") : "");
    by_id("service-more").hidden = services.length === items.length;
}
