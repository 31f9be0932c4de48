// A bounded model check of three voters that run the real code. It explores every order of
// deliveries, duplicates, clock steps, timers, write completions, crashes with and without the
// pending write, and restarts. A message that is never delivered counts as lost. States are
// deduplicated by a hash that excludes absolute time.
//
// A clock step is half a lease: L = 2, P = 3, and a restart waits 3. MUSTER_EXPLORE_DEPTH=N sets
// the depth.
//
// The numbered invariants are in docs/internals/election.md.
#include <catch2/catch.hpp>
#include <cstdlib>
#include <deque>
#include <map>
#include <set>
#include <unordered_set>

#include "agent/core/election/election.h"
#include "tests/support/voter_file.h"

namespace muster::election {
namespace {

using namespace std::chrono_literals;

constexpr Duration clock_step = 4ms;
constexpr std::uint32_t lease_ms = 8;

std::string voter_name(std::size_t index) {
    return std::string(1, static_cast<char>('a' + index));
}

struct InFlight {
    std::size_t to = 0;
    Bytes bytes;
    bool operator<(const InFlight& other) const {
        return std::tie(to, bytes) < std::tie(other.to, other.bytes);
    }
};

struct ModelVoter {
    std::optional<Election> election;
    VoterFile file;
    std::optional<Write> write;
};

struct ModelState {
    std::vector<ModelVoter> voters;
    std::set<InFlight> mail;
    std::map<Term, VoterId> leaders;
    Duration now{};
    unsigned crashes = 0;
    unsigned copies = 0;
    unsigned campaigns = 0;
};

struct Limits {
    unsigned depth = 0;
    unsigned crashes = 1;
    unsigned copies = 1;
    unsigned campaigns = 3;
    std::size_t mail = 8;
};

class Explorer {
public:
    explicit Explorer(Limits limits) : limits_(limits) {}

    static ModelState beginning() {
        ModelState scene;
        scene.now = 1h;
        Record record = bootstrap_record(ClusterId{7}, 3, {lease_ms, 0, 0});
        for (std::uint64_t i = 0; i < 3; ++i)
            record.voters.push_back({voter_name(i), VoterId{i + 1}});
        for (const Voter& voter : record.voters)
            scene.voters.emplace_back().file = VoterFile::bootstrapped(record, voter);
        for (std::size_t i = 0; i < 3; ++i)
            restart(scene, i);
        return scene;
    }

    // Searches breadth first. Returns the violation, or an empty string.
    std::string explore(const ModelState& first) {
        std::deque<std::pair<ModelState, unsigned>> open;
        visit(first, 0, open);
        while (!open.empty() && broken_.empty()) {
            const auto [scene, depth] = std::move(open.front());
            open.pop_front();
            if (depth < limits_.depth)
                expand(scene, depth, open);
        }
        return broken_;
    }
    std::size_t states() const { return seen_.size(); }
    std::size_t tenures() const { return tenures_; }

    static TimePoint clock(const ModelState& scene) { return TimePoint{} + scene.now; }

    template <class Input>
    static void give(ModelState& scene, std::size_t who, Input input) {
        Output out;
        input(*scene.voters[who].election, clock(scene), out);
        take(scene, who, out);
    }
    static void end_write(ModelState& scene, std::size_t who) {
        ModelVoter& voter = scene.voters[who];
        const Write write = *std::exchange(voter.write, std::nullopt);
        voter.file.apply(write);
        give(scene, who, [&](Election& election, TimePoint now, Output& out) {
            election.stored(now, write.ticket, out);
        });
    }

private:
    static void restart(ModelState& scene, std::size_t who) {
        ModelVoter& voter = scene.voters[who];
        Config config;
        config.name = voter_name(who);
        config.candidate = true;
        config.timing = {lease_ms, 0, 0};
        voter.election.emplace(config, voter.file.load(config.name), clock(scene), Random(1));
        give(scene, who,
             [](Election& election, TimePoint now, Output& out) { election.start(now, out); });
    }

    static void take(ModelState& scene, std::size_t who, Output& out) {
        for (Outgoing& message : out.messages)
            scene.mail.insert({static_cast<std::size_t>(message.to) - 1, std::move(message.bytes)});
        if (out.write)
            scene.voters[who].write = std::move(out.write);
    }

    static std::uint64_t hash(const ModelState& scene) {
        Digest digest(clock(scene));
        for (std::size_t i = 0; i < scene.voters.size(); ++i) {
            const ModelVoter& voter = scene.voters[i];
            digest.add(std::uint64_t{voter.election.has_value()});
            if (voter.election)
                digest.add(voter.election->digest(clock(scene)));
            else
                digest.add(voter.file.state(voter_name(i)));
        }
        for (const InFlight& letter : scene.mail) {
            digest.add(letter.to);
            digest.add(letter.bytes);
        }
        digest.add(scene.crashes);
        digest.add(scene.copies);
        digest.add(scene.campaigns);
        std::uint64_t value = 0xCBF29CE484222325U;
        for (const char each : digest.bytes())
            value = (value ^ octet(each)) * 0x100000001B3U;
        return value;
    }

    using Open = std::deque<std::pair<ModelState, unsigned>>;

    void visit(ModelState scene, unsigned depth, Open& open) {
        check(scene);
        if (broken_.empty() && seen_.insert(hash(scene)).second)
            open.emplace_back(std::move(scene), depth);
    }

