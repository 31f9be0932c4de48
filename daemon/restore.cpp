#include "daemon/restore.h"

#include <fmt/format.h>

#include <cstdint>
#include <cstdio>
#include <utility>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/timestamp.h"
#include "agent/platform/os/clock.h"
#include "agent/platform/os/random.h"
#include "agent/storage/backup/restore.h"

namespace muster {

namespace {

constexpr std::int64_t ns_per_second = 1'000'000'000;

constexpr char lost_on_any_host[] =
    R"(This host has lost its changes since then: history, hook deliveries, member data, run-time
tags, drains, registered instances and gossip keys. Hooks that keep a member list are resynced, and
deliveries that were pending run again with new keys. Shared settings are merged with those of the
other members, and the later write or removal wins.
)";
constexpr char lost_on_an_invited_host[] =
    R"(The agent uses the newest host list of the backup, the replaced files and the other members. If
only backups are left, hosts that were evicted since can join again: repeat those evictions.
)";
constexpr char lost_on_a_voter[] =
    R"(It has a new voter id. If the cluster has a leader, that adds it again, and no lock or job is
lost. Once every voter is restored, they recover by themselves from the newest backup. Jobs that
were claimed since may then run again, and kept holds are as they were. If only some voters can be
restored and there is no leader, run `muster voters recover`. Afterwards, take new backups.
)";

int restore_failed(const Error& error) {
    std::fprintf(stderr, "musterd: %s\n", format::printable(error.text).c_str());
    return 1;
}

}  // namespace

int restore_backup(const std::string& path, const std::string& directory) {
    Result<backup::Archive> archive = backup::read_archive(path);
    if (!archive)
        return restore_failed(archive.error());
    const std::string member = format::printable(archive->member);
    const std::string time =
        format::to_rfc3339(static_cast<std::int64_t>(archive->created) * ns_per_second);
    os::Clock clock;
    const Result<backup::Restored> restored =
        backup::restore(*std::move(archive), directory,
                        static_cast<std::uint64_t>(clock.wall(clock.now()) / ns_per_second),
                        election::VoterId{os::random_number()});
    if (!restored)
        return restore_failed(restored.error());
    std::string text = fmt::format("restored {} as of {} into {}\n", member, time, directory);
    if (!restored->previous.empty())
        text += "The replaced files are in " + restored->previous + ". Delete it when done.\n";
    text += lost_on_any_host;
    if (restored->was_invited)
        text += lost_on_an_invited_host;
    if (restored->was_voter)
        text += lost_on_a_voter;
    text += "Start musterd with the name " + member + ".\n";
    std::fputs(text.c_str(), stdout);
    return 0;
}

}  // namespace muster
