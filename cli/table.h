// Tables, lists and numbers for text output. Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/time.h"

namespace muster::cli {

using Row = std::vector<std::string>;

// Aligns the cells in columns that are two spaces apart. A row's last cell is not padded. Cells are
// not escaped, so pass text from peers through format::printable() first.
std::string render_table(const std::vector<Row>& rows);

// Returns "n1, n2", with each name escaped.
std::string name_list(std::span<const Bytes> names);

// Escapes a tag's value, and quotes it if it contains a comma, which separates tags in a table.
std::string tag_value_text(BytesView value);

// Returns a duration in milliseconds with this many decimals, such as "1.20 ms".
std::string fixed_ms(Duration time, int decimals);

}  // namespace muster::cli
