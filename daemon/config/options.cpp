#include "daemon/config/options.h"

#include <algorithm>
#include <charconv>

#include <limits>
#include <type_traits>
#include "agent/cluster/muster_tag.h"
#include "agent/format/duration.h"
#include "agent/net/seed.h"
#include "daemon/config/event_handler.h"
#include "swim/wire/message.h"

namespace muster {

namespace {

using Values = std::vector<std::string>;
using Refusal = std::optional<std::string>;

std::string in_capitals(std::string_view text) {
    std::string out(text);
    for (char& c : out) {
        if (c >= 'a' && c <= 'z')
            c = static_cast<char>(c - 'a' + 'A');
    }
    return out;
}

template <std::string Settings::*Member>
Refusal text(const Option& /*option*/, Settings& settings, const Values& values) {
    settings.*Member = values.front();
    return std::nullopt;
}

Refusal node(const Option& /*option*/, Settings& settings, const Values& values) {
    if (values.front().empty())
        return "a node needs a name (leave it out for the host's name)";
    if (values.front().size() > swim::max_name) {
        return "the name has " + std::to_string(values.front().size()) + " bytes, at most " +
               std::to_string(swim::max_name) + " are possible";
    }
    settings.node = values.front();
    return std::nullopt;
}

Refusal bind(const Option& /*option*/, Settings& settings, const Values& values) {
    const Result<Endpoint> endpoint = Endpoint::parse(values.front(), default_port);
    if (!endpoint)
        return endpoint.error().text;
    settings.bind = endpoint->plain();
    return std::nullopt;
}

Refusal advertise(const Option& /*option*/, Settings& settings, const Values& values) {
    const Result<Endpoint> endpoint = Endpoint::parse(values.front(), 0);
    if (!endpoint)
        return endpoint.error().text;
    if (endpoint->is_wildcard()) {
        return "'" + values.front() +
               "' is a wildcard, no address that others could send to (give one of this host, or "
               "leave it out)";
    }
    settings.advertise = endpoint->plain();
    return std::nullopt;
}

Refusal rpc_addr(const Option& /*option*/, Settings& settings, const Values& values) {
    const Result<Endpoint> endpoint = Endpoint::parse(values.front(), default_rpc_port);
    if (!endpoint)
        return endpoint.error().text;
    settings.rpc_addr = endpoint->plain();
    return std::nullopt;
}

Refusal http_addr(const Option& /*option*/, Settings& settings, const Values& values) {
    const Result<Endpoint> endpoint = Endpoint::parse(values.front(), default_http_port);
    if (!endpoint)
        return endpoint.error().text;
    settings.http_addr = endpoint->plain();
    return std::nullopt;
}

Refusal http_names(const Option& /*option*/, Settings& settings, const Values& values) {
    settings.http_names = values;
    return std::nullopt;
}

Refusal join(const Option& /*option*/, Settings& settings, const Values& values) {
    for (const std::string& value : values) {
        if (const Result<net::Seed> seed = net::parse_seed(value, default_port); !seed)
            return seed.error().text;
    }
    settings.join = values;
    return std::nullopt;
}

// Adds to what stands below: a flag changes one tag of a file, and keeps the others.
Refusal tags(const Option& /*option*/, Settings& settings, const Values& values) {
    for (const std::string& value : values) {
        const std::size_t equals = value.find('=');
        if (equals == std::string::npos || equals == 0)
            return "'" + value + "' is not a tag (write KEY=VALUE)";
        if (std::string_view(value).substr(0, equals) == cluster::mark_tag)
            return "the tag 'muster' is reserved for musterd itself: leave it out";
        settings.tags[value.substr(0, equals)] = value.substr(equals + 1);
    }
    return std::nullopt;
}

Refusal api_path(const Option& /*option*/, Settings& settings, const Values& values) {
    // sun_path has 108 bytes, the last of them a zero.
    constexpr std::size_t max_path = 107;
    if (values.front().empty())
        return "a path is needed (leave it out for the usual one)";
    if (values.front().size() > max_path) {
        return "the path has " + std::to_string(values.front().size()) +
               " bytes, a socket's can have " + std::to_string(max_path);
    }
    settings.api = values.front();
    return std::nullopt;
}

Refusal ephemeral(const Option& /*option*/, Settings& settings, const Values& values) {
    settings.ephemeral = values.front() == "true";
    return std::nullopt;
}

Refusal profile(const Option& /*option*/, Settings& settings, const Values& values) {
    using swim::Profile;
    if (values.front() == "lan") {
        settings.profile = Profile::Lan;
    } else if (values.front() == "wan") {
        settings.profile = Profile::Wan;
    } else if (values.front() == "fast") {
        settings.profile = Profile::Fast;
    } else if (values.front() == "local") {
        settings.profile = Profile::Local;
    } else {
        return "'" + values.front() + "' is not a profile (lan, wan, local or fast)";
    }
    settings.swim = swim::profile_config(settings.profile);
    return std::nullopt;
}

Refusal label(const Option& /*option*/, Settings& settings, const Values& values) {
    constexpr std::size_t max_label = 255;  // its length is one byte on the wire
    if (values.front().size() > max_label) {
        return "the label has " + std::to_string(values.front().size()) + " bytes, at most " +
               std::to_string(max_label) + " are possible";
    }
    settings.label = values.front();
    return std::nullopt;
}

// Not repeated in any error, as it is a secret.
Refusal encrypt_key(const Option& /*option*/, Settings& settings, const Values& values) {
    const Result<swim::Key> key = swim::Key::from_base64(values.front());
    if (!key)
        return key.error().text;
    settings.keyring = {};
    if (const std::optional<Error> error = settings.keyring.install(*key))
        return error->text;
    return std::nullopt;
}

Refusal log_level(const Option& /*option*/, Settings& settings, const Values& values) {
    const std::optional<LogLevel> level = parse_log_level(values.front());
    if (!level)
        return "'" + values.front() + "' is not a level (trace, debug, info, warn or error)";
    settings.log_level = *level;
    return std::nullopt;
}

Refusal log_format(const Option& /*option*/, Settings& settings, const Values& values) {
    if (values.front() != "text" && values.front() != "json")
        return "'" + values.front() + "' is not a format (text or json)";
    settings.log_format = values.front() == "json" ? LogFormat::Json : LogFormat::Text;
    return std::nullopt;
}

// Serf's: the command of each that is given, in their order.
Refusal serf_handlers(const Option& /*option*/, Settings& settings, const Values& values) {
    Result<std::vector<hooks::Spec>> specs = event_handlers(values);
    if (!specs)
        return specs.error().text;
    settings.hooks = *std::move(specs);
    return std::nullopt;
}

template <std::uint32_t TokenBucket::Limits::*Limit>
Refusal limit(const Option& option, Settings& settings, const Values& values) {
    std::uint64_t number = 0;
    if (Refusal refusal = read_number(option, values.front(), number))
        return refusal;
    settings.event_limits.*Limit = static_cast<std::uint32_t>(number);
    return std::nullopt;
}

}  // namespace

std::string Option::flag() const {
    std::string out = "--" + std::string(key);
    std::replace(out.begin(), out.end(), '_', '-');
    return out;
}

std::string Option::variable() const {
    return "MUSTER_" + (section.empty() ? "" : in_capitals(section) + "_") + in_capitals(key);
}

std::string Option::also_variable() const {
    return also.empty() ? "" : "MUSTER_" + in_capitals(also);
}

std::string Option::full_key() const {
    return (section.empty() ? "" : std::string(section) + ".") + std::string(key);
}

std::vector<Option> all_options() {
    using enum ValueKind;
    std::vector<Option> options{
        {"", "node", Text, true, "NAME", "the name of this member (the host's name)", node},
        {"", "bind", Text, true, "ADDR[:PORT]",
         "where to listen, UDP and TCP (0.0.0.0:7946, all addresses of this host)", bind},
        {"", "advertise", Text, true, "ADDR[:PORT]",
         "the address that the others are told (the bind address; with a wildcard, that of the "
         "route to the seeds)",
         advertise},
        {"", "join", List, true, "HOST[:PORT]", "a member to join; repeatable", join},
        {"", "tag", Pairs, true, "K=V", "a tag of this member; repeatable", tags},
        {"", "api", Text, true, "PATH",
         "the socket that `muster` talks to ($XDG_RUNTIME_DIR/muster.sock, or "
         "/run/muster/muster.sock for root)",
         api_path},
        {"", "rpc_addr", Text, true, "ADDR:PORT",
         "serve Serf's RPC on TCP here too, for Serf's own tools", rpc_addr},
        {"", "rpc_auth", Text, false, "", "the token that clients on rpc_addr must show",
         text<&Settings::rpc_auth>},
        {"", "http_addr", Text, true, "ADDR:PORT",
         "serve metrics, health, JSON and a page by HTTP here, for reading (port 7374)", http_addr},
        {"", "http_names", List, false, "",
         "host names by which HTTP may be asked for, beside addresses and localhost", http_names},
        {"", "http_files", Text, false, "DIR",
         "the files of HTTP's page (share/muster/page beside the program's bin)",
         text<&Settings::http_files>},
        {"", "event_rate", Number, false, "",
         "user events that programs may fire here a second, 0: any number (200)",
         limit<&TokenBucket::Limits::rate>, 0, 1'000'000},
        {"", "event_burst", Number, false, "", "and how many of them at once (250)",
         limit<&TokenBucket::Limits::burst>, 1, 1'000'000},
        {"", "data_dir", Text, true, "DIR",
         "where state is kept over restarts (/var/lib/muster for root)", text<&Settings::data_dir>},
        {"", "ephemeral", Switch, true, "", "keep no state at all", ephemeral},
        {"", "profile", Text, true, "lan|wan|local|fast", "timing of the gossip (lan)", profile},
        {"", "label", Text, true, "LABEL",
         "a cluster's label: packets with another one are refused", label},
        {"", "keyring", Text, true, "FILE",
         "the cluster's keys: what is sent is encrypted, and nothing else taken in",
         text<&Settings::keyring_file>},
        {"", "encrypt_key", Text, false, "", "the one key of a cluster that has no keyring",
         encrypt_key},
        {"", "event_handler", List, true, "SPEC",
         "[EVENT[,EVENT...]=]COMMAND, run by /bin/sh for each such event, as Serf does; repeatable",
         serf_handlers},
        {"", "log_level", Text, true, "LEVEL", "trace, debug, info, warn or error (info)",
         log_level},
        {"", "log_format", Text, true, "text|json", "how log lines are written (text)", log_format},
    };
    const auto option_of = [&](std::string_view key) {
        return std::find_if(options.begin(), options.end(),
                            [&](const Option& option) { return option.key == key; });
    };
    const auto also = [&](std::string_view key, std::string_view other) {
        option_of(key)->also = other;
    };
    also("tag", "tags");              // what one writes over a table of several
    also("keyring", "keyring_file");  // as Serf calls it
    also("event_handler", "event_handlers");
    option_of("event_handler")->is_whole = true;
    const std::vector<Option> electing = election_options();
    options.insert(options.end(), electing.begin(), electing.end());
    const std::vector<Option> keeping = journal_options();
    options.insert(options.end(), keeping.begin(), keeping.end());
    const std::vector<Option> serving = service_options();
    options.insert(options.end(), serving.begin(), serving.end());
    const std::vector<Option> knobs = knob_options();
    options.insert(options.end(), knobs.begin(), knobs.end());
    return options;
}

std::optional<std::string> read_number(const Option& option, const std::string& text,
                                       std::uint64_t& number, const char* unit) {
    std::uint64_t read = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), read);
    if (error != std::errc{} || end != text.data() + text.size() || read < option.least ||
        read > option.most)
        return "'" + text + "' is not possible (" + unit + "a whole number from " +
               std::to_string(option.least) + " to " + std::to_string(option.most) + ")";
    number = read;
    return std::nullopt;
}

