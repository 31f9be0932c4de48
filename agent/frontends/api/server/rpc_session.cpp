#include "agent/frontends/api/server/rpc_session.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "agent/frontends/api/protocol/errors.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/format/suggest.h"
#include "swim/base/ascii.h"
#include "swim/base/lists.h"

namespace muster::api {

namespace {

// How much may be read while a request is in progress. It is usually enough for the next request.
constexpr std::size_t read_ahead = 16 * 1024;
// Anyone who can connect can make the agent hold this much memory.
constexpr std::size_t unauthenticated_request_bytes = 16 * 1024;
// How many requests of one client may run in one iteration of the event loop.
constexpr std::uint64_t requests_per_iteration = 32;

// Passes the buffered log records to one session.
class LogReplay final : public events::Subscriber {
public:
    explicit LogReplay(RpcSession& session) : session_(&session) {}
    void on_log(LogLevel level, std::int64_t wall_ns, std::string_view text) override {
        MonitorRecord record({.level = level, .wall_ns = wall_ns, .text = text});
        session_->deliver(record);
    }

private:
    RpcSession* session_;
};

// Describes the unknown fields of a request, or returns an empty string. They are no error, because
// the client may be newer than the agent.
std::string ignored_fields_warning(const Value::Map& request, const Route& route) {
    constexpr std::string_view suffix = "Base64";
    constexpr std::size_t max_quoted = 64;
    constexpr std::size_t max_named = 8;
    std::vector<std::string_view> known;
    for (const FieldType& type : {route.spec.request(), type_of<RequestHeader>()})
        for (const FieldType::Member& member : type.members())
            known.push_back(member.key);
    std::vector<std::string> warnings;
    for (const Value::Field& field : request) {
        std::string_view key = field.key;
        if (key.ends_with(suffix))
            key.remove_suffix(suffix.size());
        if (std::ranges::contains(known, key) || warnings.size() == max_named)
            continue;
        const std::string closest = format::closest_match(field.key, {known.begin(), known.end()});
        warnings.push_back(
            fmt::format("the unknown field '{}' is ignored{}", field.key.substr(0, max_quoted),
                        closest.empty() ? "" : " (did you mean '" + closest + "'?)"));
    }
    if (!warnings.empty() && route.command->name == "members")
        warnings.emplace_back("to select members, use the command members-filtered");
    return join(warnings, "; ");
}

void log_short_duration(const Value& request, const Route& route, const ServerConfig& config) {
    const std::string warning = short_duration_warning(route.spec, request);
    if (!warning.empty() && config.notice) {
        config.notice({Notice::Level::Warning,
                       fmt::format("API request {}: {}", route.command->name, warning)});
    }
}

}  // namespace

struct RpcSession::Commands {
    Router router;

    Commands() {
        router.add(commands::handshake, handshake, *this);
        router.add(commands::auth, auth, *this);
        router.add(commands::stream, stream, *this);
        router.add(commands::monitor, monitor, *this);
        router.add(commands::stop, stop, *this);
    }

    static RpcSession& session_of(const UntypedCall& call) {
        return static_cast<RpcSession&>(call.caller());
    }

    static void handshake(Commands&, const HandshakeRequest& request, const Call<NoBody>& call) {
        RpcSession& session = session_of(call);
        if (session.shook_hands_)
            return call.fail(errors::duplicate_handshake);
        if (request.version != 1)
            return call.fail(errors::unsupported_version);
        session.shook_hands_ = true;
        session.sends_error_codes_ = request.error_codes;
        if (session.encoding_ == format::Encoding::Json || !request.extended)
            return call.reply();
        // This is the only reply whose header has a field of its own.
        session.encoding_ = format::Encoding::Extended;
        session.busy_ = false;
        session.sink_->send(encode(ResponseHeader{.seq = call.header().seq, .extended = true}));
    }

    static void auth(Commands&, const AuthRequest& request, const Call<NoBody>& call) {
        RpcSession& session = session_of(call);
        const ServerConfig& config = session.context_.config;
        if (!is_token(request.key, config.auth_key))
            return session.reject("invalid-token", errors::invalid_auth);
        session.access_.needs_auth = false;
        session.framer_->set_max_bytes(config.limits.request_bytes);
        call.reply();
    }

