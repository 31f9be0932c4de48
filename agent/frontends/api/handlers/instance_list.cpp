#include "agent/frontends/api/handlers/instance_list.h"

#include <algorithm>
#include <utility>

namespace muster::api {

namespace {

constexpr std::size_t instances_examined_per_step = 4096;
constexpr std::size_t instance_bytes_per_step = 64 * 1024;

}  // namespace

InstanceList::InstanceList(std::shared_ptr<const services::Catalog> catalog,
                           const ServicesRequest& request, ServicesReply head,
                           format::Encoding encoding)
    : catalog_(std::move(catalog)),
      request_(request),
      filter_{request.tags, request.instance_tags, request.meta, request.described},
      encoding_(encoding),
      head_(std::move(head)),
      incomplete_(catalog_->incomplete().begin(), catalog_->incomplete().end()),
      candidates_(catalog_->candidates(request.name)) {}

const std::optional<Result<SharedBytes>>& InstanceList::advance() {
    if (result_)
        return result_;
    const std::size_t last = std::min(examined_ + instances_examined_per_step, candidates_.size());
    while (examined_ < last)
        select(candidates_[examined_++]);
    if (examined_ < candidates_.size())
        return result_;
    if (const auto ready = encoder_ ? Result<void>() : begin_reply(); !ready) {
        result_.emplace(ready.error());
        return result_;
    }
    const std::size_t limit = body_->size() + instance_bytes_per_step;
    while (written_ < selected_.size() && body_->size() < limit) {
        const services::Catalog::Ref ref = selected_[written_++];
        const services::Instance instance = catalog_->instance(ref);
        InstanceInfo info = InstanceInfo::of(instance);
        info.tags = *instance.tags;
        info.drained = catalog_->is_drained(ref);
        write_value({*encoder_}, info);
    }
    if (written_ == selected_.size())
        end_reply();
    return result_;
}

void InstanceList::select(services::Catalog::Ref ref) {
    using Match = services::Catalog::Match;
    const bool is_excluded = request_.healthy && ref.tier == services::Tier::Unusable;
    const Match match = is_excluded ? Match::No : catalog_->match(ref, filter_);
    if (match == Match::Yes)
        selected_.push_back(ref);
    else if (match == Match::Undescribed && ref.health != services::Health::Failed)
        incomplete_.insert(catalog_->member(ref));
}

// This and end_reply() write what encode() would write for a ServicesReply.
Result<void> InstanceList::begin_reply() {
    catalog_->apply_tiers(selected_);
    if (request_.healthy)
        std::erase_if(selected_, [](auto ref) { return !ref.healthy(); });
    head_.incomplete.assign_range(incomplete_);
    const bool has_healthy = std::ranges::any_of(selected_, [](auto ref) { return ref.healthy(); });
    if (auto ready = check_list_ready(request_, head_, has_healthy); !ready)
        return ready;
    encoder_ = format::make_encoder(encoding_, *body_);
    encoder_->begin_body((incomplete_.empty() ? 2U : 3U) + (head_.loading ? 1U : 0U) +
                         (head_.doubted.empty() ? 0U : 1U));
    if (!head_.doubted.empty())
        encoder_->text_list_field("Doubted", head_.doubted);
    if (!incomplete_.empty())
        encoder_->text_list_field("Incomplete", head_.incomplete);
    encoder_->uint_field("Index", head_.index);
    encoder_->key("Instances");
    encoder_->begin_list(selected_.size());
    return {};
}

void InstanceList::end_reply() {
    encoder_->end_list();
    if (head_.loading) {
        encoder_->key("Loading");
        encoder_->boolean(true);
    }
    encoder_->end_body();
    result_.emplace(SharedBytes(body_));
}

}  // namespace muster::api
