#include "agent/controllers/messaging_controller.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/features/hosts/driver/host_driver.h"

namespace muster {

namespace {

// A Serf agent crashes if it must list more keys than fit into its response (docs/protocol/serf.md,
// 1.4). This many fit even beside the longest name.
constexpr std::size_t max_keys_with_serf = 15;

bool has_serf_agent(const std::vector<MemberView>& members) {
    return std::ranges::any_of(members, [](const MemberView& member) {
        return member.status == cluster::Status::Alive &&
               !cluster::decode_tags(member.tags).contains(cluster::muster_tag_name);
    });
}

}  // namespace

void MessagingController::user_event(
    const Bytes& name, const Bytes& payload, bool coalesce,
    std::function<void(const Result<cluster::LamportTime>&)> done) {
    if (const std::optional<Duration> wait = event_budget_.take(loop_.now())) {
        return done(Error{fmt::format(
            "too many user events: the limit is {} per second; wait {} ms or raise event_rate",
            event_budget_.limits().rate,
            std::chrono::ceil<std::chrono::milliseconds>(*wait).count())});
    }
    const auto on_sent = [this, reply = std::move(done)](const RequestDone& sent) {
        if (sent.error.empty())
            barrier_.after_journal([reply, ltime = sent.ltime] { reply(ltime); });
        else
            reply(Error{sent.error});
    };
    driver_.submit(on_sent, &Node::user_event, name, payload, coalesce);
}

Result<cluster::LamportTime> MessagingController::query(
    const cluster::QueryRequest& request, NodeDriver::Callback<cluster::QueryReply> on_response) {
    return driver_.query(request, std::move(on_response));
}

Result<void> MessagingController::respond(cluster::QueryHandle handle, const Bytes& payload) {
    Result<void> result = driver_.input(loop_.now(), &Node::respond, handle, payload);
    // Serf's RPC has this prefix for all queries, not only for key queries.
    if (!result)
        return Error{"failed to respond to key query: " + result.error().text, result.error().code};
    return result;
}

void MessagingController::keys(cluster::KeyAction action, const Bytes& key,
                               NodeDriver::Callback<cluster::KeyReport> done) {
    const Result<void> result = driver_.node().feature<HostDriver>().has_identity()
                                    ? Error{HostDriver::key_query_refusal}
                                    : check_key_count(action, key);
    if (!result) {
        cluster::KeyReport failure;
        failure.error = result.error().text;
        return done(failure);
    }
    driver_.submit<cluster::KeyReport>(std::move(done), &Node::keys, action, key);
}

// Rejects a request that could crash a Serf agent, assuming that it has as many keys as this one.
Result<void> MessagingController::check_key_count(cluster::KeyAction action, BytesView key) const {
    const auto installed = keyring_.ring().keys();
    const bool adds = action == cluster::KeyAction::Install &&
                      std::ranges::none_of(installed, [key](const swim::Key& known) {
                          return known.bytes() == key;
                      });
    const bool too_many = (adds || action == cluster::KeyAction::List) &&
                          installed.size() + (adds ? 1 : 0) > max_keys_with_serf;
    if (!too_many || !has_serf_agent(driver_.members()))
        return {};
    return Error{
        fmt::format("the keyring has {} keys, and a Serf agent may crash when it lists more than "
                    "{}: remove unused keys first (muster keys remove KEY; the keyring file lists "
                    "them after the primary key)",
                    installed.size(), max_keys_with_serf)};
}

}  // namespace muster
