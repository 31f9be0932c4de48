// One client's conversation: the bytes that it sends in, replies and records out. All rules of
// docs/protocol/rpc.md sections 3 and 4 are here; no socket, no clock, no thread.
//
// Requests are carried out strictly one after the other; while one waits for the backend, or while
// the client does not read its replies, the next stays unread. What it receives costs at most the
// size of one request. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/api/backend/backend.h"
#include "agent/api/handlers/member_list_cache.h"
#include "agent/api/handlers/member_search.h"
#include "agent/api/messages/messages.h"
#include "agent/api/server/access.h"
#include "agent/api/server/reply_sink.h"
#include "agent/api/server/server.h"
#include "agent/api/server/subscriptions.h"
#include "agent/api/wire/framer.h"
#include "agent/format/encoder.h"

namespace muster::ring {
class Tracker;
class AgreementCount;
}  // namespace muster::ring

namespace muster::api {

struct RingDiffRequest;
class KeptTraces;
class ReadLimiter;
class Watches;

// What the conversations of one server share.
struct Premises {
    Backend& backend;
    MemberListCache& members;
    ServerStats& stats;
    const ServerConfig& config;
    ReadLimiter& pages;
    KeptTraces& traces;
};

// Queries that one client may have running at once.
inline constexpr std::size_t max_queries = 512;

class Conversation : public std::enable_shared_from_this<Conversation> {
public:
    // REQUIRES: premises and link outlive every call made here. Completions that come after the
    // last owner is gone are ignored.
    Conversation(Premises premises, Link& link, Access access);

    void receive(BytesView bytes);
    void input_ended();  // a last line in JSON ends here, too
    // There is room to send again, or it is our turn again.
    void resume();
    // The time asked for by Link::wake_after() has come.
    void woken();
    void on_event(EventRecord& record);
    void on_user_event(UserEventRecord& record);
    void on_query(const QueryNews& news);
    void on_leadership(LeadershipRecord& record);
    void on_reachability(TurnoutRecord& record);
    void on_log(MonitorRecord& record);
    void on_view(std::uint64_t index);
    void on_written(std::uint64_t newest);
    void on_ring_change(RingChangeRecord& record);
    bool wants_ring_changes() const { return !ended_ && subscriptions_.wants_ring_changes(); }

    // Worth reading from the client now.
    bool wants_input() const;
    // The client owes the rest of a request, its first one, or what it has to authenticate by.
    bool owes_input() const;
    // A request is being carried out, waits, or could be carried out in another turn.
    bool works() const { return busy_ || waiting_ || searching_ || held_; }
    // Records may still come, of a stream, a monitor, a watch or a query.
    bool subscribed() const;
    // Requests taken so far, which tell a new wait for input: none until it has authenticated.
    std::uint64_t requests() const { return access_.needs_auth ? 0 : requests_; }

private:
    struct Request {
        RequestHeader header;
        Command command = Command::Handshake;
        Value body;
    };

    // Framing, in conversation.cpp.
    void work();
    bool choose_framing(char first);
    void take_object(BytesView object);
    void take_header(Result<RequestHeader> header, Value record);
    void take_request(Request request);
    void refuse_bytes(const char* reason, std::string_view error);
    void end();

    // The rules of the session, and the commands on members, in commands.cpp.
    bool admit(const Request& request);
    void perform(Request request);
    void shake_hands(const Request& request);
    void authenticate(const Request& request);
    void read(Request request);
    void read_now(const Request& request);
    void list_matching(const Request& request);
    void search_on();
    void join(const Request& request);
    void leave(const Request& request);
    void force_leave(const Request& request);
    void set_tags(const Request& request);
    void stream(const Request& request);
    void monitor(const Request& request);
    void stop(const Request& request);

    // The commands by which programs talk through the cluster, in commands_cluster.cpp.
    void user_event(const Request& request);
    void query(const Request& request);
    void on_answer(std::uint64_t query, const cluster::QueryReply& answer);
    void respond(const Request& request);
    void keys(const Request& request);
    void coordinates(const Request& request);
    void reply_ltime(const Request& request, const Result<cluster::LamportTime>& ltime);
    void reply_keys(const Request& request, const cluster::KeyReport& report);

