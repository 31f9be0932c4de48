#include "agent/frontends/http/commands.h"

#include <catch2/catch.hpp>

#include "agent/frontends/api/protocol/leader.h"
#include "agent/frontends/api/protocol/locks.h"
#include "agent/frontends/api/protocol/members.h"
#include "agent/frontends/http/commands_openapi.h"

using namespace muster;
using namespace muster::http;

namespace {

struct OrderRequest {
    struct Item {
        std::optional<Bytes> name = {};
        std::uint64_t count = 0;

        api::Fields fields() { return {{"Name", name}, {"Count", count}}; }
    };
    std::vector<Item> items = {};

    api::Fields fields() { return {{"Items", items}}; }
};

constexpr api::Command<OrderRequest, api::NoBody> order_command{"order", api::Permission::Write};

template <class Command>
std::string line_or_error(const Command& command, std::string_view body) {
    const Result<std::string> line = command_line(api::command_spec(command), body);
    return line ? *line : line.error().text;
}

}  // namespace

TEST_CASE("command_line: any formatting of a body becomes one line") {
    for (const char* body : {"", " \r\n", "{}", "\xEF\xBB\xBF{}"})
        CHECK(line_or_error(order_command, body) == "{\"Command\":\"order\"}\n");
    CHECK(line_or_error(order_command, "{\n\"Items\":[{\"NameBase64\":\"/w==\"}]\n}") ==
          "{\"Command\":\"order\", \"Items\":[{\"NameBase64\":\"/w==\"}] }\n");
}

TEST_CASE("command_line: a field that the command would ignore is rejected") {
    for (const char* body :
         {R"({"items":[]})", R"({"Command":"leave"})", R"({"Seq":1})", R"({"MinIndex":1})",
          R"({"ForGood":true})", R"({"Items":[{"Cont":1}]})",
          R"({"Items":[{"CountBase64":"MQ=="}]})"}) {
        CHECK_THAT(line_or_error(order_command, body), Catch::StartsWith("unknown field"));
    }
    CHECK(line_or_error(api::commands::leave, R"({"ForGood":true})").starts_with('{'));
    CHECK(line_or_error(api::commands::members, R"({"MinIndex":1})").starts_with('{'));
}

TEST_CASE("command_response: a lock command has status 200 only if it reached its goal") {
    const auto status = [](const auto& command, const std::string& state) {
        const std::string line = R"({"Seq":0,"Error":"","State":")" + state + "\"}\n";
        return command_response(api::command_spec(command), line).status;
    };
    CHECK(status(api::commands::lock_hold, "held") == 200);
    CHECK(status(api::commands::lock_hold, "waiting") == 409);
    CHECK(status(api::commands::lock_hold, "lost") == 409);
    CHECK(status(api::commands::lock_hold, "unavailable") == 503);
    CHECK(status(api::commands::lock_keep, "kept") == 200);
    CHECK(status(api::commands::lock_keep, "held") == 409);
    CHECK(status(api::commands::job_claim, "claimed") == 200);
    CHECK(status(api::commands::job_claim, "taken") == 409);
    CHECK(status(api::commands::lock_revoke, "released") == 200);
    CHECK(status(api::commands::lock_revoke, "kept") == 409);
}

TEST_CASE("command_response: only the newest fencing token has status 200") {
    const auto status = [](const std::string& verdict) {
        const std::string line = R"({"Seq":0,"Error":"","Verdict":")" + verdict + "\"}\n";
        return command_response(api::command_spec(api::commands::leader_check_token), line).status;
    };
    CHECK(status("newest") == 200);
    CHECK(status("old") == 409);
    CHECK(status("unknown") == 503);
    // The other commands with this reply have no verdict.
    CHECK(command_response(api::command_spec(api::commands::leader_once),
                           R"({"Seq":0,"Error":"","Verdict":""})")
              .status == 200);
}

TEST_CASE("commands_openapi: a new command is described by its field table alone") {
    const std::string document = commands_openapi({api::command_spec(order_command)});
    CHECK(api::parse_json(document, {.depth = 32}));
    CHECK_THAT(
        document,
        Catch::Contains("\"/v1/commands/order\"") &&
            Catch::Contains(
                R"("items":{"type":"object","properties":{"Name":{"type":"string","nullable":true})"));
}
