// The jobs panel: each job of `muster once`, with its last period and the member that claimed it.
import {by_id, el, set_text} from "./dom.js";
import {LeaderListing} from "./leader-listing.js";
import {draw_expanded} from "./paging.js";
import {id_of, present} from "./state.js";
import {member_link, placeholder, render} from "./widgets.js";
import {duration, moment, plural, shown} from "./words.js";

/** @typedef {import("./types.js").Job} Job */

const initial_jobs = 6;
const page_size = 50;

/** @type {LeaderListing<Job>} */
const listing = new LeaderListing("jobs");
let limit = initial_jobs;

export function start() {
    by_id("job-more").addEventListener("click", () => {
        limit += page_size;
        draw_expanded(by_id("job-list"), draw);
    });
}

/** @param {() => void} on_change */
export const follow = (on_change) => listing.follow(on_change);

/**
 * @param {Job} job
 * @returns {HTMLElement}
 */
function job_item(job) {
    const remaining = Date.parse(job.end) - present();
    const period = remaining > 0 ? `period ends in ${duration(remaining)}` : `period ended ${duration(-remaining)} ago`;
    return el("li", {class: "item"},
              el("p", {class: "item-head"},
                 el("bdi", {class: "item-name"}, job.name === null ? `unnamed job ${shown(job.id)}` : shown(job.name)),
                 el("span", {class: "item-count"}, period)),
              el("dl", {class: "facts"},
                 el("dt", {}, "Claimed by"),
                 el("dd", {}, job.member === null ? "unknown" : member_link(id_of(job, "member"), job.member, job.id)),
                 el("dt", {}, "Period"),
                 el("dd", {}, el("time", {}, moment(job.start)), " to ", el("time", {}, `${moment(job.end)} UTC`))));
}

export function draw() {
    const all = listing.entries();
    const items = all.slice(0, limit).map(job_item);
    render(by_id("job-list"), [items.length ? el("ul", {}, items) : placeholder(listing.empty_text("No job has been claimed."))]);
    set_text(by_id("job-count"), all.length ? plural(all.length, "job") : "");
    by_id("job-more").hidden = all.length === items.length;
}
