#include "cli/commands/hosts/seed_check.h"

#include <fmt/format.h>
#include <unistd.h>

#include <array>

#include "agent/features/hosts/host_list.h"
#include "agent/features/hosts/messages.h"
#include "swim/base/shell_words.h"
#include "swim/wire/stream_reader.h"

namespace muster::cli {

namespace {

std::optional<Bytes> fetch_host_list(const Endpoint& seed) {
    const Deadline deadline = Clock::now() + std::chrono::seconds(2);
    Result<api::Connection> connection = api::Connection::open_tcp(seed.to_string(), deadline);
    const Bytes challenge(hosts::challenge_size, '\0');  // the status is not used
    if (!connection ||
        !connection->send(swim::encode_unsealed(hosts::encode_request({challenge})), deadline)) {
        return std::nullopt;
    }
    using Progress = swim::StreamReader::Progress;
    swim::Seal seal;
    swim::StreamReader reader(swim::StreamReader::From::Listener);
    std::array<char, 16384> buffer{};
    Progress progress = Progress::More;
    while (progress == Progress::More && wait_for_input(connection->descriptor(), deadline)) {
        const ssize_t size = ::read(connection->descriptor(), buffer.data(), buffer.size());
        if (size <= 0)
            return std::nullopt;
        progress = reader.feed(seal, {buffer.data(), static_cast<std::size_t>(size)});
    }
    const auto* message =
        progress == Progress::Done ? std::get_if<swim::Unsealed>(&reader.message()) : nullptr;
    const std::optional<hosts::Response> response =
        message != nullptr ? hosts::decode_response(message->payload) : std::nullopt;
    return response ? std::optional(Bytes(response->list)) : std::nullopt;
}

}  // namespace

Result<void> check_with_seeds(const Context& context, const hosts::Identity& identity) {
    std::optional<Endpoint> refused_by;
    for (const Endpoint& seed : identity.seeds) {
        const std::optional<Bytes> list = fetch_host_list(seed);
        if (!list)
            context.warn("warning: " + seed.to_string() + " did not send its host list");
        else if (hosts::open_list(*list, identity.host_key))
            return {};
        else
            refused_by = seed;
    }
    if (refused_by) {
        return Error{
            fmt::format("the host list at {} does not include this identity: '{}' was evicted, or "
                        "the list was replaced (run `muster invite {}` again, with --readmit if it "
                        "was evicted, and enrol with its output)",
                        refused_by->to_string(), identity.name, shell_argument(identity.name))};
    }
    if (!identity.seeds.empty()) {
        context.warn(
            "warning: the identity could not be checked; the agent needs to reach the gossip port "
            "of a member over TCP and UDP");
    }
    return {};
}

}  // namespace muster::cli
