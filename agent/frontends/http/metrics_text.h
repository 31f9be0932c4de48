// MetricsText builds a document in the Prometheus text exposition format 0.0.4. Performs no I/O.
// The metrics themselves are defined in metrics.cpp and metrics/.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace muster::http {

class MetricsText {
public:
    enum class Type { Gauge, Counter, Histogram };
    using Labels = std::initializer_list<std::pair<std::string_view, std::string_view>>;

    // Starts the family that the following samples belong to. Call once per family. By Prometheus
    // convention, counter names end in `_total` and values use base units (seconds, bytes).
    void family(std::string_view name, Type type, std::string_view help);
    // Appends a sample. For a histogram, `suffix` is `_bucket`, `_sum` or `_count`. Label values
    // may contain any bytes.
    void sample(double value, Labels labels = {}, std::string_view suffix = {});
    void sample(std::string_view value, Labels labels = {}, std::string_view suffix = {});

    const std::string& text() const { return text_; }

private:
    std::string text_;
    std::string name_;
};

}  // namespace muster::http
