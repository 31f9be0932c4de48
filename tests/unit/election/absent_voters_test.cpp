// New candidates, and the voters that the members list (docs/internals/election.md, F31).
#include "agent/core/election/absent_voters.h"

#include "agent/core/election/field_codec.h"
#include "agent/core/election/short_name.h"
#include "tests/unit/election/test_cluster.h"

using namespace muster;
using namespace muster::election;
using namespace muster::election::test;

namespace {

constexpr ClusterId earlier_cluster{9};

MemberHint failed_voter(const std::string& name) {
    MemberHint voter = seen_of(name, CandidateTag{true, VoterId{7}, earlier_cluster, 1, 100});
    voter.alive = false;
    return voter;
}

// A new candidate that knows the members "a" and "b".
struct NewCandidate {
    NewCandidate() {
        state.name = "new";
        hints.update(seen_of("a", {}));
        hints.update(seen_of("b", {}));
    }

    void hears(const std::string& member, const std::vector<Bytes>& names) {
        std::vector<ListedVoter> voters;
        voters.reserve(names.size());
        for (const Bytes& name : names)
            voters.push_back({name, earlier_cluster});
        absent.on_response(state, hints, short_name(member), voters);
    }
    bool awaits(const std::vector<Bytes>& names) const { return absent.names(hints) == names; }

    HardState state;
    GossipHints hints;
    AbsentVoters absent;
};

}  // namespace

TEST_CASE("AbsentVoters: only the last member that listed a voter can end the wait for it") {
    NewCandidate candidate;
    candidate.hears("a", {"v1", "v2"});
    candidate.hears("b", {"v2"});
    CHECK(candidate.awaits({"v1", "v2"}));
    candidate.hears("b", {});
    CHECK(candidate.awaits({"v1"}));
    CHECK_THAT(candidate.absent.describe(candidate.hints),
               Catch::Contains("`muster force-leave --prune v1` on a"));
    candidate.hears("a", {});
    CHECK(candidate.awaits({}));
}

TEST_CASE("AbsentVoters: the wait outlasts the failure of the member, but not its removal") {
    const auto name = GENERATE(std::string("a"), std::string(2 * max_name, 'a'));
    NewCandidate candidate;
    MemberHint member = seen_of(name, {});
    candidate.hints.update(member);
    candidate.hears(name, {"v1"});
    member.alive = false;
    candidate.hints.update(member);
    CHECK(candidate.awaits({"v1"}));
    CHECK_THAT(candidate.absent.describe(candidate.hints),
               Catch::Contains("`muster force-leave " + name + " --prune`"));
    candidate.hints.remove(name);
    CHECK(candidate.awaits({}));
}

TEST_CASE("AbsentVoters: saved voters are restored, up to any damage") {
    NewCandidate before;
    CHECK(before.absent.save().empty());
    before.hears("a", {"v1"});
    before.hears("b", {"v2"});
    const Bytes saved = before.absent.save();
    NewCandidate after;
    after.absent.restore(BytesView(saved).substr(0, saved.size() - 1));
    CHECK(after.awaits({"v1"}));
    after.absent.restore(saved);
    CHECK(after.awaits({"v1", "v2"}));
    after.hears("b", {});
    CHECK(after.awaits({"v1"}));
}

TEST_CASE("AbsentVoters: a wiped voter waits neither for itself nor for others that are back") {
    NewCandidate candidate;
    candidate.hears("a", {"b", "new", "v1"});
    CHECK(candidate.awaits({"v1"}));
}

TEST_CASE("AbsentVoters: a reset abandons the voters of one cluster only") {
    NewCandidate candidate;
    candidate.state.forsaken = earlier_cluster;
    candidate.absent.on_response(candidate.state, candidate.hints, "a",
                                 {{"v1", earlier_cluster}, {"w1", ClusterId{10}}});
    CHECK(candidate.awaits({"w1"}));
    candidate.hints.update(failed_voter("v1"));
    CHECK(listed_voters(candidate.state, candidate.hints).empty());
}

TEST_CASE("listed_voters: the largest response fits in a datagram") {
    GossipHints hints;
    hints.update(failed_voter(std::string(max_text + 1, 'A')));
    for (char letter = 'a'; letter <= 'z'; ++letter) {
        MemberHint voter = failed_voter(std::string(max_name, letter));
        voter.tag.cluster = ClusterId{UINT64_MAX};
        hints.update(voter);
    }
    const Header header{ClusterId{UINT64_MAX}, VoterId{UINT64_MAX}, std::string(max_name, 'n'),
                        VoterId{UINT64_MAX}, UINT64_MAX};
    const LastTermResponse response{{header.cluster, header.term}, listed_voters({}, hints)};
    const Result<Message> decoded = decode_message(encode(Message{header, response}));
    REQUIRE(decoded);
    const auto& voters = std::get<LastTermResponse>(decoded->body).voters;
    REQUIRE(voters.size() == max_voters);
    CHECK(voters.front().name == std::string(max_name, 'a'));
    CHECK(voters.front().cluster == header.cluster);
}
