#include "tests/experiments/table.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <numeric>

namespace muster::experiments {

namespace {

constexpr std::size_t name_width = 24;
constexpr std::size_t column_width = 11;

std::string cell(const std::string& text, std::size_t width) {
    return std::string(width - std::min(width, text.size()), ' ') + text;
}

std::string number(std::optional<double> value) {
    if (!value)
        return "-";
    char text[32];
    const double size = std::abs(*value);
    std::snprintf(text, sizeof text, size >= 1000 ? "%.0f" : size >= 100 ? "%.1f" : "%.3g", *value);
    if (size >= 1 && size < 100)
        std::snprintf(text, sizeof text, "%.2f", *value);
    return text;
}

std::string line(const std::string& name, const std::vector<std::optional<double>>& figures) {
    std::string text = name + std::string(name_width - std::min(name_width, name.size()), ' ');
    for (const std::optional<double>& figure : figures)
        text += cell(number(figure), column_width);
    return text + "\n";
}

nlohmann::ordered_json by_title(const Experiment& experiment,
                                const std::vector<std::optional<double>>& figures) {
    nlohmann::ordered_json object = nlohmann::ordered_json::object();
    for (std::size_t i = 0; i < std::min(figures.size(), experiment.columns.size()); ++i)
        if (figures[i])
            object[std::string(experiment.columns[i].title)] = *figures[i];
    return object;
}

}  // namespace

// Percentiles use the nearest rank, without interpolation.
std::optional<double> figure_of(Figure figure, std::vector<double> values) {
    const double sum = std::accumulate(values.begin(), values.end(), 0.0);
    const auto count = static_cast<double>(values.size());
    if (figure == Figure::Sum)
        return sum;
    if (figure == Figure::Count)
        return count;
    if (values.empty())
        return std::nullopt;
    if (figure == Figure::Mean)
        return sum / count;
    std::ranges::sort(values);
    const double share = figure == Figure::Median ? 0.5
                         : figure == Figure::P99  ? 0.99
                         : figure == Figure::P999 ? 0.999
                                                  : 1.0;
    return values[static_cast<std::size_t>(std::max(1.0, std::ceil(share * count))) - 1];
}

void Table::add(const std::string& row, const Measures& measures) {
    auto found = std::ranges::find(rows_, row, &Row::name);
    if (found == rows_.end())
        found = rows_.insert(rows_.end(), {row, 0, {}});
    ++found->runs;
    for (const auto& [name, values] : measures) {
        std::vector<double>& all = found->measures[name];
        all.append_range(values);
    }
}

std::vector<std::optional<double>> Table::figures(const Row& row) const {
    std::vector<std::optional<double>> figures;
    for (const Column& column : experiment_.columns) {
        const auto found = row.measures.find(column.measure);
        figures.push_back(found == row.measures.end() ? std::nullopt
                                                      : figure_of(column.figure, found->second));
    }
    return figures;
}

std::string Table::text() const {
    std::string text(name_width, ' ');
    for (const Column& column : experiment_.columns)
        text += cell(std::string(column.title), column_width);
    text += "\n";
    for (const Row& row : rows_) {
        text += line(row.name + " (" + std::to_string(row.runs) + ")", figures(row));
        for (const Published& published : experiment_.published)
            if (published.row == row.name)
                text += line("  published", published.figures);
    }
    return text;
}

std::string Table::json(const Extent& extent) const {
    nlohmann::ordered_json rows = nlohmann::ordered_json::array();
    for (const Row& row : rows_) {
        nlohmann::ordered_json object{{"row", row.name},
                                      {"runs", row.runs},
                                      {"measured", by_title(experiment_, figures(row))}};
        for (const Published& published : experiment_.published)
            if (published.row == row.name)
                object["published"] = by_title(experiment_, published.figures);
        rows.push_back(std::move(object));
    }
    return nlohmann::ordered_json{{"experiment", std::string(experiment_.name)},
                                  {"first_seed", extent.first_seed},
                                  {"repeats", extent.repeats},
                                  {"every", extent.every},
                                  {"rows", std::move(rows)}}
               .dump(2) +
           "\n";
}

}  // namespace muster::experiments
