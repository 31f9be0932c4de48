#include "agent/features/hooks/leader/vacancy.h"

#include "agent/features/hooks/leader/exchange.h"

namespace muster::hooks {

namespace {

// This is enough for a full line with the most hooks. Beyond it, a standby waits.
constexpr std::size_t max_findings = 4096;

}  // namespace

Progress Vacancies::answer(TimePoint now, const Line& line, const Bytes& standby,
                           const std::string& hook, const std::vector<std::string>& own_hooks,
                           std::vector<Question>& questions) {
    std::erase_if(findings_, [now](const auto& each) {
        return !each.second.is_open && now >= each.second.expires;
    });
    bool is_decided = true;
    bool has_sign = false;
    const auto check = [&](const Bytes& host, Bytes body) {
        if (findings_.size() >= max_findings && !findings_.contains({host, body})) {
            is_decided = false;
            return;
        }
        Finding& finding = findings_[{host, body}];
        const bool is_valid = now < finding.expires;
        is_decided = is_decided && is_valid;
        has_sign = has_sign || (is_valid && finding.is_sign);
        // It is renewed early, so that a standby with many events waits only once.
        if (now + validity / 2 >= finding.expires && !std::exchange(finding.is_open, true)) {
            questions.push_back(
                {hook, question_id, host, std::move(body), Exchange::timeout_for(line)});
        }
    };
    for (const std::string& own : own_hooks)
        check(standby, encode(LogMessage{own}));
    for (const Bytes& peer : line.peers)
        if (peer != standby)
            check(peer, Bytes(progress_question) + hook);
    if (has_sign)
        return presumed_progress;
    return is_decided ? Progress() : undecided_progress;
}

void Vacancies::on_reply(TimePoint now, const Question& question,
                         const std::optional<Bytes>& body) {
    const Bytes sign = question.body.starts_with(progress_question) ? encode(presumed_progress)
                                                                    : Bytes(no_such_hook);
    findings_[{question.member, question.body}] = {.expires = now + validity,
                                                   .is_sign = body == sign};
}

}  // namespace muster::hooks
