// Exchange makes one hook's remote calls. It polls hosts about queued subjects, and announces this
// agent's calls to the line. At most one poll is open, and one announcement to each host. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/features/hooks/conditions.h"
#include "agent/features/hooks/leader/messages.h"

namespace muster::hooks {

// One question to the leader or to the whole line, and what has come of it.
struct Poll {
    static constexpr std::size_t max_subjects = 256;
    static constexpr Duration validity = std::chrono::seconds(1);  // from the last answer

    struct Topic {
        std::optional<Claim> claim = {};  // this agent's
        // A host whose claim came first at any time since the question. Its claim may end before
        // its entry arrives, so only a new poll allows a call.
        Bytes rival = {};
        bool is_confirmed = false;  // see Report
    };
    // What a leader that has no call log for the hook has finished.
    struct Coverage {
        TimePoint watching_since;
        TimePoint finished_before;
    };

    std::vector<Bytes> members;                       // sorted
    std::map<std::uint64_t, std::uint64_t> subjects;  // with their topics
    std::map<std::uint64_t, Topic> topics;
    std::uint64_t last_seq = 0;  // it says nothing about later observations
    bool is_for_call = false;    // false if a standby has only asked the leader

    TimePoint expires = TimePoint::min();  // `never` until all have answered or timed out
    bool has_leader_answered = false;
    std::optional<Coverage> leader_coverage;

    bool is_open() const { return expires == never; }
};

class Exchange {
public:
    static constexpr Duration min_timeout = std::chrono::seconds(2);

    static Duration timeout_for(const Line& line);

    using Describe = std::function<Report(std::uint64_t subject, std::uint64_t topic)>;

    explicit Exchange(std::string hook) : hook_(std::move(hook)) {}

    void set_line(const Line& line);

    // The latest poll. Starting or cancelling one discards the results of the previous one.
    Poll& poll() { return poll_; }
    const Poll& poll() const { return poll_; }
    void start_poll(Timestamp now, Poll poll, const Describe& describe);
    void cancel_poll();

    // Adds a subject to every question until the host has received it.
    void announce(std::uint64_t subject, std::uint64_t topic);
    void send_announcements(Timestamp now, const Describe& describe);

    Bytes answer(Timestamp now, const LogMessage& question, const Describe& describe);
    // Ends a question, and returns the answer if it is a LogMessage. `body` is nullopt if the host
    // was not reached.
    std::optional<LogMessage> on_reply(Timestamp now, const Question& question,
                                       const std::optional<Bytes>& body);

    std::vector<Question> take_questions() { return std::exchange(questions_, {}); }
    bool has_open_questions() const { return !open_.empty(); }

private:
    struct Peer {
        std::uint64_t sent = 0;  // these two count announcements
        std::uint64_t received = 0;
    };
    struct Open {
        Bytes member;
        TimePoint asked_at;
        std::uint64_t announced = 0;
        bool is_in_poll = false;
    };

    void ask(Timestamp now, const Bytes& member, bool is_in_poll, const Describe& describe);
    void send(Timestamp now, const Bytes& member, bool is_in_poll, Bytes body);
    std::uint64_t next_serial(Timestamp now);

    std::string hook_;
    Bytes leader_;
    Duration timeout_ = min_timeout;
    std::map<Bytes, Peer> peers_;
    Poll poll_;
    std::deque<std::pair<std::uint64_t, std::uint64_t>> recent_;  // the latest announcements
    std::uint64_t announced_ = 0;
    std::map<std::uint64_t, Open> open_;  // by Question::id
    std::vector<Question> questions_;
    std::uint64_t serial_ = 1;  // the ids 0 and 1 belong to Survey and Vacancies
};

}  // namespace muster::hooks
