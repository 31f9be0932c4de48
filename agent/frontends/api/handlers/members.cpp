#include "agent/frontends/api/protocol/members.h"

#include <fmt/format.h>

#include <utility>

#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/handlers/member_list_cache.h"
#include "agent/frontends/api/handlers/member_search.h"
#include "agent/frontends/api/protocol/errors.h"
#include "swim/base/lists.h"

namespace muster::api {

namespace {

void list_members(MemberListCache& cache, NoBody, const Call<MembersReply>& call) {
    call.reply_encoded(cache.all(call.caller().encoding()));
}

void continue_search(const std::shared_ptr<MemberSearch>& search, const Call<MembersReply>& call) {
    if (const SharedBytes body = search->advance())
        return call.reply_encoded(body);
    call.caller().continue_later([search, call] { continue_search(search, call); });
}

void filter_members(MemberListCache& cache, const FilterRequest& request,
                    const Call<MembersReply>& call) {
    if (request.empty())
        return list_members(cache, {}, call);
    Caller& caller = call.caller();
    caller.yield();  // the client's regexes may be expensive
    Result<MemberFilter> filter = MemberFilter::compile(
        request, caller.extended() ? MemberFilter::Matching::Full : MemberFilter::Matching::Serf);
    if (filter) {
        return continue_search(
            std::make_shared<MemberSearch>(cache.backend(), *std::move(filter), caller.encoding()),
            call);
    }
    ++caller.stats().refused["invalid-expression"];
    if (caller.extended())
        call.fail(filter.error());
    else
        caller.end();  // Serf closes the connection without a reply
}

// Returns the error of a join that reached no member. Serf's clients get Serf's text.
Result<void> join_error(const JoinOutcome& outcome, bool extended) {
    if (outcome.joined > 0 || outcome.failed.empty())
        return {};
    if (extended) {
        std::string text = "no member was reached: ";
        for (const JoinFailure& failure : outcome.failed) {
            text += (&failure == &outcome.failed.front() ? "" : "; ") + failure.seed + ": " +
                    failure.error;
        }
        return Error{text};
    }
    std::string text = pluralize(outcome.failed.size(), "error", "errors") + " occurred:\n";
    for (const JoinFailure& failure : outcome.failed)
        text += fmt::format("\t* Failed to join {}: {}\n", failure.seed, failure.error);
    return Error{text + "\n"};
}

JoinReply join_reply(const JoinOutcome& outcome) {
    std::vector<JoinReply::Failure> failed;
    failed.reserve(outcome.failed.size());
    for (const JoinFailure& failure : outcome.failed)
        failed.push_back({failure.seed, failure.error});
    JoinReply reply{outcome.joined, std::move(failed), outcome.warning};
    if (outcome.joined > 0 && !outcome.is_lasting && reply.warning.empty()) {
        reply.warning =
            "this agent has no seeds and no data directory, so it will not rejoin by itself after "
            "a clean stop or reboot: add a member's address to the setting `join`";
    }
    return reply;
}

void join_cluster(MemberBackend& members, const JoinRequest& request, const Call<JoinReply>& call) {
    const auto done = [call](const JoinOutcome& outcome) {
        call.reply(join_reply(outcome), join_error(outcome, call.caller().extended()));
    };
    if (request.seeds.empty())
        return done({});
    members.join(request.seeds, request.replay, call.then(done));
}

void leave_cluster(MemberBackend& members, NoBody, const Call<NoBody>& call) {
    members.leave(call.header().for_good, call.then([call](const Result<void>& outcome) {
        call.reply({}, outcome);
        call.caller().end();
    }));
}

void submit_member_request(MemberBackend& members, const MemberRequest& request,
                           const Call<NoBody>& call) {
    members.member_request(
        request, call.then([call](const Result<void>& outcome) { call.reply({}, outcome); }));
}

void force_leave(MemberBackend& members, const ForceLeaveRequest& request,
                 const Call<NoBody>& call) {
    // Serf's clients expect no refusal, so they get one only for a member that is held out. It is
    // listed as failed but responds, and Serf agents would erase it once they believe it has left.
    if (call.caller().extended() || members.is_held_out(request.node)) {
        if (auto result = members.check_force_leave(request.node); !result)
            return call.fail(result.error());
    }
    submit_member_request(members, ForceLeave{request.node, request.prune}, call);
}

void release_hold(MemberBackend& members, const ReleaseHoldRequest& request,
                  const Call<NoBody>& call) {
    submit_member_request(members,
                          ReleaseHold{request.node.empty() ? members.self() : request.node}, call);
}

TagsReply current_tags(const MemberBackend& members) {
    return {members.index(), members.tags()};
}

void set_tags(Backend& backend, const TagsRequest& request, const Call<TagsReply>& call) {
    MemberBackend& members = backend.members;
    cluster::Tags tags = members.tags();
    const cluster::Tags& configured = backend.config.configured_tags();
    for (const Bytes& key : request.reset)
        if (const auto tag = configured.find(key); tag != configured.end())
            tags[key] = tag->second;
        else
            tags.erase(key);
    for (const Bytes& key : request.remove)
        tags.erase(key);
    for (const auto& [key, value] : request.set)
        tags[key] = value;
    if (!call.caller().extended() && !cluster::encode_tags(tags))
        return call.fail(errors::tags_too_large);
    members.set_tags(tags, call.then([&members, call](const Result<void>& outcome) {
        call.reply(current_tags(members), outcome);
    }));
}

void get_coordinate(MemberBackend& members, const CoordinateRequest& request,
                    const Call<CoordinateReply>& call) {
    call.reply(CoordinateReply::of(members.coordinate(request.node)));
}

void list_coordinates(MemberBackend& members, NoBody, const Call<CoordinatesReply>& call) {
    call.reply({members.self(), members.coordinates()});
}

}  // namespace

void add_member_handlers(Router& router, Backend& backend) {
    MemberBackend& members = backend.members;
    auto& cache = router.make<MemberListCache>(backend);
    const auto no_members = [&members](format::Encoding encoding) {
        return *encode_members({}, members.index(), encoding);
    };
    router.add(commands::members, list_members, cache).error_body = no_members;
    router.add(commands::members_filtered, filter_members, cache).error_body = no_members;
    router.add(commands::join, join_cluster, members).error_body =
        Router::error_body_of(join_reply({}));
    router.add(commands::leave, leave_cluster, members);
    router.add(commands::force_leave, force_leave, members).acts_at_once = true;
    router.add(commands::release_hold, release_hold, members).acts_at_once = true;
    router.add(commands::tags, set_tags, backend).error_body =
        [&members](format::Encoding encoding) { return encode(current_tags(members), encoding); };
    router.add(commands::get_coordinate, get_coordinate, members);
    router.add(commands::coordinates, list_coordinates, members);
}

}  // namespace muster::api
