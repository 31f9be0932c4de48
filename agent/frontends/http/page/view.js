// The view is everything that the user has selected: filters, grouping, a member and a point in time.
// It lives in the URL's query string, so every view can be shared, and Back and Forward restore it.

/**
 * An empty string selects the default.
 * @typedef {object} View
 * @property {string} member The member whose details are open, as returned by id_of().
 * @property {string} q Words to find in the members' names, addresses and tags.
 * @property {string} status
 * @property {string} service
 * @property {Map<string, string>} tags
 * @property {string} group The key of the tag that members are grouped by.
 * @property {string} sort A column's key. A leading "-" reverses the order.
 * @property {string} at A time, or a change number that may be followed by "@" and the change's time.
 * @property {string} range The length of the timeline.
 * @property {string} ring
 * @property {string} events The kind of changes that the history lists.
 * @property {string} about The member whose changes the history lists, as returned by id_of().
 * @property {string} find Words to find in the history.
 */

const plain_keys = /** @type {const} */ (["q", "status", "service", "group", "sort", "at", "range", "ring", "events", "find"]);
const member_keys = /** @type {const} */ (["member", "about"]);
const tag_prefix = "tag.";

/**
 * The values that each parameter with a fixed set of choices accepts. Other values are ignored.
 * @type {Record<string, RegExp>}
 */
const choices = {
    status: /^(!?alive|suspect|failed|leaving|left|failing|drained|held)$/,
    sort: /^-?(name|status|trip|failures|since|addr)$/,
    range: /^(1m|5m|15m|1h|6h|24h|7d|all)$/,
    events: /^(trouble|member|service|lock|leader|ring|user)$/,
};

/**
 * @param {string} query
 * @returns {View}
 */
function parse(query) {
    const params = new URLSearchParams(query);
    const plain = plain_keys.map((key) => {
        const value = params.get(key) ?? "";
        return [key, (choices[key]?.test(value) ?? true) ? value : ""];
    });
    const tags = [...params].filter(([key]) => key.startsWith(tag_prefix));
    const members = member_keys.map((key) => {
        const bytes = params.get(`${key}_base64`), text = params.get(key);
        return [key, bytes ? `bytes ${bytes}` : text ? `text ${text}` : ""];
    });
    return {
        ...Object.fromEntries([...plain, ...members]),
        tags: new Map(tags.map(([key, value]) => [key.slice(tag_prefix.length), value])),
    };
}

/** The current view. Change it only through navigate(). */
export const view = parse(location.search);

/**
 * Returns the URL of the current view with `changes` applied.
 * @param {Partial<View>} changes
 * @returns {string}
 */
export function url_of(changes) {
    const next = {...view, ...changes};
    const params = new URLSearchParams();
    for (const key of member_keys.filter((each) => next[each]))
        params.set(next[key].startsWith("bytes ") ? `${key}_base64` : key, name_in(next[key]));
    for (const [key, value] of next.tags)
        params.set(tag_prefix + key, value);
    for (const key of plain_keys.filter((each) => next[each]))
        params.set(key, next[key]);
    // ":" and "@" are valid in a query string, and `at` is easier to read with them.
    const query = params.toString().replaceAll("%3A", ":").replaceAll("%40", "@");
    return new URL(query ? `?${query}` : "", location.origin + location.pathname).href;
}

/**
 * Returns the name in a member's ID. It is in base64 if it is not valid UTF-8.
 * @param {string} id
 * @returns {string}
 */
export const name_in = (id) => id.slice(id.indexOf(" ") + 1);

let on_change = () => {};
let last_gesture = "";

function load() {
    Object.assign(view, parse(location.search));
    on_change();
}

/**
 * Calls `listener` after each change of the view.
 * @param {() => void} listener
 */
export function watch_view(listener) {
    on_change = listener;
    addEventListener("popstate", () => {
        last_gesture = "";
        load();
    });
}

/**
 * Changes the view and adds an entry to the browser's history.
 * @param {Partial<View>} changes
 * @param {object} [options]
 * @param {string} [options.gesture] Consecutive changes of one gesture, such as typing a word, share an entry.
 * @param {boolean} [options.replace] Corrects the current entry instead of adding one.
 */
export function navigate(changes, {gesture = "", replace = false} = {}) {
    const url = url_of(changes);
    if (url === url_of({}))
        return;
    if (replace || (gesture && gesture === last_gesture))
        history.replaceState(null, "", url);
    else
        history.pushState(null, "", url);
    last_gesture = gesture;
    load();
}
