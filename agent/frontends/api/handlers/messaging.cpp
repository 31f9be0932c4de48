#include "agent/frontends/api/protocol/messaging.h"

#include <map>

#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/handlers/key_text.h"
#include "agent/frontends/api/protocol/errors.h"
#include "agent/frontends/api/protocol/query_check.h"

namespace muster::api {

namespace {

std::vector<Unanswered> unanswered_members(const cluster::QueryReply& reply) {
    std::vector<Unanswered> members;
    members.reserve(reply.unanswered.size());
    for (const auto& [name, outcome] : reply.unanswered)
        members.push_back({name, to_string(outcome.kind), outcome.detail, outcome.is_running});
    return members;
}

// The queries that one client has started and that have not ended yet.
class RunningQueries final : public SessionState {
public:
    static constexpr std::size_t max_queries = 512;

    explicit RunningQueries(Caller& caller) : caller_(&caller) {}

    bool is_active() const override { return !queries_.empty(); }
    bool is_full() const { return queries_.size() >= max_queries; }
    // Returns an id for the query of the request `seq`. A client may reuse a Seq.
    std::uint64_t add(std::uint64_t seq, bool wants_outcomes) {
        queries_[++last_id_] = {.seq = seq, .wants_outcomes = wants_outcomes};
        return last_id_;
    }
    void remove(std::uint64_t id) { queries_.erase(id); }

    // A client that does not read may lose acks and responses, but never the end of its query.
    void forward(std::uint64_t id, const cluster::QueryReply& reply) {
        const auto found = queries_.find(id);
        if (caller_->has_ended() || found == queries_.end())
            return;
        Query& query = found->second;
        const std::uint64_t seq = query.seq;
        QueryResponse record{.from = reply.from, .payload = reply.payload};
        if (reply.kind == cluster::QueryReply::Kind::Done) {
            record = {"done", reply.from, reply.payload, query.acks, query.responses, query.lost};
            if (query.wants_outcomes)
                record.unanswered = unanswered_members(reply);
            queries_.erase(found);
        } else if (caller_->sink().congested()) {
            ++query.lost;
            ++caller_->stats().records_dropped;
            return;
        } else {
            const bool is_ack = reply.kind == cluster::QueryReply::Kind::Ack;
            record.type = is_ack ? "ack" : "response";
            ++(is_ack ? query.acks : query.responses);
        }
        caller_->send_record(seq, encode(record, caller_->encoding()), {});
    }

private:
    struct Query {
        std::uint64_t seq = 0;
        bool wants_outcomes = false;
        std::uint64_t acks = 0;
        std::uint64_t responses = 0;
        std::uint64_t lost = 0;
    };

