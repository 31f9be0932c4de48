// Routes maps HTTP paths to requests of the agent's local API and turns the replies into responses.
//
// Replies about the current state are cached briefly and shared between clients. All long polls
// share one request to the agent. Routes does not use evhttp and never blocks.
//
// Thread safety: call all methods on the HTTP thread.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "agent/api/messages/ring_reader.h"
#include "agent/http/api_client.h"
#include "agent/http/change_buffer.h"
#include "agent/http/metrics.h"
#include "agent/http/query_params.h"
#include "agent/http/reply_cache.h"
#include "agent/http/response.h"
#include "swim/base/time.h"

namespace muster::http {

class Site {
public:
    using Done = std::function<void(const Answer&)>;

    // Each kind of request has its own connection, because a slow request delays those behind it.
    struct Connections {
        Upstream& questions;  // current state; the agent replies at once
        Upstream& past;       // history queries, which wait for the disk
        Upstream& waits;      // waits for the view to change
        Upstream& rings;      // rings, which may have to be built first
        Upstream& inquiries;  // queries to other agents, which may not reply
        Upstream& changes;    // the watch; starting it waits for the disk
    };
    // `on_changes` is called when the change buffer grows or is reset, and when the watch starts.
    // REQUIRES: `clock` and the connections outlive this object.
    Site(net::Clock& clock, const Connections& connections, std::function<void()> fed);

    // Handles a request for `path`, which excludes the query string. May call `done` before
    // returning. Returns false if no route matches.
    bool answer(const std::string& path, const Parameters& parameters, const Done& done);
    // Completes expired long polls and restarts the watch if it has failed. Call periodically.
    void turn(TimePoint moment);
    std::size_t waits() const { return waits_.size(); }

    // ---- watching the history ----

    const Feed& feed() const { return feed_; }
    // Returns the journal's ID, or an empty string if it is not known yet.
    const Bytes& journal() const { return journal_; }
    // Returns the journal's oldest sequence number at the time the watch started.
    std::uint64_t journal_begins() const { return journal_begins_; }
    // Reads at most one page of changes from the journal, starting at `seq`.
    void changes_from(std::uint64_t seq, std::function<void(const Result<api::ReadHistory>&)> done);

private:
    struct Shown {
        api::ReadMembers members;
        std::shared_ptr<const std::string> json;  // shared between responses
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

    // One cache per ring name. ring_cache() returns the one for `request.ring`, creating it if
    // needed.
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
    bool asking_ = false;  // a long poll request to the agent is in flight
    TimePoint ask_again_at_{};
    std::uint64_t seen_index_ = 0;  // index of the last view received
    Feed feed_;
    Bytes journal_;
    std::uint64_t journal_begins_ = 1;
    bool following_ = false;
    TimePoint follow_at_{};
    bool started_ = false;  // the startup check has passed once
};

}  // namespace muster::http
