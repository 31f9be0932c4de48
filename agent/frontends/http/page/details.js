// One member: what is known of it, and why it is as it is.
import {ask, escaped, on_reconnect} from "./agent.js";
import {by_id, el} from "./dom.js";
import {locks_of} from "./locks.js";
import {data_section} from "./member-data.js";
import {address, role_finder, round_trip} from "./member-list.js";
import {focus_on} from "./member-table.js";
import {health_of, instances_on} from "./services.js";
import {failures, id_of, members_shown, ring_shown, state, time_shown} from "./state.js";
import {user_tags} from "./tags.js";
import {name_in, navigate, view} from "./view.js";
import {render, tag_button} from "./widgets.js";
import {duration, milliseconds, moment, percent, plural, shown, status_of} from "./words.js";

let open = null;  // the id; draw() takes it from the view
let story = null;  // what `explain` has said: {id, sentences} or {id, error}
let asked = "";   // for which state of the member
let loading = null;  // the value of `asked` whose reply is outstanding
let fresh_until = 0;  // by performance.now()
const fresh_ms = 5000;
let show_history = () => {};

export function start(history_of) {
    show_history = history_of;
    on_reconnect(() => (asked = ""));
    by_id("details-close").addEventListener("click", close);
    document.addEventListener("keydown", (event) => {
        if (event.key === "Escape" && open && !event.defaultPrevented && event.target.type !== "search")
            close();
    });
}

export function show(id) {
    navigate({member: id});
    by_id("details-title").focus();
    by_id("details").scrollIntoView({block: "nearest"});
}

function close() {
    const id = open;
    navigate({member: ""});
    focus_on(id);
}

export function draw() {
    const section = by_id("details");
    if (open !== (view.member || null)) {
        open = view.member || null;
        story = null;
        asked = "";
    }
    section.hidden = open === null;
    if (open === null)
        return;
    const member = members_shown().find((each) => id_of(each) === open);
    render(by_id("details-title"), [el("bdi", {}, shown(member?.name ?? name_in(open)))]);
    if (!member) {
        const reason = state.past ? "This member was not in the member list at that time."
            : state.known ? "This member is not in the member list." : "Waiting for the agent.";
        return render(by_id("details-body"), [el("p", {}, reason)]);
    }
    render(by_id("details-body"), [facts(member), ...data_section(member, draw), ...reasons(member), buttons(member)]);
    explain(member);
}

function facts(member) {
    const {counts, whole} = failures();
    const owner = ring_shown()?.members.find((each) => id_of(each) === open);
    const trip = round_trip(member);
    const held = member.held_out;
    const roles = role_finder()(member);
    const services = instances_on(open).map((each) => `${shown(each.service)}${each.id ? `.${shown(each.id)}` : ""} (${health_of(each)})`);
    const locks = locks_of(open);
    const rows = [
        ["Status", `${status_of(member.status).sign} ${member.status}`],
        ["Since", member.since ? `${moment(member.since)} UTC (${duration(time_shown() - Date.parse(member.since))})` : "unknown"],
        held ? ["Held out", held.until ? `until ${moment(held.until)} UTC` : "while it is suspected"] : null,
        member.drained ? ["Drained", "yes (it gives up its ring keys and avoids leadership)"] : null,
        roles.length ? ["Election", roles.join(", ")] : null,
        services.length ? ["Services", services.join(", ")] : null,
        locks.length ? ["Locks", locks.join(", ")] : null,
        ["Address", address(member)],
        trip !== null ? ["Round trip", milliseconds(trip)] : null,
        ["Failures, 24 h", `${whole ? "" : "at least "}${counts.get(open) ?? 0}`],
        owner ? ["Ring", `${percent(owner.share)} of the keys${owner.zone ? `, zone ${shown(owner.zone)}` : ""}, weight ${owner.weight}`] : null,
        ["Incarnation", String(member.incarnation ?? "unknown")],
        ["Protocol", `${member.protocol.version} (${member.protocol.min} to ${member.protocol.max})`],
        member.name_base64 ? ["Name (base64)", member.name_base64] : null,
    ];
    const tags = user_tags(member.tags);
    return el("dl", {class: "facts"},
              rows.filter(Boolean).flatMap(([key, value]) => [el("dt", {}, key), el("dd", {}, value)]),
              el("dt", {}, "Tags"),
              el("dd", {}, tags.length ? el("ul", {class: "tags"}, tags.map(([key, value]) => el("li", {}, tag_button(key, value, {full: true})))) : "none"));
}

function reasons(member) {
    const title = el("h3", {}, "Explanation");
    if (state.past)
        return [title, el("p", {class: "hint"}, "Explanations are shown only in the live view.")];
    if (story?.id !== open)
        return [title, el("p", {class: "hint"}, "Waiting for the agent.")];
    if (story.error)
        return [title, el("p", {class: "error"}, shown(story.error))];
    return [title, el("ul", {class: "sentences"}, story.sentences.map((each) => el("li", {}, el("bdi", {}, shown(each)))))];
}

function buttons(member) {
    const button = el("button", {type: "button", "data-key": `history ${open}`}, "Show history");
    button.addEventListener("click", () => show_history(open));
    return el("p", {}, button);
}

// Fetches the explanation if the member has changed, or if the last reply or error is no longer fresh.
// main.js draws at least every 10 s.
async function explain(member) {
    const wanted = JSON.stringify(member);
    if (state.past || (asked === wanted && (loading === wanted || performance.now() < fresh_until)))
        return;
    asked = loading = wanted;
    const id = open;
    let told;
    try {
        told = await ask(`v1/explain?member=${escaped(member.name, member.name_base64)}`);
    } catch (error) {
        told = {error: `Cannot explain this member: ${error.message}`};
    }
    if (open !== id || asked !== wanted)
        return;
    loading = null;
    fresh_until = performance.now() + fresh_ms;
    story = {id, ...told};
    draw();
}
