// InstanceList builds one reply to `services` in short steps, so that a long list cannot delay a
// probe. Several clients may share it, and any of them may take the next step.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/features/services/catalog.h"
#include "agent/frontends/api/protocol/services.h"
#include "agent/frontends/api/server/reply_sink.h"

namespace muster::api {

class InstanceList {
public:
    // `head` has the reply's `index`, `loading` and `doubted`.
    InstanceList(std::shared_ptr<const services::Catalog> catalog, const ServicesRequest& request,
                 ServicesReply head, format::Encoding encoding);

    // Returns the reply's body or error, or nullopt if more steps are needed.
    const std::optional<Result<SharedBytes>>& advance();
    // Returns true if it has no instance that could match.
    bool empty() const { return candidates_.empty(); }

private:
    void select(services::Catalog::Ref ref);
    Result<void> begin_reply();
    void end_reply();

    std::shared_ptr<const services::Catalog> catalog_;
    const ServicesRequest request_;
    const services::Filter filter_;
    const format::Encoding encoding_;
    ServicesReply head_;
    std::set<Bytes> incomplete_;
    std::vector<services::Catalog::Ref> candidates_;
    std::vector<services::Catalog::Ref> selected_;
    std::size_t examined_ = 0;  // of candidates_
    std::size_t written_ = 0;   // of selected_
    std::shared_ptr<std::string> body_ = std::make_shared<std::string>();
    std::unique_ptr<format::Encoder> encoder_;  // set once all candidates are examined
    std::optional<Result<SharedBytes>> result_;
};

}  // namespace muster::api
