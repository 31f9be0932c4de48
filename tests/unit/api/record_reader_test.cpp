#include "agent/frontends/api/wire/record_reader.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::api;

namespace {

Value record(std::string_view json) {
    Result<Value> value = parse_json(json, {});
    REQUIRE(value);
    return *std::move(value);
}

template <class T>
T field(RecordReader& reader, std::string_view key) {
    T target{};
    reader.read(key, target);
    return target;
}

}  // namespace

TEST_CASE("RecordReader: absent and nil fields are zero") {
    const Value value = record(R"({"Nil":null})");
    RecordReader reader(value, "record");
    for (const char* key : {"Nil", "Absent"}) {
        CHECK(reader.find(key) == nullptr);
        CHECK(field<Bytes>(reader, key).empty());
        CHECK(field<std::uint64_t>(reader, key) == 0);
        CHECK(field<std::int64_t>(reader, key) == 0);
        CHECK_FALSE(field<bool>(reader, key));
        CHECK(field<std::vector<Bytes>>(reader, key).empty());
        CHECK(field<format::TextMap>(reader, key).empty());
    }
    CHECK_FALSE(reader.error());
}

TEST_CASE("RecordReader: reads 0 and 1 as booleans, and a nil element as an empty string") {
    const Value value = record(R"({"No":0,"Yes":1,"Two":2,"List":["a",null],"Map":{"k":null}})");
    RecordReader reader(value, "record");
    CHECK_FALSE(field<bool>(reader, "No"));
    CHECK(field<bool>(reader, "Yes"));
    CHECK(field<std::vector<Bytes>>(reader, "List") == std::vector<Bytes>{"a", ""});
    CHECK(field<format::TextMap>(reader, "Map") == format::TextMap{{"k", ""}});
    CHECK_FALSE(reader.error());
    field<bool>(reader, "Two");
    CHECK(reader.error());
}

TEST_CASE("RecordReader: a type error names the field") {
    const Value value = record(R"({"A":[1],"B":"x","C":-1,"D":{"k":1},"E":1.5,"F":true})");
    const auto [take, expected] = GENERATE(table<void (*)(RecordReader&), std::string>({
        {[](RecordReader& r) { field<Bytes>(r, "A"); }, "field A: expected text, found a list"},
        {[](RecordReader& r) { field<std::uint64_t>(r, "B"); },
         "field B: expected a whole number of at least 0, found text"},
        {[](RecordReader& r) { field<std::uint64_t>(r, "C"); },
         "field C: expected a whole number of at least 0, found a number"},
        {[](RecordReader& r) { field<std::int64_t>(r, "E"); },
         "field E: expected a whole number, found a fraction"},
        {[](RecordReader& r) { field<bool>(r, "B"); },
         "field B: expected true or false, found text"},
        {[](RecordReader& r) { field<std::vector<Bytes>>(r, "A"); },
         "field A: expected a list of strings, found a number"},
        {[](RecordReader& r) { field<std::vector<Bytes>>(r, "B"); },
         "field B: expected a list, found text"},
        {[](RecordReader& r) { field<format::TextMap>(r, "D"); },
         "field D: expected a map of strings, found a number"},
        {[](RecordReader& r) { field<format::TextMap>(r, "F"); },
         "field F: expected a map of strings, found true or false"},
    }));
    RecordReader reader(value, "join");
    take(reader);
    REQUIRE(reader.error());
    CHECK(reader.error()->text == "join: " + expected);
}

TEST_CASE("RecordReader: reports only the first error") {
    const Value value = record(R"({"A":1,"B":1})");
    RecordReader reader(value, "record");
    field<Bytes>(reader, "B");
    field<Bytes>(reader, "A");
    CHECK(reader.error()->text == "record: field B: expected text, found a number");
}

TEST_CASE("RecordReader: a record that is not a map is an error") {
    const Value value = record("[1]");
    RecordReader reader(value, "stop");
    CHECK(field<Bytes>(reader, "A").empty());
    REQUIRE(reader.error());
    CHECK(reader.error()->text == "stop: expected a map, found a list");
}

TEST_CASE("RecordReader: a field counts as present if only its base64 sibling is") {
    const Value value = record(R"({"KeyBase64":"Yf8=","Null":null})");
    const RecordReader reader(value, "record");
    CHECK(reader.has("Key"));
    CHECK_FALSE(reader.has("Null"));
    CHECK_FALSE(reader.has("Other"));
}

TEST_CASE("RecordReader: a base64 field overrides its text field") {
    const Value value =
        record(R"({"Node":"a\ufffd","NodeBase64":"Yf8=",)"
               R"("Tags":{"k":"plain","g":"b\ufffd"},"TagsBase64":{"Zw==":"Yv8="}})");
    RecordReader reader(value, "record");
    CHECK(field<Bytes>(reader, "Node") == "a\xff");
    CHECK(field<format::TextMap>(reader, "Tags") ==
          format::TextMap{{"g", "b\xff"}, {"k", "plain"}});
    CHECK_FALSE(reader.error());
}

TEST_CASE("RecordReader: a base64 error names the field") {
    const Value value = record(R"({"NodeBase64":"?","TagsBase64":{"Zw==":1}})");
    RecordReader node(value, "record");
    field<Bytes>(node, "Node");
    CHECK(node.error()->text == "record: field NodeBase64: expected base64, found text");
    RecordReader tags(value, "record");
    field<format::TextMap>(tags, "Tags");
    CHECK(tags.error()->text ==
          "record: field TagsBase64: expected a map of base64, found a number");
}
