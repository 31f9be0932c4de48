// The command that copies the agent's data directory (docs/internals/api.md, "Backups").
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "agent/frontends/api/protocol/command.h"

namespace muster::api {

// An archive is sent in pages of this size, so that no reply can delay a probe.
inline constexpr std::size_t backup_page_size = std::size_t{256} << 10U;
// The agent drops an archive if its next page is not requested within this time.
inline constexpr Duration backup_idle_timeout = std::chrono::seconds(10);

struct BackupRequest {
    std::string id = {};  // empty begins a backup
    std::uint64_t offset = 0;

    Fields fields() { return {{"ID", id}, {"Offset", offset}}; }
};

struct BackupReply {
    std::string id = {};
    std::uint64_t size = 0;  // of the whole archive
    Bytes data = {};
    std::vector<std::string> files = {};    // in the archive
    std::vector<std::string> unknown = {};  // in the data directory, and left out

    Fields fields() {
        return {{"ID", id},
                {"Size", size},
                {"Data", data, Field::Payload},
                {"Files", files},
                {"Unknown", unknown}};
    }
};

namespace commands {
// It needs the permission to write, because the archive has the gossip keys. HTTP would turn the
// pages into text, so it does not serve the command.
inline constexpr Command<BackupRequest, BackupReply> backup{"backup", Write, PerConnection};
}  // namespace commands

}  // namespace muster::api
