#include "agent/core/cluster/queries/query_filters.h"

#include <catch2/catch.hpp>

#include "agent/core/cluster/wire/query_messages.h"
#include "agent/platform/format/regex.h"
#include "tests/unit/cluster/support.h"
#include "tests/unit/cluster/vectors.h"

using namespace muster;
using namespace muster::cluster;
using namespace muster::cluster::test;
using nlohmann::json;

namespace {

const Tags web{{"role", "web"}, {"dc", "east"}};

bool matches(const std::vector<Bytes>& filters, BytesView name, const Tags& tags) {
    std::uint64_t effort = 0;
    const Result<bool> match = filters_match({filters.begin(), filters.end()}, name, tags, effort);
    return match && *match;
}

bool matches(const QueryRequest& wanted, BytesView name, const Tags& tags) {
    return matches(*encode_filters(wanted), name, tags);
}

}  // namespace

TEST_CASE("filters_match: gives the same results as Serf") {
    const json& vector = vectors().at("queries");
    const Bytes name = vector.at("local_node");
    Tags tags;
    for (const auto& [tag, value] : vector.at("local_tags").items())
        tags[tag] = value.get<std::string>();
    std::size_t checked = 0;
    for (const json& step : vector.at("steps")) {
        if (step.at("filters").is_null())
            continue;
        INFO(step.at("case"));
        std::vector<Bytes> filters;
        for (const json& filter : step.at("filters"))
            filters.push_back(byte_string(filter));
        CHECK(matches(filters, name, tags) == !step.at("delivered").empty());
        ++checked;
    }
    CHECK(checked == 10);
}

TEST_CASE("filters_match: a member must satisfy all node and tag filters") {
    const auto wanted = [](std::vector<Bytes> nodes, std::vector<std::pair<Bytes, Bytes>> tags) {
        QueryRequest request;
        request.filter_nodes = std::move(nodes);
        request.filter_tags = std::move(tags);
        return request;
    };
    CHECK(matches(wanted({}, {}), "a", {}));
    CHECK(matches(wanted({"b", "a"}, {}), "a", {}));
    CHECK_FALSE(matches(wanted({"b", "A"}, {}), "a", {}));
    CHECK(matches(wanted({"a"}, {{"role", "^we"}, {"dc", "st$"}}), "a", web));
    CHECK_FALSE(matches(wanted({"a"}, {{"role", "^we"}, {"dc", "we"}}), "a", web));
    CHECK_FALSE(matches(wanted({"b"}, {{"role", "^we"}}), "a", web));
    CHECK(matches(wanted({}, {{"absent", "^$"}}), "a", web));
}

TEST_CASE("encode_filters: writes node filters before tag filters, as Serf does") {
    QueryRequest request;
    request.filter_nodes = {"self"};
    request.filter_tags = {{"role", "w.b"}};
    const auto filters = encode_filters(request);
    REQUIRE(filters);
    CHECK(*filters == std::vector<Bytes>{from_hex("0091a473656c66"),
                                         from_hex("0182a445787072a3772e62a3546167a4726f6c65")});
}

TEST_CASE("encode_filters: rejects an invalid or oversized regex") {
    using Row = std::tuple<Bytes, const char*>;
    const auto [expression, why] = GENERATE(table<Bytes, const char*>({
        Row{"(", "the regex for tag 'role', '(', is not valid: missing ): ("},
        Row{"(\\w)\\1", "invalid escape sequence"},
        Row{Bytes(1025, 'x'), "has 1025 bytes, the limit is 1024"},
        Row{"((x{100}){100}){100}", "is"},
    }));
    QueryRequest request;
    request.filter_tags = {{"role", expression}};
    const auto filters = encode_filters(request);
    REQUIRE_FALSE(filters);
    CHECK(filters.error().text.contains(why));
}

TEST_CASE("Query filters: more than 16 tag filters are rejected and match no member") {
    QueryRequest request;
    request.filter_tags.assign(17, {"role", "web"});
    CHECK(encode_filters(request).error().text == "a query can filter on at most 16 tags, got 17");
    std::vector<Bytes> filters(16);
    for (Bytes& filter : filters)
        encode(TagFilter{"role", "web"}, filter);
    CHECK(matches(filters, "a", web));
    filters.push_back(filters.front());
    CHECK_FALSE(matches(filters, "a", web));
}

TEST_CASE("Regex: matches without catastrophic backtracking") {
    const auto expression = format::Regex::compile("(a*)*b");
    REQUIRE(expression);
    CHECK_FALSE(expression->matches(Bytes(100000, 'a')));
    CHECK(expression->matches(Bytes(1000, 'a') + "b"));
}

TEST_CASE("filters_match: accepts long repetitions and Unicode classes, as Serf does") {
    const auto [regex, value, expected] = GENERATE(table<Bytes, Bytes, bool>({
        {"^.{1,512}$", "web", true},
        {"^.{1,1000}$", "Z\xc3\xbcrich", true},
        {"^\\pL{3,10}$", "Z\xc3\xbcrich", true},
        {"^[\\pL\\pN_-]{1,63}$", "web-1", true},
        {"^\\pL{1,63}$", "web-1", false},
        {"^[^\\x{100}]+$", "web", true},
    }));
    CAPTURE(regex);
    Bytes filter;
    encode(TagFilter{"role", regex}, filter);
    std::uint64_t cost = 0;
    const Result<bool> match = filters_match({filter}, "a", {{"role", value}}, cost);
    REQUIRE(match);
    CHECK(*match == expected);
}

TEST_CASE("filters_match: bounds the total size of one query's regexes") {
    Bytes filter;
    encode(TagFilter{"city", "^.{1,1000}$"}, filter);
    std::uint64_t cost = 0;
    CHECK_FALSE(
        filters_match(std::vector<BytesView>(16, filter), "a", {{"city", "\xc3\xbc"}}, cost));
    CHECK(cost <= format::max_filter_program_size + format::max_regex_program_size);
}
