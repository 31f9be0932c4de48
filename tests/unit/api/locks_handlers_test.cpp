#include <catch2/catch.hpp>
#include <list>

#include "agent/features/locks/jobs.h"
#include "agent/frontends/api/protocol/locks.h"
#include "tests/unit/api/fake_backend.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using Catch::Matchers::Contains;

namespace {

struct LockClient {
    LockClient() { call("handshake", R"("Version":1,"ErrorCodes":true)"); }

    std::string call(const std::string& command, const std::string& fields) {
        return conn.send(R"({"Command":")" + command + "\"," + fields + "}\n");
    }
    // Makes the backend reply with this state and reason.
    void script(locks::State state, locks::Reason reason = locks::Reason::None) {
        backend.fake_locks.respond = [this](const locks::Request&) { return next; };
        next.state = state;
        next.reason = reason;
        next.error = "what to do";
    }

    FakeBackend backend;
    TestSession conn{backend};
    locks::Reply next;
};

}  // namespace

TEST_CASE_METHOD(LockClient, "lock-hold: 64-bit values pass through JSON unchanged") {
    script(locks::State::Held);
    next.token = UINT64_MAX;
    next.slot = 2;
    next.ttl_ms = 5000;
    next.cluster = election::ClusterId{0xabc};
    CHECK_THAT(call("lock-hold", R"("Name":"a","ID":"18446744073709551614","Limit":3,"Place":9,)"
                                 R"("Ttl":5000000000,"Token":"18446744073709551615","Slot":2,)"
                                 R"("ClusterID":"0000000000000abc")"),
               Contains(R"("ClusterID":"0000000000000abc","Place":"0","Reason":"","Slot":2,)"
                        R"("State":"held","Token":"18446744073709551615","Ttl":5000000000})"));
    const auto& hold = std::get<locks::Hold>(backend.fake_locks.requests.at(0));
    CHECK(hold.id == UINT64_MAX - 1);
    CHECK(hold.token == UINT64_MAX);
    CHECK(hold.place == 9);
    CHECK(hold.limit == 3);
    CHECK(hold.ttl_ms == 5000);
    CHECK(hold.cluster == next.cluster);
}

TEST_CASE_METHOD(LockClient, "lock commands: invalid fields are rejected before they are relayed") {
    const auto [command, fields, error] = GENERATE(table<const char*, std::string, const char*>({
        {"lock-hold", R"("ID":1)", "1 to 64 bytes"},
        {"lock-revoke", R"("Name":"a")", "token must not be 0"},
        {"job-remove", R"("Name":"a","ID":"0123456789ab")", "not both"},
        {"job-remove", R"("ID":"0123456789ax")", "12 hex digits"},
        {"lock-hold", R"("ID":1,"Name":")" + std::string(65, 'x') + "\"", "1 to 64 bytes"},
        {"lock-hold", R"("Name":"a")", "ID must not be 0"},
        {"lock-hold", R"("Name":"a","ID":"x")", "field ID"},
        {"lock-hold", R"("Name":"a","ID":"18446744073709551616")", "field ID"},
        {"lock-hold", R"("Name":"a","ID":1,"Limit":4294967297)", "field Limit"},
        {"lock-hold", R"("Name":"a","ID":1,"Ttl":10)", "field Ttl"},
        {"lock-hold", R"("Name":"a","ID":1,"Ttl":2500000000)", "field Ttl"},
        {"lock-hold", R"("Name":"a","ID":1,"Ttl":61000000000)", "field Ttl"},
        {"lock-keep", R"("Name":"a","ID":1,"Slot":256)", "field Slot"},
        {"lock-keep", R"("Name":"a","ID":1,"Token":5)", "field ClusterID"},
        {"lock-keep", R"("Name":"a","ID":1,"ClusterID":"000000000000000g")", "field ClusterID"},
        {"lock-release", R"("Name":"a")", "ID must not be 0"},
        {"lock-unkeep", R"("Member":"b")", "1 to 64 bytes"},
        {"job-claim", R"("Name":"a","ID":1,"Start":60,"Every":59000000000)", "field Every"},
        {"job-claim", R"("Name":"a","ID":1,"Every":60000000000)", "field Start"},
        {"job-finish", R"("Name":"a","ID":1,"Start":60,"Every":60000000000)", "field ExitCode"},
        {"job-finish", R"("Name":"a","ID":1,"Start":60,"Every":60000000000,"ExitCode":256)",
         "field ExitCode"},
    }));
    CHECK_THAT(call(command, fields), Contains(error));
    CHECK(backend.fake_locks.requests.empty());
}

