#include "agent/sim/convergence.h"

#include <fmt/format.h>

#include "agent/core/cluster/tags/muster_tag.h"
#include "agent/features/data/tag.h"
#include "agent/features/services/driver/publication.h"

namespace muster::sim {

namespace {

// Compares a copy of a document with the owner's.
std::string document_error(const data::Document* copy, const Node& owner) {
    const BytesView stored = owner.feature<Publication>().publisher().stored();
    const std::optional<MemberView> own = owner.member(owner.name());
    const data::Document* original = own ? own->data : nullptr;
    const BytesView announced = original != nullptr ? original->values.bytes() : BytesView();
    if (announced != stored && data_status(owner).blocked.empty() &&
        !(announced.empty() && data::decode_values(stored)->values.empty())) {
        return "without the values that it is about to announce";
    }
    if (copy == nullptr || original == nullptr)
        return copy == original ? "" : "with a document that only one of them knows";
    const auto matches = [](const data::Section& a, const data::Section& b) {
        return a.state == data::State::Dropped || (!a.is_awaited() && a.bytes() == b.bytes());
    };
    const bool is_current = matches(copy->services, original->services) &&
                            matches(copy->values, original->values) &&
                            copy->health == original->health;
    return is_current ? "" : "with an outdated document";
}

// Describes what is wrong with the observer's view of `subject`. Empty if the view is correct.
std::string view_error(const Host& observer, const Host& subject) {
    const std::optional<MemberView> view = observer.node->member(subject.config.swim.name);
    const cluster::Status status = view ? view->status : cluster::Status::None;
    if (subject.process != ProcessState::Running) {
        const bool gone = status != cluster::Status::Alive && status != cluster::Status::Leaving;
        return gone ? "" : std::string(cluster::to_string(status)) + ", which does not run";
    }
    if (status != cluster::Status::Alive)
        return std::string(cluster::to_string(status)) + ", which runs";
    if (view->suspect)
        return "suspect, which runs";
    if (view->incarnation != subject.node->incarnation()) {
        return fmt::format("at incarnation {}, which is at {}", view->incarnation,
                           subject.node->incarnation());
    }
    if (view->endpoint != subject.node->advertise()) {
        return fmt::format("at {}, which is at {}", view->endpoint.to_string(),
                           subject.node->advertise().to_string());
    }
    cluster::Tags tags = cluster::decode_tags(view->tags);
    if (!cluster::has_muster_tag(tags) || cluster::is_drained(tags) != subject.node->draining())
        return "with a mark that it does not have";
    tags.erase(Bytes(cluster::muster_tag_name));
    tags.erase(Bytes(cluster::priority_tag_name));
    tags.erase(Bytes(data::settings_tag_name));
    if (view->data != nullptr)
        tags.erase(Bytes(data::tag_name));
    cluster::Tags expected = subject.node->tags();
    expected.merge(subject.node->feature<Publication>().announcer().tags());
    // The counter is left out when it does not fit, and the incarnations already match.
    tags.erase(Bytes(cluster::service_counter_tag_name));
    expected.erase(Bytes(cluster::service_counter_tag_name));
    if (tags != expected)
        return "with tags that it does not have";
    return document_error(view->data, *subject.node);
}

}  // namespace

const std::string& Convergence::divergence(const std::deque<Host>& hosts, std::uint64_t version) {
    if (checked_version_ != version) {
        checked_version_ = version;
        divergence_ = find_divergence(hosts);
    }
    return divergence_;
}

// Starts at the pair that failed last time. It usually still fails, which ends the search at once.
std::string Convergence::find_divergence(const std::deque<Host>& hosts) {
    const std::size_t pairs = hosts.size() * hosts.size();
    for (std::size_t checked = 0; checked < pairs; ++checked, ++next_pair_) {
        if (next_pair_ >= pairs)
            next_pair_ = 0;
        const Host& observer = hosts[next_pair_ / hosts.size()];
        if (observer.process != ProcessState::Running)
            continue;
        const Host& subject = hosts[next_pair_ % hosts.size()];
        const std::string error = view_error(observer, subject);
        if (!error.empty()) {
            return fmt::format("{} reports {} {}", observer.config.swim.name,
                               subject.config.swim.name, error);
        }
    }
    return {};
}

}  // namespace muster::sim
