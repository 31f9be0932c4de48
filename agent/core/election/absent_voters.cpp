#include "agent/core/election/absent_voters.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/core/election/short_name.h"
#include "swim/base/lists.h"
#include "swim/base/shell_words.h"
#include "swim/wire/msgpack.h"

namespace muster::election {

namespace {

constexpr char reset_spares[] = "`muster leader reset` on each running spare";

const MemberHint* find_sender(const GossipHints& hints, BytesView from_name) {
    if (const MemberHint* member = hints.find(from_name))
        return member;
    for (const auto& [name, member] : hints.members())
        if (short_name(name) == from_name)
            return &member;
    return nullptr;
}

std::string prune_command(const std::vector<Bytes>& names) {
    return "`muster force-leave --prune " + shell_argument_for(names) + "`";
}

}  // namespace

bool is_abandoned(const HardState& state, const MemberHint& member) {
    return !member.alive && member.tag.cluster != no_cluster &&
           state.forsaken == member.tag.cluster;
}

std::vector<ListedVoter> listed_voters(const HardState& state, const GossipHints& hints) {
    std::vector<ListedVoter> voters;
    for (const auto& [name, member] : hints.members()) {
        if (member.tag.cluster != no_cluster && !member.reaped && !is_abandoned(state, member) &&
            name.size() <= max_name && voters.size() < max_voters) {
            voters.push_back({name, member.tag.cluster});
        }
    }
    return voters;
}

std::string describe_earlier_set(const HardState& state, const GossipHints& hints) {
    std::vector<Bytes> all;
    std::vector<Bytes> down;
    for (const ListedVoter& voter : listed_voters(state, hints)) {
        if (voter.name == state.name)
            continue;
        all.push_back(voter.name);
        if (!hints.find(voter.name)->alive)
            down.push_back(voter.name);
    }
    if (all.empty())
        return {};
    std::string remedy = down.empty() ? "" : prune_command(down);
    if (down.size() < all.size())
        remedy += (down.empty() ? "" : ", and ") + std::string(reset_spares);
    return fmt::format(
        "waiting for the earlier voters or spares that this host lists: {} (start the voters; if "
        "all are lost permanently, run {})",
        join(all), remedy);
}

bool are_all_voters_wiped(const HardState& state, const GossipHints& hints) {
    const auto is_wiped = [&](const Voter& voter) {
        const MemberHint* member = hints.find(voter.name);
        return member != nullptr && member->tag.candidate && member->tag.id != voter.id &&
               member->tag.cluster == no_cluster;
    };
    return state.record && std::ranges::all_of(state.record->voters, is_wiped);
}

void AbsentVoters::on_response(const HardState& state, const GossipHints& hints,
                               BytesView from_name, const std::vector<ListedVoter>& voters) {
    const MemberHint* sender = find_sender(hints, from_name);
    if (sender == nullptr)
        return;
    std::erase_if(listed_by_, [&](const auto& each) {
        return each.second == sender->name || hints.find(each.second) == nullptr;
    });
    for (const ListedVoter& voter : voters)
        if (voter.name != state.name && state.forsaken != voter.cluster)
            listed_by_[voter.name] = sender->name;
}

// A voter that is alive is judged by its own tag. It may have lost its disk, which the member that
// listed it did not know yet.
std::vector<Bytes> AbsentVoters::names(const GossipHints& hints) const {
    std::vector<Bytes> absent;
    for (const auto& [name, lister] : listed_by_) {
        const MemberHint* voter = hints.find(name);
        if ((voter == nullptr || !voter->alive) && hints.find(lister) != nullptr)
            absent.push_back(name);
    }
    return absent;
}

std::string AbsentVoters::describe(const GossipHints& hints) const {
    const std::vector<Bytes> absent = names(hints);
    const MemberHint& lister = *hints.find(listed_by_.at(absent.front()));
    const std::string text = fmt::format(
        "waiting for the earlier voters or spares that {} lists: {} (start them{}, and if no voter "
        "is left, run {}",
        lister.name, join(absent), lister.alive ? "" : " or " + lister.name, reset_spares);
    if (lister.alive) {
        return fmt::format("{}; if they are lost permanently, run {} on {})", text,
                           prune_command(absent), lister.name);
    }
    return fmt::format("{}; if all are lost permanently, run `muster force-leave {}`)", text,
                       shell_argument(lister.name, "--prune"));
}

Bytes AbsentVoters::save() const {
    Bytes saved;
    for (const auto& [name, lister] : listed_by_) {
        swim::write_string(name, saved);
        swim::write_string(lister, saved);
    }
    return saved;
}

void AbsentVoters::restore(BytesView saved) {
    swim::Scratch scratch;
    swim::MsgpackReader reader(saved, scratch);
    BytesView name;
    BytesView lister;
    while (reader.read_string(name) && reader.read_string(lister))
        listed_by_[Bytes(name)] = lister;
}

}  // namespace muster::election
