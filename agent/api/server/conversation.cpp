#include "agent/api/server/conversation.h"

#include <algorithm>
#include <utility>

#include "agent/api/server/watches.h"

namespace muster::api {

namespace {

// What may be read ahead while a request waits: enough for the next one, usually.
constexpr std::size_t read_ahead = 16 * 1024;

constexpr std::size_t unauthenticated_request_bytes = 16 * 1024;

// Requests that one client may have carried out in one turn of the loop. What takes long ends it:
// statistics, what is wrong, and a filtered list, whose expressions are the client's.
constexpr std::uint64_t requests_a_turn = 32;

}  // namespace

Conversation::Conversation(Premises premises, Link& link, Access access)
    : premises_(premises), link_(&link), access_(std::move(access)) {}

bool Conversation::wants_input() const {
    return !ended_ && ((!works() && !link_->congested()) || received_.size() - taken_ < read_ahead);
}

bool Conversation::owes_input() const {
    if (ended_)
        return false;
    // Whoever has not said who he is may not put that off by what he sends instead.
    if (access_.needs_auth)
        return true;
    if (works() || link_->congested())
        return false;
    return requests_ == 0 || awaits_body_ || received_.size() > taken_;
}

void Conversation::receive(BytesView bytes) {
    if (ended_)
        return;
    received_ += bytes;
    work();
}

void Conversation::input_ended() {
    if (encoding_ != format::Encoding::Json || received_.empty() || received_.back() == '\n')
        return;
    received_ += '\n';
    work();
}

void Conversation::resume() {
    if (!ended_)
        subscriptions_.report_losses(encoding_, *link_);
    if (!ended_ && searching_)
        search_on();
    work();
    // After the requests: an answer does not wait for what is told beside it.
    if (!ended_ && watches_)
        watches_->go_on();
}

// Takes one request after the other, as long as each is done at once.
void Conversation::work() {
    if (working_)
        return;  // a completion within the call that asked for it: the loop below goes on
    working_ = true;
    turn_ends_at_ = requests_ + requests_a_turn;
    held_ = false;
    while (!ended_ && !busy_ && !waiting_ && !searching_ && taken_ < received_.size()) {
        held_ = link_->congested() || requests_ >= turn_ends_at_;
        if (held_)
            break;
        const BytesView rest = BytesView(received_).substr(taken_);
        if (!framer_ && !choose_framing(rest.front()))
            break;
        const Framer::Outcome outcome = framer_->scan(rest);
        if (outcome == Framer::Outcome::Incomplete)
            break;
        if (outcome == Framer::Outcome::TooLarge)
            refuse_bytes("too-large", "the request is too large");
        else if (outcome == Framer::Outcome::Malformed)
            refuse_bytes("undecodable", "the request is not msgpack");
        else {
            taken_ += framer_->size();
            take_object(rest.substr(0, framer_->size()));
        }
    }
    working_ = false;
    if (held_ && !link_->congested())
        link_->call_again();
    received_.erase(0, std::exchange(taken_, 0));
    if (received_.empty() && received_.capacity() > read_ahead)
        received_.shrink_to_fit();
}

bool Conversation::choose_framing(char first) {
    const std::optional<Framing> framing = framing_of(first);
    if (!framing || (framing == Framing::JsonLines && !access_.json)) {
        refuse_bytes("not-a-request", "neither a msgpack map nor a JSON object");
        return false;
    }
    encoding_ = framing == Framing::JsonLines ? format::Encoding::Json : format::Encoding::Serf;
    // Whoever comes by may hold so much of our memory, and no more.
    const std::size_t most = premises_.config.limits.request_bytes;
    framer_.emplace(*framing,
                    access_.needs_auth ? std::min(most, unauthenticated_request_bytes) : most,
                    ValueLimits{});
    return true;
}

// Bytes that are no request: in msgpack nothing can be said any more, in JSON one line can.
void Conversation::refuse_bytes(const char* reason, std::string_view error) {
    count(reason);
    if (encoding_ == format::Encoding::Json) {
        std::string reply;
        format::JsonEncoder(reply).header({.error = error}, /*body_follows=*/false);
        link_->send(reply);
    }
    end();
}

bool Conversation::subscribed() const {
    return !subscriptions_.empty() || !queries_.empty() || (watches_ && !watches_->empty());
}

void Conversation::end() {
    ended_ = true;
    watches_.reset();
    link_->cancel_wake();
    link_->finish();
}

void Conversation::take_object(BytesView object) {
    const bool json = encoding_ == format::Encoding::Json;
    if (json && object.find_first_not_of(" \t\r\n") == BytesView::npos)
        return;
    if (!json && !awaits_body_) {
        if (std::optional<RequestHeader> plain = read_plain_header(object))
            return take_header(*std::move(plain), {});
    }
    Result<Value> value = json ? parse_json(object, {}) : parse_msgpack(object, {});
    if (!value && json) {
        // The line was wrong, its end was not.
        count("undecodable");
        return acknowledge({}, value.error().text);
    }
    if (!value)
        return refuse_bytes("undecodable", value.error().text);
    if (!awaits_body_) {
        Result<RequestHeader> header = decode_header(*value, /*seq_required=*/!json);
        return take_header(std::move(header), *std::move(value));
    }
    Request request = *std::exchange(awaits_body_, std::nullopt);
    request.body = *std::move(value);
    take_request(std::move(request));
}

// In JSON the record that the header was read from is the body too.
void Conversation::take_header(Result<RequestHeader> header, Value record) {
    const bool json = encoding_ == format::Encoding::Json;
    if (!header && !json)
        return refuse_bytes("undecodable", header.error().text);
    if (!header) {
        count("undecodable");
        Request request;
        if (const Value* seq = record.find("Seq"))
            request.header.seq = seq->uint().value_or(0);
        return acknowledge(request, header.error().text);
    }
    Request request{.header = *std::move(header), .command = Command::Handshake, .body = {}};
    const CommandTraits* command = find_command(request.header.command);
    const bool is_handshake = command != nullptr && command->command == Command::Handshake;
    if (!json && !shook_hands_ && !is_handshake) {
        count("handshake-required");
        acknowledge(request, errors::handshake_required);
        return end();
    }
    if (command == nullptr) {
        count("unsupported-command");
        acknowledge(request, errors::unsupported_command);
        if (!json)
            end();  // nobody knows whether a body follows
        return;
    }
    request.command = command->command;
    if (json) {
        request.body = std::move(record);
    } else if (command->has_body) {
        awaits_body_ = std::move(request);
        return;
    }
    take_request(std::move(request));
}

void Conversation::take_request(Request request) {
    ++requests_;
    ++premises_.stats.requests;
    if (admit(request))
        perform(std::move(request));
}

void Conversation::woken() {
    if (!waiting_)
        return;
    const Request request = *std::exchange(waiting_, std::nullopt);
    count("index-not-reached");
    refuse(request, "the view has index " + std::to_string(premises_.backend.members.index()) +
                        ", it did not reach " + std::to_string(request.header.min_index) +
                        " in time");
    work();
}

void Conversation::on_event(EventRecord& record) {
    if (!ended_)
        premises_.stats.records_dropped += subscriptions_.deliver(record, encoding_, *link_);
}

void Conversation::on_user_event(UserEventRecord& record) {
    if (!ended_)
        premises_.stats.records_dropped += subscriptions_.deliver(record, encoding_, *link_);
}

void Conversation::on_query(const QueryNews& news) {
    if (!ended_)
        premises_.stats.records_dropped += subscriptions_.deliver(news, encoding_, *link_);
}

void Conversation::on_leadership(LeadershipRecord& record) {
    if (!ended_)
        premises_.stats.records_dropped += subscriptions_.deliver(record, encoding_, *link_);
}

void Conversation::on_reachability(TurnoutRecord& record) {
    if (!ended_)
        premises_.stats.records_dropped += subscriptions_.deliver(record, encoding_, *link_);
}

void Conversation::on_log(MonitorRecord& record) {
    if (!ended_)
        premises_.stats.records_dropped += subscriptions_.deliver(record, encoding_, *link_);
}

void Conversation::on_written(std::uint64_t newest) {
    if (watches_)
        watches_->written(newest);
}

void Conversation::on_view(std::uint64_t index) {
    if (!waiting_ || waiting_->header.min_index > index)
        return;
    link_->cancel_wake();
    const Request request = *std::exchange(waiting_, std::nullopt);
    read_now(request);
    work();
}

}  // namespace muster::api