TEST_CASE_METHOD(LockClient, "lock-hold: only a failure that needs an operator is an error") {
    using enum locks::Reason;
    const std::string first = R"("Name":"a","ID":1)";
    const std::string renewal = first + R"(,"Token":5,"ClusterID":"0000000000000abc")";
    const auto unavailable = Contains(R"("Reason":"what to do","Slot":0,"State":"unavailable")");
    script(locks::State::Unavailable, NoLeader);
    CHECK_THAT(call("lock-hold", first), unavailable);
    CHECK_THAT(call("locks", R"("Name":"")"), Contains(R"("Code":"no-leader")"));
    script(locks::State::Unavailable, NoVoters);
    CHECK_THAT(call("lock-hold", first),
               Contains("no-voters") && Contains(R"("Error":"what to do")"));
    CHECK_THAT(call("lock-hold", renewal), unavailable);
    script(locks::State::Refused, TableFull);
    CHECK_THAT(call("lock-hold", first), Contains(R"("Code":"lock-limit")"));
}

TEST_CASE("lock-hold: a client that disconnects cancels an acquisition, but not a renewal") {
    FakeBackend backend;
    backend.fake_locks.replies_at_once = false;
    const bool is_renewal = GENERATE(false, true);
    CHECK(TestSession(backend)
              .send(std::string(R"({"Command":"lock-hold","Name":"a","ID":1,"Wait":true)") +
                    (is_renewal ? R"(,"Token":5,"ClusterID":"0000000000000abc")" : "") + "}\n")
              .empty());
    CHECK(*backend.fake_locks.cancellations == (is_renewal ? 0U : 1U));
    backend.fake_locks.pending.at(0)({});  // a late reply is dropped
    CHECK(backend.fake_locks.requests.size() == 1);
}

TEST_CASE("locks: entries are grouped by name, with the smallest limit of the holders") {
    using locks::State;
    const LocksReply reply =
        LocksReply::of({{"a", "n1", State::Held, 3, 0, 7, 0, 10000, 1500, true},
                        {"a", "n2", State::Kept, 2, 1, 8, 0, 0},
                        {"a", "n3", State::Waiting, 1, 0, 0, 9, 10000},
                        {"b", "n1", State::Waiting, 4, 0, 0, 10, 10000}});
    CHECK(to_json(reply) == R"({"locks":[{"name":"a","limit":2,"holders":[)"
                            R"({"member":"n1","slot":0,"token":"7","ttl_ms":10000,"kept":false,)"
                            R"("age_ms":1500,"revoked":true},)"
                            R"({"member":"n2","slot":1,"token":"8","ttl_ms":0,"kept":true,)"
                            R"("age_ms":null,"revoked":false}],)"
                            R"("waiters":[{"member":"n3","place":"9","age_ms":null}]},)"
                            R"({"name":"b","limit":4,"holders":[],)"
                            R"("waiters":[{"member":"n1","place":"10","age_ms":null}]}]})"
                            "\n");
}

TEST_CASE_METHOD(LockClient, "stream: lock events are sent only if they are named") {
    const history::LockEvent loss{history::Kind::LockLost, "a", 7, 1, history::lock_expired};
    call("stream", R"("Seq":1,"Type":"*")");
    conn.take_output();  // discards the replies
    conn.publish(loss);
    CHECK(conn.take_output().empty());
    call("stream", R"("Seq":2,"Type":"lock-lost")");
    conn.publish(loss);
    CHECK_THAT(conn.take_output(),
               Contains(R"("Event":"lock-lost","Name":"a","Reason":"expired","Slot":1,)") &&
                   Contains(R"("Token":"7")"));
}

