// Commands about the agent itself: its counters, its problems and its configuration.
#pragma once

#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

// Sections of name/value pairs. The optional fields are absent in a Serf agent's reply.
struct StatsReply {
    std::optional<std::uint64_t> index = {};
    std::optional<std::vector<Bytes>> warnings = {};
    std::map<Bytes, format::TextMap, std::less<>> sections = {};

    void read(RecordReader& reader);
};

// Returns one value, or an empty string if the reply lacks it.
std::string stat(const StatsReply& reply, std::string_view section, std::string_view key);
std::optional<std::uint64_t> stat_number(const StatsReply& reply, std::string_view section,
                                         std::string_view key);
// Returns the number of members by status. For a Serf agent it derives them from its totals.
format::TextMap member_counts(const StatsReply& reply);
std::string to_json(const StatsReply& reply);

// One problem that `muster doctor` reports.
struct Finding {
    std::string finding = {};
    std::string evidence = {};
    std::string remedy = {};

    Fields fields() {
        return {{"Finding", "finding", finding},
                {"Evidence", "evidence", evidence},
                {"Remedy", "remedy", remedy}};
    }
};

// The agent finds this after `muster init`. Only the CLI can see the file of `muster enrol`.
inline Finding unused_identity_finding() {
    return {"this host has an identity that its agent does not use",
            "the agent was started before `muster init` or `muster enrol`, so it lacks the "
            "cluster's key and seeds",
            "restart it: systemctl restart musterd"};
}

// A note for one agent, and a finding in `muster doctor --all`. See DoctorReply::searching.
inline Finding searching_finding() {
    return {"this agent has not found its cluster yet",
            "it has reached no member since it started, so it cannot tell which hosts are down",
            "check again in a minute; if this lasts, check the network and `join`"};
}

// An invited host that is not a live member.
struct AbsentHost {
    Bytes name = {};
    Bytes status = {};  // "failed" or "left"; empty if the agent does not know
    std::optional<std::int64_t> since_ns = {};  // set together with `status`
    // Without a status, one of these may be set:
    bool was_alive = false;  // when the agent last stopped
    bool was_gone = false;   // the agent saw it go, and has since forgotten how

    Fields fields() {
        return {{"Name", "name", name},
                {"Status", "status", status, Field::JsonNullIfEmpty},
                {"Since", "since", since_ns, Field::OmitIfEmpty | Field::Timestamp},
                {"WasAlive", was_alive, Field::OmitIfEmpty},
                {"WasGone", was_gone, Field::OmitIfEmpty}};
    }
};

// `muster doctor --all` recognises the note of any version by this prefix, so it must not change.
inline constexpr std::string_view absent_hosts_prefix = "absent invited hosts: ";
// Names the first ten hosts, beginning with the failed ones. REQUIRES: `hosts` is not empty.
std::string absent_hosts_text(std::vector<AbsentHost> hosts);
std::string absent_hosts_remedy(const std::vector<Bytes>& names);
// Returns the text and the remedy for all of `hosts`.
std::string absent_hosts_note(const std::vector<AbsentHost>& hosts);

struct DoctorReply {
    std::vector<Finding> findings = {};
    std::vector<std::string> notes = {};  // worth knowing, but no problem of this agent
    std::vector<AbsentHost> absent = {};
    bool searching = false;  // the agent has no view yet, so it cannot tell who is absent

    Fields fields() {
        return {{"Findings", "findings", findings},
                {"Notes", "notes", notes, Field::OmitIfEmpty | Field::JsonOmitIfEmpty},
                {"Absent", absent, Field::OmitIfEmpty},
                {"Searching", searching, Field::OmitIfEmpty}};
    }
};

// Returns the notes that users see: `notes`, after one about `searching`.
std::vector<std::string> shown_notes(const DoctorReply& reply);

struct VersionReply {
    Bytes version = {};
    Bytes commit = {};  // empty if the build does not know it

    Fields fields() { return {{"Version", version}, {"Commit", commit}}; }
};

// The effective value of one option and its origin, as text for the operator.
struct ConfigEntry {
    std::string key = {};     // "bind", "swim.probe_interval", "tag.role", "hook.page"
    std::string value = {};   // "" if unset; "(secret)" if redacted
    std::string source = {};  // "default", "profile", "file", "environment", "flag"
    std::string where = {};   // "FILE:LINE", the variable or the flag; "" for a default
    // If not empty, clients without full access get this as `value`. It is never sent itself.
    std::string reader_value = {};
    // How `muster tags` has overridden a configured tag: "changed to VALUE" or "removed".
    std::string at_run_time = {};

    Fields fields() {
        return {
            {"Key", "key", key},
            {"Value", "value", value},
            {"Source", "source", source},
            {"Where", "where", where},
            {"AtRunTime", "at_run_time", at_run_time, Field::OmitIfEmpty | Field::JsonOmitIfEmpty}};
    }
    bool operator==(const ConfigEntry&) const = default;
};

struct ConfigReply {
    std::vector<ConfigEntry> entries = {};

    Fields fields() { return {{"Entries", entries}}; }
};

// The outcome of a reload, as human-readable phrases.
struct ReloadReply {
    std::vector<std::string> changed = {};        // now in effect
    std::vector<std::string> needs_restart = {};  // in effect only after a restart
    std::vector<std::string> warnings = {};       // about skipped files, doubtful filters and tags

    Fields fields() {
        return {{"Changed", "changed", changed},
                {"NeedsRestart", "needs_restart", needs_restart},
                {"Warnings", warnings, Field::OmitIfEmpty}};
    }
};

namespace commands {
inline constexpr Command<NoBody, StatsReply> stats{"stats", Read, Serf | WaitsForIndex};
inline constexpr Command<NoBody, DoctorReply> doctor{"doctor", Read};
inline constexpr Command<NoBody, VersionReply> version{"version", Read};
inline constexpr Command<NoBody, ConfigReply> config{"config", Read};
inline constexpr Command<NoBody, ReloadReply> reload{"reload", Write};
}  // namespace commands

}  // namespace muster::api
