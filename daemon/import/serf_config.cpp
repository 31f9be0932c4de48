#include "daemon/import/serf_config.h"

#include <fmt/format.h>
#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>
#include <utility>

#include "agent/platform/format/duration.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/format/suggest.h"
#include "daemon/import/serf_flags.h"
#include "swim/base/ascii.h"

namespace muster {

namespace {

using SerfJson = nlohmann::json;

// Returns the likely cause of a syntax error. `read` is the text up to and including the error.
const char* json_error_cause(std::string_view text, std::string_view read) {
    if (text.contains('\0'))
        return "the file is in UTF-16 or is not text: save it as UTF-8";
    if (text.find_first_not_of(" \t\r\n\xef\xbb\xbf") == std::string_view::npos)
        return "the file is empty: remove it, or write {} into it";
    if (read.ends_with('/') || read.ends_with('#'))
        return "JSON has no comments: remove this one";
    if (!read.empty() && octet(read.back()) > 127)
        return "check for a no-break space or a curly quote";
    return "check for an extra or missing comma";
}

// Parses JSON as Serf does: invalid UTF-8 is replaced, and text after the first value is ignored.
Result<SerfJson> parse_serf_json(const std::string& name, const std::string& bytes) {
    std::string text;
    format::append_utf8(bytes, text);
    std::istringstream stream(text);
    SerfJson parsed;
    try {
        stream >> parsed;
    } catch (const SerfJson::parse_error& error) {
        const std::string_view read = std::string_view(text).substr(0, error.byte);
        return Error{fmt::format("{}:{}: invalid JSON ({})", name,
                                 1 + std::ranges::count(read, '\n'), json_error_cause(text, read))};
    } catch (const SerfJson::out_of_range&) {
        return Error{name + ": invalid JSON (a number is too large)"};
    }
    return parsed;
}

bool holds_only_text(const SerfJson& container) {
    return std::ranges::all_of(
        container, [](const SerfJson& each) { return each.is_string() || each.is_null(); });
}

std::string text_or_empty(const SerfJson& json) {
    return json.is_null() ? "" : json.get<std::string>();
}

// Converts a JSON value that is not null. The error continues a sentence that starts with the key.
Result<SerfValue> to_serf_value(SerfKind kind, const SerfJson& json) {
    switch (kind) {
        case SerfKind::Text:
            if (!json.is_string())
                return Error{"must be a string"};
            return SerfValue(json.get<std::string>());
        case SerfKind::Number: {
            if (!json.is_number())
                return Error{"must be an integer"};
            constexpr double limit = 1e18;  // keeps the conversion defined
            return SerfValue(
                static_cast<std::int64_t>(std::clamp(json.get<double>(), -limit, limit)));
        }
        case SerfKind::Time: {
            if (!json.is_string())
                return Error{"must be a string"};
            const Result<Duration> duration = parse_go_duration(json.get<std::string>());
            if (!duration)
                return duration.error();
            return SerfValue(*duration);
        }
        case SerfKind::Switch:
            if (!json.is_boolean())
                return Error{"must be true or false"};
            return SerfValue(json.get<bool>());
        case SerfKind::List: {
            if (!json.is_array() || !holds_only_text(json))
                return Error{"must be a list of strings"};
            std::vector<std::string> list;
            for (const SerfJson& each : json)
                list.push_back(text_or_empty(each));
            return SerfValue(std::move(list));
        }
        case SerfKind::Tags: {
            if (!json.is_object() || !holds_only_text(json))
                return Error{"must be an object of strings"};
            cluster::Tags tags;
            for (const auto& [name, value] : json.items())
                tags[name] = text_or_empty(value);
            return SerfValue(std::move(tags));
        }
        case SerfKind::Group:
            break;
    }
    if (!json.is_object())
        return Error{"must be an object"};
    return SerfValue(!json.empty());
}

// Returns true for an empty, zero or false value.
bool is_unset(const SerfValue& value) {
    return std::visit([]<class T>(const T& held) { return held == T(); }, value);
}

std::string serf_key_suggestion(const std::string& key) {
    std::vector<std::string> all;
    for (const auto& [known, unused] : serf_keys())
        all.push_back(known);
    const std::string suggestion = format::closest_match(key, all);
    return suggestion.empty() ? "" : " (did you mean '" + suggestion + "'?)";
}

class SerfReader {
public:
    explicit SerfReader(const ImportFileSystem& files) : files_(files) {}

