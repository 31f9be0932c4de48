#include "daemon/import/serf_flags.h"

#include <cerrno>
#include <cstdlib>
#include <utility>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/suggest.h"
#include "swim/base/lists.h"

namespace muster {

namespace {

struct SerfFlag {
    SerfKind kind = SerfKind::Text;
    const char* key = "";  // empty for the flags that name files
};

std::map<std::string, SerfFlag> serf_flag_table() {
    using enum SerfKind;
    return {
        {"advertise", {Text, "advertise"}},
        {"bind", {Text, "bind"}},
        {"broadcast-timeout", {Time, "broadcast_timeout"}},
        {"config-dir", {List, ""}},
        {"config-file", {List, ""}},
        {"disable-compression", {Switch, "disable_compression"}},
        {"discover", {Text, "discover"}},
        {"encrypt", {Text, "encrypt_key"}},
        {"event-handler", {List, "event_handlers"}},
        {"iface", {Text, "interface"}},
        {"join", {List, "start_join"}},
        {"keyring-file", {Text, "keyring_file"}},
        {"log-level", {Text, "log_level"}},
        {"mdns-disable-ipv4", {Switch, "mdns"}},
        {"mdns-disable-ipv6", {Switch, "mdns"}},
        {"mdns-iface", {Text, "mdns"}},
        {"node", {Text, "node_name"}},
        {"profile", {Text, "profile"}},
        {"protocol", {Number, "protocol"}},
        {"rejoin", {Switch, "rejoin_after_leave"}},
        {"replay", {Switch, "replay_on_join"}},
        {"retry-interval", {Time, "retry_interval"}},
        {"retry-join", {List, "retry_join"}},
        {"retry-max", {Number, "retry_max_attempts"}},
        {"role", {Text, "role"}},
        {"rpc-addr", {Text, "rpc_addr"}},
        {"snapshot", {Text, "snapshot_path"}},
        {"syslog", {Switch, "enable_syslog"}},
        {"tag", {Tags, "tags"}},
        {"tags-file", {Text, "tags_file"}},
    };
}

Result<bool> parse_go_bool(const std::string& text) {
    for (const char* const word : {"1", "t", "T", "true", "True", "TRUE"})
        if (text == word)
            return true;
    for (const char* const word : {"0", "f", "F", "false", "False", "FALSE"})
        if (text == word)
            return false;
    return Error{"must be true or false, got '" + text + "'"};
}

Result<std::int64_t> parse_go_int(const std::string& text) {
    char* end = nullptr;
    errno = 0;
    const std::int64_t number = std::strtoll(text.c_str(), &end, 0);
    if (text.empty() || *end != '\0' || errno != 0)
        return Error{"must be an integer, got '" + text + "'"};
    return number;
}

class SerfFlagReader {
public:
    explicit SerfFlagReader(const std::vector<std::string>& arguments)
        : next_(arguments.begin()), end_(arguments.end()) {}

    SerfFlags run() {
        read_leading_words();
        while (at_flag() && out_.config.errors.empty())
            read_flag();
        if (next_ != end_ && *next_ == "--")
            ++next_;
        if (next_ != end_ && out_.config.errors.empty()) {
            out_.config.notes.push_back(
                "command line: Serf stops at the first word that is not a flag, so the last " +
                pluralize(static_cast<std::uint64_t>(end_ - next_), "argument was",
                          "arguments were") +
                " not imported");
        }
        return std::move(out_);
    }

private:
    bool at_flag() const {
        return next_ != end_ && next_->size() > 1 && next_->front() == '-' && *next_ != "--";
    }

    void read_leading_words() {
        for (; next_ != end_ && !at_flag() && *next_ != "--"; ++next_)
            out_.paths.push_back(*next_);
        // Whatever precedes `agent` starts the program, as in `sudo /usr/bin/serf agent`.
        if (!out_.paths.empty() && out_.paths.back() == "agent")
            out_.paths.clear();
    }

    void read_flag() {
        const std::string argument = next_->substr(next_->starts_with("--") ? 2 : 1);
        ++next_;
        const std::size_t equals = argument.find('=');
        const std::string name = argument.substr(0, equals);
        const auto flag = table_.find(name);
        if (flag == table_.end())
            return fail_unknown(name);
        Result<void> result;
        if (equals != std::string::npos)
            result = store(flag->second, argument.substr(equals + 1));
        else if (flag->second.kind == SerfKind::Switch)
            result = store(flag->second, "true");
        else if (next_ != end_)
            result = store(flag->second, *next_++);
        else
            result = Error{"requires a value"};
        if (!result)
            out_.config.errors.push_back("-" + name + ": " + result.error().text);
    }

    void fail_unknown(const std::string& name) {
        std::vector<std::string> names;
        names.reserve(table_.size());
        for (const auto& [known, unused] : table_)
            names.push_back(known);
        const std::string suggestion = format::closest_match(name, names);
        out_.config.errors.push_back(
            "unknown Serf flag -" + name +
            (suggestion.empty() ? "" : " (did you mean -" + suggestion + "?)"));
    }

    // A repeated flag adds to a list or to the tags, and replaces any other value.
    Result<void> store(const SerfFlag& flag, const std::string& text) {
        const std::string key = flag.key;
        switch (flag.kind) {
            case SerfKind::Number:
                return replace(key, parse_go_int(text));
            case SerfKind::Time:
                return replace(key, parse_go_duration(text));
            case SerfKind::Switch:
                return replace(key, parse_go_bool(text));
            case SerfKind::List:
                (key.empty() ? out_.paths : value_of<std::vector<std::string>>(key))
                    .push_back(text);
                return {};
            case SerfKind::Tags:
                return add_tag(text);
            case SerfKind::Text:
            case SerfKind::Group:
                break;
        }
        return replace<std::string>(key, text);
    }

    Result<void> add_tag(const std::string& text) {
        const std::size_t equals = text.find('=');
        if (equals == std::string::npos || equals == 0)
            return Error{"must be KEY=VALUE, got '" + text + "'"};
        value_of<cluster::Tags>("tags")[text.substr(0, equals)] = text.substr(equals + 1);
        return {};
    }

    template <class T>
    Result<void> replace(const std::string& key, const Result<T>& value) {
        if (!value)
            return value.error();
        out_.config.values[key] = *value;
        return {};
    }

    template <class T>
    T& value_of(const std::string& key) {
        return std::get<T>(out_.config.values.try_emplace(key, T()).first->second);
    }

    const std::map<std::string, SerfFlag> table_ = serf_flag_table();
    std::vector<std::string>::const_iterator next_;
    std::vector<std::string>::const_iterator end_;
    SerfFlags out_;
};

}  // namespace

SerfFlags read_serf_flags(const std::vector<std::string>& arguments) {
    return SerfFlagReader(arguments).run();
}

}  // namespace muster
