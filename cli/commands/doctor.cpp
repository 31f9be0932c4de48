#include "cli/commands/doctor.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <set>
#include <thread>

#include "agent/core/ring/config.h"
#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/protocol/old_voters.h"
#include "agent/frontends/api/protocol/ring.h"
#include "agent/frontends/api/protocol/socket_path.h"
#include "agent/frontends/api/protocol/status.h"
#include "agent/platform/os/service_paths.h"
#include "cli/commands/hosts/admin.h"
#include "cli/member_option.h"
#include "cli/member_versions.h"
#include "cli/table.h"
#include "swim/base/lists.h"
#include "swim/base/shell_words.h"

namespace muster::cli {

namespace {

using format::printable;

constexpr Duration ring_comparison_timeout = std::chrono::milliseconds(500);
constexpr Duration ring_comparison_pause = std::chrono::seconds(1);

// Returns the fingerprint of each member whose ring differs from this agent's. It ignores members
// that are about to apply a change. A member that does not have the ring counts only for the
// default ring, because it gives its programs another ring instead. Its fingerprint is empty.
format::TextMap differing_rings(const Context& context, const Bytes& ring) {
    const auto status = context.request(commands::ring_status, {ring, ring_comparison_timeout});
    format::TextMap differing;
    if (!status)
        return differing;
    for (const api::RingStatusReply::Differing& each : status->differ)
        if (each.fingerprint && !each.pending && !status->pending)
            differing[each.name] = status->fingerprint + " " + *each.fingerprint;
        else if (!each.fingerprint && each.error.empty() && ring == ring::default_ring)
            differing[each.name] = "";
    return differing;
}

// News takes a moment to spread, so only a difference that stays the same is a finding.
void add_ring_findings(const Context& context, std::vector<api::Finding>& findings) {
    Result<api::StatsReply> stats = context.request(commands::stats);
    if (!stats)
        return;
    for (const auto& [ring, fingerprint] : stats->sections["ring_fingerprints"]) {
        format::TextMap before = differing_rings(context, ring);
        if (before.empty())
            continue;
        std::this_thread::sleep_for(ring_comparison_pause);
        std::vector<Bytes> members;
        std::vector<Bytes> lacking;
        for (const auto& [member, difference] : differing_rings(context, ring))
            if (before[member] == difference)
                (difference.empty() ? lacking : members).push_back(member);
        if (!lacking.empty()) {
            findings.push_back({"the members disagree about ring " + ring,
                                "there is no such ring on " + name_list(lacking) +
                                    ", where a program that names no ring gets the first [[ring]]",
                                "name the ring in those programs, and then upgrade musterd there"});
        }
        if (!members.empty()) {
            findings.push_back({"the members disagree about ring " + ring,
                                "another ring than this agent's is in use on " + name_list(members),
                                "see muster ring status --ring " + ring +
                                    "; the hosts must list the same members as alive, and have the "
                                    "same settings for the ring"});
        }
    }
}

// A remedy's commands act on the host where they run.
std::string remedy_label(const std::string& host) {
    return host.empty() ? "  remedy: " : "  remedy, on " + host + ": ";
}

std::string doctor_text(const api::DoctorReply& reply, const Bytes& member) {
    std::string text;
    for (const api::Finding& each : reply.findings) {
        text += printable(each.finding) + "\n  evidence: " + printable(each.evidence) + "\n" +
                remedy_label(printable(member)) + printable(each.remedy) + "\n";
    }
    if (text.empty() && !reply.searching)
        text = reply.notes.empty() ? "no problems found\n" : "no problems found with this agent\n";
    for (const std::string& note : reply.notes)
        text += "note: " + printable(note) + "\n";
    return text;
}

struct MemberFindings {
    Bytes member = {};
    bool answered = false;
    Bytes error = {};
    std::vector<api::Finding> findings = {};
    std::vector<std::string> notes = {};