    SerfConfig run(const SerfSources& sources) {
        SerfFlags flags = read_serf_flags(sources.command_line);
        out_.notes = std::move(flags.config.notes);
        out_.errors = std::move(flags.config.errors);
        for (const std::string& path : sources.paths)
            read_path(path);
        for (const std::string& path : flags.paths)
            read_path(path);
        merge_flags(flags.config);
        read_tags_file();
        if (out_.values.contains("encrypt_key") && out_.values.contains("keyring_file"))
            fail("encrypt_key", "cannot be combined with keyring_file");
        return std::move(out_);
    }

private:
    void fail(const std::string& where, const std::string& what) {
        out_.errors.push_back(where + ": " + what);
    }

    void read_path(const std::string& path) {
        const auto names = files_.list(path);
        if (!names)
            return read_file(path);
        if (!*names)
            return out_.errors.push_back(names->error().text);
        if ((*names)->empty())
            out_.notes.push_back(path + ": the directory has no .json files");
        const std::string prefix = path.ends_with('/') ? path : path + "/";
        for (const std::string& name : **names)
            read_file(prefix + name);
    }

    void read_file(const std::string& path) {
        const Result<std::string> text = files_.read_file(path);
        if (!text)
            return out_.errors.push_back(text.error().text);
        const Result<SerfJson> json = parse_serf_json(path, *text);
        if (!json)
            return out_.errors.push_back(json.error().text);
        if (!json->is_object() && !json->is_null())
            return fail(path, "must contain a JSON object");
        for (const auto& [key, value] : json->items())
            read_key(path, key, value);
    }

    void read_key(const std::string& path, const std::string& written, const SerfJson& json) {
        const std::string key = ascii::lowercase(written);  // Serf ignores case
        const auto known = serf_keys().find(key);
        if (known == serf_keys().end()) {
            return fail(path,
                        fmt::format("unknown Serf key '{}'{}", written, serf_key_suggestion(key)));
        }
        if (json.is_null())
            return;
        const Result<SerfValue> value = to_serf_value(known->second.kind, json);
        if (!value)
            return fail(path, key + " " + value.error().text);
        merge(key, *value);
    }

    void merge_flags(const SerfConfig& flags) {
        for (const auto& [key, value] : flags.values)
            if (key != "disable_compression")
                merge(key, value);
        const bool* const enables = out_.find<bool>("enable_compression");
        if (const bool* const disables = flags.find<bool>("disable_compression")) {
            out_.values["enable_compression"] = !*disables;
        } else if (enables != nullptr && !*enables) {
            out_.notes.emplace_back(
                "enable_compression: Serf ignores this key and compresses anyway, but musterd "
                "will not: remove swim.compression to keep compressing");
        }
    }

    void merge(const std::string& key, const SerfValue& value) {
        // An explicit false matters for these two keys, because musterd's default is true.
        if (is_unset(value) && key != "enable_compression") {
            if (key == "leave_on_terminate")
                out_.values.emplace(key, value);
            return;
        }
        const auto [entry, is_new] = out_.values.try_emplace(key, value);
        if (is_new)
            return;
        if (auto* const list = std::get_if<std::vector<std::string>>(&entry->second)) {
            const auto& added = std::get<std::vector<std::string>>(value);
            list->append_range(added);
        } else if (auto* const tags = std::get_if<cluster::Tags>(&entry->second)) {
            for (const auto& [name, text] : std::get<cluster::Tags>(value))
                (*tags)[name] = text;
        } else {
            entry->second = value;
        }
    }

    void read_tags_file() {
        const auto* const path = out_.find<std::string>("tags_file");
        if (path == nullptr)
            return;
        if (out_.values.contains("tags"))
            return fail("tags_file", "cannot be combined with tags");
        const Result<std::string> text = files_.read_file(*path);
        if (!text) {
            return out_.notes.push_back("tags_file: " + text.error().text +
                                        "; its tags were not imported");
        }
        const Result<SerfJson> json = parse_serf_json(*path, *text);
        if (!json)
            return out_.errors.push_back(json.error().text);
        if (json->is_null())
            return;
        const Result<SerfValue> tags = to_serf_value(SerfKind::Tags, *json);
        if (!tags)
            return fail(*path, "must contain a JSON object of strings");
        merge("tags", *tags);
    }