TEST_CASE_METHOD(LockClient,
                 "lock-hold: at the limit of waiters, only a newcomer that must wait is refused") {
    std::list<TestSession> waiters;
    const auto hold = [](TestSession& session, const std::string& fields) {
        return session.send(R"({"Command":"lock-hold","ID":1,)" + fields + "}\n");
    };
    const auto arrive = [&](const std::string& fields) {
        return hold(waiters.emplace_back(conn, unix_access(0, 0, {})), fields);
    };
    const std::string first = R"("Name":"a","Wait":true)";
    const auto refused = Contains("too many clients of this agent are waiting");
    script(GENERATE(locks::State::Waiting, locks::State::Unavailable));
    while (waiters.size() < Limits().waiters_per_lock)
        REQUIRE_THAT(arrive(first), !refused);
    CHECK_THAT(hold(conn, first), refused);
    CHECK(std::holds_alternative<locks::Release>(backend.fake_locks.requests.back()));
    while (waiters.size() < Limits().waiters)
        REQUIRE_THAT(arrive(R"("Name":"b","Wait":true)"), !refused);
    CHECK_THAT(arrive(R"("Name":"c","Wait":true)"), refused);

    CHECK_THAT(hold(waiters.front(), first), !refused);
    CHECK_THAT(arrive(first + R"(,"Place":7)"), !refused);
    CHECK_THAT(arrive(R"("Name":"a")"), !refused);
    CHECK_THAT(hold(waiters.back(), first + R"(,"Place":8)"), refused);

    // A waiter makes room when it disconnects, and when it gets the lock.
    waiters.pop_front();
    CHECK_THAT(arrive(first), !refused);
    script(locks::State::Held);
    CHECK_THAT(arrive(R"("Name":"free","Wait":true)"), Contains(R"("State":"held")"));
    hold(waiters.front(), first);
    script(locks::State::Waiting);
    CHECK_THAT(arrive(first), !refused);
    CHECK_THAT(arrive(first), refused);
}

TEST_CASE_METHOD(LockClient,
                 "lock commands: a lock user may take leases and claim jobs, and nothing else") {
    Access access = unix_access(1000, 0, {});
    access.may_lock = GENERATE(true, false);
    TestSession user(conn, access);
    const auto is_allowed = [&](const std::string& command) {
        return !user.send(R"({"Command":")" + command + "\"}\n").contains("permission denied");
    };
    for (const char* command : {"lock-hold", "lock-release", "job-claim", "job-finish"})
        CHECK(is_allowed(command) == access.may_lock);
    for (const char* command : {"lock-keep", "lock-unkeep", "lock-revoke", "job-remove",
                                "list-keys", "leave", "tags", "event"}) {
        CHECK_FALSE(is_allowed(command));
    }
}

TEST_CASE_METHOD(LockClient,
                 "jobs: the history gives the name, and the member only for its own last claim") {
    script(locks::State::Listed);
    next.jobs = {{.hash = locks::make_job({"report"}).hash, .start = 120, .end = 180}};
    history::Change& event = backend.history_page->changes.emplace_back();
    event.kind = GENERATE(history::Kind::JobClaimed, history::Kind::JobSkipped);
    event.number = GENERATE(60U, 120U);
    event.subject = "report";
    event.payload = "n1";
    const std::string member =
        event.kind == history::Kind::JobClaimed && event.number == 120 ? "n1" : "";
    CHECK_THAT(call("jobs", R"("Seq":1)"),
               Contains(R"("Member":")" + member + R"(","Name":"report")"));
    backend.history_page = Error{"unreadable"};
    CHECK_THAT(call("jobs", R"("Seq":2)"), Contains(R"("Name":"","Start":120000000000)"));
}