const Option* find_option(const std::vector<Option>& options, std::string_view section,
                          std::string_view key) {
    const auto found = std::find_if(options.begin(), options.end(), [&](const Option& option) {
        return option.section == section && (option.key == key || option.also == key);
    });
    return found == options.end() ? nullptr : &*found;
}

// The knobs of the two deciding layers and of the seal around them, as options: [swim] and
// [cluster] in the file. What each one means stands beside it in swim/config.h, swim/wire/seal.h
// and agent/cluster/config.h.

namespace {

using Values = std::vector<std::string>;
using Refusal = std::optional<std::string>;

template <class T>
struct MemberOf;
template <class Class, class Type>
struct MemberOf<Type Class::*> {
    using Owner = Class;
    using Value = Type;
};

// Settings may be const.
template <auto Member, class AnySettings>
auto& field(AnySettings& settings) {
    using Owner = typename MemberOf<decltype(Member)>::Owner;
    if constexpr (std::is_same_v<Owner, swim::Config>) {
        return settings.swim.*Member;
    } else if constexpr (std::is_same_v<Owner, swim::Verify>) {
        return settings.verify.*Member;
    } else {
        return settings.cluster.*Member;
    }
}

template <auto Member>
Refusal take_duration(const Option& /*option*/, Settings& settings, const Values& values) {
    const Result<Duration> duration = api::parse_duration(values.front());
    if (!duration)
        return duration.error().text;
    field<Member>(settings) = *duration;
    return std::nullopt;
}

template <auto Member>
Refusal take_number(const Option& option, Settings& settings, const Values& values) {
    std::uint64_t number = 0;
    if (Refusal refusal = read_number(option, values.front(), number))
        return refusal;
    using Value = typename MemberOf<decltype(Member)>::Value;
    field<Member>(settings) = static_cast<Value>(number);
    return std::nullopt;
}

template <auto Member>
std::string show(const Settings& settings) {
    using Value = typename MemberOf<decltype(Member)>::Value;
    const Value& value = field<Member>(settings);
    if constexpr (std::is_same_v<Value, Duration>)
        return api::to_string(value);
    else if constexpr (std::is_same_v<Value, bool>)
        return value ? "true" : "false";
    else
        return std::to_string(value);
}

template <auto Member>
Refusal take_switch(const Option& /*option*/, Settings& settings, const Values& values) {
    field<Member>(settings) = values.front() == "true";
    return std::nullopt;
}

struct Range {
    std::uint64_t least = 0;
    std::uint64_t most = std::numeric_limits<std::uint32_t>::max();
};

template <auto Member>
Option knob(std::string_view key, std::string_view help, Range range = {}) {
    using Pointee = MemberOf<decltype(Member)>;
    using Value = typename Pointee::Value;
    Option option;
    option.section = std::is_same_v<typename Pointee::Owner, cluster::Config> ? "cluster" : "swim";
    option.key = key;
    option.help = help;
    option.least = range.least;
    option.most = range.most;
    option.show = show<Member>;
    if constexpr (std::is_same_v<Value, Duration>) {
        option.kind = ValueKind::Time;
        option.apply = take_duration<Member>;
    } else if constexpr (std::is_same_v<Value, bool>) {
        option.kind = ValueKind::Switch;
        option.apply = take_switch<Member>;
    } else {
        option.kind = ValueKind::Number;
        option.apply = take_number<Member>;
    }
    return option;
}

std::vector<Option> swim_knobs() {
    using C = swim::Config;
    using V = swim::Verify;
    return {
        knob<&C::tcp_timeout>("tcp_timeout", "for a whole exchange over TCP"),
        knob<&C::indirect_checks>("indirect_checks", "members asked when a probe fails", {0, 64}),
        knob<&C::retransmit_mult>("retransmit_mult", "how often an update is sent on", {1, 64}),
        knob<&C::suspicion_mult>("suspicion_mult", "the least time that a suspect has", {1, 64}),
        knob<&C::suspicion_max_timeout_mult>("suspicion_max_timeout_mult",
                                             "the most, as a multiple of the least", {1, 64}),
        knob<&C::push_pull_interval>("push_pull_interval",
                                     "between exchanges of everything; 0: off"),
        knob<&C::probe_timeout>("probe_timeout", "until others are asked to probe"),
        knob<&C::probe_interval>("probe_interval", "between probes; 0: off"),
        knob<&C::stream_pings>("stream_pings", "probe over TCP when UDP is silent"),
        knob<&C::awareness_max>("awareness_max", "the health score stays below it", {1, 64}),
        knob<&C::gossip_nodes>("gossip_nodes", "members gossiped to at a time", {1, 64}),
        knob<&C::gossip_interval>("gossip_interval", "between rounds of gossip; 0: off"),
        knob<&C::gossip_to_the_dead_time>("gossip_to_the_dead_time",
                                          "how long a dead member is still gossiped to"),
        knob<&C::compression>("compression", "compress what grows smaller by it"),
        // The lower end holds a member with the largest tags and a long name; the upper one is
        // UDP's.
        knob<&C::packet_budget>("packet_budget", "bytes that a packet is filled up to",
                                {1024, 65000}),
        knob<&C::dead_node_reclaim_time>("dead_node_reclaim_time",
                                         "until a dead member's name may move; 0: never"),
        knob<&C::max_members>("max_members", "members beyond are refused", {2, 1048576}),
        knob<&C::buddy_system>("buddy_system", "a probe tells its target that it is suspected"),
        knob<&C::confirm_suspicions>("confirm_suspicions",
                                     "the more suspect a member, the sooner it has failed"),
        knob<&C::broadcast_at_once>("broadcast_at_once", "send news without waiting for a round"),
        knob<&C::exchange_floods>("exchange_floods",
                                  "more news than gossip can carry: pass it on directly"),
        knob<&C::accuse_first>("accuse_first", "tell a suspect before the others"),
        knob<&C::second_opinion>("second_opinion",
                                 "no death on one member's word, while others are heard"),
        knob<&C::notice_own_stall>("notice_own_stall", "accuse nobody after a pause of our own"),
        knob<&C::correct_stale>("correct_stale",
                                "tell who is behind: of a refutation, of an earlier life"),
        knob<&C::probe_slots>("probe_slots", "probe by a schedule that all agents share"),
        knob<&C::measured_timeout>("measured_timeout",
                                   "wait for an answer as long as answers take"),
        knob<&V::incoming>("verify_incoming", "with keys: refuse what is not encrypted"),
        knob<&V::outgoing>("verify_outgoing", "with keys: encrypt what is sent"),
    };
}

std::vector<Option> cluster_knobs() {
    using C = cluster::Config;
    return {
        knob<&C::broadcast_timeout>("broadcast_timeout", "how long a leave waits to be heard"),
        knob<&C::leave_propagate_delay>("leave_propagate_delay",
                                        "and how long it stays after that"),
        knob<&C::reap_interval>("reap_interval", "between looks for members to forget"),
        knob<&C::recent_intent_timeout>("recent_intent_timeout",
                                        "how long news of unknown members are kept"),
        knob<&C::reconnect_timeout>("reconnect_timeout", "how long failed members are reported"),
        knob<&C::tombstone_timeout>("tombstone_timeout", "how long members that left are reported"),
        knob<&C::leaving_timeout>("leaving_timeout",
                                  "after which a member that was said to leave has stayed"),
        knob<&C::forget_after>("forget_after", "how long failed members are tried again"),
        knob<&C::rejoin_after_leave>("rejoin_after_leave",
                                     "look for the members of before after a leave too"),
        knob<&C::retry_first>("retry_first", "before the first try; doubles"),
        knob<&C::retry_max>("retry_max", "the longest wait between two tries"),
        knob<&C::seed_retry_max>("seed_retry_max",
                                 "the longest wait between two looks at the seeds"),
        knob<&C::event_buffer>("event_buffer", "times of user events remembered", {1, 65536}),
        knob<&C::query_buffer>("query_buffer", "times of queries remembered", {1, 65536}),
        knob<&C::queue_max>("queue_max", "messages waiting to be sent on", {16, 1048576}),
        knob<&C::user_event_size_limit>("user_event_size_limit", "bytes of a user event of ours",
                                        {64, cluster::user_event_size_ceiling}),
        knob<&C::user_coalesce_period>("user_coalesce_period",
                                       "how long events are held back to be coalesced; 0: not"),
        knob<&C::user_quiescent_period>("user_quiescent_period",
                                        "without another, they are told after so long; 0: at once"),
        knob<&C::query_size_limit>("query_size_limit", "bytes of a query of ours", {128, 65000}),
        knob<&C::query_response_size_limit>("query_response_size_limit",
                                            "bytes of our answer to a query", {128, 65000}),
        knob<&C::query_timeout_mult>("query_timeout_mult",
                                     "how long a query takes, in rounds of gossip", {1, 1024}),
        knob<&C::beacon_interval>("beacon_interval",
                                  "between beacons, where HTTP is served; 0: none"),
        knob<&C::name_conflict_resolution>("name_conflict_resolution",
                                           "end if the others hold our name to be another's"),
        knob<&C::hold_out>("hold_out", "who failed and is back is believed once it stays"),
        knob<&C::hold_time>("hold_time", "how long it must stay; doubles with each relapse"),
        knob<&C::max_queries>("max_queries", "queries open at most, ours and heard ones",
                              {1, 1048576}),
        knob<&C::max_members>("max_members", "members reported at most", {2, 1048576}),
        knob<&C::max_remembered>("max_remembered", "failed members tried again at most",
                                 {0, 1048576}),
        knob<&C::max_intents_size>("max_intents_size", "bytes of news of unknown members kept",
                                   {1024, 1073741824}),
    };
}

}  // namespace

