// Chooses the period that the timeline covers and the ticks on its axis. Pure. Times are in milliseconds
// since the epoch, and labels are in UTC.

/**
 * @typedef {object} Period
 * @property {number} start
 * @property {number} end
 * @property {boolean} live True if the period ends now.
 */

const second = 1000, minute = 60 * second, hour = 60 * minute, day = 24 * hour;
const min_length = 10 * second;

/** @type {Record<string, number>} */
const ranges = {"1m": minute, "5m": 5 * minute, "15m": 15 * minute, "1h": hour, "6h": 6 * hour, "24h": day, "7d": 7 * day};

const tick_steps = [
    ...[1, 2, 5, 10, 15, 30].map((n) => n * second),
    ...[1, 2, 5, 10, 15, 30].map((n) => n * minute),
    ...[1, 2, 3, 6, 12].map((n) => n * hour),
    ...[1, 2, 7, 14, 28].map((n) => n * day),
];

/**
 * Returns the period to draw. It ends now, unless that would leave out the selected time.
 * @param {string} range A key of `ranges`, "all", or "" for the history's last 24 hours.
 * @param {object} times
 * @param {number} times.first The time of the first loaded change.
 * @param {number} times.now
 * @param {number} [times.selected] The past time that the page shows.
 * @param {?Period} previous It is kept while it contains the selected time, so that the axis stays still.
 * @returns {Period}
 */
export function choose_period(range, {first, now, selected}, previous) {
    // The margin keeps the first change off the edge.
    const history = Math.max(min_length, Math.ceil((now - first) * 1.02));
    const length = ranges[range] ?? (range === "all" ? history : Math.min(history, day));
    if (selected === undefined)
        return {start: now - length, end: now, live: true};
    if (previous && !previous.live && previous.end - previous.start === length && selected >= previous.start && selected <= previous.end)
        return previous;
    if (selected >= now - length)
        return {start: now - length, end: now, live: true};
    const start = selected - Math.floor(length / 2);
    return {start, end: start + length, live: false};
}

/**
 * Returns a time's position in the period, from 0 at its start to 1 at its end.
 * @param {Period} period
 * @param {number} time
 * @returns {number}
 */
export const position = ({start, end}, time) => (time - start) / (end - start);

/**
 * Returns about `max_count` ticks or fewer, at round times. A tick at midnight is labelled with its date.
 * @param {Period} period
 * @param {number} max_count
 * @returns {{time: number, label: string}[]}
 */
export function ticks({start, end}, max_count) {
    const min_step = (end - start) / Math.max(2, max_count);
    const step = tick_steps.find((each) => each >= min_step) ?? Math.ceil(min_step / day) * day;
    const result = [];
    for (let time = Math.ceil(start / step) * step; time <= end; time += step) {
        const text = new Date(time).toISOString();
        result.push({time, label: time % day === 0 ? text.slice(0, 10) : text.slice(11, step < minute ? 19 : 16)});
    }
    return result;
}
