// What HTTP answers: asks the agent, as seldom as it can, and makes of its replies what is sent.
//
// Whatever is asked of the view is asked of the agent once within a moment and shared by all who
// want it; so is a wait for the view to change. Knows no HTTP: an answer is a value. Lives on the
// HTTP side's thread, and never waits.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "agent/api/messages/ring_reader.h"
#include "agent/http/answer.h"
#include "agent/http/cached.h"
#include "agent/http/feed.h"
#include "agent/http/metrics.h"
#include "agent/http/question.h"
#include "agent/http/upstream.h"
#include "swim/base/time.h"

namespace muster::http {

class Site {
public:
    using Done = std::function<void(const Answer&)>;

    // Connections of their own, since a request holds up those behind it.
    struct Connections {
        Upstream& questions;  // of now, which the agent answers at once
        Upstream& past;       // of the history, which waits for the disk
        Upstream& waits;      // for the view to change
        Upstream& rings;      // which are built first
        Upstream& inquiries;  // of other agents, which may be silent
        Upstream& changes;    // from now on; to begin with them waits for the disk
    };
    // `fed`: the feed has grown, or begins anew. REQUIRES: clock and connections outlive this.
    Site(net::Clock& clock, const Connections& connections, std::function<void()> fed);

    // `path` without its parameters; `done` may be called during the call. False: there is no such
    // path.
    bool answer(const std::string& path, const Parameters& parameters, const Done& done);
    // Answers waits whose time has passed, and follows the history again. Now and then.
    void turn(TimePoint moment);
    std::size_t waits() const { return waits_.size(); }

    // ---- the history, as it is followed ----

    const Feed& feed() const { return feed_; }
    // The journal's id; empty: it is not known yet.
    const Bytes& journal() const { return journal_; }
    // The oldest change of it, as of when it was followed.
    std::uint64_t journal_begins() const { return journal_begins_; }
    // Changes from a number on, of the journal: no more than a page of them.
    void changes_from(std::uint64_t seq, std::function<void(const Result<api::ReadHistory>&)> done);

private:
    struct Shown {
        api::ReadMembers members;
        std::shared_ptr<const std::string> json;  // many may be sent it
    };
    struct Wait {
        std::uint64_t index = 0;
        TimePoint deadline{};
        MembersQuestion question;
        Done done;
    };

    template <class T>
    static typename Cached<T>::Ask asks(Upstream& upstream, api::Command command,
                                        Result<T> (*read)(const api::Value&));
    static Answer refused(const Upstream& asked, const Error& error);
    template <class T, class Request>
    void ask_past(api::Command command, const Request& request,
                  Result<T> (*read)(const api::Value& body),
                  std::function<std::string(const T&)> show, const Done& done);

    // What is known of the ring that `request` names.
    template <class T>
    using ByRing = std::map<Bytes, Cached<T>>;
    template <class T, class Request>
    static Cached<T>& of_ring(ByRing<T>& rings, Upstream& upstream, api::Command command,
                              const Request& request, Result<T> (*read)(const api::Value& body),
                              Duration fresh_for = Cached<T>::freshness);

    void members(const Parameters& parameters, const Done& done);
    void members_at(const MembersQuestion& question, const Done& done);
    void coordinates(const Parameters& parameters, const Done& done);
    void traces(const Parameters& parameters, const Done& done);
    void leader(const Parameters& parameters, const Done& done);
    void ring(const Parameters& parameters, const Done& done);
    void ring_status(const Parameters& parameters, const Done& done);
    void history(const Parameters& parameters, const Done& done);
    void explain(const Parameters& parameters, const Done& done);
    void info(const Parameters& parameters, const Done& done);
    void metrics_text(const Parameters& parameters, const Done& done);
    void live(const Parameters& parameters, const Done& done);
    void ready(const Parameters& parameters, const Done& done);
    void startup(const Parameters& parameters, const Done& done);
    void wait_for_view();
    void view_came(const Cached<Shown>::Shared& all);
    void follow();

    static Result<Shown> shown(const api::Value& body);
    static Answer show(const Shown& all, const MembersQuestion& question);

    std::int64_t wall_now() { return clock_.wall(clock_.now()); }

    net::Clock& clock_;
    Upstream& questions_;
    Upstream& past_;
    Upstream& waiting_;
    Upstream& rings_asked_;
    Upstream& inquiries_;
    Upstream& changes_;
    std::function<void()> fed_;
    Cached<Shown> members_;
    Cached<api::ReadCoordinates> coordinates_;
    Cached<api::ReadLeader> leader_;
    Cached<std::string> traces_;
    Cached<api::ReadStats> stats_;
    Cached<std::vector<api::ReadHook>> hooks_;
    ByRing<api::ReadRing> rings_;
    ByRing<api::ReadRingStatus> agreements_;
    std::list<Wait> waits_;
    bool asking_ = false;  // for the view to change
    TimePoint ask_again_at_{};
    std::uint64_t seen_index_ = 0;  // of the newest view that has come
    Feed feed_;
    Bytes journal_;
    std::uint64_t journal_begins_ = 1;
    bool following_ = false;
    TimePoint follow_at_{};
    bool started_ = false;  // it was ready once
};

}  // namespace muster::http
