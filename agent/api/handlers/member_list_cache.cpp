#include "agent/api/handlers/member_list_cache.h"

#include <string>
#include <vector>

#include "agent/api/handlers/member_search.h"
#include "agent/api/server/replies.h"

namespace muster::api {

SharedBytes MemberListCache::all(format::Encoding encoding) {
    const std::int64_t epoch_ns = backend_->status.wall_time(TimePoint{});
    if (index_ != backend_->members.index() || epoch_ns_ != epoch_ns) {
        index_ = backend_->members.index();
        epoch_ns_ = epoch_ns;
        bodies_ = {};
    }
    SharedBytes& body = bodies_[static_cast<std::size_t>(encoding)];
    if (body)
        return body;
    std::vector<MemberView> views;
    std::vector<MemberRecord> records;
    backend_->members.list(views);
    records.reserve(views.size());
    for (const MemberView& view : views)
        records.push_back(record_of(view, *backend_));
    auto bytes = std::make_shared<std::string>();
    write_members(*format::make_encoder(encoding, *bytes), records, index_);
    bytes->shrink_to_fit();
    body = std::move(bytes);
    return body;
}

}  // namespace muster::api
