#include <catch2/catch.hpp>

#include "agent/core/election/bootstrap.h"
#include "agent/features/locks/extension.h"
#include "agent/features/locks/jobs.h"
#include "agent/features/locks/messages.h"
#include "agent/features/locks/table_transfer.h"

using namespace muster;
using namespace muster::locks;

TEST_CASE("Lock messages: every kind survives a round trip, and no truncation decodes") {
    const Hold hold{"x", 1, 2, 3000, false, 4, 5, 6, election::ClusterId{7}};
    const TableEntry entry{"x", "m", 1, 1, 2000, 2, 3, 0, 2042, 500, true};
    const std::vector<Body> bodies = {
        hold,
        Release{"x", 1},
        Keep{hold},
        Unkeep{"x", "m", 5},
        ListPage{"", {"x", true, 9}},
        ClaimJob{"x", 1, 1000, 60},
        ClaimJob{"x", 1, 1000, 60, 0},
        Response{.state = State::Taken, .exit_code = 255},
        Response{.state = State::Listed, .jobs = {{1, "x", "m", 60, 120, 7}, {2}}},
        Response{.state = State::Listed, .entries = {{"x", "m"}}, .more = true},
        NotLeader{},
        Turn{1, 2},
        TablePage{{}, 2, 0, 1, {}, {{"x", "m", 1, 1, 2000}}},
        TableRequest{{}, 2, 3},
        MirrorPage{{{}, 2, 1}, 5, 6, 0, 1, {}, {entry}},
        MirrorUpdate{{{}, 2, 1}, 5, {entry}},
        MirrorAck{{{}, 2, 1}, 5, election::VoterId{1}, 6, 7, 8},
        MirrorRequest{{{}, 2, 1}, 16},
        MirrorReport{election::VoterId{1}, {{{}, 2, 1}, 5, 0, 0, 1, {}, {entry}}},
        Revoke{"x", 5},
        JobsPage{5},
        RemoveJob{"x", 0, 5},
        Response{State::Lost, Reason::Revoked},
        Response{.state = State::Listed, .jobs = {{1, "x", "m", 60, 120}}}};
    for (const Body& body : bodies) {
        const Bytes bytes = encode(Message{9, "n", body});
        const Result<Message> decoded = decode_message(bytes);
        REQUIRE(decoded);
        CHECK(decoded->body.index() == body.index());
        CHECK(encode(*decoded) == bytes);
        for (std::size_t size = 0; size < bytes.size(); ++size)
            CHECK_FALSE(decode_message(bytes.substr(0, size)));
    }
}

TEST_CASE("Lock messages: values out of range are rejected") {
    const std::vector<Body> bodies = {Hold{"", 1},
                                      Hold{"x", 0},
                                      Hold{"x", 1, 257},
                                      Hold{"x", 1, 1, 2500},
                                      Hold{"x", 1, 1, 0, false, 0, 1, 256},
                                      ClaimJob{"x", 1, 0, 59},
                                      ClaimJob{"x", 1, UINT64_MAX, 60},
                                      Response{static_cast<State>(200)},
                                      TablePage{{}, 2, 1, 1, {}, {}},
                                      MirrorPage{{}, 0, 0, 0, 1},
                                      MirrorReport{{}, {{}, 1, 0, 1, 1}},
                                      Revoke{"x", 0},
                                      RemoveJob{""}};
    for (const Body& body : bodies)
        CHECK_FALSE(decode_message(encode(Message{9, "n", body})));
}

