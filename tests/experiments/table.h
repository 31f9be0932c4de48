// An experiment's result table, as text or JSON. Each row pools its runs and shows the published
// figures next to them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/experiments/experiment.h"

namespace muster::experiments {

class Table {
public:
    explicit Table(const Experiment& experiment) : experiment_(experiment) {}

    void add(const std::string& row, const Measures& measures);
    std::string text() const;
    std::string json(const Extent& extent) const;

private:
    struct Row {
        std::string name;
        std::uint64_t runs = 0;
        Measures measures;
    };
    std::vector<std::optional<double>> figures(const Row& row) const;

    const Experiment& experiment_;
    std::vector<Row> rows_;
};

}  // namespace muster::experiments
