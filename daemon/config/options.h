// The option table. Flags, environment variables, TOML keys, --help, `muster config` and the man
// pages are all derived from it, so they cannot drift apart. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "daemon/config/daemon_config.h"
#include "daemon/config/environment.h"

namespace muster {

// The syntax of a value. Each kind has its own TOML type. Flags and variables are always text.
enum class ValueKind : std::uint8_t {
    Text,
    Time,  // a duration, such as "500ms"
    Number,
    Switch,   // true or false; the flag needs no argument
    List,     // a list or one comma-separated string; the flag is repeatable
    Words,    // like List, for keywords
    Pairs,    // K=V; a table in the file
    Command,  // a program and its arguments; one string must not contain spaces
};

struct Option;

// Connects an option to its field in DaemonConfig.
struct OptionValue {
    // Stores `values` in `config`, or returns an error. A scalar has exactly one value.
    using Parse = Result<void> (*)(const Option& option, DaemonConfig& config,
                                   const std::vector<std::string>& values);
    // Returns the current value as text, or "" if it is unset. Hides secrets.
    using Show = std::string (*)(const DaemonConfig& config);
    using SetDefault = void (*)(DaemonConfig& config, const Environment& environment);

    ValueKind kind = ValueKind::Text;
    Parse parse = nullptr;
    Show show = nullptr;    // null for Pairs, which are listed one by one
    std::uint64_t min = 0;  // the inclusive range of a Number
    std::uint64_t max = 0;
    SetDefault set_default = nullptr;  // if null, the default is the field's initializer
    bool keeps_commas = false;         // one string is a single element of this List
    bool takes_numbers = false;        // so is one integer
    // Its value is never shown. At the top level, its key is refused as a tag's or meta's name.
    bool is_secret = false;
};

// The sections of --help.
enum class FlagGroup : std::uint8_t { Cluster, Security, Election, Storage, Clients, Logging };

// A flag's line in --help.
struct FlagHelp {
    FlagGroup group = FlagGroup::Cluster;
    std::string_view argument;  // placeholder, such as "NAME"; empty for a switch
    std::string_view text;      // empty if the option has no flag
};

struct Option {
    // Deliberately not constexpr. A constant table would be full of relocated pointers, and would
    // therefore stay resident for the life of the process.
    Option(const char* section_name, const char* key_name, const OptionValue& binding,
           const char* manual_text, const FlagHelp& flag_help = {}, const char* alias_name = "");

    std::string_view section;  // the TOML table; empty for the top level
    std::string_view key;
    OptionValue value;
    // For muster.toml(5), which adds the range, default and alias of a bound value.
    const char* description;
    FlagHelp help;
    std::string_view alias;  // another key for this option; empty if there is none

    bool has_flag() const { return !help.text.empty(); }
    std::string flag() const;            // "--rpc-addr"
    std::string variable() const;        // "MUSTER_RPC_ADDR", "MUSTER_SWIM_PROBE_INTERVAL"
    std::string alias_variable() const;  // "MUSTER_TAGS"; empty if there is no alias
    std::string full_key() const;        // "rpc_addr", "swim.probe_interval"
};

// Builds the table. Options are parsed and listed in this order.
std::vector<Option> all_options();

// Returns the option with this key or alias, or null if there is none.
const Option* find_option(const std::vector<Option>& options, std::string_view section,
                          std::string_view key);

// Format values as `muster config` shows them: "a" and ["a", "b"].
std::string quote_value(const std::string& text);
std::string quote_list(const std::vector<std::string>& values);

}  // namespace muster