std::vector<Option> knob_options() {
    std::vector<Option> options = swim_knobs();
    const std::vector<Option> more = cluster_knobs();
    options.insert(options.end(), more.begin(), more.end());
    return options;
}

// The options of the leader's election: --voter and --expect, and [election] in the file. What they
// mean stands in docs/election.md.

namespace {

using election::Mode;
using Values = std::vector<std::string>;
using Refusal = std::optional<std::string>;

template <class T>
Refusal number(const Option& option, const std::string& text, T& target) {
    std::uint64_t number = 0;
    if (Refusal refusal = read_number(option, text, number))
        return refusal;
    target = static_cast<T>(number);
    return std::nullopt;
}

Refusal voter(const Option& /*option*/, Settings& settings, const Values& values) {
    settings.election.candidate = values.front() == "true";
    return std::nullopt;
}

Refusal expect(const Option& option, Settings& settings, const Values& values) {
    return number(option, values.front(), settings.election.expect);
}

Refusal priority(const Option& option, Settings& settings, const Values& values) {
    return number(option, values.front(), settings.election.priority);
}

Refusal mode(const Option& /*option*/, Settings& settings, const Values& values) {
    if (values.front() == "quorum") {
        settings.election.mode = Mode::Quorum;
    } else if (values.front() == "view") {
        settings.election.mode = Mode::View;
    } else if (values.front() == "off") {
        settings.election.mode = Mode::Off;
    } else {
        return "'" + values.front() + "' is not a mode (quorum, view or off)";
    }
    return std::nullopt;
}

Refusal timing(const Option& /*option*/, Settings& settings, const Values& values) {
    if (values.front() == "standard") {
        settings.election.timing = election::standard_timing;
    } else if (values.front() == "steady") {
        settings.election.timing = election::steady_timing;
    } else if (values.front() == "fast") {
        settings.election.timing = election::fast_timing;
    } else {
        return "'" + values.front() + "' is not a timing (standard, steady or fast)";
    }
    return std::nullopt;
}

Refusal voters(const Option& /*option*/, Settings& settings, const Values& values) {
    if (values.size() > election::max_voters) {
        return std::to_string(values.size()) + " voters are too many, at most " +
               std::to_string(election::max_voters) + " are possible";
    }
    settings.election.list.assign(values.begin(), values.end());
    return std::nullopt;
}

Refusal replace_after(const Option& /*option*/, Settings& settings, const Values& values) {
    const Result<Duration> duration = api::parse_duration(values.front());
    if (!duration)
        return duration.error().text;
    settings.election.replace_after = *duration;
    return std::nullopt;
}

Refusal only_cluster(const Option& /*option*/, Settings& settings, const Values& values) {
    constexpr std::size_t digits = 16;
    const std::string& text = values.front();
    std::uint64_t id = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id, 16);
    if (error != std::errc{} || end != text.data() + text.size() || text.size() != digits ||
        id == 0) {
        return "'" + text + "' is not a cluster id (16 hex digits, as `muster leader` shows them)";
    }
    settings.election.cluster = election::ClusterId{id};
    return std::nullopt;
}

}  // namespace

