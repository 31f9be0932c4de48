// An experiment consists of many simulator runs. Their measurements are pooled in a table, next to
// the published figures.
//
// A run depends only on its seed and its row, so runs can execute in parallel.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace muster::experiments {

// Measurements by name. The lists from all runs of one row are concatenated.
using Measures = std::map<std::string, std::vector<double>, std::less<>>;

struct Run {
    std::string row;
    std::uint64_t seed = 0;
    std::string what;  // human-readable description of the scenario
    std::function<Measures()> play;
};

enum class Figure : std::uint8_t { Sum, Mean, Median, P99, P999, Max, Count };

struct Column {
    std::string_view title;
    std::string_view measure;
    Figure figure = Figure::Mean;
};

// A row of the paper's table, with the same columns. A value is nullopt if the paper omits it.
struct Published {
    std::string_view row;
    std::vector<std::optional<double>> figures;
};

// Selects how much of the parameter grid to run.
struct Extent {
    std::uint64_t first_seed = 1;
    std::uint64_t repeats = 1;           // runs per cell, each with its own seed
    std::uint64_t every = 1;             // run only every Nth cell
    std::optional<std::size_t> members;  // overrides the paper's cluster size
    std::vector<std::string> rows;       // empty: all

    bool wants(std::string_view row) const {
        return rows.empty() || std::ranges::contains(rows, row);
    }
};

struct Experiment {
    std::string_view name;
    std::string_view summary;
    std::vector<Column> columns;
    std::vector<Published> published;
    std::vector<Run> (*runs)(const Extent& extent);
};

// Computes one statistic. Returns nullopt for an empty list, except for the sum and the count.
std::optional<double> figure_of(Figure figure, std::vector<double> values);

}  // namespace muster::experiments
