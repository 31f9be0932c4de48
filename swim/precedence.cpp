#include "swim/precedence.h"

namespace muster::swim {

namespace {

// A suspect or dead update at the maximum incarnation could never be refuted. No member reaches
// that incarnation in normal operation.
bool is_irrefutable(KnownState known, UpdateKind kind, std::uint32_t incarnation) {
    return kind != UpdateKind::Alive && incarnation == UINT32_MAX &&
           known.incarnation != UINT32_MAX;
}

}  // namespace

Verdict judge(KnownState known, UpdateKind kind, std::uint32_t incarnation) {
    if (is_irrefutable(known, kind, incarnation))
        return Verdict::Ignore;
    const bool gone = known.state == State::Dead || known.state == State::Left;
    switch (kind) {
        case UpdateKind::Alive:
            return incarnation > known.incarnation ? Verdict::Apply : Verdict::Ignore;
        case UpdateKind::Suspect:
            if (incarnation < known.incarnation || gone)
                return Verdict::Ignore;
            return known.state == State::Suspect ? Verdict::Confirm : Verdict::Apply;
        case UpdateKind::Dead:
            return incarnation < known.incarnation || gone ? Verdict::Ignore : Verdict::Apply;
    }
    return Verdict::Ignore;
}

Verdict judge_about_self(KnownState known, UpdateKind kind, std::uint32_t incarnation, bool same,
                         bool leaving) {
    if (incarnation < known.incarnation || is_irrefutable(known, kind, incarnation))
        return Verdict::Ignore;
    switch (kind) {
        case UpdateKind::Alive:
            if (leaving || (same && incarnation == known.incarnation))
                return Verdict::Ignore;
            return Verdict::Refute;
        case UpdateKind::Suspect:
            // After a leave our own entry is not alive, and such an entry cannot be suspected.
            return known.state == State::Alive ? Verdict::Refute : Verdict::Ignore;
        case UpdateKind::Dead:
            if (known.state == State::Dead || known.state == State::Left)
                return Verdict::Ignore;
            return leaving ? Verdict::Apply : Verdict::Refute;
    }
    return Verdict::Ignore;
}

Verdict judge_leave(KnownState known, std::uint32_t incarnation) {
    if (known.state == State::Dead && incarnation > known.incarnation)
        known.state = State::Alive;
    return judge(known, UpdateKind::Dead, incarnation);
}

}  // namespace muster::swim
