// RecordReader reads the typed fields of one record from a Value. It remembers the first error,
// which names the record and the field.
//
// It is as lenient as Serf (docs/protocol/rpc.md section 2.2). An absent or nil field leaves its
// target unchanged, unknown fields are ignored, and 0 and 1 are accepted as booleans. JSON cannot
// carry arbitrary bytes, so a text field may have a base64 sibling: `NodeBase64` overrides `Node`.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "agent/frontends/api/wire/value.h"
#include "agent/platform/format/escape.h"
#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/base/time.h"

namespace muster::api {

using CountMap = std::map<Bytes, std::uint64_t, std::less<>>;

class RecordReader {
public:
    // REQUIRES: both arguments outlive the reader.
    RecordReader(const Value& record, std::string_view record_name);

    // Returns the field's value, or null if it is absent or nil.
    const Value* find(std::string_view key) const;
    // Returns true if the field or its base64 sibling is present and not nil.
    bool has(std::string_view key) const;
    // Returns the elements of a list field, or none if it is absent or not a list.
    const Value::List& list(std::string_view key);
    const Value& record() const { return *record_; }

    void read(std::string_view key, Bytes& target);
    void read(std::string_view key, bool& target);
    void read(std::string_view key, std::uint64_t& target);
    void read(std::string_view key, std::int64_t& target);
    void read(std::string_view key, double& target);
    void read(std::string_view key, Duration& target);  // from nanoseconds, or text such as "10m"
    void read(std::string_view key, std::vector<Bytes>& target);
    void read(std::string_view key, std::vector<std::vector<Bytes>>& target);
    void read(std::string_view key, std::vector<std::uint64_t>& target);
    void read(std::string_view key, std::span<double> target);  // must have exactly this size
    void read(std::string_view key, format::TextMap& target);   // the last duplicate key wins
    void read(std::string_view key, CountMap& target);
    // Reads a port, a version or the like. A value that is too large saturates.
    template <std::unsigned_integral Narrow>
    void read(std::string_view key, Narrow& target) {
        std::uint64_t wide = target;
        read(key, wide);
        target =
            static_cast<Narrow>(std::min<std::uint64_t>(wide, std::numeric_limits<Narrow>::max()));
    }
    // Reads a number that is given as such or as decimal digits.
    void read_decimal(std::string_view key, std::uint64_t& target);
    // Reads a list of byte strings, from its base64 sibling if there is one.
    void read_binary(std::string_view key, std::vector<Bytes>& target);

    // Records an error, unless there is one already. `problem` follows the record's name.
    void fail(std::string_view problem);
    const std::optional<Error>& error() const { return error_; }

private:
    template <class T, class Convert>
    void read_scalar(std::string_view key, T& target, const char* expected, Convert convert);
    const Value::Map& map(std::string_view key, const char* expected);
    Bytes element_text(std::string_view key, const Value& element, const char* expected);
    void wrong_type(std::string_view key, const char* expected, const Value& found);

    const Value* record_;
    std::string_view record_name_;
    std::optional<Error> error_;
};

}  // namespace muster::api
