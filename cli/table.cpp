#include "cli/table.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/platform/format/escape.h"
#include "swim/base/lists.h"

namespace muster::cli {

std::string render_table(const std::vector<Row>& rows) {
    std::vector<std::size_t> widths;
    for (const Row& row : rows) {
        widths.resize(std::max(widths.size(), row.size()));
        for (std::size_t column = 0; column < row.size(); ++column)
            widths[column] = std::max(widths[column], format::display_width(row[column]));
    }
    std::string table;
    for (const Row& row : rows) {
        for (std::size_t column = 0; column < row.size(); ++column) {
            table += row[column];
            if (column + 1 < row.size())
                table.append(widths[column] + 2 - format::display_width(row[column]), ' ');
        }
        table += '\n';
    }
    return table;
}

std::string name_list(std::span<const Bytes> names) {
    return join(names, ", ", format::printable);
}

std::string tag_value_text(BytesView value) {
    if (!value.contains(',') && !value.starts_with('"'))
        return format::printable(value);
    std::string text = "\"";
    for (const char c : value) {
        if (c == '"' || c == '\\')
            text += '\\';
        text += c;
    }
    return format::printable(text) + '"';
}

std::string fixed_ms(Duration time, int decimals) {
    return fmt::format("{:.{}f} ms", std::chrono::duration<double, std::milli>(time).count(),
                       decimals);
}

}  // namespace muster::cli
