#include "agent/frontends/http/query_records.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::http;

TEST_CASE("QueryRecords: a refused query ends with its error") {
    const std::string line = R"({"Seq":0,"Error":"why","LTime":0})";
    CHECK(QueryRecords().add(line) == line);
}

TEST_CASE("QueryRecords: responses beyond the limit count as lost") {
    QueryRecords records;
    CHECK_FALSE(records.add(R"({"Seq":0,"Error":"","LTime":12})"));
    const std::string payload(QueryRecords::max_bytes / 3, 'x');
    for (const std::string from : {"n1", "n2", "n3"}) {
        std::string line = R"({"Seq":0,"Error":"","Type":"response","From":")" + from;
        CHECK_FALSE(records.add(line.append(R"(","Payload":")").append(payload).append("\"}")));
    }
    const std::optional<std::string> line =
        records.add(R"({"Seq":0,"Error":"","Acks":0,"Lost":1,"Responses":3,"Type":"done"})");
    REQUIRE(line);
    const auto reply = api::decode<QueryRecordsReply>(*api::parse_json(*line, {}), "reply");
    REQUIRE(reply);
    CHECK(reply->ltime == 12);
    REQUIRE(reply->records.size() == 3);
    CHECK(reply->records[1].from == "n2");
    CHECK(reply->records[2].responses == 2);
    CHECK(reply->records[2].lost == 2);
}
