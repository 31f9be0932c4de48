#include "agent/core/node/repaired_events.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "agent/core/cluster/wire/query_messages.h"
#include "swim/wire/codec.h"
#include "swim/wire/repair_messages.h"

namespace muster {

namespace {

// Returns the event's original message if its ID is among `ids`. A push/pull omits the coalesce
// flag, so both values are tried.
std::optional<Bytes> original_message(const cluster::IncomingEvent& event,
                                      const swim::MessageIds& ids) {
    cluster::UserEvent original{/*coalesce=*/false, event.ltime, event.name, std::nullopt};
    if (!event.payload.empty())
        original.payload = event.payload;
    for (const bool coalesce : {false, true}) {
        original.coalesce = coalesce;
        Bytes payload;
        encode(original, payload);
        Bytes message;
        encode(swim::User{payload}, message);
        if (std::ranges::contains(ids, swim::message_id(message)))
            return payload;
    }
    return std::nullopt;
}

}  // namespace

void broadcast_repaired_events(std::span<const swim::UserState> states, cluster::Output& out) {
    for (const swim::UserState& state : states) {
        if (state.missing.empty())
            continue;
        for (const cluster::IncomingEvent& event : out.user_events) {
            if (std::optional<Bytes> message = original_message(event, state.missing)) {
                out.broadcasts.push_back(
                    {cluster::Tier::Event, cluster::no_broadcast, *std::move(message)});
            }
        }
    }
}

}  // namespace muster