    api::Fields fields() {
        return {{"Member", "member", member},
                {"Answered", "answered", answered},
                {"Error", "error", error, api::Field::JsonNullIfEmpty},
                {"Findings", "findings", findings},
                {"Notes", "notes", notes, api::Field::JsonOmitIfEmpty}};
    }
};

struct ClusterFindings {
    std::vector<api::Finding> findings = {};  // that belong to no single member
    std::vector<MemberFindings> members = {};
    std::vector<api::AbsentHost> absent = {};
    std::vector<Bytes> old_voters = {};  // see api::may_be_old_voter(); only for the text
    format::TextMap versions = {};       // see differing_versions()

    api::Fields fields() {
        return {{"Findings", "findings", findings},
                {"Members", "members", members},
                {"Absent", "absent", absent, api::Field::JsonOmitIfEmpty},
                {"Versions", "versions", versions, api::Field::JsonOmitIfEmpty}};
    }
    bool is_healthy() const {
        return findings.empty() && std::ranges::all_of(members, [](const MemberFindings& each) {
                   return each.answered && each.findings.empty();
               });
    }
};

// For Context::show().
std::string to_json(const ClusterFindings& all) {
    return api::to_json(all);
}

std::string old_voter_warning(std::vector<Bytes> names, const ClusterFindings& all) {
    std::erase_if(names,
                  [&](const Bytes& name) { return !std::ranges::contains(all.old_voters, name); });
    return api::old_voter_warning(names);
}

// A failed host has its remedy in the table, so the note has one only for the other hosts.
std::string absent_note(const ClusterFindings& all) {
    std::vector<Bytes> others;
    for (const api::AbsentHost& host : all.absent)
        if (host.status != "failed")
            others.push_back(host.name);
    return api::absent_hosts_text(all.absent) +
           (others.empty() ? "" : "; " + api::absent_hosts_remedy(others)) +
           old_voter_warning(others, all);
}

std::string versions_note(const format::TextMap& versions) {
    std::map<Bytes, std::vector<Bytes>> members;
    for (const auto& [member, version] : versions)
        members[version].push_back(member);
    std::vector<std::string> parts;
    parts.reserve(members.size());
    for (const auto& [version, names] : members)
        parts.push_back(printable(version) + " on " + name_list(names));
    return "note: the members run different versions: " + join(parts, "; ") + "\n";
}

// Prints each note once, with the members that have it.
std::string cluster_notes_text(const ClusterFindings& all) {
    std::map<std::string, std::vector<Bytes>> members;
    for (const MemberFindings& each : all.members)
        for (const std::string& note : each.notes)
            members[note].push_back(each.member);
    std::string text = all.absent.empty() ? "" : "note: " + printable(absent_note(all)) + "\n";
    if (!all.versions.empty())
        text += versions_note(all.versions);
    for (const auto& [note, names] : members)
        text += fmt::format("note from {}: {}\n", printable(name_list(names)), printable(note));
    return text;
}

// Returns the remedy for an invited host that has failed, or an empty string for any other member.
std::string failed_host_remedy(const Bytes& name, const ClusterFindings& all) {
    const auto host = std::ranges::find(all.absent, name, &api::AbsentHost::name);
    if (host == all.absent.end() || host->status != "failed")
        return {};
    if (host->since_ns)
        return api::absent_hosts_remedy({name}) + old_voter_warning({name}, all);
    // No member saw it fail. When all hosts shut down, none receives the leave of the last one.
    return fmt::format(
        "start it, or run muster force-leave {} if it is off on purpose; after a shutdown of all "
        "hosts, the one that stopped last counts as failed until it returns{}",
        shell_argument(name), old_voter_warning({name}, all));
}

// The summary counts findings and not the members that report them, because a healthy member also
// reports the cluster's problems, such as a missing voter.
std::string cluster_findings_text(const ClusterFindings& all) {
    const std::string members = pluralize(all.members.size(), "member", "members");
    if (all.is_healthy()) {
        return fmt::format("no problems found on {} of {}\n{}", all.members.size(), members,
                           cluster_notes_text(all));
    }
    std::vector<Row> rows{{"MEMBER", "FINDING"}};
    // Many members often report the same problem, which is then explained once.
    std::set<std::pair<std::string, std::string>> explained;
    const auto add = [&](const Bytes& member, const std::vector<api::Finding>& findings) {
        for (const api::Finding& each : findings) {
            rows.push_back({member.empty() ? "(all)" : printable(member), printable(each.finding)});
            if (explained.emplace(each.finding, each.remedy).second) {
                rows.push_back({"", "  evidence: " + printable(each.evidence)});
                rows.push_back({"", remedy_label(printable(member)) + printable(each.remedy)});
            } else {
                rows.back().back() += " (see above)";
            }
        }
    };
    add({}, all.findings);
    std::vector<Bytes> silent;
    for (const MemberFindings& each : all.members) {
        add(each.member, each.findings);
        if (!each.answered) {
            rows.push_back({printable(each.member), "no answer: " + printable(each.error)});
            if (const std::string remedy = failed_host_remedy(each.member, all); !remedy.empty())
                rows.push_back({"", remedy_label("") + printable(remedy)});
            silent.push_back(each.member);
        }
    }
    std::vector<std::string> summary;
    if (!explained.empty())
        summary.push_back(pluralize(explained.size(), "finding", "different findings"));
    if (!silent.empty())
        summary.push_back("no answer from " + printable(name_list(silent)));
    return render_table(rows) + cluster_notes_text(all) + "asked " + members + ": " +
           join(summary, ", and ") + "\n";
}

// Returns true if no member saw the host go, and most had it alive when they stopped themselves, as
// in a power cut. The others may have joined since, or may have forgotten the host's leave.
bool has_missed_cluster_start(const Bytes& name, const std::vector<api::AbsentHost>& reports) {
    int lead = 0;
    for (const api::AbsentHost& report : reports) {
        if (report.name != name)
            continue;
        if (report.was_gone)
            return false;
        lead += report.was_alive ? 1 : -1;
    }
    return lead > 0;
}

// Merges the members' reports. A member may have been down when a host returned or was forced out,
// so the latest departure counts. A failed host that is no longer a member was not asked, and is
// added as one that did not answer.
void add_absent_hosts(const std::vector<api::AbsentHost>& reports, ClusterFindings& all) {
    std::map<Bytes, api::AbsentHost> latest;
    std::map<Bytes, std::ptrdiff_t> reporters;
    const auto answers = std::ranges::count_if(all.members, &MemberFindings::answered);
    for (const api::AbsentHost& host : reports) {
        ++reporters[host.name];
        api::AbsentHost& known = latest.try_emplace(host.name, host).first->second;
        if (host.since_ns > known.since_ns)
            known = host;
    }
    for (auto& [name, host] : latest) {
        if (host.status.empty() && has_missed_cluster_start(name, reports))
            host.status = "failed";
        const auto position =
            std::ranges::lower_bound(all.members, name, {}, &MemberFindings::member);
        const bool was_asked = position != all.members.end() && position->member == name;
        if (was_asked && position->answered)
            continue;
        all.absent.push_back(host);
        if (!was_asked && host.status == "failed") {
            all.members.insert(position,
                               MemberFindings{name, false, "it has failed and has not returned"});
        } else if (was_asked && host.status == "left" && reporters[name] == answers) {
            all.members.erase(position);  // the local agent missed the leave
        }
    }
}

void add_old_voters(const Context& context, ClusterFindings& all) {
    if (all.absent.empty())
        return;
    const Result<api::LeaderReply> election = context.request(commands::leader);
    const Result<api::MembersReply> list = context.request(commands::members);
    if (!election || !list)
        return;
    for (const api::AbsentHost& host : all.absent) {
        const auto member = std::ranges::find_if(
            list->members, [&](const auto& each) { return each.name == host.name; });
        const cluster::Tags* tags = member != list->members.end() ? &member->tags : nullptr;
        if (api::may_be_old_voter(host.name, tags, election->voters))
            all.old_voters.push_back(host.name);
    }
}

Result<ClusterFindings> collect_findings(const Context& context) {
    const auto forwarded = forward(context, {.all = true, .name = Bytes(commands::doctor.name)});
    if (!forwarded)
        return forwarded.error();
    ClusterFindings all;
    std::vector<api::AbsentHost> absent;
    std::vector<Bytes> answering;
    for (const api::ForwardedReply& each : forwarded->replies) {
        const Result<api::DoctorReply> reply = each.as<api::DoctorReply>();
        all.members.push_back(
            reply ? MemberFindings{each.member, true, {}, reply->findings, reply->notes}
                  : MemberFindings{each.member, false, reply.error().text});
        if (!reply)
            continue;
        answering.push_back(each.member);
        // One merged list replaces each member's note about absent hosts.
        absent.append_range(reply->absent);
        std::erase_if(all.members.back().notes, [](const std::string& note) {
            return note.starts_with(api::absent_hosts_prefix);
        });
        if (reply->searching)
            all.members.back().findings.push_back(api::searching_finding());
    }
    all.versions = differing_versions(context, std::move(answering));
    add_absent_hosts(absent, all);
    add_old_voters(context, all);
    add_ring_findings(context, all.findings);
    return all;
}

// The default identity is meant for the unit's agent, which has the default socket.
void add_identity_finding(const Context& context, std::vector<api::Finding>& findings) {
    const api::Finding unused = api::unused_identity_finding();
    const auto is_reported = [&](const api::Finding& each) {
        return each.finding == unused.finding;
    };
    if (!std::ranges::contains(context.target().sockets, std::string(api::system_socket)) ||
        ::access(os::service_identity_file, F_OK) != 0 ||
        std::ranges::any_of(findings, is_reported)) {
        return;
    }
    Result<Client> client = context.connect_to_musterd();
    if (!client)
        return;
    if (const auto enrolled = is_enrolled(*client); enrolled && !*enrolled)
        findings.push_back(unused);
}

struct RunDoctor final : Command {
    bool all = false;
    MemberOption member;

