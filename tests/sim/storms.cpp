// storms --seeds A..B [--locks | --availability] [--jobs N] [--hashes] [--text FILE]
//
// Runs and checks the storms of many seeds. Each job is a process, so a seed that trips an
// assertion inside a node is reported like any other failure.
//
// Prints its progress. For the first seed that fails, prints the violations and the replay command,
// and exits with status 1. It does not shrink failures, because a storm takes milliseconds.
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cinttypes>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/availability/storm.h"
#include "tests/sim/locks/storm.h"
#include "tests/sim/storm_run.h"

namespace {

using muster::sim::lock_count_names;
using muster::sim::StormReport;

constexpr const char* usage =
    "usage: storms --seeds A..B [--locks | --availability] [--jobs N] [--hashes] [--text FILE]\n"
    "  --seeds A..B   from A to B, both included; or one seed\n"
    "  --locks        test locks and jobs instead of membership\n"
    "  --availability test that ordinary events exclude no healthy member\n"
    "  --jobs N       processes at a time (1)\n"
    "  --hashes       print seed and transcript's hash of each, in this process\n"
    "  --text FILE    the same, and write the last one's transcript there\n";

struct StormArgs {
    std::uint64_t first = 0, last = 0;
    unsigned jobs = 1;
    bool hashes = false;
    bool locks = false;
    bool availability = false;
    const char* text = nullptr;

    StormReport run(std::uint64_t seed, std::string* transcript = nullptr) const {
        if (availability)
            return muster::sim::run_availability_storm(seed, transcript);
        return locks ? muster::sim::run_lock_storm(seed, transcript)
                     : muster::sim::run_storm(seed, transcript);
    }
};

bool read_number(std::string_view text, std::uint64_t& number) {
    number = 0;
    for (const char c : text) {
        if (c < '0' || c > '9' || number > UINT64_MAX / 10 - 1)
            return false;
        number = number * 10 + static_cast<std::uint64_t>(c - '0');
    }
    return !text.empty();
}

std::optional<StormArgs> read_arguments(int argc, char** argv) {
    StormArgs wanted;
    bool seeds = false;
    for (int i = 1; i < argc; ++i) {
        const std::string_view word = argv[i];
        const char* const value = i + 1 < argc ? argv[i + 1] : nullptr;
        if (word == "--hashes") {
            wanted.hashes = true;
            continue;
        }
        if (word == "--locks" || word == "--availability") {
            wanted.locks = word == "--locks";
            wanted.availability = !wanted.locks;
            continue;
        }
        if (value == nullptr)
            return std::nullopt;
        ++i;
        if (word == "--seeds") {
            const std::string_view range = value;
            const std::size_t dots = std::min(range.find(".."), range.size());
            const std::string_view last =
                dots < range.size() ? range.substr(dots + 2) : range.substr(0, dots);
            seeds = read_number(range.substr(0, dots), wanted.first) &&
                    read_number(last, wanted.last) && wanted.first <= wanted.last &&
                    wanted.last < UINT64_MAX / 2;
        } else if (word == "--jobs") {
            std::uint64_t jobs = 0;
            if (!read_number(value, jobs) || jobs == 0 || jobs > 64)
                return std::nullopt;
            wanted.jobs = static_cast<unsigned>(jobs);
        } else if (word == "--text") {
            wanted.text = value;
        } else {
            return std::nullopt;
        }
    }
    return seeds ? std::optional(wanted) : std::nullopt;
}

// A job's progress, in shared memory.
struct Job {
    std::atomic<std::uint64_t> seed = 0;  // the seed in progress
    std::atomic<std::uint64_t> done = 0;
    std::atomic<std::uint64_t> steps = 0;
    std::atomic<double> agreement = 0;  // the longest, in seconds
    std::array<std::atomic<std::uint64_t>, lock_count_names.size()> lock_counts{};
};

// Returns `count` new objects that forked processes share with their parent.
template <typename T>
T* new_shared(std::size_t count) {
    void* const memory =
        mmap(nullptr, sizeof(T) * count, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) {
        std::perror("storms: cannot allocate shared memory");
        _exit(2);
    }
    T* const objects = static_cast<T*>(memory);
    std::uninitialized_value_construct_n(objects, count);
    return objects;
}

constexpr unsigned timeout_seconds = 300;  // per seed, to catch a hang
constexpr auto progress_every = std::chrono::seconds(10);

class Jobs {
public:
    Jobs(const StormArgs& wanted, const char* program)
        : wanted_(wanted),
          program_(program),
          begin_(std::chrono::steady_clock::now()),
          jobs_(new_shared<Job>(wanted.jobs)),
          seeds_taken_(*new_shared<std::atomic<std::uint64_t>>(1)) {}

    // Returns whether every seed passed. On the first failure, prints the reason and stops the
    // other jobs.
    bool run() {
        for (unsigned i = 0; i < wanted_.jobs; ++i) {
            const pid_t process = fork();
            if (process == 0)
                work(i);
            if (process < 0) {
                std::perror("storms: cannot start a job");
                _exit(2);
            }
            processes_.push_back(process);
        }
        bool passed = true;
        int status = 0;
        for (pid_t ended = wait(&status); ended > 0; ended = wait(&status)) {
            const auto position = std::ranges::find(processes_, ended);
            const auto number = static_cast<std::size_t>(position - processes_.begin());
            *position = 0;
            if (status != 0 && passed) {
                passed = false;
                explain(number, status);
                for (const pid_t other : processes_)
                    if (other != 0)
                        kill(other, SIGKILL);
            }
        }
        tell();
        return passed && (!wanted_.locks || report_lock_counts());
    }

private:
    // Returns the lowest seed that no job has taken. With a fixed share of the seeds, one job could
    // get all the large clusters, because a seed's last digit chooses the size.
    std::uint64_t take_seed() { return wanted_.first + seeds_taken_++; }

