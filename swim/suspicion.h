// One running suspicion: who accuses, who confirms, and when it turns into a declaration of death.
//
// The more members confirm independently, the sooner it expires; with nobody to confirm it lasts
// the minimum (docs/protocol/memberlist.md section 8.5; Lifeguard section IV-B).
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::swim {

class Suspicion {
public:
    struct Limits {
        unsigned confirmations =
            0;  // k: how many shorten it to `min`; 0: it lasts `min` from the start
        Duration min{};
        Duration max{};
    };

    Suspicion(TimePoint start, Limits limits, BytesView accuser);

    // An accusation by `from`. True if it is news: a confirmation that shortened the timer, and is
    // passed on.
    bool confirm(BytesView from);
    // It would be news.
    bool awaits(BytesView from) const;

    TimePoint deadline() const { return std::max(expires_, not_before_); }
    // Others are waited for, and nobody but the first accuser has said so yet.
    bool unconfirmed() const { return limits_.confirmations > 0 && accusers_.size() == 1; }
    TimePoint start() const { return start_; }
    // How long it lasts if nobody confirms it.
    Duration longest() const { return limits_.max; }
    // The first accuser, then who confirmed, in order.
    const std::vector<Bytes>& accusers() const { return accusers_; }

    // We were not looking for a while: keeps the suspicion alive until `earliest` at least, so that
    // a refutation that waits in our own socket is read first. Once in its life; further calls
    // change nothing.
    void postpone(TimePoint earliest);
    // Its time is over, but it waits for a confirmation until `next` at least. The accused is told
    // on.
    void wait(TimePoint next);

    // When the accused is told next, how often it was, and whether we found it silent ourselves:
    // swim/suspect_notifier.h's.
    TimePoint tell_at = never;
    unsigned told = 0;
    bool ours = false;

private:
    TimePoint expiry() const;

    TimePoint start_;
    Limits limits_;
    std::vector<Bytes> accusers_;
    TimePoint expires_;  // takes two logarithms, so kept
    TimePoint not_before_{};
    bool postponed_ = false;
};

}  // namespace muster::swim