    static void stream(Commands&, const StreamRequest& request, const Call<NoBody>& call) {
        RpcSession& session = session_of(call);
        const auto filter = EventFilter::parse(request.type, session.extended());
        if (!filter)
            return call.fail(errors::invalid_filter);
        if (const auto error = session.subscriptions_.add_stream(call.header().seq, *filter))
            return call.fail(*error);
        call.reply();
    }

    static void monitor(Commands&, const MonitorRequest& request, const Call<NoBody>& call) {
        RpcSession& session = session_of(call);
        const bool is_default = session.extended() && request.level.empty();
        const auto level = is_default ? LogLevel::Info : parse_log_level(request.level);
        if (!level)  // Serf's text
            return call.fail("Unknown log level: " + ascii::uppercase(request.level));
        if (const auto error = session.subscriptions_.add_monitor(call.header().seq, *level))
            return call.fail(*error);
        call.reply();
        LogReplay replay(session);
        session.context_.application.replay_log(replay);
    }

    static void stop(Commands&, const StopRequest& request, const Call<NoBody>& call) {
        RpcSession& session = session_of(call);
        session.subscriptions_.stop(request.stop);
        for (const auto& state : session.states_)
            state->stop(request.stop);
        call.reply();
    }
};

const Router& RpcSession::own_commands() {
    static const Commands own;
    return own.router;
}

bool RpcSession::wants_input() const {
    const bool can_work = !is_busy() && !sink_->congested();
    return !ended_ && (can_work || received_.size() - consumed_ < read_ahead);
}

bool RpcSession::owes_input() const {
    if (ended_)
        return false;
    // A client cannot postpone its authentication by sending something else.
    if (access_.needs_auth)
        return true;
    if (is_busy() || sink_->congested())
        return false;
    return requests_ == 0 || awaits_body_ || received_.size() > consumed_;
}

bool RpcSession::is_subscribed() const {
    return !subscriptions_.empty() ||
           std::ranges::any_of(states_, std::mem_fn(&SessionState::is_active));
}

bool RpcSession::is_waiter() const {
    return std::ranges::any_of(states_, std::mem_fn(&SessionState::is_waiter));
}

void RpcSession::receive(BytesView bytes) {
    if (ended_)
        return;
    received_ += bytes;
    process_input();
}

void RpcSession::input_ended() {
    if (encoding_ != format::Encoding::Json || received_.empty() || received_.back() == '\n')
        return;
    received_ += '\n';
    process_input();
}

void RpcSession::resume() {
    if (!ended_)
        subscriptions_.report_losses(encoding_, *sink_);
    if (!ended_ && next_step_)
        std::exchange(next_step_, nullptr)();
    process_input();
    // Records go last, so that they do not delay replies. A record may lead to a new state.
    for (std::size_t i = 0; !ended_ && i < states_.size(); ++i)
        states_[i]->resume();
}

void RpcSession::on_written(std::uint64_t newest) {
    for (std::size_t i = 0; !ended_ && i < states_.size(); ++i)
        states_[i]->on_written(newest);
}

// A stream gets its events before they are written. The journal's copy keeps a restarted agent from
// delivering a user event again.
bool RpcSession::awaits(const history::Change& change) const {
    if (ended_)
        return false;
    if (change.kind == history::Kind::UserEvent && subscriptions_.wants_user_event(change.subject))
        return true;
    return std::ranges::any_of(states_, [&](const auto& state) { return state->awaits(change); });
}

void RpcSession::continue_later(std::function<void()> step) {
    next_step_ = std::move(step);
    sink_->call_again();
}

void RpcSession::continue_after(Duration delay, std::function<void()> step) {
    timed_step_ = std::move(step);
    sink_->wake_after(delay);
}

void RpcSession::end() {
    ended_ = true;
    busy_ = false;
    states_.clear();
    sink_->cancel_wake();
    sink_->finish();
}

// Runs one request after another, as long as each is answered at once.
void RpcSession::process_input() {
    if (processing_)
        return;  // a backend completed within its call, and the loop below continues
    processing_ = true;
    yield_at_ = requests_ + requests_per_iteration;
    deferred_ = false;
    while (!ended_ && !busy_ && consumed_ < received_.size()) {
        deferred_ = sink_->congested() || requests_ >= yield_at_;
        if (deferred_)
            break;
        const BytesView rest = BytesView(received_).substr(consumed_);
        if (!framer_ && !choose_framing(rest.front()))
            break;
        const Framer::Outcome outcome = framer_->scan(rest);
        if (outcome == Framer::Outcome::Incomplete)
            break;
        if (outcome == Framer::Outcome::TooLarge) {
            reject_input("too-large", "the request is too large");
        } else if (outcome == Framer::Outcome::Malformed) {
            reject_input("undecodable", "the request is not msgpack");
        } else {
            consumed_ += framer_->size();
            take_object(rest.substr(0, framer_->size()));
        }
    }
    processing_ = false;
    if (deferred_ && !sink_->congested())
        sink_->call_again();
    received_.erase(0, std::exchange(consumed_, 0));
    if (received_.empty() && received_.capacity() > read_ahead)
        received_.shrink_to_fit();
}

void RpcSession::hang_up() {
    const std::uint64_t limit = requests_ + requests_per_iteration;
    while (busy_ && route_->acts_at_once && requests_ < limit) {
        busy_ = false;
        process_input();
    }
}

bool RpcSession::choose_framing(char first) {
    const std::optional<Framing> framing = framing_of(first);
    if (!framing || (framing == Framing::JsonLines && !access_.json)) {
        reject_input("not-a-request", "the request is neither a msgpack map nor a JSON object");
        return false;
    }
    encoding_ = framing == Framing::JsonLines ? format::Encoding::Json : format::Encoding::Serf;
    const std::size_t limit = context_.config.limits.request_bytes;
    framer_.emplace(*framing,
                    access_.needs_auth ? std::min(limit, unauthenticated_request_bytes) : limit,
                    ValueLimits{});
    return true;
}

void RpcSession::take_object(BytesView object) {
    const bool json = encoding_ == format::Encoding::Json;
    if (json && object.find_first_not_of(" \t\r\n") == BytesView::npos)
        return;
    if (!json && !awaits_body_) {
        if (std::optional<RequestHeader> plain = read_plain_header(object))
            return take_header(*std::move(plain), {});
    }
    Result<Value> value = json ? parse_json(object, {}) : parse_msgpack(object, {});
    if (!value && json) {
        // The next line can still be found, so the session continues.
        header_ = {};
        return reject("undecodable", value.error().text);
    }
    if (!value)
        return reject_input("undecodable", value.error().text);
    if (std::exchange(awaits_body_, false))
        return take_request(*value);
    Result<RequestHeader> header = decode_header(*value, /*seq_required=*/!json);
    take_header(std::move(header), *value);
}

// In JSON, the record that has the header is also the body.
void RpcSession::take_header(Result<RequestHeader> header, const Value& record) {
    const bool json = encoding_ == format::Encoding::Json;
    if (!header && !json)
        return reject_input("undecodable", header.error().text);
    if (!header) {
        const Value* seq = record.find("Seq");
        header_ = {.seq = seq != nullptr ? seq->uint().value_or(0) : 0};
        return reject("undecodable", header.error().text);
    }
    header_ = *std::move(header);
    route_ = context_.application.router.find(header_.command);
    if (route_ == nullptr)
        route_ = own_commands().find(header_.command);
    if (!json && !shook_hands_ && header_.command != commands::handshake.name) {
        reject("handshake-required", errors::handshake_required);
        return end();
    }
    if (route_ == nullptr) {
        reject("unsupported-command", errors::unsupported_command);
        if (!json)
            end();  // a body may or may not follow
        return;
    }
    awaits_body_ = !json && route_->command->has_request_body;
    if (json)
        take_request(record);
    else if (!awaits_body_)
        take_request(Value());
}

void RpcSession::take_request(const Value& body) {
    warning_.clear();
    ++requests_;
    ++context_.stats.requests;
    busy_ = true;
    const CommandInfo& command = *route_->command;
    if (access_.needs_auth && !command.is(CommandInfo::BeforeAuth))
        return reject("authentication-required", errors::auth_required);
    const bool is_lock = command.permission == Permission::TakeLocks;
    const bool is_for_apps = command.permission == Permission::App;
    const bool writes_keys = command.permission == Permission::WriteKeys;
    if (command.permission != Permission::Read && !access_.may_change &&
        !(is_lock && access_.may_lock) && !((is_for_apps || writes_keys) && access_.is_app) &&
        !(command.permission == Permission::Register && access_.may_register)) {
        count("permission");
        const char* hint =
            is_lock ? "; to let other users take locks, set lock_users or lock_groups, or app_users"
            : is_for_apps && access_.uid
                ? "; to allow an application's user, add it to app_users and restart musterd"
                : "";
        return answer({errors::permission_denied_prefix + access_.denial + hint}, nullptr);
    }
    if (encoding_ == format::Encoding::Json && body.map() != nullptr) {
        warning_ = ignored_fields_warning(*body.map(), *route_);
        if (!warning_.empty() && context_.config.notice) {
            context_.config.notice({Notice::Level::Warning,
                                    fmt::format("API request {}: {}", command.name, warning_)});
        }
        log_short_duration(body, *route_, context_.config);
    }
    if (!command.is(CommandInfo::WaitsForIndex) ||
        header_.min_index <= context_.application.index()) {
        return dispatch(body);
    }
    parked_body_ = body;
    const Duration limit = context_.config.limits.index_wait;
    sink_->wake_after(header_.max_wait > Duration::zero() ? std::min(header_.max_wait, limit)
                                                          : limit);
}

void RpcSession::on_view(std::uint64_t index) {
    if (!parked_body_ || header_.min_index > index)
        return;
    sink_->cancel_wake();
    dispatch(*std::exchange(parked_body_, std::nullopt));
    process_input();
}

void RpcSession::on_timer() {
    if (const auto step = std::exchange(timed_step_, nullptr); step && !ended_) {
        step();
        return process_input();
    }
    if (!std::exchange(parked_body_, std::nullopt))
        return;
    count("index-not-reached");
    answer({fmt::format("timed out waiting for index {}; the member list has index {}",
                        header_.min_index, context_.application.index())},
           nullptr);
    process_input();
}

void RpcSession::dispatch(const Value& body) {
    const Result<void> result = route_->handle(body, {shared_from_this(), header_});
    if (result)
        return;
    if (!extended())
        return reject_input("undecodable", result.error().text);  // as Serf does
    count("undecodable");
    answer(result.error(), nullptr);
}

std::string RpcSession::encode_header(std::uint64_t seq, const Error& error,
                                      bool body_follows) const {
    const std::string_view code = sends_error_codes_ ? error_code_name(error.code) : "";
    std::string bytes;
    format::make_encoder(encoding_, bytes)->header({seq, error.text, code}, body_follows);
    return bytes;
}

void RpcSession::answer(const Error& error, const SharedBytes& body) {
    busy_ = false;
    if (route_->command->permission != Permission::Read && context_.config.on_announce)
        context_.config.on_announce();
    const bool has_body = route_->command->has_reply_body(extended());
    std::string header = encode_header(header_.seq, error, has_body);
    // A reply's own Warning takes precedence, because a key must not appear twice.
    if (!warning_.empty() && !(body && body->contains(R"(,"Warning":)"))) {
        std::string field = R"(,"Warning":)";
        format::append_json_string(std::exchange(warning_, {}), field);
        header.insert(has_body ? header.size() : header.rfind('}'), field);
    }
    if (has_body && body)
        sink_->send(header, body);
    else
        sink_->send(has_body ? header + route_->error_body(encoding_) : header);
}

void RpcSession::send_record(std::uint64_t seq, BytesView body, const Error& error) {
    if (context_.config.on_announce)
        context_.config.on_announce();
    sink_->send(encode_header(seq, error, /*body_follows=*/true).append(body));
}

void RpcSession::reject(const char* reason, std::string_view error) {
    busy_ = false;
    count(reason);
    sink_->send(encode_header(header_.seq, {std::string(error)}, /*body_follows=*/false));
}

// A JSON client gets one last line. In msgpack, there is no way to report the error.
void RpcSession::reject_input(const char* reason, std::string_view error) {
    count(reason);
    if (encoding_ == format::Encoding::Json)
        sink_->send(encode_header(0, {std::string(error)}, /*body_follows=*/false));
    end();
}

}  // namespace muster::api