std::vector<Option> election_options() {
    using enum ValueKind;
    return {
        {"", "voter", Switch, true, "",
         "vote for the cluster's leader, and be one; needs a data directory", voter},
        {"", "expect", Number, true, "N", "found the cluster of voters when there are N of them",
         expect, 1, election::max_voters},
        {"election", "mode", Text, false, "",
         "quorum, view or off; left out: quorum where there are voters, else view", mode},
        {"election", "timing", Text, false, "",
         "of a cluster that is founded: standard (lease 800ms), steady (5s) or fast (150ms)",
         timing},
        {"election", "voters", List, false, "",
         "found the cluster with exactly these members, instead of with `expect`", voters},
        {"election", "priority", Number, false, "",
         "who is preferred as leader, the highest first; 0 votes and does not lead (100)", priority,
         0, UINT8_MAX},
        {"election", "replace_after", Time, false, "",
         "replace a voter that was silent for so long by a spare; left out: never", replace_after},
        {"election", "cluster", Text, false, "", "the only cluster of voters to belong to",
         only_cluster},
    };
}

// The options of the history: [journal] in the file.

namespace {

using Values = std::vector<std::string>;
using Refusal = std::optional<std::string>;

// An empty journal takes most of the least already.
constexpr std::uint64_t least_size = std::uint64_t{64} << 10U;
constexpr std::uint64_t most_size = std::uint64_t{1} << 40U;

Refusal keep(const Option& /*option*/, Settings& settings, const Values& values) {
    const Result<Duration> duration = api::parse_duration(values.front());
    if (!duration)
        return duration.error().text;
    settings.retention.keep = *duration;
    return std::nullopt;
}

Refusal max_size(const Option& option, Settings& settings, const Values& values) {
    return read_number(option, values.front(), settings.retention.max_size, "bytes, ");
}

}  // namespace

