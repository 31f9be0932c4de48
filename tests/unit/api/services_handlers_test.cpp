#include <catch2/catch.hpp>

#include "tests/unit/api/fake_backend.h"
#include "tests/unit/api/test_session.h"

using namespace muster;
using namespace muster::api;
using Catch::Matchers::Contains;

namespace {

std::string json_call(TestSession& conn, const std::string& command,
                      const std::string& fields = "") {
    return conn.send(R"({"Command":")" + command + "\"" + (fields.empty() ? "" : ",") + fields +
                     "}\n");
}

}  // namespace

TEST_CASE("services and pick: replies follow the view's index") {
    FakeBackend backend;
    backend.add("a", "10.0.0.1:7946", {{"svc.web", "80/up"}, {"zone", "x"}});
    backend.add("b", "10.0.0.2:7946", {{"svc.web", "80/down"}});
    TestSession conn(backend);
    json_call(conn, "handshake", R"("Version":1,"ErrorCodes":true)");
    const std::string first =
        R"("Instances":[{"Addr":"10.0.0.1","Healthy":true,"ID":"","Member":"a","Port":80,)"
        R"("Reason":"","Service":"web","Suspect":false,)";
    CHECK_THAT(json_call(conn, "services"), Contains(first) && Contains(R"("Reason":"down")"));
    for (const char* filter : {R"("Healthy":true)", R"("Tags":{"zone":"x"})"}) {
        CHECK_THAT(json_call(conn, "services", filter),
                   Contains(first + R"("Tags":{"zone":"x"},"Weight":1}])"));
    }
    CHECK_THAT(json_call(conn, "services", R"("Name":"db")"), Contains(R"("Instances":[])"));
    CHECK_THAT(json_call(conn, "pick", R"("Name":"web")"), Contains(first + R"("Weight":1}])"));

    backend.table.front().status = cluster::Status::Failed;
    ++backend.view_index;
    CHECK_THAT(json_call(conn, "services"), Contains(R"("Reason":"failed")"));
    CHECK_THAT(json_call(conn, "pick", R"("Name":"web")"), Contains(R"("Code":"no-instance")"));
}

TEST_CASE("services and pick: an agent that has not joined returns an error") {
    FakeBackend backend;
    backend.fake_services.joined = false;
    TestSession conn(backend);
    json_call(conn, "handshake", R"("Version":1,"ErrorCodes":true)");
    for (const char* command : {"services", "pick"})
        CHECK_THAT(json_call(conn, command, R"("Name":"web")"), Contains(R"("Code":"not-joined")"));
    CHECK_THAT(json_call(conn, "services", R"("Local":true)"), Contains(R"("Error":"")"));
}

TEST_CASE("service commands: invalid fields are rejected") {
    const auto [command, fields, error] = GENERATE(table<const char*, const char*, const char*>({
        {"services", R"("Name":"a b")", "invalid service name"},
        {"pick", R"("Name":"a","By":"fastest")", "'by' must be"},
        {"pick", R"("Name":"a","By":"random","Key":"k")", "cannot be combined"},
        {"pick", R"("Name":"a","N":65536)", "'n' must be"},
        {"service-attach", R"("Name":"a","Port":65536)", "field Port"},
        {"service-attach", R"("Name":"a","Port":1,"Weight":101)", "field Weight"},
        {"service-report", R"("Name":"a","ID":"-","Up":true)", "invalid instance ID"},
        {"service-report", R"("Name":"a")", "field Up"},
    }));
    FakeBackend backend;
    TestSession conn(backend);
    CHECK_THAT(json_call(conn, command, fields), Contains(error));
    CHECK(backend.fake_services.calls->empty());
}

TEST_CASE("service-attach and service-report: a reader needs to be the instance's user") {
    FakeBackend backend;
    backend.fake_services.users["web"] = 33;
    {
        TestSession user(backend, unix_access(33, 0, {}));
        TestSession stranger(user, unix_access(34, 0, {}));
        TestSession without_uid(user, Access{.denial = "read-only", .json = true});
        for (const char* command : {"service-attach", "service-report"}) {
            const std::string web = R"("Name":"web","Up":true)";
            const std::string other = R"("Name":"db","Up":true,"Port":1)";
            CHECK_THAT(json_call(user, command, web), Contains(R"("Error":"")"));
            CHECK_THAT(json_call(user, command, other), Contains("permission denied"));
            CHECK_THAT(json_call(stranger, command, web), Contains("permission denied"));
            CHECK_THAT(json_call(without_uid, command, other), Contains("permission denied"));
        }
    }
    CHECK(*backend.fake_services.calls ==
          std::vector<std::string>{"attach web", "pass web", "detach web"});
}

TEST_CASE("service-attach: a revoked attachment ends its connection") {
    FakeBackend backend;
    {
        TestSession conn(backend);
        json_call(conn, "service-attach", R"("Name":"web")");
        REQUIRE(backend.fake_services.revoke);
        backend.fake_services.revoke();
        CHECK(*backend.fake_services.calls == std::vector<std::string>{"attach web", "detach web"});
    }
    backend.fake_services.revoke();  // has no effect once the client has gone
}

TEST_CASE("service-detach: ends only the caller's attachments, once and as planned") {
    FakeBackend backend;
    {
        TestSession conn(backend);
        TestSession other(conn, unix_access(34, 0, {}));
        json_call(conn, "service-attach", R"("Name":"web")");
        json_call(other, "service-detach", R"("Name":"web")");
        CHECK(backend.fake_services.calls->size() == 1);
        CHECK_THAT(json_call(conn, "service-detach", R"("Name":"web")"), Contains(R"("Error":"")"));
    }
    CHECK(*backend.fake_services.calls == std::vector<std::string>{"attach web", "stop web"});
}