    const ImportFileSystem& files_;
    SerfConfig out_;
};

}  // namespace

const std::map<std::string, SerfKey, std::less<>>& serf_keys() {
    using enum SerfKind;
    static const std::map<std::string, SerfKey, std::less<>> keys{
        {"node_name", {Text, "node", ""}},
        {"role", {Text, "tag", ""}},
        {"tags", {Tags, "tag", ""}},
        {"tags_file",
         {Text, "tag",
          "musterd does not use this file: its tags are now in the configuration, and changes made "
          "with `muster tags` are stored in data_dir"}},
        {"bind", {Text, "bind", ""}},
        {"advertise", {Text, "advertise", ""}},
        {"interface", {Text, "interface", ""}},
        {"encrypt_key", {Text, "encrypt_key", ""}},
        {"keyring_file", {Text, "keyring", ""}},
        {"log_level", {Text, "log_level", ""}},
        {"rpc_addr", {Text, "rpc_addr", ""}},
        {"rpc_auth", {Text, "rpc_auth", ""}},
        {"event_handlers", {List, "event_handler", ""}},
        {"start_join",
         {List, "join", "Serf exits if no seed responds, but musterd keeps running and retries"}},
        {"retry_join", {List, "join", ""}},
        {"retry_interval", {Time, "cluster.seed_retry_max", ""}},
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
        {"reconnect_timeout", {Time, "cluster.reconnect_timeout", ""}},
        {"tombstone_timeout", {Time, "cluster.tombstone_timeout", ""}},
        {"reconnect_interval",
         {Time, "",
          "musterd reconnects to failed members with exponential backoff: see "
          "cluster.retry_first and cluster.retry_max"}},
        {"disable_name_resolution", {Switch, "cluster.name_conflict_resolution", ""}},
        {"enable_compression", {Switch, "swim.compression", ""}},
        {"query_response_size_limit", {Number, "cluster.query_response_size_limit", ""}},
        {"query_size_limit", {Number, "cluster.query_size_limit", ""}},
        {"user_event_size_limit", {Number, "cluster.user_event_size_limit", ""}},
        {"broadcast_timeout", {Time, "cluster.broadcast_timeout", ""}},
        {"leave_on_terminate", {Switch, "service.leave_on_shutdown", ""}},
        {"skip_leave_on_interrupt",
         {Switch, "", "service.leave_on_shutdown applies to both SIGTERM and SIGINT"}},
        {"replay_on_join",
         {Switch, "", "available only for a manual join: `muster join --replay`"}},
        {"discover", {Text, "discover", ""}},
        {"mdns", {Group, "", "not supported: discover follows interface and bind"}},
        {"validate_node_names", {Switch, "", "ignored, as it is by Serf's agent"}},
        {"msgpackusenewtimeformat", {Switch, "", "ignored, as it is by Serf's agent"}},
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

Result<Duration> parse_go_duration(std::string_view text) {
    constexpr std::size_t max_decimals = 6;  // what format::parse_duration() accepts
    if (text.empty())
        return Duration::zero();  // Serf treats it as unset
    std::string_view rest = text.substr(text.starts_with('-') || text.starts_with('+') ? 1 : 0);
    std::string plain;
    while (!rest.empty()) {
        if (rest.starts_with("\u00b5") || rest.starts_with("\u03bc")) {  // both spell "micro"
            plain += 'u';
            rest.remove_prefix(2);
            continue;
        }
        const std::size_t size =
            rest.front() == '.' ? std::min(rest.find_first_not_of("0123456789", 1), rest.size())
                                : 1;
        plain += rest.substr(0, std::min(size, max_decimals + 1));
        rest.remove_prefix(size);
    }
    const Result<Duration> duration = format::parse_duration(plain);
    if (!duration)
        return Error{"must be a duration such as 30s or 1h30m, got '" + std::string(text) + "'"};
    return text.starts_with('-') ? -*duration : *duration;
}

SerfConfig read_serf_config(const SerfSources& sources, const ImportFileSystem& files) {
    return SerfReader(files).run(sources);
}

}  // namespace muster
