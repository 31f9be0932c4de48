#include "agent/frontends/api/handlers/member_list_cache.h"

namespace muster::api {

std::vector<MemberRecord> member_records(const Backend& backend) {
    std::vector<MemberView> views;
    backend.members.list(views);
    std::vector<MemberRecord> records;
    records.reserve(views.size());
    for (const MemberView& view : views) {
        std::optional<std::int64_t> held_until_ns;
        if (view.held_until) {
            held_until_ns =
                *view.held_until == never ? 0 : backend.status.wall_time(*view.held_until);
        }
        records.push_back({.name = view.name,
                           .endpoint = view.endpoint,
                           .tags = view.tags,
                           .versions = view.versions,
                           .status = view.status,
                           .suspect = view.suspect,
                           .incarnation = view.incarnation,
                           .since_ns = backend.status.wall_time(view.since),
                           .self = view.self,
                           .held_until_ns = held_until_ns});
    }
    return records;
}

SharedBytes encode_members(std::span<const MemberRecord> members, std::uint64_t index,
                           format::Encoding encoding) {
    auto body = std::make_shared<std::string>();
    write_members(*format::make_encoder(encoding, *body), members, index);
    body->shrink_to_fit();
    return body;
}

SharedBytes MemberListCache::all(format::Encoding encoding) {
    const std::int64_t epoch_ns = backend_->status.wall_time(TimePoint{});
    if (index_ != backend_->members.index() || epoch_ns_ != epoch_ns) {
        index_ = backend_->members.index();
        epoch_ns_ = epoch_ns;
        bodies_ = {};
    }
    SharedBytes& body = bodies_[static_cast<std::size_t>(encoding)];
    if (!body)
        body = encode_members(member_records(*backend_), index_, encoding);
    return body;
}

}  // namespace muster::api