std::vector<Option> journal_options() {
    using enum ValueKind;
    return {
        {"journal", "keep", Time, false, "", "how long changes are kept (720h)", keep},
        {"journal", "max_size", Number, false, "",
         "bytes of the history, beyond which its oldest changes go (67108864)", max_size,
         least_size, most_size},
    };
}

// The options of a service that somebody else starts and ends: [service] in the file.

namespace {

using Values = std::vector<std::string>;
using Refusal = std::optional<std::string>;

Refusal ready_timeout(const Option& /*option*/, Settings& settings, const Values& values) {
    const Result<Duration> duration = api::parse_duration(values.front());
    if (!duration)
        return duration.error().text;
    settings.service.ready_timeout = *duration;
    return std::nullopt;
}

Refusal leave_on_shutdown(const Option& /*option*/, Settings& settings, const Values& values) {
    settings.service.leave_on_shutdown = values.front() == "true";
    return std::nullopt;
}

}  // namespace

std::vector<Option> service_options() {
    using enum ValueKind;
    return {
        {"service", "ready_timeout", Time, false, "",
         "how long a start with seeds waits for the first of the others (10s)", ready_timeout},
        {"service", "leave_on_shutdown", Switch, false, "",
         "SIGTERM leaves the cluster; else it only hands leadership over (true)",
         leave_on_shutdown},
    };
}

}  // namespace muster