    Caller* caller_;
    std::map<std::uint64_t, Query> queries_;
    std::uint64_t last_id_ = 0;
};

void reply_ltime(const Call<LtimeReply>& call, const Result<cluster::LamportTime>& ltime) {
    ltime ? call.reply({*ltime}) : call.fail(ltime.error());
}

void send_event(MessagingBackend& messaging, const EventRequest& request,
                const Call<LtimeReply>& call) {
    messaging.user_event(
        request.name, request.payload, request.coalesce,
        call.then([call](const Result<cluster::LamportTime>& ltime) { reply_ltime(call, ltime); }));
}

void send_query(MessagingBackend& messaging, const QueryRequest& request,
                const Call<LtimeReply>& call) {
    if (auto result = check_query(request, call.caller().extended()); !result)
        return call.fail(result.error());
    const auto running = call.caller().state<RunningQueries>(call.caller());
    if (running->is_full())
        return call.fail("Too many queries on this connection");
    const std::uint64_t id = running->add(call.header().seq, request.wants_outcomes);
    const Result<cluster::LamportTime> ltime =
        messaging.query({.name = request.name,
                         .payload = request.payload,
                         .filter_nodes = request.filter_nodes,
                         .filter_tags = {request.filter_tags.begin(), request.filter_tags.end()},
                         .relay_factor = static_cast<std::uint8_t>(request.relay_factor),
                         .wants_acks = request.wants_acks,
                         .timeout = request.timeout,
                         .wants_outcomes = request.wants_outcomes,
                         .wants_all_hooks = request.wants_all_hooks},
                        [weak = std::weak_ptr(running), id](const cluster::QueryReply& reply) {
                            if (const std::shared_ptr<RunningQueries> queries = weak.lock())
                                queries->forward(id, reply);
                        });
    if (!ltime)
        running->remove(id);
    reply_ltime(call, ltime);
}

void respond_to_query(MessagingBackend& messaging, const RespondRequest& request,
                      const Call<NoBody>& call) {
    PendingQueries& pending = call.caller().pending_queries();
    const std::optional<cluster::QueryHandle> handle = pending.find(request.id);
    if (!handle)
        return call.fail(errors::no_pending_query);
    const Result<void> result = messaging.respond(*handle, request.payload);
    if (result) {
        pending.note_answered(request.id);
        return call.reply();
    }
    const bool is_late = result.error().code == ErrorCode::PastDeadline;
    if (is_late)
        pending.forget(request.id);
    // Serf forgets a query's id at its deadline.
    is_late && !call.caller().extended() ? call.fail(errors::no_pending_query)
                                         : call.fail(result.error());
}

KeysReply keys_reply(const cluster::KeyReport& report, bool is_list) {
    std::vector<KeysReply::MemberKeys> key_lists;
    key_lists.reserve(report.key_lists.size());
    for (const auto& [name, keys] : report.key_lists)
        key_lists.push_back({name, keys});
    const CountMap keys(report.keys.begin(), report.keys.end());
    return {.members = report.members,
            .responses = report.responses,
            .errors = report.errors,
            .messages = {report.messages.begin(), report.messages.end()},
            .keys = is_list ? std::optional(keys) : std::nullopt,
            .primary_keys = CountMap(report.primary_keys.begin(), report.primary_keys.end()),
            .key_lists = std::move(key_lists),
            .silent = report.silent,
            .gone = report.gone};
}

void run_key_action(MessagingBackend& messaging, cluster::KeyAction action, const Bytes& key,
                    const Call<KeysReply>& call) {
    messaging.keys(action, key, call.then([call, action](const cluster::KeyReport& report) {
        call.reply(keys_reply(report, action == cluster::KeyAction::List), {report.error});
    }));
}

template <cluster::KeyAction Action>
void change_key(MessagingBackend& messaging, const KeyRequest& request,
                const Call<KeysReply>& call) {
    const Result<Bytes> key = decode_key_text(request.key);
    key ? run_key_action(messaging, Action, *key, call) : call.fail(key.error());
}

void list_keys(MessagingBackend& messaging, NoBody, const Call<KeysReply>& call) {
    run_key_action(messaging, cluster::KeyAction::List, {}, call);
}

}  // namespace

void add_messaging_handlers(Router& router, Backend& backend) {
    using enum cluster::KeyAction;
    MessagingBackend& messaging = backend.messaging;
    const auto no_ltime = Router::error_body_of(LtimeReply{0});
    const auto no_keys = [](bool is_list) {
        return [is_list](format::Encoding encoding) {
            return encode(keys_reply({}, is_list), encoding);
        };
    };
    Route& event = router.add(commands::event, send_event, messaging);
    event.error_body = no_ltime;
    event.acts_at_once = true;
    router.add(commands::query, send_query, messaging).error_body = no_ltime;
    router.add(commands::respond, respond_to_query, messaging);
    router.add(commands::install_key, change_key<Install>, messaging).error_body = no_keys(false);
    router.add(commands::use_key, change_key<Use>, messaging).error_body = no_keys(false);
    router.add(commands::remove_key, change_key<Remove>, messaging).error_body = no_keys(false);
    router.add(commands::list_keys, list_keys, messaging).error_body = no_keys(true);
}

}  // namespace muster::api
