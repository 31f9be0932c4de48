// Reads a Serf agent's configuration from its files and its command line, and merges them as Serf
// does (docs/protocol/rpc.md). Pure: all reads go through ImportFileSystem.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "agent/core/cluster/tags/tags.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster {

// The arguments of `musterd import-serf`.
struct SerfSources {
    std::vector<std::string> paths = {};         // files and directories
    std::vector<std::string> command_line = {};  // the arguments of `serf agent`
};

struct ImportFileSystem {
    std::function<Result<std::string>(const std::string&)> read_file;
    // Returns the sorted names of a directory's JSON files, or nullopt for any other path.
    std::function<std::optional<Result<std::vector<std::string>>>(const std::string&)> list;
};

enum class SerfKind : std::uint8_t { Text, Number, Time, Switch, List, Tags, Group };

// A key of Serf's configuration. `muster_key` is its equivalent, and `note` is printed if the key
// is set. Either may be empty.
struct SerfKey {
    SerfKind kind = SerfKind::Text;
    std::string_view muster_key;
    std::string_view note;
};

// Returns Serf's keys by their names in lower case.
const std::map<std::string, SerfKey, std::less<>>& serf_keys();

// The value of a key, in the order of SerfKind. A Group is recorded as `true`.
using SerfValue = std::variant<std::string, std::int64_t, Duration, bool, std::vector<std::string>,
                               cluster::Tags>;

struct SerfConfig {
    // Returns the value of `key`, or null if it is not set.
    template <class T>
    const T* find(std::string_view key) const {
        const auto found = values.find(key);
        return found == values.end() ? nullptr : std::get_if<T>(&found->second);
    }

    std::map<std::string, SerfValue, std::less<>> values = {};  // the keys that are set
    std::vector<std::string> notes = {};                        // input that was skipped
    std::vector<std::string> errors = {};                       // input that Serf rejects
};

// Parses a duration in Go's syntax, which unlike muster's has a sign and any number of decimals.
Result<Duration> parse_go_duration(std::string_view text);

// Merges the paths in order, then the command line's files, then its flags. Lists are concatenated,
// tags are merged by name, and otherwise the last value that is not empty, zero or false wins. The
// contents of `tags_file` become `tags`.
SerfConfig read_serf_config(const SerfSources& sources, const ImportFileSystem& files);

}  // namespace muster
