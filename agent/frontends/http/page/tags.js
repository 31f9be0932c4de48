// Describes a member's tags and how they changed. Performs no I/O.
//
// The reserved tag `muster` encodes the drain state and the election settings (see
// agent/core/cluster/tags/muster_tag.h). The page shows what it means, never its value.
//
// The results contain text from peers. Pass them through shown() before displaying them.

const reserved = "muster";
// Counts a member's service announcements (see agent/core/cluster/tags/service_tag.h).
const service_counter = "muster.svc";
// Announces the election priority of a member that is not a voter.
const priority_tag = "muster.priority";

// Announces a member's data (see agent/features/data/tag.h). A user's own tag of this name has another form.
const data_tag = "muster.data";
export const has_data_tag = (/** @type {?Object<string, string>} */ tags) =>
    Boolean(tags?.[reserved]) && /^1[A-Za-z0-9+/]{28}/.test(tags?.[data_tag] ?? "");

// Announces the shared settings after the member has written one.
const settings_tag = "muster.kv";
const has_settings_tag = (/** @type {?Object<string, string>} */ tags) =>
    Boolean(tags?.[reserved]) && /^1[A-Za-z0-9+/]{28}$/.test(tags?.[settings_tag] ?? "");

// Both announcements contain a hash of the keys and values, which is all zeros if there are none.
const no_values = "\0".repeat(8);
const hash_in = (/** @type {string} */ announcement) => atob(announcement.slice(1, 29)).slice(8, 16);
const values_hash = (/** @type {Object<string, string>} */ tags) => (has_data_tag(tags) ? hash_in(tags[data_tag]) : no_values);
const settings_hash = (/** @type {Object<string, string>} */ tags) => (has_settings_tag(tags) ? hash_in(tags[settings_tag]) : no_values);

// Returns the [key, value] pairs that the operator has set, and those that announce services.
export function user_tags(tags) {
    const internal = [reserved, service_counter, priority_tag,
                      has_data_tag(tags) ? data_tag : null, has_settings_tag(tags) ? settings_tag : null];
    return Object.entries(tags ?? {}).filter(([key]) => !internal.includes(key));
}

// Returns true for a tag of the form svc.NAME[.ID]=PORT/STATE[/...], which announces an instance of a service.
export const is_service_tag = (key, value) => /^svc(\.[a-z0-9-]+){1,2}$/.test(key) && /^\d+\/(up|down)(\/|$)/.test(value);

export const is_drained = (tags) => decode(tags).drained;

// Decodes the reserved tag. `voter` is null unless the member runs with --voter.
function decode(tags) {
    const value = tags?.[reserved] ?? "";
    const fields = /^1v([0-9a-f]{16})c([0-9a-f]{16})n(\d+)p(\d+)/.exec(value);
    return {
        musterd: value !== "",
        drained: /^1(.*p\d+)?d$/.test(value),
        voter: fields && {
            id: fields[1],
            cluster: /^0+$/.test(fields[2]) ? null : fields[2],
            expect: fields[3],
            priority: fields[4],
        },
    };
}

function voter_changes(before, after) {
    if (!before && !after)
        return [];
    if (!before || !after)
        return [after ? "became a voter" : "is no longer a voter"];
    const phrases = [];
    if (before.id !== after.id)
        phrases.push("has a new voter ID");
    if (before.cluster !== after.cluster) {
        phrases.push(!after.cluster ? "left its election cluster"
                     : before.cluster ? "moved to a different election cluster"
                     : "joined an election cluster");
    }
    if (before.priority !== after.priority)
        phrases.push(`changed its election priority to ${after.priority} (was ${before.priority})`);
    if (before.expect !== after.expect)
        phrases.push(`now expects ${after.expect} voters (was ${before.expect})`);
    return phrases;
}

function user_tag_changes(tags_before, tags_after) {
    const before = new Map(user_tags(tags_before));
    const after = new Map(user_tags(tags_after));
    const parts = [];
    for (const key of [...new Set([...before.keys(), ...after.keys()])].sort()) {
        const was = before.has(key) ? `was ${before.get(key) || "empty"}` : "new";
        if (!after.has(key))
            parts.push(`${key} removed (${was})`);
        else if (before.get(key) !== after.get(key))
            parts.push(`${key}=${after.get(key)} (${was})`);
    }
    return parts.length ? [`changed tags: ${parts.join(", ")}`] : [];
}

// Returns one phrase for each difference in a member event's tags, such as "was drained" or
// "changed tags: role=db (was web)". The caller puts the member's name in front.
export function tag_changes(change) {
    if (!change.tags_before)
        return [];
    const before = decode(change.tags_before);
    const after = decode(change.tags);
    const phrases = [];
    if (before.musterd !== after.musterd)
        phrases.push(after.musterd ? "now runs musterd" : "no longer runs musterd");
    if (before.drained !== after.drained)
        phrases.push(after.drained ? "was drained" : "is no longer drained");
    if (values_hash(change.tags_before) !== values_hash(change.tags))
        phrases.push("changed its data");
    if (![no_values, settings_hash(change.tags_before)].includes(settings_hash(change.tags)))
        phrases.push("wrote a shared setting");
    if (change.tags[priority_tag] !== change.tags_before[priority_tag] && !before.voter && !after.voter)
        phrases.push(`changed its election priority to ${change.tags[priority_tag] ?? "the default"}`);
    phrases.push(...voter_changes(before.voter, after.voter), ...user_tag_changes(change.tags_before, change.tags));
    if (phrases.length === 0 && change.tags[service_counter] && change.tags[service_counter] !== change.tags_before[service_counter])
        phrases.push("announced its services");
    return phrases;
}

// Returns true if the member enabled --voter in this change. The tag does not say whether it has a
// vote or is a spare.
export function became_voter(change) {
    return Boolean(change.tags_before && !decode(change.tags_before).voter && decode(change.tags).voter);
}