    // Checks I1, I3 and I4, and that a leader commits only in its own term (I2 for a fixed set).
    void check(ModelState& scene) {
        unsigned acting = 0;
        for (const ModelVoter& voter : scene.voters) {
            if (!voter.election)
                continue;
            const Election& election = *voter.election;
            election.check(clock(scene));
            acting += election.is_leader(clock(scene)) ? 1U : 0U;
            if (const Term term = election.lease_term(); term != 0) {
                const auto [leader, first] = scene.leaders.emplace(term, election.state().id);
                tenures_ += first ? 1U : 0U;
                if (leader->second != election.state().id)
                    broken_ = "I1: two leaders of term " + std::to_string(term);
                const Key committed = election.lease()->committed;
                if (committed != Key{} && committed.term != term)
                    broken_ = "I2: a record of an older term was committed by counting";
            }
            const HardState& disk = election.stored_state();
            if (election.state().term < disk.term || election.state().key() < disk.key())
                broken_ = "I3: a voter went back";
        }
        if (acting > 1)
            broken_ = "I4: two act at once";
    }

    void expand(const ModelState& scene, unsigned depth, Open& open) {
        for (const InFlight& letter : scene.mail)
            deliver(scene, letter, depth, open);
        ModelState later = scene;
        later.now += clock_step;
        visit(std::move(later), depth + 1, open);
        for (std::size_t who = 0; who < scene.voters.size(); ++who)
            act(scene, who, depth, open);
    }

    void deliver(const ModelState& scene, const InFlight& letter, unsigned depth, Open& open) {
        if (!scene.voters[letter.to].election)
            return;
        for (const bool copy : {false, true}) {
            if (copy && scene.copies >= limits_.copies)
                continue;
            ModelState next = scene;
            if (copy)
                ++next.copies;
            else
                next.mail.erase(letter);
            give(next, letter.to, [&](Election& election, TimePoint now, Output& out) {
                election.receive(now, Endpoint(), letter.bytes, out);
            });
            if (next.mail.size() <= limits_.mail)
                visit(std::move(next), depth + 1, open);
        }
    }

    void act(const ModelState& scene, std::size_t who, unsigned depth, Open& open) {
        const ModelVoter& voter = scene.voters[who];
        if (!voter.election) {
            ModelState next = scene;
            restart(next, who);
            return visit(std::move(next), depth + 1, open);
        }
        if (voter.election->next_deadline() <= clock(scene)) {
            ModelState next = scene;
            const bool stands = voter.election->lease_term() == 0;
            next.campaigns += stands ? 1U : 0U;
            give(next, who,
                 [](Election& election, TimePoint now, Output& out) { election.tick(now, out); });
            if (next.campaigns <= limits_.campaigns && next.mail.size() <= limits_.mail)
                visit(std::move(next), depth + 1, open);
        }
        if (voter.write) {
            ModelState next = scene;
            end_write(next, who);
            visit(std::move(next), depth + 1, open);
        }
        if (scene.crashes < limits_.crashes)
            crash(scene, who, depth, open);
    }

    void crash(const ModelState& scene, std::size_t who, unsigned depth, Open& open) {
        for (const bool written : {false, true}) {
            if (written && !scene.voters[who].write)
                continue;
            ModelState next = scene;
            ++next.crashes;
            ModelVoter& voter = next.voters[who];
            if (written)
                voter.file.apply(*voter.write);
            voter.write.reset();
            voter.election.reset();
            visit(std::move(next), depth + 1, open);
        }
    }

    Limits limits_;
    std::unordered_set<std::uint64_t> seen_;
    std::size_t tenures_ = 0;
    std::string broken_;
};

unsigned depth_or(unsigned ordinarily) {
    const char* text = std::getenv("MUSTER_EXPLORE_DEPTH");  // NOLINT(concurrency-mt-unsafe)
    return text == nullptr ? ordinarily : static_cast<unsigned>(std::strtoul(text, nullptr, 10));
}

// Returns a state in which voter `who` has been elected.
ModelState led(std::size_t who) {
    ModelState scene = Explorer::beginning();
    Explorer::give(scene, who,
                   [](Election& election, TimePoint now, Output& out) { election.tick(now, out); });
    for (unsigned i = 0; i < 40; ++i) {
        for (std::size_t voter = 0; voter < 3; ++voter)
            if (scene.voters[voter].write)
                Explorer::end_write(scene, voter);
        if (!scene.mail.empty()) {
            const InFlight letter = *scene.mail.begin();
            scene.mail.erase(scene.mail.begin());
            Explorer::give(scene, letter.to, [&](Election& election, TimePoint now, Output& out) {
                election.receive(now, Endpoint(), letter.bytes, out);
            });
        }
    }
    return scene;
}

TEST_CASE("Model check: I1 to I4 hold in every state that three voters reach from startup") {
    Limits limits;
    limits.depth = depth_or(7);
    Explorer explorer(limits);
    CHECK_THAT(explorer.explore(Explorer::beginning()), Catch::Equals(""));
    CHECK(explorer.tenures() > 0);
    WARN(explorer.states() << " states to depth " << limits.depth << ", " << explorer.tenures()
                           << " elections seen");
}

// Returns a state with a late renewal: the requests are in flight halfway through the lease.
ModelState renewing() {
    ModelState scene = led(0);
    scene.now += clock_step;
    Explorer::give(scene, 0,
                   [](Election& election, TimePoint now, Output& out) { election.tick(now, out); });
    return scene;
}

TEST_CASE("Model check: I1 to I4 hold in every state that three voters reach under a leader") {
    const ModelState scene = GENERATE(as<ModelState>(), led(0), renewing());
    REQUIRE(scene.voters[0].election->is_leader(Explorer::clock(scene)));
    Limits limits;
    limits.depth = depth_or(7);
    Explorer explorer(limits);
    CHECK_THAT(explorer.explore(scene), Catch::Equals(""));
    WARN(explorer.states() << " states to depth " << limits.depth << ", " << explorer.tenures()
                           << " elections seen");
}

}  // namespace
}  // namespace muster::election
