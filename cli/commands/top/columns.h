// Decides which columns of the member table in `muster top` fit the terminal. Pure.
#pragma once

#include <array>
#include <cstddef>

namespace muster::cli {

// The table's columns, from left to right.
enum TableColumn : std::size_t {
    NameColumn,
    StatusColumn,
    RttColumn,
    FailuresColumn,
    SinceColumn,
    AddressColumn,
    TagsColumn
};
inline constexpr std::size_t table_column_count = TagsColumn + 1;
inline constexpr std::size_t column_gap = 2;

// The width of each column. A column of width 0 is hidden.
using ColumnWidths = std::array<std::size_t, table_column_count>;

// Returns the widths for a terminal of `available` columns. `needed` has the widths that would show
// every cell in full.
//
// The name, the status and the address are always shown. To make room for them, the failures, the
// tags, the round-trip time and the status's age are hidden in this order, but the `sorted` column
// is kept if possible. Names and statuses are shortened next. The address is never shortened, so
// the result exceeds `available` if the terminal is too narrow for it.
ColumnWidths fit_columns(const ColumnWidths& needed, TableColumn sorted, std::size_t available);

}  // namespace muster::cli