    void declare(FlagSet& flags) override {
        flags.toggle("--all", all, "check every member that has not left");
        member.declare(flags, "show the problems that another member's agent reports")
            .excludes("--all");
    }
    ExitStatus run(const Context& context) override {
        if (all) {
            return context.show(collect_findings(context), cluster_findings_text,
                                &ClusterFindings::is_healthy);
        }
        Result<api::DoctorReply> reply = member.request(context, commands::doctor);
        if (reply)
            reply->notes = api::shown_notes(*reply);
        if (reply && member.name.empty()) {
            add_identity_finding(context, reply->findings);
            add_ring_findings(context, reply->findings);
        }
        return context.show(
            reply, [this](const auto& each) { return doctor_text(each, member.name); },
            [](const api::DoctorReply& each) { return each.findings.empty(); });
    }
};

}  // namespace

void add_doctor_command(CommandTable& table) {
    table.add<RunDoctor>(
        {"doctor", Topic::Diagnostics, "Check agents for problems and suggest remedies",
         "doctor\ndoctor --all",
         "Checks the last few minutes, and exits with code 4 if it finds a problem. With --all, a "
         "member that does not answer, or refuses the request, is a problem too, as are an invited "
         "host that has failed and an agent that has not found its cluster yet. A remedy is meant "
         "for the host that reports it. Notes, such as a list of absent hosts, do not change the "
         "exit code. A host that has left is normally no problem, but a voter that has left is.\n\n"
         "On the host, it looks for stalls, a poor health score, clock steps, service instances "
         "that are down or damped, hooks and named watches that keep failing, an incomplete "
         "reload, member data from a cloned disk, and state or history that cannot be written. It "
         "reports lost data until you remove the file data-loss from the data directory.\n\n"
         "In the network, it looks for blocked UDP, a small MTU, packets that cannot be decrypted, "
         "an unreachable address, two hosts with one address or name, and the loss of most "
         "members.\n\n"
         "It also reports a missing leader or voter, frequent leader changes, two voter sets, "
         "rings that differ or have too few owners, locks that were lost or refused or are "
         "near their limits, and, on a voter, a kept hold whose member has failed.\n\n"
         R"(JSON: {"findings":[{"finding":"...", "evidence":"...", "remedy":"..."}], )"
         R"("notes":["..."]}. --all has the notes in )"
         R"("members":[{"member":"n2", "answered":true, "error":null, "findings":[...], )"
         R"("notes":[...]}], and adds "absent":[{"name":"n3", "status":"failed", "since":"..."}]. )"
         R"(While the members run different versions, it also adds "versions": {"n2":"..."}. )"
         "The keys notes and absent are omitted if they would be empty."});
}

}  // namespace muster::cli
