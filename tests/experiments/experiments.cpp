// experiments NAME [--repeats N] [--every N] [--seed S] [--row NAME]... [--jobs N] [--json FILE]:
// reproduces published experiments in the simulator (README.md).
//
// Prints its progress, then a table. A run's result does not depend on concurrent runs.
#include <sys/resource.h>

#include <atomic>
#include <charconv>
#include <chrono>
#include <cinttypes>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <mutex>
#include <thread>

#include "tests/experiments/classic.h"
#include "tests/experiments/lifeguard.h"
#include "tests/experiments/lossy.h"
#include "tests/experiments/outages.h"
#include "tests/experiments/overload.h"
#include "tests/experiments/partitions.h"
#include "tests/experiments/rapid.h"
#include "tests/experiments/scale.h"
#include "tests/experiments/stragglers.h"
#include "tests/experiments/table.h"

namespace muster::experiments {

namespace {

constexpr auto progress_every = std::chrono::seconds(10);

const std::vector<Experiment>& all() {
    static const std::vector<Experiment> experiments{
        {"threshold",
         "Lifeguard, Table V: some of 128 members fall silent once; seconds until others report it",
         {{"1st med", "first", Figure::Median},
          {"1st 99", "first", Figure::P99},
          {"1st 99.9", "first", Figure::P999},
          {"full med", "full", Figure::Median},
          {"full 99", "full", Figure::P99},
          {"full 99.9", "full", Figure::P999},
          {"samples", "first", Figure::Count}},
         {{"SWIM", {12.44, 16.96, 19.40, 12.90, 16.93, 20.17}},
          {"LHA-Probe", {12.42, 17.75, 20.10, 12.90, 17.98, 20.56}},
          {"LHA-Suspicion", {12.42, 17.47, 25.41, 12.89, 17.33, 23.80}},
          {"Buddy", {12.45, 17.12, 19.16, 12.92, 17.18, 19.81}},
          {"Lifeguard", {12.45, 17.90, 21.20, 12.91, 18.05, 21.68}}},
         threshold_runs},
        {"interval",
         "Lifeguard, Tables IV and VI: some of 128 members fall silent again and again; means of a "
         "run",
         {{"FP", "fp", Figure::Mean},
          {"FP-", "fp-", Figure::Mean},
          {"believed", "believed", Figure::Mean},
          {"messages", "messages", Figure::Mean},
          {"bytes", "bytes", Figure::Mean},
          {"seconds", "seconds", Figure::Mean}},
         {{"SWIM", {78.47, 0.307, {}, 100771, 37071000}},
          {"LHA-Probe", {53.14, 0.101, {}, 99219, 33376000}},
          {"LHA-Suspicion", {2.355, 0.0206, {}, 112168, 39490000}},
          {"Buddy", {73.83, 0.137, {}, 100842, 36700000}},
          {"Lifeguard", {1.202, 0.00579, {}, 111443, 36320000}}},
         interval_runs},
        {"swim2002",
         "SWIM, figures 2 to 4: messages of a member in a period, periods until a dead one is "
         "suspected, members left of 17 with 10 % loss",
         {{"messages", "messages", Figure::Mean},
          {"detection", "detection", Figure::Mean},
          {"longest", "detection", Figure::Max},
          {"group", "group", Figure::Mean},
          {"joins", "group", Figure::Count}},
         {{"SWIM", {2.0, 1.582, {}, 12}}, {"muster", {2.0, 1.582, {}, 12}}},
         classic_runs},
        {"rapid",
         "Rapid, figures 8 to 10: what healthy members report while one in a hundred is half "
         "broken",
         {{"removals", "removals", Figure::Mean},
          {"most", "removals", Figure::Max},
          {"% out", "out", Figure::Mean},
          {"views", "views", Figure::Max},
          {"healthy", "healthy", Figure::Sum}},
         {},
         rapid_runs},
        {"lossy",
         "Healthy members, five of them, in a network that loses packets: means of ten minutes",
         {{"failed", "failed", Figure::Mean},
          {"believed", "believed", Figure::Mean},
          {"suspected", "suspected", Figure::Mean},
          {"packets", "packets", Figure::Mean},
          {"runs", "failed", Figure::Count}},
         {},
         lossy_runs},
        {"stragglers",
         "Ten user events a second among 50 members: seconds until the last member has an event, "
         "and UDP bytes per event and member",
         {{"median", "delay", Figure::Median},
          {"99", "delay", Figure::P99},
          {"longest", "delay", Figure::Max},
          {"over 1 s", "over 1 s", Figure::Sum},
          {"over 5 s", "over 5 s", Figure::Sum},
          {"events", "delay", Figure::Count},
          {"bytes", "bytes", Figure::Mean}},
         {},
         straggler_runs},
        {"scale",
         "A thousand members: seconds until all agree after a start of all at once, two minutes of "
         "churn, the death and the return of a quarter, a restart of all; and until an event has "
         "come to so many of a hundred",
         {{"start", "boot", Figure::Median},
          {"event 50", "half", Figure::Median},
          {"99", "99", Figure::Median},
          {"99.99", "99.99", Figure::Median},
          {"churn", "churn", Figure::Median},
          {"deaths", "quarter", Figure::Median},
          {"return", "back", Figure::Median},
          {"restart", "restart", Figure::Median},
          {"wrong", "wrong", Figure::Sum}},
         {},
         scale_runs},
        {"bootstrap",
         "The beginning of scale by itself, in a third of its time",
         {{"start", "boot", Figure::Median},
          {"event 50", "half", Figure::Median},
          {"99", "99", Figure::Median},
          {"99.99", "99.99", Figure::Median},
          {"wrong", "wrong", Figure::Sum}},
         {},
         bootstrap_runs},
        {"checks",
         "The health checks of 1,000 members fail at once: seconds until 99 % and all of the "
         "changes "
         "have arrived, and healthy members reported as failed",
         {{"99", "99", Figure::Median},
          {"all", "all", Figure::Median},
          {"wrong", "wrong", Figure::Sum}},
         {},
         checks_runs},
        {"outages",
         "Members with services go through a rolling restart, two partitions and the loss of a "
         "third: seconds until all agree, false failures, and the peak KiB/s of any agent",
         {{"restart", "restart", Figure::Median},
          {"KiB/s", "restart peak", Figure::Max},
          {"rack", "rack", Figure::Median},
          {"KiB/s", "rack peak", Figure::Max},
          {"zone", "zone", Figure::Median},
          {"KiB/s", "zone peak", Figure::Max},
          {"loss", "loss", Figure::Median},
          {"KiB/s", "loss peak", Figure::Max},
          {"wrong", "wrong", Figure::Sum},
          {"late", "late", Figure::Sum}},
         {},
         outage_runs},
        {"minorities",
         "A few members lose all others: seconds until they have reported them and until all agree "
         "after the repair, suspicions within the majority, and false failures",
         {{"reported", "reported", Figure::Median},
          {"worst", "reported", Figure::Max},
          {"healed", "healed", Figure::Median},
          {"worst", "healed", Figure::Max},
          {"suspicions", "suspicions", Figure::Mean},
          {"wrong", "wrong", Figure::Sum}},
         {},
         partition_runs},
        {"congestion",
         "Members share a slow link, and a third pauses for 10 s: seconds until the cluster is "
         "calm "
         "(at most 300), false failures per run, and the peak datagrams/s per member",
         {{"calm", "calm", Figure::Median},
          {"worst", "calm", Figure::Max},
          {"wrong", "wrong", Figure::Mean},
          {"peak", "peak", Figure::Median}},
         {},
         congestion_runs},
        {"bursts",
         "Datagrams at one of 40 members that pauses, push/pulls for one restart, and the most "
         "push/pulls within 3 s after 30 members have joined at once",
         {{"pause", "pause", Figure::Median},
          {"worst", "pause", Figure::Max},
          {"restart", "restart", Figure::Max},
          {"in 3 s", "window", Figure::Median}},
         {},
         burst_runs},
    };
    return experiments;
}

struct Wanted {
    const Experiment* experiment = nullptr;
    Extent extent;
    unsigned jobs = 1;
    const char* json = nullptr;
};

template <class Number>
bool read(const char* text, Number& number) {
    const char* const end = text + std::strlen(text);
    const auto [rest, error] = std::from_chars(text, end, number);
    return error == std::errc{} && rest == end && number > 0;
}

std::optional<Wanted> read_arguments(int argc, char** argv) {
    Wanted wanted;
    for (const Experiment& experiment : all())
        if (argc > 1 && experiment.name == argv[1])
            wanted.experiment = &experiment;
    if (wanted.experiment == nullptr || argc % 2 != 0)
        return std::nullopt;
    for (int i = 2; i < argc; i += 2) {
        const std::string_view word = argv[i];
        const char* const value = argv[i + 1];
        const bool known = word == "--repeats"   ? read(value, wanted.extent.repeats)
                           : word == "--every"   ? read(value, wanted.extent.every)
                           : word == "--members" ? read(value, wanted.extent.members.emplace())
                           : word == "--seed"    ? read(value, wanted.extent.first_seed)
                           : word == "--jobs"    ? read(value, wanted.jobs)
                                                 : word == "--row" || word == "--json";
        if (!known)
            return std::nullopt;
        if (word == "--row")
            wanted.extent.rows.emplace_back(value);
        else if (word == "--json")
            wanted.json = value;
    }
    return wanted;
}

void print_usage() {
    std::fputs(
        "usage: experiments NAME [--repeats N] [--seed S] [--row NAME]... [--jobs N] [--json "
        "FILE]\n"
        "  --repeats N  runs of each cell of the grid (1)\n"
        "  --every N    only each N-th cell\n"
        "  --members N  another size of the cluster (rapid, lossy, scale, bootstrap, checks)\n"
        "  --seed S     of the first run (1)\n"
        "  --row NAME   only this row of the table\n"
        "  --jobs N     runs at a time (1)\n"
        "  --json FILE  write the figures there too\n",
        stderr);
    for (const Experiment& experiment : all()) {
        std::fprintf(stderr, "%.*s: %.*s\n", static_cast<int>(experiment.name.size()),
                     experiment.name.data(), static_cast<int>(experiment.summary.size()),
                     experiment.summary.data());
    }
}

// Executes the runs, `jobs` at a time. Results are added in input order, so the table does not
// depend on which run finishes first.
Table measure(const Wanted& wanted, const std::vector<Run>& runs) {
    std::vector<Measures> results(runs.size());
    std::atomic<std::size_t> next = 0;
    std::atomic<std::size_t> done = 0;
    std::mutex printing;
    const auto begin = std::chrono::steady_clock::now();
    auto next_line = begin + progress_every;
    const auto work = [&] {
        for (std::size_t i = next++; i < runs.size(); i = next++) {
            results[i] = runs[i].play();
            ++done;
            const std::lock_guard lock(printing);
            const auto now = std::chrono::steady_clock::now();
            if (now > next_line) {
                next_line = now + progress_every;
                std::printf("%zu of %zu runs in %.0f s; the last: %s, seed %" PRIu64 ", %s\n",
                            done.load(), runs.size(),
                            std::chrono::duration<double>(now - begin).count(), runs[i].row.c_str(),
                            runs[i].seed, runs[i].what.c_str());
                std::fflush(stdout);
            }
        }
    };
    std::vector<std::jthread> threads;
    for (unsigned job = 0; job < wanted.jobs; ++job)
        threads.emplace_back(work);
    threads.clear();
    Table table(*wanted.experiment);
    for (std::size_t i = 0; i < runs.size(); ++i)
        table.add(runs[i].row, results[i]);
    rusage used{};
    getrusage(RUSAGE_SELF, &used);
    std::printf("%zu runs in %.0f s, at most %.1f GiB, first seed %" PRIu64 "\n\n", runs.size(),
                std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count(),
                static_cast<double>(used.ru_maxrss) / (1 << 20), wanted.extent.first_seed);
    return table;
}

}  // namespace

}  // namespace muster::experiments

int main(int argc, char** argv) {
    using namespace muster::experiments;
    const std::optional<Wanted> wanted = read_arguments(argc, argv);
    if (!wanted) {
        print_usage();
        return 2;
    }
    const std::vector<Run> runs = wanted->experiment->runs(wanted->extent);
    if (runs.empty()) {
        std::fputs("experiments: the table has no such row\n", stderr);
        return 2;
    }
    const Table table = measure(*wanted, runs);
    std::fputs(table.text().c_str(), stdout);
    if (wanted->json != nullptr &&
        !(std::ofstream(wanted->json) << table.json(wanted->extent) << std::flush)) {
        std::fprintf(stderr, "experiments: cannot write %s\n", wanted->json);
        return 2;
    }
    return 0;
}
