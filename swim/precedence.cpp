#include "swim/precedence.h"

#include <cstdint>

namespace muster::swim {

namespace {

// A suspect or dead update at the maximum incarnation could never be refuted. No member reaches
// that incarnation in normal operation.
bool is_beyond_refuting(Held held, Claim claim, std::uint32_t incarnation) {
    return claim != Claim::Alive && incarnation == UINT32_MAX && held.incarnation != UINT32_MAX;
}

}  // namespace

Verdict judge(Held held, Claim claim, std::uint32_t incarnation) {
    if (is_beyond_refuting(held, claim, incarnation)) {
        return Verdict::Ignore;
    }
    const bool gone = held.state == State::Dead || held.state == State::Left;
    switch (claim) {
        case Claim::Alive:
            return incarnation > held.incarnation ? Verdict::Apply : Verdict::Ignore;
        case Claim::Suspect:
            if (incarnation < held.incarnation || gone) {
                return Verdict::Ignore;
            }
            return held.state == State::Suspect ? Verdict::Confirm : Verdict::Apply;
        case Claim::Dead:
            return incarnation < held.incarnation || gone ? Verdict::Ignore : Verdict::Apply;
    }
    return Verdict::Ignore;
}

Verdict judge_about_self(Held held, Claim claim, std::uint32_t incarnation, bool same,
                         bool leaving) {
    if (incarnation < held.incarnation || is_beyond_refuting(held, claim, incarnation)) {
        return Verdict::Ignore;
    }
    switch (claim) {
        case Claim::Alive:
            if (leaving || (same && incarnation == held.incarnation)) {
                return Verdict::Ignore;
            }
            return Verdict::Refute;
        case Claim::Suspect:
            // After a leave our own entry is not alive, and such an entry cannot be suspected.
            return held.state == State::Alive ? Verdict::Refute : Verdict::Ignore;
        case Claim::Dead:
            if (held.state == State::Dead || held.state == State::Left) {
                return Verdict::Ignore;
            }
            return leaving ? Verdict::Apply : Verdict::Refute;
    }
    return Verdict::Ignore;
}

}  // namespace muster::swim
