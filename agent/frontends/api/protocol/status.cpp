#include "agent/frontends/api/protocol/status.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/timestamp.h"
#include "swim/base/integers.h"
#include "swim/base/lists.h"
#include "swim/base/shell_words.h"

namespace muster::api {

namespace {

const format::TextMap& section_of(const StatsReply& reply, std::string_view name) {
    static const format::TextMap none;
    const auto found = reply.sections.find(name);
    return found != reply.sections.end() ? found->second : none;
}

// Accepts only the canonical form, so that "007" stays text.
std::optional<std::uint64_t> as_number(std::string_view text) {
    const bool canonical = text.size() == 1 || !text.starts_with('0');
    return canonical ? parse_integer<std::uint64_t>(text) : std::nullopt;
}

// Returns true for names and fingerprints, which are text even if they have only digits.
bool is_text_stat(std::string_view section, std::string_view key) {
    if (section == "hosts")
        return key == "key" || key == "absent" || key == "unlisted" || key == "without_key";
    return section == "agent" || section == "tags" || section == "event_handlers" ||
           section == "view" || section == "ring_fingerprints" ||
           (section == "kv" && key == "root");
}

void write_section(format::JsonEncoder& json, std::string_view name,
                   const format::TextMap& section) {
    json.key(name);
    json.begin_map(0);
    for (const auto& [key, value] : section)
        if (const auto number = is_text_stat(name, key) ? std::nullopt : as_number(value))
            json.uint_field(key, *number);
        else
            json.text_field(key, value);
    json.end_map();
}

}  // namespace

void StatsReply::read(RecordReader& reader) {
    read_value(reader, "Index", index);
    read_value(reader, "Warnings", warnings);
    if (const Value::Map* entries = reader.record().map()) {
        for (const Value::Field& entry : *entries)
            if (entry.value.map() != nullptr)
                reader.read(entry.key, sections[entry.key]);
    }
}

std::string stat(const StatsReply& reply, std::string_view section, std::string_view key) {
    const format::TextMap& values = section_of(reply, section);
    const auto found = values.find(key);
    return found != values.end() ? found->second : "";
}

std::optional<std::uint64_t> stat_number(const StatsReply& reply, std::string_view section,
                                         std::string_view key) {
    return as_number(stat(reply, section, key));
}

format::TextMap member_counts(const StatsReply& reply) {
    if (const format::TextMap& counts = section_of(reply, "members"); !counts.empty())
        return counts;
    const auto all = stat_number(reply, "serf", "members");
    const auto failed = stat_number(reply, "serf", "failed");
    const auto left = stat_number(reply, "serf", "left");
    if (!all || !failed || !left || *failed + *left > *all)
        return {};
    return {{"alive", std::to_string(*all - *failed - *left)},
            {"failed", std::to_string(*failed)},
            {"left", std::to_string(*left)}};
}

std::string to_json(const StatsReply& reply) {
    return json_object([&](format::JsonEncoder& json) {
        json_field(json, "node", stat(reply, "agent", "name"), Field::JsonNullIfEmpty);
        json_field(json, "version", stat(reply, "runtime", "version"), Field::JsonNullIfEmpty);
        json_field(json, "index", reply.index);
        write_section(json, "members", member_counts(reply));
        if (reply.sections.contains("rejected")) {
            write_section(json, "rejected", section_of(reply, "rejected"));
        } else {
            json.key("rejected");
            json.nil();
        }
        json_field(json, "health", stat_number(reply, "serf", "health_score"));
        json_field(json, "warnings", reply.warnings.value_or(std::vector<Bytes>()));
        for (const auto& [name, values] : reply.sections)
            if (name != "members" && name != "rejected")
                write_section(json, name, values);
    });
}

std::string absent_hosts_text(std::vector<AbsentHost> hosts) {
    constexpr std::size_t max_named = 10;
    std::ranges::stable_partition(hosts,
                                  [](const AbsentHost& host) { return host.status == "failed"; });
    const auto describe = [](const AbsentHost& host) {
        return host.since_ns ? fmt::format("{} ({} at {})", host.name, host.status,
                                           format::to_rfc3339(*host.since_ns))
                             : host.name;
    };
    return std::string(absent_hosts_prefix) + join_first(hosts, max_named, describe);
}

std::string absent_hosts_remedy(const std::vector<Bytes>& names) {
    return "start musterd there, or run muster evict " + shell_argument_for(names) +
           (names.size() == 1 ? " if that host" : " for each host that") + " is gone permanently";
}

std::string absent_hosts_note(const std::vector<AbsentHost>& hosts) {
    std::vector<Bytes> names;
    names.reserve(hosts.size());
    for (const AbsentHost& host : hosts)
        names.push_back(host.name);
    return absent_hosts_text(hosts) + "; " + absent_hosts_remedy(names);
}

std::vector<std::string> shown_notes(const DoctorReply& reply) {
    std::vector<std::string> notes = reply.notes;
    if (reply.searching) {
        const Finding searching = searching_finding();
        notes.insert(notes.begin(), searching.finding + ": " + searching.evidence);
    }
    return notes;
}

}  // namespace muster::api
