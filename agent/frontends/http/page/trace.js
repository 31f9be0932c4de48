// The way that a message took: the newest `muster trace` of this agent, as a tree.
import {ask, pause, seen} from "./agent.js";
import {by_id, el} from "./dom.js";
import {milliseconds, moment, plural, shown} from "./words.js";

const most = 200;  // members that are shown

function line(member, above) {
    const name = el("bdi", {class: "name"}, shown(member.member));
    if (member.depth === 0)
        return [name, el("span", {class: "hint"}, " (sender)")];
    if (member.after_ms === null)
        return [name, " ✕ no response"];
    const from = member.by_serf ? ", via Serf agent " : ", from ";
    return [name, ` ${milliseconds(member.after_ms)}`,
            member.from === above ? null : el("span", {class: "hint"}, from, el("bdi", {}, shown(member.from)))];
}

// Each member comes after the one that gave it the message, one level below.
function tree(members) {
    const root = el("ul", {class: "trace"});
    const path = [{list: root, name: null}];
    for (const member of members.slice(0, most)) {
        path.length = Math.min(member.depth + 1, path.length);
        const above = path.at(-1);
        above.list ??= above.item.appendChild(el("ul"));
        const item = above.list.appendChild(el("li", {}, ...line(member, above.name)));
        path.push({item, name: member.member});
    }
    return root;
}

function draw(trace) {
    const silent = trace.members.filter((each) => each.after_ms === null).length;
    const words = [`${moment(trace.time)} UTC: `, plural(trace.members.length - silent, "agent"), " received the message",
                   silent ? `, ${silent} did not respond` : "",
                   trace.members.length > most ? `; showing the first ${most}` : ""];
    by_id("trace-tree").replaceChildren(el("p", {class: "hint"}, words.join("")), tree(trace.members));
    by_id("trace").hidden = false;
}

// Somebody asks for a trace now and then. Whether the agent answers is told by others.
export async function follow() {
    let drawn = null;
    for (;;) {
        await seen();
        try {
            const [newest] = (await ask("v1/trace")).traces;
            if (newest && newest.time !== drawn) {
                draw(newest);
                drawn = newest.time;
            }
        } catch {
            // Asked again.
        }
        await pause(5000);
    }
}
