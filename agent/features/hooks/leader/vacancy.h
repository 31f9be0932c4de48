// Vacancies decides, on a leader that has never had a hook, whether its standbys may run that hook.
// Pure.
//
// They may, unless the hook seems to be in the midst of a rename or a removal. Each name has its
// own call log, so nothing else would keep two hosts from making the same call. There are two
// signs:
//
// - The standby lacks one of the leader's hooks, which may be the same under another name.
// - A host of the line has removed the hook. It may have made calls that only it knew of, or be
//   making them under another name.
//
// The leader asks the hosts about both while a standby waits. A host that does not answer is no
// sign, because a repeat is better than a loss.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/features/hooks/conditions.h"
#include "agent/features/hooks/leader/messages.h"

namespace muster::hooks {

class Vacancies {
public:
    static constexpr std::uint64_t question_id = 1;
    // A standby asks 3 s after its event, so an answer of this age is newer than the event.
    static constexpr Duration validity = std::chrono::seconds(3);

    // Returns the answer to the progress question of `standby` about `hook`. `own_hooks` are the
    // leader's hooks that have standbys. Appends the questions that the next answer needs.
    Progress answer(TimePoint now, const Line& line, const Bytes& standby, const std::string& hook,
                    const std::vector<std::string>& own_hooks, std::vector<Question>& questions);
    // Ends a question that has `question_id`. `body` is nullopt if the host was not reached.
    void on_reply(TimePoint now, const Question& question, const std::optional<Bytes>& body);

private:
    struct Finding {
        TimePoint expires = TimePoint::min();
        bool is_open = false;
        bool is_sign = false;
    };
    std::map<std::pair<Bytes, Bytes>, Finding> findings_;  // by host and question
};

}  // namespace muster::hooks
