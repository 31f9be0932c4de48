// One member: what is known of it, and why it is as it is.
import {ask, escaped, now} from "./agent.js";
import {by_id, el} from "./dom.js";
import {address, focus_on} from "./members.js";
import {failures, id_of, members_shown, ring_shown, state} from "./state.js";
import {user_tags} from "./tags.js";
import {duration, milliseconds, moment, percent, plural, shown, status_of} from "./words.js";

let open = null;  // the id
let story = null;  // what `explain` has said: {id, sentences} or {id, error}
let asked = "";   // for which state of the member
let show_history = () => {};

export function start(history_of) {
    show_history = history_of;
    by_id("details-close").addEventListener("click", close);
    document.addEventListener("keydown", (event) => {
        if (event.key === "Escape" && open && !event.defaultPrevented && event.target.type !== "search")
            close();
    });
}

export function show(id) {
    open = id;
    story = null;
    asked = "";
    draw();
    by_id("details-title").focus();
    by_id("details").scrollIntoView({block: "nearest"});
}

function close() {
    const id = open;
    open = null;
    draw();
    focus_on(id);
}

export function draw() {
    const section = by_id("details");
    section.hidden = open === null;
    if (open === null)
        return;
    const member = members_shown().find((each) => id_of(each) === open);
    if (!member) {
        return replace([el("p", {}, state.past ? "This member was not in the member list at that time." : "This member is no longer in the member list.")]);
    }
    by_id("details-title").replaceChildren(el("bdi", {}, shown(member.name)));
    replace([facts(member), ...reasons(member), buttons(member)]);
    explain(member);
}

// Only by what reads otherwise: a person may have selected some of it, or be at its button.
function replace(parts) {
    const body = by_id("details-body");
    if (body.dataset.id === open && body.textContent === parts.map((each) => each.textContent).join(""))
        return;
    const at_button = body.contains(document.activeElement);
    body.dataset.id = open;
    body.replaceChildren(...parts);
    if (at_button)
        body.querySelector("button")?.focus({preventScroll: true});
}

function facts(member) {
    const {counts, whole} = failures();
    const owner = ring_shown()?.members.find((each) => id_of(each) === open);
    const trip = state.past ? undefined : state.trips.get(open);
    const held = member.held_out;
    const rows = [
        ["Status", `${status_of(member.status).sign} ${member.status}`],
        ["Since", member.since ? `${moment(member.since)} UTC (${duration((state.past?.time ?? now()) - Date.parse(member.since))})` : "unknown"],
        held ? ["Held out", held.until ? `until ${moment(held.until)} UTC` : "while it is suspected"] : null,
        member.drained ? ["Drained", "yes (it gives up its ring keys and avoids leadership)"] : null,
        ["Address", address(member)],
        trip !== undefined ? ["Round trip", milliseconds(trip)] : null,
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
              el("dd", {}, tags.length ? el("ul", {class: "tags"}, tags.map(([key, value]) => el("li", {}, el("bdi", {}, shown(`${key}=${value}`))))) : "none"));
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
    const button = el("button", {type: "button"}, "Show history");
    button.addEventListener("click", () => show_history(member.name));
    return el("p", {}, button);
}

// Again when it has changed: an answer may be long, and is not asked for with each drawing.
async function explain(member) {
    const wanted = JSON.stringify([open, member.status, member.incarnation, member.since]);
    if (state.past || asked === wanted)
        return;
    asked = wanted;
    const id = open;
    let told;
    try {
        told = await ask(`v1/explain?member=${escaped(member.name, member.name_base64)}`);
    } catch (error) {
        told = {error: error.message};
    }
    if (open !== id || asked !== wanted)
        return;
    story = {id, ...told};
    draw();
}
