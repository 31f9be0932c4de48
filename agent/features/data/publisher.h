// Publisher holds this node's document and decides when new values are announced. It keeps recently
// announced sections, because a reader asks for the one in the last tag that reached it. Pure.
#pragma once

#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "agent/features/data/document.h"
#include "agent/features/data/tag.h"
#include "agent/features/data/values.h"
#include "swim/base/token_bucket.h"

namespace muster::data {

// After a burst, new values are announced once in each interval.
inline constexpr std::uint32_t values_burst = 8;
inline constexpr Duration values_interval = std::chrono::seconds(1);

// Returns an error that states the excess if a document of this size is too large.
Result<void> check_size(std::size_t size);

class Publisher {
public:
    // `saved` is announced from the start, so that a restart does not change the tag.
    explicit Publisher(Bytes saved);

    // Returns the section that holds `values`. It equals stored() if they are unchanged.
    Bytes prepare(const Values& values) const;
    // Returns true if `values` has no key or value that stored() lacks.
    bool only_deletes(const Values& values) const;
    // Sets the section for the next announce_values(). A malformed one has no values.
    void set_values(Bytes section);
    BytesView stored() const { return stored_; }
    // Returns the size of stored(), or 0 if it has no values.
    std::size_t values_size() const { return stored_hash_ == 0 ? 0 : stored_.size(); }

    // Returns when to call announce_values(), or `never`.
    TimePoint next_deadline() const {
        return stored_hash_ == tag_.values ? never : announcements_.next_token();
    }
    void announce_values(TimePoint now);
    // Changes tag() at once. The caller limits the rate.
    void announce_services(BytesView section, BytesView health);
    std::size_t services_size() const { return services_ ? services_->size() : 0; }

    // Returns what is announced, or nullopt for an empty document.
    std::optional<Tag> tag() const;
    // Returns a section that is announced or recently was, or null.
    Body find(Hash hash) const;

private:
    void replace_values();
    void replace(Hash& hash, Body& body, BytesView section);

    Bytes stored_;
    Hash stored_hash_ = 0;  // 0 if it has no values
    Tag tag_;
    Body services_;
    Body values_;
    std::vector<std::pair<Hash, Body>> replaced_;  // oldest first
    std::size_t replaced_size_ = 0;
    TokenBucket announcements_{values_interval, values_burst};
};

}  // namespace muster::data
