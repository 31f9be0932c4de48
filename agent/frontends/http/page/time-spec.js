// Converts the times that the agent accepts for `at` to absolute times. Pure.
//
// Mirrors agent/frontends/api/protocol/time_spec.cpp, but leaves validation to the agent.

const second = 1000, minute = 60 * second, hour = 60 * minute, day = 24 * hour;

/** @type {[RegExp, number][]} */
const units = [
    [/^(w|weeks?)$/, 7 * day],
    [/^(d|days?)$/, day],
    [/^(h|hrs?|hours?)$/, hour],
    [/^(m|mins?|minutes?)$/, minute],
    [/^(s|secs?|seconds?)$/, second],
    [/^(ms|msecs?|milliseconds?)$/, 1],
    [/^(us|µss?)$/, 1e-3],
    [/^ns$/, 1e-6],
];

const date_pattern = /^(today|yesterday|\d{4}-\d\d-\d\d)(?:[t ](.+))?$/;
const clock_pattern = /^(\d\d?):(\d\d)(?::(\d\d(?:[.,]\d+)?))?(?: ?(?:z|utc|([+-])(\d\d)(?::?(\d\d))?))?$/;

/**
 * Parses a date, a time of the current day, or both. Times without a zone are UTC.
 * @param {string} text
 * @param {number} now
 * @returns {?number}
 */
function parse_calendar_time(text, now) {
    const [, date, clock = "0:00"] = date_pattern.exec(text) ?? ["", "", text];
    const fields = clock_pattern.exec(clock);
    if (!fields)
        return null;
    const [, hours, minutes, seconds = "0", sign, zone_hours = "0", zone_minutes = "0"] = fields;
    const zone = (sign === "-" ? -1 : 1) * (Number(zone_hours) * hour + Number(zone_minutes) * minute);
    const day_start = (/** @type {number} */ time) => time - (time % day);
    const start = {"": day_start(now + zone), today: day_start(now), yesterday: day_start(now) - day}[date] ?? Date.parse(date);
    return start + Number(hours) * hour + Number(minutes) * minute + Number(seconds.replace(",", ".")) * second - zone;
}

/**
 * @param {string} text A duration such as "1h30m" or "2 days".
 * @returns {number} Milliseconds, or NaN.
 */
function parse_duration(text) {
    if (text === "0")
        return 0;
    const parts = text.split(/(?<![\d.])(?=[\d.])/).map((part) => {
        const [, count, unit = ""] = /^([\d.]+)\s*(\S+)\s*$/.exec(part) ?? [];
        return Number(count) * (units.find(([pattern]) => pattern.test(unit))?.[1] ?? NaN);
    });
    return parts.reduce((sum, part) => sum + part);
}

/**
 * @param {string} text Any form of `at` except a change number.
 * @param {number} now The agent's current time.
 * @returns {number} Milliseconds since the epoch, or NaN.
 */
export function parse_time(text, now) {
    const lower = text.trim().toLowerCase();
    if (lower === "now")
        return now;
    return Math.round(parse_calendar_time(lower, now) ?? now - parse_duration(lower.replace(/ ago$/, "")));
}
