#include "agent/frontends/api/protocol/status.h"

#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/protocol/old_voters.h"
#include "agent/platform/format/secrets.h"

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

std::vector<Bytes> possible_old_voters(const Backend& backend,
                                       const std::vector<AbsentHost>& absent) {
    const election::LeaderStatus leadership = backend.leader.leader();
    std::vector<MemberView> members;
    backend.members.list(members);
    std::vector<Bytes> names;
    for (const AbsentHost& host : absent) {
        const auto member = std::find_if(members.begin(), members.end(),
                                         [&](const auto& each) { return each.name == host.name; });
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
        reply.notes.insert(reply.notes.end(), file_notes.begin(), file_notes.end());
        call.reply(reply);
    }));
}

void report_config(ConfigBackend& config, NoBody, const Call<ConfigReply>& call) {
    ConfigReply reply{config.configuration()};
    for (ConfigEntry& entry : reply.entries)
        if (!call.caller().may_write() && !entry.reader_value.empty())
            entry.value = entry.reader_value;
    call.reply(reply);
}

void reload_config(ConfigBackend& config, NoBody, const Call<ReloadReply>& call) {
    config.reload(
        call.then([call](const Result<ReloadReply>& reloaded) { call.finish(reloaded); }));
}

}  // namespace

void add_status_handlers(Router& router, Backend& backend) {
    router.add(commands::stats, report_stats, backend).error_body =
        [&backend](format::Encoding encoding) {
            return encode_stats({}, {}, backend.members.index(), encoding);
        };
    router.add(commands::doctor, report_findings, backend);
    router.add(commands::config, report_config, backend.config);
    router.add(commands::reload, reload_config, backend.config);
}

}  // namespace muster::api
