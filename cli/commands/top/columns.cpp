#include "cli/commands/top/columns.h"

#include <algorithm>

namespace muster::cli {

ColumnWidths fit_columns(const ColumnWidths& needed, TableColumn sorted, std::size_t available) {
    constexpr std::size_t narrowest = 8;
    constexpr std::size_t short_name = 16;
    constexpr std::size_t long_name = 40;  // longer names do not displace other columns
    constexpr std::size_t short_tags = 12;

    ColumnWidths widths{};
    widths[NameColumn] = std::min(needed[NameColumn], narrowest);
    widths[StatusColumn] = std::min(needed[StatusColumn], narrowest);
    widths[AddressColumn] = needed[AddressColumn];
    std::size_t room =
        available - std::min(available, widths[NameColumn] + column_gap + widths[StatusColumn] +
                                            column_gap + widths[AddressColumn]);

    // Shows a column unless it is shown already. Returns false if it does not fit.
    const auto show = [&](TableColumn column) {
        if (widths[column] != 0)
            return true;
        const std::size_t width =
            column == TagsColumn ? std::min(needed[column], short_tags) : needed[column];
        if (room < column_gap + width)
            return false;
        widths[column] = width;
        room -= column_gap + width;
        return true;
    };
    const auto widen = [&](TableColumn column, std::size_t limit) {
        const std::size_t width = std::min({needed[column], limit, widths[column] + room});
        if (widths[column] != 0 && width > widths[column]) {
            room -= width - widths[column];
            widths[column] = width;
        }
    };

    // Hand out the room in order of usefulness.
    show(sorted);
    widen(NameColumn, short_name);
    widen(StatusColumn, available);
    widen(NameColumn, long_name);
    for (const TableColumn column : {SinceColumn, RttColumn, TagsColumn, FailuresColumn})
        if (!show(column))
            break;
    widen(NameColumn, available);
    widen(TagsColumn, available);
    return widths;
}

}  // namespace muster::cli
