#include "agent/features/history/describe.h"

#include <fmt/format.h>

#include <optional>
#include <string_view>
#include <vector>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/core/cluster/tags/service_tag.h"
#include "agent/core/election/gossip_hints.h"
#include "agent/features/data/tag.h"
#include "agent/features/history/lock_event.h"
#include "swim/base/lists.h"

namespace muster::history {

namespace {

using Phrases = std::vector<std::string>;

std::string printable_or_quotes(BytesView bytes) {
    return bytes.empty() ? "\"\"" : format::printable(bytes);
}

void add_voter_phrases(const election::CandidateTag& before, const election::CandidateTag& after,
                       Phrases& phrases) {
    if (before.candidate != after.candidate) {
        phrases.emplace_back(after.candidate ? "became a voter" : "is no longer a voter");
        return;
    }
    if (before.id != after.id)
        phrases.emplace_back("has a new voter ID");
    if (before.cluster != after.cluster) {
        phrases.emplace_back(before.cluster == election::no_cluster ? "joined a voter set"
                             : after.cluster == election::no_cluster
                                 ? "left its voter set"
                                 : "moved to another voter set");
    }
    if (before.expect != after.expect) {
        phrases.push_back(
            fmt::format("changed --expect to {} (was {})", after.expect, before.expect));
    }
    if (before.priority != after.priority) {
        phrases.push_back(fmt::format("changed its leader priority to {} (was {})", after.priority,
                                      before.priority));
    }
}

Phrases muster_tag_phrases(const format::TextMap& before, const format::TextMap& after) {
    Phrases phrases;
    if (cluster::tag_value(before, cluster::muster_tag_name) ==
        cluster::tag_value(after, cluster::muster_tag_name)) {
        return phrases;
    }
    if (cluster::has_muster_tag(before) != cluster::has_muster_tag(after)) {
        phrases.emplace_back(cluster::has_muster_tag(after) ? "now runs musterd"
                                                            : "no longer runs musterd");
    }
    if (cluster::is_drained(before) != cluster::is_drained(after))
        phrases.emplace_back(cluster::is_drained(after) ? "was drained" : "is no longer drained");
    const auto decode = [](const format::TextMap& tags) {
        return cluster::has_muster_tag(tags) ? election::decode_candidate_tag(cluster::tag_value(
                                                   tags, cluster::muster_tag_name))
                                             : election::CandidateTag();
    };
    const std::optional<election::CandidateTag> old_tag = decode(before);
    const std::optional<election::CandidateTag> new_tag = decode(after);
    if (old_tag && new_tag)
        add_voter_phrases(*old_tag, *new_tag, phrases);
    // A newer version may put values in the tag that this one cannot decode.
    if (phrases.empty())
        phrases.emplace_back("changed its internal muster tag");
    return phrases;
}

bool is_internal_tag(BytesView key) {
    return key == cluster::muster_tag_name || key == cluster::service_counter_tag_name;
}

Phrases user_tag_phrases(const format::TextMap& before, const format::TextMap& after) {
    Phrases phrases;
    for (const auto& [key, value] : after) {
        const auto old = before.find(key);
        if (is_internal_tag(key) || (old != before.end() && old->second == value))
            continue;
        phrases.push_back(
            printable_or_quotes(key) + "=" + printable_or_quotes(value) +
            (old == before.end() ? " (new)" : " (was " + printable_or_quotes(old->second) + ")"));
    }
    for (const auto& [key, value] : before)
        if (!is_internal_tag(key) && !after.contains(key))
            phrases.push_back(printable_or_quotes(key) + " removed");
    return phrases;
}

// Removes an announcement, unless the tag is a user's. Returns the hash of the values.
data::Hash take_values_hash(BytesView member, format::TextMap& tags, BytesView name) {
    const std::optional<data::Tag> tag = data::find_tag(member, tags, name);
    if (!tag)
        return 0;
    tags.erase(Bytes(name));
    return tag->values;
}

}  // namespace

std::string describe_tag_change(format::TextMap before, format::TextMap after, BytesView member) {
    if (before == after)
        return {};
    Phrases phrases = muster_tag_phrases(before, after);
    if (take_values_hash(member, before, data::tag_name) !=
        take_values_hash(member, after, data::tag_name)) {
        phrases.emplace_back("changed its data");
    }
    const data::Hash old_root = take_values_hash(member, before, data::settings_tag_name);
    if (const data::Hash root = take_values_hash(member, after, data::settings_tag_name);
        root != 0 && root != old_root) {
        phrases.emplace_back("wrote a shared setting");
    }
    if (const Phrases tags = user_tag_phrases(before, after); !tags.empty())
        phrases.push_back("changed tags: " + join(tags, ", "));
    if (phrases.empty())  // only the internal tags of services differ
        return "announced its services";
    return join(phrases, "; ");
}

std::string describe_metadata_change(BytesView before, BytesView after, BytesView member) {
    const auto decode = [](BytesView meta) {
        return meta.empty() ? cluster::Tags() : cluster::decode_tags(meta);
    };
    return describe_tag_change(decode(before), decode(after), member);
}

std::string describe_ring_change(const ChangeRecord& change) {
    return describe_ring_change(change.subject, decode_ring_diff(change.others));
}

std::string describe_ring_change(BytesView ring, const RingDiff& diff) {
    Phrases phrases;
    const auto add = [&phrases](const std::vector<Bytes>& names, const char* verb) {
        if (!names.empty())
            phrases.push_back(format::printable(join(names, ", ")) + verb);
    };
    add(diff.removed, " removed");
    add(diff.added, " added");
    add(diff.updated, " changed weight or zone");
    const std::string subject = "ring " + format::printable(ring);
    if (phrases.empty())
        return subject + " changed";
    if (diff.omitted > 0)
        phrases.push_back(pluralize(diff.omitted, "more change", "more changes"));
    return subject + ": " + join(phrases, "; ");
}

std::string describe_lock_change(const Change& change, std::string_view name) {
    const char* verb = change.kind == Kind::LockAcquired ? "acquired"
                       : change.kind == Kind::LockLost   ? "lost"
                       : change.kind == Kind::LockKept   ? "kept"
                       : change.cause == lock_unlocked   ? "unlocked"
                                                         : "released";
    std::string text =
        fmt::format("{} lock {} (slot {}, token {})", verb, name, change.number, change.payload);
    if (change.cause == lock_expired)
        text += ": its client stopped renewing it";
    else if (change.cause == lock_unavailable)
        text += ": no leader renewed it in time";
    else if (change.cause == lock_revoked)
        text += ": an operator or the leader revoked it";
    if (change.number_before > 0) {
        text += "; " + pluralize(change.number_before, "earlier hold was", "earlier holds were") +
                " not recorded";
    }
    return format::printable(text);
}

}  // namespace muster::history