    // The commands about rings and drain, in commands_ring.cpp.
    using RingWrite =
        std::function<void(format::Encoder& encoder, const std::vector<ring::SharedRing>& rings)>;
    void ring(const Request& request);
    void ring_owners(const Request& request);
    void ring_diff(const Request& request);
    void ring_export(const Request& request);
    void ring_status(const Request& request);
    void drain(const Request& request);
    // The ring of this name; null, and the request is refused, if there is none.
    const ring::Tracker* find_ring(const Request& request, const Bytes& name);
    // The ring of a request about one; null, and the request is refused, if there is no such ring,
    // or no such request.
    template <class Wanted>
    const ring::Tracker* asked_ring(const Request& request, const Result<Wanted>& wanted);
    // `write` makes the reply, off the loop's thread. Of the past: from the ring then, and now.
    void ask_ring(const Request& request, RingJob job, RingWrite write);
    void ask_past_ring(const Request& request, history::PointInTime at, Bytes name,
                       RingWrite write);
    void reply_ring_status(const Request& request, const std::string& error, const Bytes& name,
                           const ring::AgreementCount& tally);
    void reply_drain(const Request& request, std::string_view error);
    // An empty body.
    void reply_nothing(const Request& request, std::string_view error);
    // The commands about the leader, in commands_leader.cpp.
    void leader(const Request& request);
    void hold(const Request& request);
    void release(const Request& request);
    void change_leader(const Request& request);
    void check_token(const Request& request);
    void use_once(const Request& request);
    void change_voters(const Request& request);
    void lead(const Request& request, const election::Request& wanted);
    std::optional<election::HolderId> holder(const Bytes& name);
    void reply_leader(const Request& request, std::string_view error);
    void reply_led(const Request& request, const election::Reply& answer);
    void history(const Request& request);  // this, and what follows: in commands_history.cpp
    void refuse_unread(const Request& request, const Error& error);
    void members_at(const Request& request);
    void explain(const Request& request);
    void reply_story(const Request& request, const Bytes& member,
                     const Result<history::Page>& page);
    void watch(const Request& request);   // in commands_watch.cpp
    void doctor(const Request& request);  // in commands_doctor.cpp
    void trace(const Request& request);   // in commands_trace.cpp
    void traces(const Request& request);
    // The commands about hooks and the configuration, in commands_hooks.cpp.
    void hooks(const Request& request);
    void dead_letters(const Request& request);
    void change_letters(const Request& request);
    void test_hook(const Request& request);
    void reload(const Request& request);
    void configuration(const Request& request);
    bool has_hook(const Request& request, const Bytes& name);

    // The request's body is not as it should be.
    void malformed(const Request& request, const Error& error);
    // A reply without a body.
    void acknowledge(const Request& request, std::string_view error = {});
    // An error, with the empty body that the command's reply has even then.
    void refuse(const Request& request, std::string_view error);
    void reply_joined(const Request& request, const JoinOutcome& outcome, std::string_view error);
    void reply_tags(const Request& request, std::string_view error);
    void reply_shared(const Request& request, const SharedBytes& body);
    // For the backend: calls `then` with its result, unless the client has gone by then, and goes
    // on with the next request. Until then none is taken.
    template <class Outcome, class Then>
    std::function<void(Outcome)> completion(Then then);

    void count(const char* reason) { ++premises_.stats.refused[reason]; }
    bool extended() const { return encoding_ != format::Encoding::Serf; }

    Premises premises_;
    Link* link_;
    Access access_;

    Bytes received_;
    std::size_t taken_ = 0;  // of received_
    std::optional<Framer> framer_;
    format::Encoding encoding_ = format::Encoding::Serf;
    std::optional<Request> awaits_body_;

    bool shook_hands_ = false;
    std::uint64_t requests_ = 0;
    std::uint64_t turn_ends_at_ = 0;  // as a count of requests
    bool busy_ = false;               // the backend works for us
    bool held_ = false;               // there is more in received_, for another turn
    bool ended_ = false;
    bool working_ = false;  // work() is on the stack
    // A filtered list that takes more than one turn.
    struct Search {
        Request request;
        MemberSearch members;
    };
    std::optional<Search> searching_;
    std::optional<Request> waiting_;  // for its MinIndex
    Subscriptions subscriptions_;
    std::shared_ptr<Watches> watches_;  // null: there never was one
    // Queries that the client asked and that still run.
    struct Asked {
        std::uint64_t seq = 0;
        AnswerCounts counts;
    };
    std::map<std::uint64_t, Asked> queries_;
    std::uint64_t last_query_ = 0;
    std::map<Bytes, election::HolderId> holders_;  // by what they hold
};

template <class Outcome, class Then>
std::function<void(Outcome)> Conversation::completion(Then then) {
    busy_ = true;
    return [weak = weak_from_this(), then = std::move(then)](Outcome outcome) {
        const std::shared_ptr<Conversation> self = weak.lock();
        if (!self || self->ended_)
            return;
        self->busy_ = false;
        then(outcome);
        self->work();
    };
}

}  // namespace muster::api
