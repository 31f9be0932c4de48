// The C++ client's ring copy, against the test vectors of docs/protocol/ring.md.
#include "agent/client/ring_copy.h"
#include "tests/support/vectors.h"

#include <catch2/catch.hpp>
#include <fstream>
#include <nlohmann/json.hpp>

using namespace muster;
using namespace muster::client;
using nlohmann::json;

namespace {

Bytes bytes_of(const json& said) {
    auto text = said.get<std::string>();
    if (!text.starts_with("hex:"))
        return text;
    Bytes bytes;
    for (std::size_t i = 4; i < text.size(); i += 2)
        bytes.push_back(static_cast<char>(std::stoi(text.substr(i, 2), nullptr, 16)));
    return bytes;
}

api::RingExportReply export_reply(const json& vector) {
    api::RingExportReply ring;
    ring.fingerprint = vector.at("fingerprint");
    ring.algorithm = vector.at("algorithm") == 0 ? "vnodes" : "rendezvous";
    ring.vnodes = vector.at("vnodes");
    ring.replicas = 2;
    ring.self = "n1";
    for (const json& member : vector.at("members")) {
        ring.members.push_back({.name = bytes_of(member.at("name")),
                                .weight = member.at("weight"),
                                .zone = bytes_of(member.at("zone"))});
    }
    return ring;
}

json ring_vectors() {
    std::ifstream file(muster::test::vectors_file("ring.json"));
    json rings = json::array();
    for (const json& vector : json::parse(file))
        if (vector.at("name").get<std::string>().starts_with("ring/"))
            rings.push_back(vector);
    return rings;
}

}  // namespace

TEST_CASE("copy_ring: owners match the vectors, whether built anew or from a previous copy") {
    RingCopy before;
    std::size_t questions = 0;
    for (const json& vector : ring_vectors()) {
        INFO(vector.at("name"));
        const Result<RingCopy> copy = copy_ring(export_reply(vector), before);
        REQUIRE(copy);
        const Ring ring(*copy);
        CHECK(ring.fingerprint() == vector.at("fingerprint").get<std::string>());
        for (const json& question : vector.at("owners")) {
            std::vector<std::string> expected;
            for (const json& name : question.at("owners"))
                expected.push_back(bytes_of(name));
            const Bytes key = bytes_of(question.at("key"));
            const std::size_t count = question.at("n");
            CHECK(ring.owners(key, count, question.at("distinct_zones")) == expected);
            if (!question.at("distinct_zones"))
                CHECK(ring.owner(key) == (expected.empty() ? "" : expected.front()));
            ++questions;
        }
        before = *copy;
    }
    CHECK(questions > 50);
}

TEST_CASE("copy_ring: the owner count defaults to the ring's replica count") {
    const json vector = ring_vectors().at(0);
    const Ring ring(*copy_ring(export_reply(vector), nullptr));
    CHECK(ring.owners("user:42") == std::vector<std::string>{"n2", "n3"});
    CHECK(ring.self() == "n1");
    CHECK_FALSE(ring.is_mine("user:42"));
}

TEST_CASE("copy_ring: fails if it cannot reproduce the agent's ring") {
    api::RingExportReply ring = export_reply(ring_vectors().at(0));
    ring.algorithm = "jump";
    const Result<RingCopy> copy = copy_ring(ring, nullptr);
    REQUIRE_FALSE(copy);
    CHECK_THAT(copy.error().text, Catch::Matchers::Contains("cannot reproduce the agent's ring"));
}
