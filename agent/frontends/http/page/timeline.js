// The timeline: a time axis with one lane for the cluster and one for each member that changed or was down.
//
// All horizontal positions are SVG percentages, because the Content-Security-Policy forbids inline styles.
import {by_id, el, set_text, svg} from "./dom.js";
import {downtimes_after} from "./downtimes.js";
import {build_lanes, merge_marks, spans_of, with_absent_members, without_gaps} from "./lanes.js";
import {has_filters, matching_members} from "./member-list.js";
import {draw_expanded} from "./paging.js";
import {id_of, members_shown, present, state} from "./state.js";
import {choose_period, position, ticks} from "./time-axis.js";
import * as slider from "./time-slider.js";
import {go_to_change, go_to_time} from "./time-travel.js";
import {view} from "./view.js";
import {bind_field, member_link, render, set_hidden, target_of} from "./widgets.js";
import {moment, plural, sentence} from "./words.js";

/** @typedef {import("./downtimes.js").Downtime} Downtime */
/** @typedef {import("./lanes.js").Mark} Mark */
/** @typedef {import("./lanes.js").Span} Span */
/** @typedef {import("./time-axis.js").Period} Period */

const initial_lanes = 6;
const lanes_per_page = 50;
const tick_spacing_px = 64;
// A longer member name widens the column of names.
const max_short_name = 16;
const max_ticks = 12;
const tick_label_margin_px = 28;
const mark_spacing_px = 9;

/** Each kind of mark has its own shape, so that colour is not the only difference. */
const circle = "M-3.5 0a3.5 3.5 0 1 0 7 0a3.5 3.5 0 1 0-7 0";
const shapes = {
    failed: "M-5.5-3.5l2-2L0-2l3.5-3.5l2 2L2 0l3.5 3.5l-2 2L0 2l-3.5 3.5l-2-2L-2 0Z",
    problem: "M0-5.5L5.5 4.5H-5.5Z",
    left: circle,
    changed: "M0-5L5 0L0 5L-5 0Z",
    joined: circle,
};

/** @type {?Period} */
let period = null;
let lane_limit = initial_lanes;
let width = 1;  // of a lane's track, in pixels

/** @param {() => void} load_older Loads more of the history. */
export function start(load_older) {
    bind_field("timeline-range", "range");
    slider.start();
    by_id("lanes").addEventListener("click", select_point);
    by_id("timeline-older").addEventListener("click", load_older);
    by_id("lanes-more").addEventListener("click", () => {
        lane_limit += lanes_per_page;
        draw_expanded(by_id("lanes"), draw);
    });
    by_id("lanes-fewer").addEventListener("click", () => {
        lane_limit = initial_lanes;
        draw();
        by_id("lanes-more").focus();
    });
    by_id("timeline-legend").append(...Object.entries(legend).map(legend_item));
    addEventListener("resize", draw);
    setInterval(advance, 1000);
}

/** Moves the axis on as time passes. It stays still under the pointer, so that marks are easy to hit. */
function advance() {
    if (document.hidden || !period?.live || by_id("timeline-chart").matches(":hover"))
        return;
    if ((position(period, present()) - 1) * width >= 1)
        draw();
}

/** @param {MouseEvent} event */
function select_point(event) {
    const seq = target_of(event, ".mark")?.dataset.change;
    const track = target_of(event, ".track")?.getBoundingClientRect();
    if (seq)
        go_to_change(Number(seq));
    else if (track && period)
        go_to_time(period.start + ((event.clientX - track.left) / track.width) * (period.end - period.start));
}

/**
 * @param {number} fraction
 * @returns {string}
 */
const percent = (fraction) => `${(100 * fraction).toFixed(3)}%`;

/**
 * @param {Mark["kind"]} kind
 * @returns {SVGElement}
 */
const shape = (kind) => svg("path", {d: shapes[kind], class: "shape", "data-kind": kind});

/**
 * @param {Period} shown_period
 * @param {Span} span
 * @returns {SVGElement}
 */
function bar(shown_period, {status, start: from, end: to}) {
    const x = position(shown_period, from);
    return svg("rect", {class: "span", "data-status": status, x: percent(x), width: percent(position(shown_period, to) - x), y: 8, height: 6});
}

/**
 * @param {Mark} mark
 * @returns {string}
 */
const describe = ({change}) => `${moment(change.time)} UTC: ${sentence(change)}`;

/**
 * Returns the graphic of one lane. Its size is bounded by its width in pixels, however many changes it has.
 * @param {Period} shown_period
 * @param {Mark[]} marks
 * @param {Span[]} spans
 * @returns {SVGElement}
 */
function track(shown_period, marks, spans) {
    const ms_per_pixel = (shown_period.end - shown_period.start) / width;
    const last = marks.at(-1);
    const label = last ? `${plural(marks.length, "change")}. Last at ${describe(last)}` : spans.length ? "Failed before this period" : "No changes";
    return svg("svg", {class: "track", role: "img", "aria-label": label},
               spans.filter((span) => span.end - span.start >= ms_per_pixel / 2).map((span) => bar(shown_period, span)),
               merge_marks(marks, mark_spacing_px * ms_per_pixel).map((mark) =>
                   svg("svg", {class: "mark", x: percent(position(shown_period, mark.time)), y: "50%", "data-change": mark.change.seq},
                       svg("title", {}, describe(mark) + (mark.count > 1 ? `, and ${plural(mark.count - 1, "more change")}` : "")),
                       svg("circle", {r: 8}),
                       shape(mark.kind))));
}

