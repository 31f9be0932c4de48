#include "agent/controllers/remote_controller.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "agent/features/remote/driver/remote_driver.h"

namespace muster {

namespace {

constexpr std::size_t parallel_forwards = 32;  // for one request

// Returns the request as a line of the JSON-lines API. Of two equal keys, the last one counts.
Bytes forwarded_line(const api::ForwardRequest& request) {
    api::Value record = request.request.value;
    if (record.map() == nullptr)
        record = api::Value(api::Value::Map());
    std::erase_if(*record.map(),
                  [](const auto& field) { return field.key.starts_with("Command"); });
    record.map()->push_back({"Command", api::Value(request.name)});
    return api::json_line(record);
}

api::ForwardedReply forwarded_reply(Bytes member, const remote::Reply& result) {
    Result<api::Value> record = api::parse_json(result.body, {.values = result.body.size()});
    const auto header =
        record ? api::decode<api::ResponseHeader>(*record, "reply") : record.error();
    if (!result.error.empty() || !header) {
        return {.member = std::move(member),
                .error = result.error.empty() ? "its response is not valid" : result.error};
    }
    if (record->map() != nullptr) {
        std::erase_if(*record->map(),
                      [](const auto& field) { return field.key == "Seq" || field.key == "Error"; });
    }
    return {std::move(member), /*answered=*/true, header->error, {*std::move(record)}};
}

// Returns the level of access that the line needs. It is decoded just as the server will decode it.
Result<api::RemoteAccess> access_needed_by(BytesView line) {
    const Result<api::Value> record = api::parse_json(line, {});
    const auto header = record ? api::decode_header(*record, false) : record.error();
    if (!header)
        return header.error();
    if (!line.starts_with('{') || line.find('\n') != line.size() - 1 || header->min_index != 0)
        return Error{"a forwarded request must be one line, without MinIndex"};
    return api::remote_access_for(header->command);
}

Bytes refusal_line(const std::string& error) {
    return api::json_line(api::Value(api::Value::Map{{"Error", api::Value(error)}}));
}

}  // namespace

struct RemoteController::Batch {
    Bytes line;
    Duration timeout{};
    Done done;
    api::ForwardReply reply = {};
    std::size_t asked = 0;
    std::size_t ended = 0;
};

void RemoteController::forward(const api::ForwardRequest& request, Done done) {
    std::set<Bytes> names(request.members.begin(), request.members.end());
    for (const MemberView& member : request.all ? driver_.members() : std::vector<MemberView>())
        if (member.self || member.status != cluster::Status::Left)
            names.emplace(member.name);
    // A call takes three connections of two round trips each. Clients wait for 10 s.
    const Duration default_timeout =
        std::clamp<Duration>(8 * driver_.node().longest_round_trip(), api::default_forward_timeout,
                             std::chrono::milliseconds(9500));
    const auto batch = std::make_shared<Batch>(Batch{
        forwarded_line(request),
        request.timeout > Duration::zero() ? request.timeout : default_timeout, std::move(done)});
    for (const Bytes& name : names)
        batch->reply.replies.push_back({name});
    for (std::size_t i = 0; i < std::min(names.size(), parallel_forwards); ++i)
        loop_.post([this, batch] { ask_next(batch); });
}

void RemoteController::ask_next(const std::shared_ptr<Batch>& batch) {
    std::vector<api::ForwardedReply>& replies = batch->reply.replies;
    if (batch->asked == replies.size())
        return;
    api::ForwardedReply* const slot = &replies[batch->asked++];
    const auto on_result = [this, batch, slot](const remote::Reply& result) {
        *slot = forwarded_reply(slot->member, result);
        loop_.post([this, batch] {
            if (++batch->ended == batch->reply.replies.size())
                batch->done(batch->reply);
            ask_next(batch);
        });
    };
    if (batch->line.size() > remote::max_request_size) {
        on_result({.error = "the request is over the limit of 64 KiB"});
    } else if (slot->member == driver_.node().name()) {
        run(slot->member, batch->line, api::RemoteAccess::Change, api::Audience::Local,
            [on_result](Bytes line) { on_result({.body = std::move(line)}); });
    } else {
        driver_.submit<remote::Reply>(on_result, &RemoteDriver::call,
                                      remote::Call{slot->member, batch->line, batch->timeout});
    }
}

void RemoteController::serve(const remote::Incoming& call) {
    loop_.post([this, call] {
        run(call.from, call.body, allowed_, api::Audience::Member,
            [this, ticket = call.ticket](Bytes result) {
                driver_.input(loop_.now(), &RemoteDriver::finish, ticket, std::move(result));
            });
    });
}

void RemoteController::run(const Bytes& from, const Bytes& line, api::RemoteAccess allowed,
                           api::Audience audience, const std::function<void(Bytes)>& done) {
    const Result<api::RemoteAccess> needed = access_needed_by(line);
    if (!needed)
        return done(refusal_line(needed.error().text));
    const bool is_change = *needed == api::RemoteAccess::Change;
    if (is_change && from != driver_.node().name()) {
        constexpr std::size_t max_logged = 300;
        notices_.write(
            {Notice::Level::Info,
             "member " + from.substr(0, max_logged) +
                 (allowed < *needed ? " was refused the change " : " asks for the change ") +
                 line.substr(0, std::min(line.size() - 1, max_logged)),
             "remote change"});
    }
    if (allowed < *needed) {
        return done(refusal_line(fmt::format(
            "it refuses {} from other members (remote_access is {}): run the command on that host",
            is_change ? "changes" : "requests", to_string(allowed))));
    }
    server_->run(
        line,
        {.may_change = is_change, .denial = "this is a read", .json = true, .audience = audience},
        done);
}

}  // namespace muster