    // Runs in a child process.
    [[noreturn]] void work(unsigned number) {
        Job& job = jobs_[number];
        auto next_line = begin_ + progress_every;
        for (std::uint64_t seed = take_seed(); seed <= wanted_.last; seed = take_seed()) {
            job.seed = seed;
            alarm(timeout_seconds);
            const StormReport report = wanted_.run(seed);
            if (!report.broken.empty()) {
                complain(report);
                _exit(1);
            }
            ++job.done;
            job.steps += report.steps;
            for (std::size_t i = 0; i < lock_count_names.size(); ++i)
                job.lock_counts[i] += report.lock_counts[i];
            job.agreement = std::max(job.agreement.load(),
                                     std::chrono::duration<double>(report.agreement).count());
            if (number == 0 && std::chrono::steady_clock::now() > next_line) {
                tell();
                next_line += progress_every;
            }
        }
        _exit(0);
    }

    static void complain(const StormReport& report) {
        std::string text = "seed " + std::to_string(report.seed) + ":\n";
        for (const std::string& sentence : report.broken)
            text += "  " + sentence + "\n";
        std::fputs(text.c_str(), stdout);
        std::fflush(stdout);
    }

    void explain(std::size_t number, int status) const {
        const std::uint64_t seed = jobs_[number].seed;
        if (WIFSIGNALED(status)) {
            const int signal = WTERMSIG(status);
            const char* const name = sigabbrev_np(signal);
            std::printf("seed %" PRIu64 ":\n  its process died of SIG%s%s\n", seed,
                        name != nullptr ? name : "?",
                        signal == SIGALRM ? ": it did not end in time" : "");
        }
        std::printf("to replay: %s%s --seeds %" PRIu64 " --text storm.txt\n", program_,
                    wanted_.locks          ? " --locks"
                    : wanted_.availability ? " --availability"
                                           : "",
                    seed);
    }

    // Prints the totals. Returns false if hundreds of seeds never did one of these things, because
    // the storms then prove nothing about it.
    bool report_lock_counts() const {
        bool complete = true;
        for (std::size_t i = 0; i < lock_count_names.size(); ++i) {
            std::uint64_t total = 0;
            for (unsigned job = 0; job < wanted_.jobs; ++job)
                total += jobs_[job].lock_counts[i];
            const bool missing = total == 0 && wanted_.last - wanted_.first >= 199;
            std::printf("  %s: %" PRIu64 "%s\n", lock_count_names[i], total,
                        missing ? " (expected some)" : "");
            complete = complete && !missing;
        }
        return complete;
    }

    void tell() const {
        const std::uint64_t wanted = wanted_.last - wanted_.first + 1;
        std::uint64_t done = 0;
        std::uint64_t steps = 0;
        double agreement = 0;
        for (unsigned i = 0; i < wanted_.jobs; ++i) {
            done += jobs_[i].done;
            steps += jobs_[i].steps;
            agreement = std::max(agreement, jobs_[i].agreement.load());
        }
        const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin_;
        std::printf("%" PRIu64 " of %" PRIu64 " seeds in %.1f s, %.1f a second; %" PRIu64
                    " inputs checked; longest until %s: %.1f s\n",
                    done, wanted, took.count(), static_cast<double>(done) / took.count(), steps,
                    wanted_.locks ? "every lock was granted" : "all agreed", agreement);
        std::fflush(stdout);
    }

    const StormArgs& wanted_;
    const char* program_;
    std::chrono::steady_clock::time_point begin_;
    Job* jobs_;
    std::atomic<std::uint64_t>& seeds_taken_;
    std::vector<pid_t> processes_;  // 0 if the process has exited
};

// Runs the seeds sequentially in this process, for transcripts and debugging.
int run_here(const StormArgs& wanted) {
    int status = 0;
    for (std::uint64_t seed = wanted.first; seed <= wanted.last; ++seed) {
        std::string text;
        const StormReport report = wanted.run(seed, wanted.text != nullptr ? &text : nullptr);
        std::printf("%" PRIu64 " %016" PRIx64 "\n", seed, report.hash);
        for (const std::string& sentence : report.broken) {
            std::printf("  %s\n", sentence.c_str());
            status = 1;
        }
        if (wanted.text != nullptr && !(std::ofstream(wanted.text) << text)) {
            std::fprintf(stderr, "storms: cannot write %s\n", wanted.text);
            return 2;
        }
    }
    return status;
}

}  // namespace

int main(int argc, char** argv) {
    const std::optional<StormArgs> wanted = read_arguments(argc, argv);
    if (!wanted) {
        std::fputs(usage, stderr);
        return 2;
    }
    if (wanted->hashes || wanted->text != nullptr)
        return run_here(*wanted);
    return Jobs(*wanted, argv[0]).run() ? 0 : 1;
}