/**
 * @param {HTMLElement | string} label
 * @param {SVGElement} graphic
 * @returns {HTMLElement}
 */
const lane_item = (label, graphic) => el("li", {class: "lane"}, el("span", {class: "lane-name"}, label), graphic);

/**
 * @param {Period} shown_period
 * @param {Downtime[]} downtimes No member has a status during these.
 */
function draw_lanes(shown_period, downtimes) {
    const all = build_lanes(state.changes, state.members, shown_period);
    const matching = has_filters()
        ? new Set(matching_members(with_absent_members(members_shown(), state.changes)).map((member) => id_of(member)))
        : null;
    const lanes = all.lanes.filter((lane) => matching?.has(lane.id) ?? true);
    // A summary lane for a single member would save nothing.
    const count = lanes.length <= lane_limit + 1 ? lanes.length : lane_limit;
    const rest = lanes.slice(count);
    render(by_id("lanes"), [
        lane_item("Cluster", track(shown_period, all.cluster, [])),
        ...lanes.slice(0, count).map((lane) =>
            lane_item(member_link(lane.id, lane.name), track(shown_period, lane.marks, without_gaps(spans_of(lane, shown_period), downtimes)))),
        ...(rest.length ? [lane_item(plural(rest.length, "other"), track(shown_period, merged_marks(rest), []))] : []),
    ]);
    const down = lanes.filter((lane) => lane.marks.length === 0).length;
    set_text(by_id("timeline-count"),
             `${plural(lanes.length - down, matching ? "matching member" : "member")} changed${down ? `, ${down.toLocaleString("en")} down throughout` : ""}`);
    by_id("lanes-more").hidden = rest.length === 0;
    by_id("lanes-fewer").hidden = count <= initial_lanes + 1;
}

/**
 * @param {import("./lanes.js").Lane[]} lanes
 * @returns {Mark[]}
 */
const merged_marks = (lanes) => lanes.flatMap((lane) => lane.marks).sort((a, b) => a.change.seq - b.change.seq);

/**
 * Draws the tick labels, and behind the lanes the grid, the times without history and the selected time.
 * @param {Period} shown_period
 * @param {number} first The time of the first loaded change.
 * @param {Downtime[]} downtimes
 */
function draw_axis(shown_period, first, downtimes) {
    const all = ticks(shown_period, Math.min(max_ticks, Math.floor(width / tick_spacing_px))).map((tick) => ({...tick, x: position(shown_period, tick.time)}));
    const fits = (/** @type {{x: number}} */ {x}) => Math.min(x, 1 - x) * width >= tick_label_margin_px;
    render(by_id("axis"), all.filter(fits).map(({x, label}) => svg("text", {x: percent(x), y: 13}, label)));
    const line = (/** @type {number} */ x, /** @type {string} */ name, /** @type {number} */ thickness) =>
        svg("rect", {class: name, x: percent(x), width: thickness, height: "100%"});
    const unknown = Math.min(1, position(shown_period, first));
    render(by_id("grid"), [
        ...(unknown > 0 ? [svg("rect", {class: "unknown", width: percent(unknown), height: "100%"})] : []),
        ...downtimes.filter(({start: from}) => from < shown_period.end).map(({start: from, end: to}) => {
            const x = Math.max(0, position(shown_period, from));
            return svg("rect", {class: "unknown downtime", x: percent(x), width: percent(Math.min(1, position(shown_period, to)) - x), height: "100%"});
        }),
        ...all.map(({x}) => line(x, "grid-line", 1)),
        ...(state.past ? [line(position(shown_period, state.past.time), "cursor", 2)] : []),
    ]);
    set_hidden(by_id("timeline-older"), unknown <= 0 || !(state.changes[0]?.seq > state.oldest), by_id("slider"));
}

export function draw() {
    // The agent's clock may be slightly ahead of this browser's.
    const end = Math.max(present(), Date.parse(state.changes.at(-1)?.time ?? "") || 0);
    const first = Date.parse(state.changes[0]?.time ?? "") || end;
    period = choose_period(view.range, {first, now: end, selected: state.past?.time}, period);
    by_id("timeline-chart").toggleAttribute("data-long-names", state.members.some((member) => member.name.length > max_short_name));
    width = Math.max(1, by_id("axis").getBoundingClientRect().width);
    const downtimes = downtimes_after(period.start, draw);
    draw_axis(period, first, downtimes);
    draw_lanes(period, downtimes);
    slider.draw(period);
}

/** @type {Record<string, Mark["kind"] | "drained" | "unknown">} */
const legend = {"joined or up": "joined", changed: "changed", "suspect or down": "problem", failed: "failed", left: "left", drained: "drained", "no record": "unknown"};

/**
 * @param {[string, Mark["kind"] | "drained" | "unknown"]} entry
 * @returns {HTMLElement}
 */
function legend_item([text, kind]) {
    const sample = kind === "drained" ? svg("rect", {class: "span", "data-status": kind, x: -6, y: -3, width: 12, height: 6})
        : kind === "unknown" ? svg("rect", {class: kind, x: -6, y: -6, width: 12, height: 12}) : shape(kind);
    return el("li", {}, svg("svg", {viewBox: "-7 -7 14 14", width: 14, height: 14}, sample), text);
}
