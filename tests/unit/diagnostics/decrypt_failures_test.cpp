#include "agent/features/diagnostics/decrypt_failures.h"

#include <algorithm>
#include <catch2/catch.hpp>

#include "agent/features/diagnostics/doctor.h"

using namespace muster;
using namespace std::chrono_literals;

namespace {

const TimePoint start{1000s};

Endpoint at(const std::string& text) {
    return *Endpoint::parse(text, 7946);
}

MemberView member(BytesView name, const Endpoint& endpoint) {
    MemberView view;
    view.name = name;
    view.endpoint = endpoint;
    return view;
}

using Texts = std::vector<std::string>;

Texts info_warnings(const diagnostics::DecryptFailures& table, TimePoint now,
                    std::span<const MemberView> members) {
    diagnostics::Facts facts;
    facts.decrypt_failures = diagnostics::recent_senders(table, now, members);
    diagnostics::Report report;
    diagnose(facts, report);
    return report.ranked_warnings();
}

}  // namespace

TEST_CASE("DecryptFailures: a warning names the member and the packet count") {
    diagnostics::DecryptFailures table;
    for (int i = 0; i < 5; ++i)
        table.record_failure(start, at("10.0.0.7"));
    table.record_failure(start, at("10.0.0.8"));
    table.record_failure(start, at("10.0.0.99"));
    table.record_failure(start, at("10.0.0.7:7947"));
    // A member's address in the form that a wildcard bind announces.
    const std::vector<MemberView> members{member("n3", at("10.0.0.7").mapped()),
                                          member("it is me", at("10.0.0.8")),
                                          member("n5", at("10.0.0.9"))};
    CHECK(info_warnings(table, start + 1s, members) ==
          Texts{"5 packets from 10.0.0.7 (n3) could not be decrypted: check its keyring",
                "1 packet from 10.0.0.8 ('it is me') could not be decrypted: check its keyring"});
    CHECK(info_warnings(table, start + 1s, {}).empty());
}

TEST_CASE("DecryptFailures: forgets a sender after a success or the TTL") {
    diagnostics::DecryptFailures table;
    const std::vector<MemberView> members{member("n3", at("10.0.0.7"))};
    table.record_failure(start, at("10.0.0.7"));
    CHECK(info_warnings(table, start + diagnostics::decrypt_failure_ttl, members).size() == 1);
    CHECK(info_warnings(table, start + diagnostics::decrypt_failure_ttl + 1s, members).empty());

    // The count restarts after expiry.
    table.record_failure(start + 1h, at("10.0.0.7"));
    CHECK(info_warnings(table, start + 1h, members)[0].starts_with("1 packet from"));

    table.record_success(at("10.0.0.8"));
    CHECK_FALSE(table.empty());
    table.record_success(at("10.0.0.7"));
    CHECK(table.empty());
}

TEST_CASE("DecryptFailures: a full table evicts the least active sender") {
    diagnostics::DecryptFailures table;
    const auto is_there = [&](const Endpoint& from) {
        return std::ranges::any_of(table.senders(),
                                   [&](const auto& sender) { return sender.from == from; });
    };
    const Endpoint quiet = at("10.0.0.1");
    const Endpoint loud = at("10.0.0.2");
    table.record_failure(start, quiet);
    for (int i = 0; i < 1000; ++i) {
        const TimePoint now = start + std::chrono::seconds(i + 1);
        table.record_failure(now,
                             at("10.1." + std::to_string(i / 250) + "." + std::to_string(i % 250)));
        table.record_failure(now, loud);
        CHECK(table.senders().size() <= diagnostics::max_decrypt_failure_senders);
    }
    CHECK(table.senders().size() == diagnostics::max_decrypt_failure_senders);
    CHECK_FALSE(is_there(quiet));
    CHECK(is_there(loud));
}
