#include "agent/frontends/api/protocol/status.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/protocol/old_voters.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/format/secrets.h"
#include "swim/base/shell_words.h"

namespace muster::api {

namespace {

std::string encode_stats(const Stats& stats, const std::vector<std::string>& warnings,
                         std::uint64_t index, format::Encoding encoding) {
    std::string body;
    const std::unique_ptr<format::Encoder> encoder = format::make_encoder(encoding, body);
    encoder->begin_body(stats.size() + (encoder->extended() ? 2 : 0));
    if (encoder->extended()) {
        encoder->uint_field("Index", index);
        encoder->text_list_field("Warnings", warnings);
    }
    for (const auto& [section, values] : stats) {
        encoder->key(section);
        encoder->text_map(std::vector<format::TextPair>(values.begin(), values.end()));
    }
    encoder->end_body();
    return body;
}

// The sections that a Serf agent reports (docs/protocol/rpc.md section 4.13).
bool is_serf_section(std::string_view name) {
    return name == "agent" || name == "runtime" || name == "serf" || name == "tags" ||
           name == "event_handlers";
}

void report_stats(Backend& backend, NoBody, const Call<StatsReply>& call) {
    call.caller().yield();  // this counts all members
    Stats stats = backend.status.stats();
    if (const auto handlers = stats.find("event_handlers");
        handlers != stats.end() && !call.caller().may_write()) {
        for (auto& [filter, command] : handlers->second)
            command = format::secret_text;
    }
    if (!call.caller().extended() && call.caller().config().serf_stats)
        std::erase_if(stats, [](const auto& section) { return !is_serf_section(section.first); });
    call.reply_encoded(std::make_shared<std::string>(encode_stats(
        stats, backend.status.warnings(), backend.members.index(), call.caller().encoding())));
}

void report_version(Backend& backend, NoBody, const Call<VersionReply>& call) {
    call.reply(backend.status.version());
}

std::vector<Bytes> possible_old_voters(const Backend& backend,
                                       const std::vector<AbsentHost>& absent) {
    const election::LeaderStatus leadership = backend.leader.leader();
    std::vector<MemberView> members;
    backend.members.list(members);
    std::vector<Bytes> names;
    for (const AbsentHost& host : absent) {
        const auto member =
            std::ranges::find_if(members, [&](const auto& each) { return each.name == host.name; });
        const bool is_known = member != members.end();
        const cluster::Tags tags = is_known ? cluster::decode_tags(member->tags) : cluster::Tags();
        if (may_be_old_voter(host.name, is_known ? &tags : nullptr, leadership.voters))
            names.push_back(host.name);
    }
    return names;
}

void report_findings(Backend& backend, NoBody, const Call<DoctorReply>& call) {
    backend.config.check_files(call.then([&backend, call](const auto& file_notes) {
        const StatusBackend& status = backend.status;
        call.caller().yield();  // this walks all members several times
        const Audience audience = call.caller().access().audience;
        DoctorReply reply{status.findings(audience), status.notes(audience), status.absent_hosts(),
                          status.is_searching()};
        if (!reply.absent.empty()) {
            reply.notes.insert(reply.notes.begin(),
                               absent_hosts_note(reply.absent) +
                                   old_voter_warning(possible_old_voters(backend, reply.absent)));
        }
        reply.notes.append_range(file_notes);
        call.reply(reply);
    }));
}

// Returns what has happened at run time to each configured tag that is not in effect.
format::TextMap overridden_tags(const Backend& backend) {
    const cluster::Tags& current = backend.members.tags();
    format::TextMap overridden;
    for (const auto& [key, value] : backend.config.configured_tags())
        if (const auto tag = current.find(key); tag == current.end())
            overridden[key] = "removed";
        else if (tag->second != value)
            overridden[key] = "changed to \"" + format::printable(tag->second) + "\"";
    return overridden;
}

void report_config(Backend& backend, NoBody, const Call<ConfigReply>& call) {
    ConfigReply reply{backend.config.configuration()};
    for (ConfigEntry& entry : reply.entries)
        if (!call.caller().may_write() && !entry.reader_value.empty())
            entry.value = entry.reader_value;
    for (const auto& [key, change] : overridden_tags(backend)) {
        const auto entry =
            std::ranges::find(reply.entries, format::printable("tag." + key), &ConfigEntry::key);
        if (entry != reply.entries.end())
            entry->at_run_time = change;
    }
    call.reply(reply);
}

std::string override_warning(const Bytes& key, const std::string& change) {
    return fmt::format(
        "the configured tag \"{}\" was {} at run time (to undo that, run `muster tags reset {}`)",
        format::printable(key), change, format::printable(shell_argument(key)));
}

void reload_config(Backend& backend, NoBody, const Call<ReloadReply>& call) {
    backend.config.reload(call.then([&backend, call](const Result<ReloadReply>& reloaded) {
        if (!reloaded)
            return call.finish(reloaded);
        ReloadReply reply = *reloaded;
        for (const auto& [key, change] : overridden_tags(backend))
            reply.warnings.push_back(override_warning(key, change));
        call.reply(reply);
    }));
}

}  // namespace

void add_status_handlers(Router& router, Backend& backend) {
    router.add(commands::stats, report_stats, backend).error_body =
        [&backend](format::Encoding encoding) {
            return encode_stats({}, {}, backend.members.index(), encoding);
        };
    router.add(commands::doctor, report_findings, backend);
    router.add(commands::version, report_version, backend);
    router.add(commands::config, report_config, backend);
    router.add(commands::reload, reload_config, backend);
}

}  // namespace muster::api
