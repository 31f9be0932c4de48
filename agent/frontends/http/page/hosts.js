// The notice about members that are not in the host list, and hosts that are absent or lack the current key.
import {ask, pause, seen} from "./agent.js";
import {by_id, set_text} from "./dom.js";
import {state} from "./state.js";
import {plural, shown} from "./words.js";

/** @typedef {{name: string, state: string, status: ?string, key: ?string}} Host */

const poll_interval_ms = 5000;

/** @type {{enrolled: boolean, key: ?string, hosts: Host[]}} */
let list = {enrolled: true, key: null, hosts: []};
/** @type {{hosts?: {absent_count?: number, absent?: string}}} */
let info = {};

/**
 * Polls the host list while the page is visible. An agent without an identity is rarely asked.
 * @param {() => void} on_change
 */
export async function follow(on_change) {
    for (;;) {
        await seen();
        // The header reports an agent that does not respond.
        list = await ask("v1/hosts").catch(() => list);
        info = list.enrolled ? await ask("v1/info").catch(() => info) : {};
        on_change();
        await pause(list.enrolled ? poll_interval_ms : 12 * poll_interval_ms);
    }
}

/**
 * @param {string} title
 * @param {(host: Host) => boolean} matches
 * @returns {string[]}
 */
function sentence(title, matches) {
    const names = list.hosts.filter(matches).map((host) => shown(host.name));
    return names.length ? [`${title}: ${names.join(", ")}.`] : [];
}

export function draw() {
    const {absent_count, absent} = info.hosts ?? {};
    const sentences = state.past ? [] : [
        ...absent_count ? [`${plural(absent_count, "invited host")} absent: ${shown(String(absent))}.`] : [],
        ...sentence("Not in the host list", (host) => host.state === "unlisted" && host.status === "alive"),
        ...sentence("Without the current key",
                    (host) => ["behind", "conflict"].includes(host.state) && host.key !== list.key && host.status !== "alive"),
    ];
    const notice = by_id("host-notice");
    notice.hidden = sentences.length === 0;
    set_text(notice, sentences.length ? `${sentences.join(" ")} Run "muster doctor" for advice.` : "");
}
