#include "daemon/config/import_serf.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "agent/format/suggest.h"

namespace muster {

namespace {

using SerfJson = nlohmann::json;

enum class SerfKind : std::uint8_t { Text, Number, Switch, List, Tags, Group };

// A key of Serf's configuration. `muster_key` is its equivalent, and `note` is printed if the key
// is set. Either may be empty.
struct SerfKey {
    SerfKind kind = SerfKind::Text;
    std::string_view muster_key;
    std::string_view note;
};

using Keys = std::map<std::string, SerfKey, std::less<>>;

const Keys& serf_keys() {
    using enum SerfKind;
    static const Keys keys{
        {"node_name", {Text, "node", ""}},
        {"role", {Text, "tag", ""}},
        {"tags", {Tags, "tag", ""}},
        {"tags_file",
         {Text, "tag",
          "musterd does not use this file: edit the tags in [tag], which is applied at every "
          "start; other tags set with `muster tags set` are stored in data_dir"}},
        {"bind", {Text, "bind", ""}},
        {"advertise", {Text, "advertise", ""}},
        {"interface",
         {Text, "", "not supported: set bind or advertise to the interface's address"}},
        {"encrypt_key", {Text, "encrypt_key", ""}},
        {"keyring_file", {Text, "keyring", ""}},
        {"log_level", {Text, "log_level", ""}},
        {"rpc_addr", {Text, "rpc_addr", ""}},
        {"rpc_auth", {Text, "rpc_auth", ""}},
        {"event_handlers", {List, "event_handler", ""}},
        {"start_join",
         {List, "join", "Serf exits if no seed responds, but musterd keeps running and retries"}},
        {"retry_join", {List, "join", ""}},
        {"retry_interval", {Text, "cluster.seed_retry_max", ""}},
        {"retry_max_attempts", {Number, "", "not supported: musterd retries indefinitely"}},
        {"rejoin_after_leave", {Switch, "cluster.rejoin_after_leave", ""}},
        {"profile", {Text, "profile", ""}},
        {"profile_path",
         {Text, "",
          "copy the file's settings to [swim], renaming stream_timeout to tcp_timeout and "
          "awareness_max_mult to awareness_max"}},
        {"snapshot_path",
         {Text, "",
          "musterd stores its state in data_dir and does not read Serf's snapshot: set join for "
          "the first start"}},
        {"reconnect_timeout", {Text, "cluster.reconnect_timeout", ""}},
        {"tombstone_timeout", {Text, "cluster.tombstone_timeout", ""}},
        {"reconnect_interval",
         {Text, "",
          "musterd reconnects to failed members with exponential backoff: see "
          "cluster.retry_first and cluster.retry_max"}},
        {"disable_name_resolution", {Switch, "cluster.name_conflict_resolution", ""}},
        {"enable_compression", {Switch, "swim.compression", ""}},
        {"query_response_size_limit", {Number, "cluster.query_response_size_limit", ""}},
        {"query_size_limit", {Number, "cluster.query_size_limit", ""}},
        {"user_event_size_limit", {Number, "cluster.user_event_size_limit", ""}},
        {"broadcast_timeout", {Text, "cluster.broadcast_timeout", ""}},
        {"leave_on_terminate", {Switch, "service.leave_on_shutdown", ""}},
        {"skip_leave_on_interrupt",
         {Switch, "", "service.leave_on_shutdown applies to both SIGTERM and SIGINT"}},
        {"replay_on_join",
         {Switch, "", "available only for a manual join: `muster join --replay`"}},
        {"discover",
         {Text, "",
          "mDNS is not supported: set join to some hosts, or to a DNS name that resolves to them"}},
        {"mdns", {Group, "", "mDNS is not supported: set join to some hosts"}},
        {"validate_node_names", {Switch, "", "ignored, as it is by Serf's agent"}},
        {"disable_coordinates",
         {Switch, "", "not supported: network coordinates are always enabled"}},
        {"protocol",
         {Number, "", "not supported: musterd advertises Serf's default protocol versions"}},
        {"enable_syslog",
         {Switch, "", "not supported: musterd logs to standard error or the systemd journal"}},
        {"syslog_facility",
         {Text, "", "not supported: musterd logs to standard error or the systemd journal"}},
        {"statsite_addr",
         {Text, "", "musterd does not push metrics: set http_addr and scrape /metrics"}},
        {"statsd_addr",
         {Text, "", "musterd does not push metrics: set http_addr and scrape /metrics"}},
    };
    return keys;
}

const char* expected_type(SerfKind kind) {
    switch (kind) {
        case SerfKind::Text:
            return "a string";
        case SerfKind::Number:
            return "an integer";
        case SerfKind::Switch:
            return "true or false";
        case SerfKind::List:
            return "a list of strings";
        case SerfKind::Tags:
            return "an object of strings";
        case SerfKind::Group:
            return "an object";
    }
    return "?";
}

bool has_serf_type(SerfKind kind, const SerfJson& value) {
    const auto is_text = [](const SerfJson& each) { return each.is_string(); };
    switch (kind) {
        case SerfKind::Text:
            return value.is_string();
        case SerfKind::Number:
            return value.is_number_integer();
        case SerfKind::Switch:
            return value.is_boolean();
        case SerfKind::List:
            return value.is_array() && std::all_of(value.begin(), value.end(), is_text);
        case SerfKind::Tags:
            return value.is_object() && std::all_of(value.begin(), value.end(), is_text);
        case SerfKind::Group:
            return value.is_object();
    }
    return false;
}

std::string to_lower(std::string text) {
    std::transform(text.begin(), text.end(), text.begin(),
                   [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    return text;
}

// Returns `text` as a TOML string. A JSON string serves, because both use the same escapes.
std::string toml_string(const std::string& text) {
    return SerfJson(text).dump(-1, ' ', /*ensure_ascii=*/false, SerfJson::error_handler_t::replace);
}

// Returns true for an empty, zero or false value. Serf ignores such values when it merges files.
bool is_unset(const SerfJson& value) {
    const auto* const text = value.get_ptr<const std::string*>();
    return (text != nullptr && text->empty()) || value == 0 || value == false || value.empty();
}

std::string suggestion_for(const std::string& key) {
    std::vector<std::string> all;
    for (const auto& [known, unused] : serf_keys())
        all.push_back(known);
    const std::string suggestion = format::closest_match(key, all);
    return suggestion.empty() ? "" : " (did you mean '" + suggestion + "'?)";
}

class Importer {
public:
    explicit Importer(const std::function<Result<std::string>(const std::string&)>& read_file)
        : read_file_(read_file) {}

    void read(const SerfFile& file) {
        SerfJson parsed;
        try {
            parsed = SerfJson::parse(file.text);
        } catch (const SerfJson::parse_error& error) {
            const auto end = file.text.begin() +
                             static_cast<std::ptrdiff_t>(std::min(error.byte, file.text.size()));
            return fail(
                file.name + ":" + std::to_string(1 + std::count(file.text.begin(), end, '\n')),
                "invalid JSON (check for an extra or missing comma)");
        }
        if (!parsed.is_object())
            return fail(file.name, "must contain a JSON object");
        for (const auto& [written, value] : parsed.items()) {
            const std::string key = to_lower(written);  // Serf ignores case
            const auto known = serf_keys().find(key);
            if (known == serf_keys().end())
                fail(file.name, "unknown Serf key '" + written + "'" + suggestion_for(key));
            else if (!has_serf_type(known->second.kind, value))
                fail(file.name, key + " must be " + expected_type(known->second.kind));
            else
                merge(key, value);
        }
    }

    ImportResult take() {
        read_tags_file();
        if (merged_.contains("encrypt_key") && merged_.contains("keyring_file"))
            fail("encrypt_key", "cannot be combined with keyring_file");
        if (out_.errors.empty())
            write();
        return std::move(out_);
    }

private:
    void fail(const std::string& where, const std::string& what) {
        out_.errors.push_back(where + ": " + what);
    }

    void merge(const std::string& key, const SerfJson& value) {
        // Serf treats false as unset, except for enable_compression, which defaults to true.
        if (is_unset(value) && key != "enable_compression") {
            // Keep an explicit false here, because musterd leaves by default.
            if (key == "leave_on_terminate")
                merged_.emplace(key, value);
            return;
        }
        SerfJson& before = merged_[key];
        if (value.is_array())
            before.insert(before.is_array() ? before.end() : (before = SerfJson::array()).end(),
                          value.begin(), value.end());
        else if (value.is_object() && before.is_object())
            before.update(value);
        else
            before = value;
    }

    void read_tags_file() {
        const auto named = merged_.find("tags_file");
        if (named == merged_.end())
            return;
        if (merged_.contains("tags"))
            return fail("tags_file", "cannot be combined with tags");
        const Result<std::string> text = read_file_(named->second.get<std::string>());
        if (!text) {
            out_.notes.push_back("tags_file: " + text.error().text +
                                 "; its tags were not imported");
            return;
        }
        SerfJson tags = SerfJson::parse(*text, nullptr, /*allow_exceptions=*/false);
        if (!has_serf_type(SerfKind::Tags, tags))
            return fail(named->second.get<std::string>(), "must contain a JSON object of strings");
        merged_["tags"] = std::move(tags);
    }

    const SerfJson* find(const std::string& key) const {
        const auto found = merged_.find(key);
        return found == merged_.end() ? nullptr : &found->second;
    }

    // Writes KEY = VALUE at the top level if the Serf key is set.
    void put(const std::string& serf, const std::string& comment = "") {
        if (const SerfJson* const value = find(serf)) {
            if (!comment.empty())
                out_.toml += "# " + comment + "\n";
            line(serf_keys().at(serf).muster_key, *value);
        }
    }

    void line(std::string_view key, const SerfJson& value) {
        out_.toml += std::string(key) + " = " +
                     (value.is_string() ? toml_string(value.get<std::string>()) : value.dump()) +
                     "\n";
    }

    void write() {
        out_.toml = "# Generated by `musterd import-serf` from a Serf agent's configuration.\n";
        put("node_name");
        put("bind");
        put("advertise");
        write_join();
        write_rpc();
        put("profile");
        put("encrypt_key",
            "Secret: make this file readable only by musterd. To rotate keys, use `keyring`.");
        write_keyring();
        write_log_level();
        write_handlers();
        write_tags();
        write_section("swim");
        write_section("cluster");
        write_section("service");
        if (find("leave_on_terminate") == nullptr) {
            out_.toml += "\n[service]\n#leave_on_shutdown = false\n";
            out_.notes.emplace_back(
                "leave_on_terminate: by default, musterd leaves the cluster on SIGTERM and Serf "
                "does not: set service.leave_on_shutdown to false to report a shutdown as a "
                "failure");
        } else if (never_leaves() && find("skip_leave_on_interrupt") == nullptr) {
            out_.notes.emplace_back(
                "leave_on_terminate: Serf still leaves the cluster on SIGINT, which some units "
                "send, but musterd will not: remove leave_on_shutdown to leave on every stop");
        }
        for (const auto& [key, value] : merged_) {
            const SerfKey& known = serf_keys().at(key);
            const bool is_covered = key == "skip_leave_on_interrupt" && never_leaves();
            if (!known.note.empty() && !is_covered)
                out_.notes.push_back(key + ": " + std::string(known.note));
        }
    }

    // Returns true if the output sets leave_on_shutdown = false, which covers SIGTERM and SIGINT.
    bool never_leaves() const {
        const SerfJson* const leaves = find("leave_on_terminate");
        return leaves != nullptr && *leaves == false;
    }

    // Points `keyring` at the state directory instead of Serf's path: key rotation replaces the
    // file, and the service can write nowhere else. The default path is written explicitly so that
    // musterd refuses to start without the file.
    void write_keyring() {
        const SerfJson* const file = find("keyring_file");
        if (file == nullptr)
            return;
        const std::string path = "/var/lib/muster/keyring";
        line("keyring", path);
        out_.notes.push_back(
            "keyring_file: copy it to where musterd.service can update it: install -D -m 600 -o "
            "muster " +
            file->get<std::string>() + " " + path);
    }

    void write_join() {
        SerfJson all = SerfJson::array();
        for (const char* const key : {"start_join", "retry_join"}) {
            for (const SerfJson& each : find(key) == nullptr ? SerfJson::array() : *find(key)) {
                if (std::find(all.begin(), all.end(), each) == all.end())
                    all.push_back(each);
            }
        }
        if (!all.empty())
            return line("join", all);
        out_.toml += "#join = [\"10.0.0.1\"]\n";
        out_.notes.emplace_back("join: no seeds are configured: set join, or run `muster join`");
    }

    // Serf serves RPC by default, but musterd does so only if rpc_addr is set.
    void write_rpc() {
        constexpr char serf_default[] = "127.0.0.1:7373";
        if (find("rpc_addr") == nullptr && find("rpc_auth") == nullptr) {
            out_.toml += "#rpc_addr = " + toml_string(serf_default) + "\n";
            out_.notes.push_back(std::string("rpc_addr: by default, Serf serves RPC on ") +
                                 serf_default +
                                 " and musterd does not: set rpc_addr to keep using Serf's tools");
            return;
        }
        line("rpc_addr", find("rpc_addr") == nullptr ? SerfJson(serf_default) : *find("rpc_addr"));
        put("rpc_auth");
    }

    void write_log_level() {
        if (const SerfJson* const value = find("log_level")) {
            const std::string level = to_lower(value->get<std::string>());
            line("log_level", level == "err" ? "error" : level);
        }
    }

    void write_handlers() {
        put("event_handlers",
            "Serf-style handlers. For filters and retries, use [[hook]]: see muster-hooks(7).");
        if (find("event_handlers") == nullptr)
            return;
        out_.notes.emplace_back(
            "event_handlers: musterd.service runs handlers as the muster user (use "
            "musterd-hook@.service if one needs root); a restart does not fire member-join for "
            "unchanged members, so add the `start` event to handlers that need the full member "
            "list");
    }

    void write_tags() {
        SerfJson tags = find("tags") == nullptr ? SerfJson::object() : *find("tags");
        if (const SerfJson* const role = find("role"); role != nullptr)
            tags["role"] = *role;
        if (tags.empty())
            return;
        out_.toml += "\n[tag]\n";
        for (const auto& [key, value] : tags.items())
            line(toml_string(key), value);
    }

    // Writes [section] with the settings that map to `section.KEY`, if there are any.
    void write_section(const std::string& section) {
        std::string text;
        std::swap(text, out_.toml);
        for (const auto& [key, value] : merged_) {
            const std::string_view muster_key = serf_keys().at(key).muster_key;
            if (!muster_key.starts_with(section + "."))
                continue;
            const bool is_negated = key == "disable_name_resolution";
            line(muster_key.substr(section.size() + 1),
                 is_negated ? SerfJson(!value.get<bool>()) : value);
        }
        std::swap(text, out_.toml);
        if (!text.empty())
            out_.toml += "\n[" + section + "]\n" + text;
    }

    const std::function<Result<std::string>(const std::string&)>& read_file_;
    std::map<std::string, SerfJson> merged_;
    ImportResult out_;
};

}  // namespace

ImportResult import_serf(const std::vector<SerfFile>& files,
                         const std::function<Result<std::string>(const std::string&)>& read_file) {
    Importer importer(read_file);
    for (const SerfFile& file : files)
        importer.read(file);
    return importer.take();
}

}  // namespace muster
