// Schedules M5 to M7 are in docs/internals/locks.md.
#include "agent/features/locks/mirror_fetch.h"

#include <algorithm>
#include <utility>

namespace muster::locks {

namespace {

constexpr Duration fetch_timeout = std::chrono::seconds(1);  // without progress

}  // namespace

// The ids are random, so their sum is a good hash.
std::uint64_t hash_of_voters(const election::Record& record) {
    std::uint64_t sum = 0;
    for (const election::Voter& voter : record.voters)
        sum += static_cast<std::uint64_t>(voter.id);
    return sum;
}

std::size_t mirrors_needed(std::size_t voters) {
    return (voters + 1) / 2;
}

// A mark that a leader (M6) or a change of the voters (M5) has only passed on is void.
std::optional<Epoch> inherited_epoch(const election::Record& record,
                                     election::Term inherited_term) {
    const std::optional<Mark> mark = read_extension(record).extension.mark;
    if (!mark || mark->term != inherited_term || mark->voters != hash_of_voters(record))
        return std::nullopt;
    return Epoch{record.cluster, mark->term, mark->epoch};
}

MirrorFetch::MirrorFetch(TimePoint now, const election::Record& record, Epoch epoch,
                         election::VoterId self, const TableSnapshot& own,
                         std::vector<Outgoing>& out)
    : epoch_(epoch), term_(record.key.term), out_(out), give_up_at_(now + fetch_timeout) {
    for (const election::Voter& voter : record.voters)
        sources_.push_back(voter.id == self ? Source{voter, own} : Source{voter, {}, now});
}

void MirrorFetch::on_report(TimePoint now, std::uint64_t seq, MirrorReport report) {
    const auto source = std::ranges::find_if(
        sources_, [&report](const Source& each) { return each.voter.id == report.voter; });
    if (seq != term_ || report.page.epoch != epoch_ || source == sources_.end())
        return;
    if (source->mirror.add(std::move(report.page))) {
        source->request_at = now;
        give_up_at_ = now + fetch_timeout;
    }
}

// A voter without a mirror does not count, because it may have lost one in a restart (M7).
std::optional<FinalTable> MirrorFetch::table() const {
    const TableSnapshot* highest = nullptr;
    for (const Source& each : sources_) {
        if (each.mirror.complete() &&
            (highest == nullptr || each.mirror.number() > highest->number())) {
            highest = &each.mirror;
        }
    }
    if (highest == nullptr)
        return std::nullopt;
    const auto included = std::ranges::count_if(sources_, [highest](const Source& each) {
        return each.mirror.number() != 0 && each.mirror.number() <= highest->number();
    });
    if (static_cast<std::size_t>(included) < mirrors_needed(sources_.size()))
        return std::nullopt;
    return highest->table();
}

bool MirrorFetch::tick(TimePoint now) {
    for (Source& source : sources_) {
        if (source.mirror.complete())
            source.request_at = never;
        if (now >= source.request_at) {
            source.request_at = now + mirror_retry_interval;
            out_.push_back(
                {{source.voter.name}, term_, MirrorRequest{epoch_, source.mirror.first_missing()}});
        }
    }
    return now < give_up_at_;
}

TimePoint MirrorFetch::next_deadline() const {
    TimePoint next = give_up_at_;
    for (const Source& source : sources_)
        next = std::min(next, source.request_at);
    return next;
}

}  // namespace muster::locks
