// RunStats measures a run: how quickly absent members are detected, how many healthy members are
// reported as gone, and how much each member sends. It only observes the world. The scenario must
// notify it of each fault.
//
// A report is an observer's change of a subject's status from alive or leaving to failed or left.
// Each report falls into one class:
// - Detection: the subject is absent for the observer (killed, leaving, or across a partition).
//   Only an observer's first report in each absence counts.
// - Impaired: the subject is alive, but so slow that either status is acceptable.
// - Late: the subject was absent and returned at most `grace` ago.
// - False positive: any other report.
#pragma once

#include <cstdint>
#include <vector>

#include "agent/sim/world.h"

namespace muster::sim {

// Summary statistics of a set of durations.
struct Distribution {
    std::size_t count = 0;
    Duration first{}, median{}, p99{}, last{};
};
Distribution distribution_of(std::vector<Duration> durations);

// A per-second rate: the mean over the members while they were present, and the highest of any
// member.
struct Rate {
    double mean = 0, max = 0;
};

struct TrafficRates {
    Rate packets;       // datagrams
    Rate bytes;         // datagram bytes, excluding IP and UDP headers
    Rate stream_bytes;  // stream bytes in both directions, counted at the sender
};

class RunStats {
public:
    // REQUIRES: all hosts have been added, and `world` does not run after this object is destroyed.
    RunStats(World& world, Duration grace);
    RunStats(const RunStats&) = delete;
    RunStats& operator=(const RunStats&) = delete;

    // Resets the measurement.
    void begin();

    // Records that `subject` is absent for all observers from now on.
    void record_absence(HostId subject);
    void record_return(HostId subject);
    // Records that each side is absent for the other. REQUIRES: there is no partition yet.
    void record_partition(const Hosts& a, const Hosts& b);
    void record_heal();
    void set_impaired(HostId subject, bool is_impaired);

    Distribution detections() const { return distribution_of(detections_); }
    // Returns the time from the start of each absence to its first report by any member.
    Distribution first_detections() const;
    // Returns the number of pairs of a running observer and an absent subject in which the observer
    // has not reported the absence, or had not when the absence ended.
    std::uint64_t unreported() const;
    std::uint64_t false_positives() const { return false_positives_; }
    std::uint64_t late() const { return late_; }
    std::uint64_t impaired_reports() const { return impaired_reports_; }
    TrafficRates traffic() const;

private:
    struct Subject {
        std::uint32_t absence = 0;  // ID of the current absence; 0 if the member is present
        TimePoint since;
        TimePoint returned_at;
        Duration total_absence{};  // completed absences since begin()
        bool has_returned = false;
        bool impaired = false;
        std::uint8_t side = 0;  // side of the partition; 0 if it can reach both
    };

    void on_effects(HostId observer, const Effects& effects);
    void classify(HostId observer, HostId subject);
    Duration absence_time(HostId subject) const;
    bool partitioned(HostId observer, HostId subject) const;
    bool is_absent_for(HostId observer, HostId subject) const;
    std::uint64_t unreported(HostId subject) const;
    void detected(HostId observer, HostId subject, std::uint32_t absence, TimePoint since);

    World& world_;
    Duration grace_;
    std::map<Bytes, HostId, std::less<>> ids_;
    std::vector<Subject> subjects_;
    std::uint32_t last_absence_ = 0;
    std::uint32_t partition_ = 0;  // the partition's absence ID; 0 if there is no partition
    TimePoint partitioned_since_;
    std::vector<std::uint32_t> reported_;  // last reported absence ID, by observer and subject
    std::map<std::pair<std::uint32_t, HostId>, Duration> first_;  // by absence ID and subject
    std::vector<Duration> detections_;
    std::uint64_t false_positives_ = 0, late_ = 0, impaired_reports_ = 0, missed_ = 0;
    TimePoint begin_;
    std::vector<TrafficCounters> traffic_at_begin_;
};

}  // namespace muster::sim