TEST_CASE("Lock messages: a mirror's pages fit in datagrams with names of any length") {
    const Epoch epoch{election::ClusterId{UINT64_MAX}, UINT32_MAX, UINT32_MAX};
    MirrorPage page{epoch, UINT64_MAX, UINT64_MAX, max_mirror_pages - 1, max_mirror_pages};
    page.grace.ms.fill(90000);
    for (const std::size_t name_size : {1U, 32U, 64U}) {
        for (std::size_t member_size = 1; member_size <= 255; ++member_size) {
            const TableEntry entry{Bytes(name_size, 'x'),
                                   Bytes(member_size, 'm'),
                                   UINT64_MAX,
                                   256,
                                   60000,
                                   UINT64_MAX,
                                   UINT64_MAX,
                                   255,
                                   90000,
                                   UINT64_MAX};
            page.entries = split_into_pages(std::vector(17, entry)).front();
            const MirrorReport report{election::VoterId{UINT64_MAX}, page};
            REQUIRE(decode_message(encode(Message{UINT64_MAX, Bytes(64, 'n'), report})));
        }
    }
}

TEST_CASE("TableTransfer: pages fit in datagrams, and a lost page is fetched") {
    const std::size_t member_size = GENERATE(1U, 16U, 100U, 255U);
    FinalTable table;
    table.grace.ms.fill(90000);
    table.entries.assign(40, {Bytes(member_size == 1 ? 1 : 64, 'x'), Bytes(member_size, 'm'),
                              UINT64_MAX, 256, 60000, UINT64_MAX, UINT64_MAX, 255, 90000});
    const TableTransfer::Source source{election::ClusterId{UINT64_MAX}, UINT32_MAX};
    TableTransfer sender;
    TableTransfer receiver;
    std::vector<Outgoing> pages;
    const auto deliver = [&] {
        for (const Outgoing& page : std::exchange(pages, {})) {
            const auto decoded = decode_message(encode(Message{0, Bytes(64, 'n'), page.body}));
            REQUIRE(decoded);
            receiver.on_page(std::get<TablePage>(decoded->body));
        }
    };
    sender.offer(source, table, {"b"}, pages);
    pages.erase(pages.begin() + 1);
    deliver();
    CHECK_FALSE(receiver.take(source));

    std::vector<Outgoing> requests;
    receiver.fetch({}, source, {"a"});
    receiver.tick({}, requests);
    sender.on_request({"b"}, std::get<TableRequest>(requests.at(0).body), pages);
    deliver();
    CHECK_FALSE(receiver.take({source.cluster, source.term - 1}));
    CHECK(receiver.take(source) == table);
    CHECK(receiver.next_deadline() == never);
}

TEST_CASE("Extension: covers count as 60 s after a recovery or a reset") {
    election::Record record;
    record.key = {5, 1};
    CHECK(read_extension(record).extension.covers == Covers{});
    Extension extension;
    extension.covers[3] = 10;
    extension.mark = Mark{5, 2, UINT64_MAX};
    extension.kept = {{"x", "m", 1, 2, 3}};
    extension.jobs = {make_job({"report", 1, 1800000000, 60})};
    extension.annex = GENERATE(AnnexMode::WhenNeeded, AnnexMode::Enabled, AnnexMode::Disabled);
    if (extension.annex != AnnexMode::Enabled)
        extension.jobs[0].name.clear();  // only the annex stores it
    extension.unknown = "\xa1z\x01";
    extension.unknown_entries = 1;
    SECTION("with covers") {
        record = with_extension(record, extension);
        CHECK(read_extension(record).extension == extension);
        record.key.term += election::Bootstrap::recovery_step;
        CHECK(read_extension(record).extension.kept == extension.kept);
    }
    SECTION("the survivors lack the first raise") {
        record.key.term += election::Bootstrap::recovery_step;
        CHECK_FALSE(read_extension(record).present);
    }
    SECTION("reset") {
        record.after_reset = true;
        CHECK_FALSE(read_extension(record).present);
    }
    CHECK(read_extension(record).extension.covers[0] == 60);
    CHECK(read_extension(with_extension(record, extension)).extension == extension);
}

// These are stored in election.state. The hash is the one in leader_requests_test.cpp.
TEST_CASE("Extension: buckets and jobs are identified by XXH3-64") {
    CHECK(bucket_of("backup") == 0x46 % 32);
    CHECK(make_job({"backup", 1, 0, 60}).hash == 0x10d66c68868aU);
}
