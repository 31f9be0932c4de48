// The members that a recorded ring change names.
#include <catch2/catch.hpp>

#include "agent/storage/journal/journal_db.h"

namespace muster::journal {
namespace {

TEST_CASE("JournalDb: a ring change names members only if it starts from the recorded ring") {
    const auto db = std::move(JournalDb::open("", {})->db);
    using Names = std::vector<Bytes>;
    const auto record = [&](std::uint64_t before, std::uint64_t after, const Names& names) {
        Batch batch;
        history::Change& change = batch.changes.emplace_back();
        change.kind = history::Kind::Ring;
        change.subject = "default";
        change.number_before = before;
        change.number = after;
        change.others = names;
        REQUIRE(db->append(batch));
        return db->changes({db->extent()->newest})->at(0);
    };
    constexpr std::uint64_t empty_ring = 7;
    CHECK(record(empty_ring, 12, {"+n1", "+n2"}).others == Names{"+n1", "+n2"});
    CHECK(record(12, 123, {"+n3"}).others == Names{"+n3"});

    // The agent restarts, and n3 has left in the meantime.
    const history::Change first = record(empty_ring, 12, {"+n1", "+n2"});
    CHECK(first.fingerprint_before() == 123);
    CHECK(first.fingerprint() == 12);
    CHECK(first.others.empty());
    CHECK(record(12, 1, {"-n2"}).others == Names{"-n2"});

    // A restart that finds the same ring does not affect the next change.
    (void)record(empty_ring, 1, {"+n1"});
    CHECK(record(1, 14, {"+n4"}).others == Names{"+n4"});
}

}  // namespace
}  // namespace muster::journal
