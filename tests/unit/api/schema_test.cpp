#include "agent/frontends/api/wire/schema.h"

#include <catch2/catch.hpp>

#include "agent/platform/format/timestamp.h"
#include "tests/unit/api/vectors.h"

using namespace muster;
using namespace muster::api;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;
using Catch::Matchers::StartsWith;

namespace {

struct Unsorted {
    std::uint64_t zone = 1;
    bool id = true;
    std::uint64_t index = 3;
    std::optional<Bytes> absent = {};

    Fields fields() {
        return {{"Zone", "zone", zone},
                {"Index", index},
                {"ID", "id", id},
                {"Absent", "absent", absent}};
    }
};

// A record whose only field is "K" in RPC and "k" in JSON.
template <class T>
struct Single {
    T value = {};
    unsigned options = 0;

    Fields fields() { return {{"K", "k", value, options}}; }
};

// Returns the msgpack of a Single in hex. "81a14b" starts a map whose only key is "K".
template <class T>
std::string rpc(T value, unsigned options, format::Encoding encoding = format::Encoding::Extended) {
    return to_hex(encode(Single<T>{std::move(value), options}, encoding));
}

template <class T>
std::string json(T value, unsigned options) {
    return to_json(Single<T>{std::move(value), options});
}

struct Item {
    std::uint64_t count = 1;

    Fields fields() { return {{"Count", "count", count}}; }
    Result<void> validate() const { return count == 0 ? Error{"count is zero"} : Result<void>(); }
};

struct Order {
    std::optional<Item> first = {};
    std::vector<Item> items = {};

    Fields fields() { return {{"First", "first", first}, {"Items", "items", items}}; }
    Result<void> validate() const {
        return first || !items.empty() ? Result<void>() : Error{"it is empty"};
    }
};

template <class T>
Result<T> from_json(std::string_view text) {
    const Result<Value> value = parse_json(text, {});
    REQUIRE(value);
    return decode<T>(*value, "order");
}

std::string order_error(std::string_view text) {
    const Result<Order> order = from_json<Order>(text);
    REQUIRE_FALSE(order);
    return order.error().text;
}

}  // namespace

TEST_CASE("schema: RPC keys are sorted bytewise, in msgpack and in JSON lines") {
    const Result<Value> value = parse_msgpack(encode(Unsorted{}), {});
    REQUIRE(value);
    std::vector<Bytes> keys;
    for (const Value::Field& entry : *value->map())
        keys.push_back(entry.key);
    CHECK(keys == std::vector<Bytes>{"Absent", "ID", "Index", "Zone"});
    // In JSON lines, a body continues the object that the header has opened.
    CHECK(encode(Unsorted{}, format::Encoding::Json) ==
          ",\"Absent\":null,\"ID\":true,\"Index\":3,\"Zone\":1}\n");
}

TEST_CASE("schema: JSON keeps the table's order and omits fields without a JSON key") {
    CHECK(to_json(Unsorted{}) == "{\"zone\":1,\"id\":true,\"absent\":null}\n");
    CHECK(to_json_lines(std::vector<Item>{{1}, {2}}) == "{\"count\":1}\n{\"count\":2}\n");
}

TEST_CASE("schema: ExtendedOnly hides a field from Serf's clients") {
    CHECK(rpc(true, Field::ExtendedOnly, format::Encoding::Serf) == "80");
    CHECK(rpc(true, Field::ExtendedOnly) == "81a14bc3");
    CHECK(rpc(true, 0, format::Encoding::Serf) == "81a14bc3");
}

TEST_CASE("schema: OmitIfEmpty omits an absent, empty or zero value in RPC only") {
    using Number = std::optional<std::uint64_t>;
    CHECK(rpc(Number(), Field::OmitIfEmpty) == "80");
    CHECK(rpc(Bytes(), Field::OmitIfEmpty) == "80");
    CHECK(rpc(false, Field::OmitIfEmpty) == "80");
    CHECK(rpc(Duration::zero(), Field::OmitIfEmpty) == "80");
    CHECK(rpc(Number(0), Field::OmitIfEmpty) == "81a14b00");
    CHECK(json(false, Field::OmitIfEmpty) == "{\"k\":false}\n");
}

TEST_CASE("schema: NullIfEmpty applies to RPC, and JsonNullIfEmpty to JSON") {
    CHECK(rpc(Bytes(), Field::NullIfEmpty) == "81a14bc0");
    CHECK(rpc(Bytes("a"), Field::NullIfEmpty) == "81a14ba161");
    CHECK(json(Bytes(), Field::NullIfEmpty) == "{\"k\":\"\"}\n");
    CHECK(rpc(Bytes(), Field::JsonNullIfEmpty) == "81a14ba0");
    CHECK(json(Bytes(), Field::JsonNullIfEmpty) == "{\"k\":null}\n");
    CHECK(json(Bytes("a"), Field::JsonNullIfEmpty) == "{\"k\":\"a\"}\n");
}

TEST_CASE("schema: Payload and Binary are byte strings in msgpack and text in JSON") {
    CHECK(rpc(Bytes("a"), Field::Payload) == "81a14bc40161");
    CHECK(rpc(Bytes(), Field::Payload) == "81a14bc0");
    CHECK(json(Bytes("\xff"), Field::Payload) ==
          "{\"k\":\"\xef\xbf\xbd\",\"k_base64\":\"/w==\"}\n");
    CHECK(rpc(std::vector<Bytes>{"a"}, Field::Binary) == "81a14b91c40161");
    CHECK(rpc(std::vector<Bytes>{"a"}, 0) == "81a14b91a161");
    CHECK(json(std::vector<Bytes>{"a"}, Field::Binary) == "{\"k\":[\"a\"]}\n");
}

TEST_CASE("schema: Timestamp and WholeMillis change only the JSON") {
    CHECK(rpc(std::int64_t{7}, Field::Timestamp) == "81a14b07");
    CHECK(json(std::int64_t{7}, Field::Timestamp) == "{\"k\":\"" + format::to_rfc3339(7) + "\"}\n");
    CHECK(json(std::int64_t{7}, 0) == "{\"k\":7}\n");
    CHECK(rpc(Duration(7), Field::WholeMillis) == "81a14b07");
    CHECK(json(Duration(1500us), Field::WholeMillis) == "{\"k\":1}\n");
    CHECK(json(Duration(1500us), 0) == "{\"k\":1.5}\n");
}

TEST_CASE("schema: nested records are decoded, and absent fields keep their defaults") {
    const Result<Order> order =
        from_json<Order>(R"({"First":null,"Items":[{"Count":5},{}],"X":1})");
    REQUIRE(order);
    CHECK(to_json(*order) == "{\"first\":null,\"items\":[{\"count\":5},{\"count\":1}]}\n");
}

TEST_CASE("schema: an error in a nested record names its path") {
    CHECK_THAT(order_error(R"({"First":{"Count":"x"}})"), StartsWith("order: First: field Count"));
    CHECK_THAT(order_error(R"({"Items":[{},{"Count":-1}]})"),
               StartsWith("order: Items: field Count"));
    CHECK_THAT(order_error(R"({"Items":[7]})"), StartsWith("order: Items: "));
}

TEST_CASE("schema: validate() runs for each record that was decoded without an error") {
    CHECK(order_error("{}") == "order: it is empty");
    CHECK(order_error(R"({"Items":[{"Count":0}]})") == "order: Items: count is zero");
    CHECK_THAT(order_error(R"({"Items":7})"), Contains("Items") && !Contains("it is empty"));
}
