// ObjectReader reads a JSON object in any of the spellings that Consul accepts. Keys match whatever
// their letter case and underscores, null means absent, and one value may stand for a list. Pure.
#pragma once

#include <string>
#include <vector>

#include "agent/frontends/api/wire/value.h"
#include "agent/platform/format/escape.h"
#include "swim/base/time.h"

namespace muster::registry {

// Returns the start of a client's text in quotes, for a message.
std::string excerpt(BytesView text);

class ObjectReader {
public:
    // `what` names the object in errors. REQUIRES: `object` outlives the reader.
    ObjectReader(const api::Value& object, std::string what);

    // These leave `out` unchanged if the key is absent. Errors never quote a text or a map's value.
    void read(std::string_view key, Bytes& out);
    void read(std::string_view key, std::uint64_t& out);
    void read(std::string_view key, bool& out);
    void read(std::string_view key, Duration& out);  // a number counts nanoseconds
    void read(std::string_view key, std::vector<Bytes>& out);
    void read(std::string_view key, format::TextMap& out);  // joins a list of values with ", "
    // Returns the elements of the key's list, from all occurrences of the key.
    std::vector<const api::Value*> elements(std::string_view key);
    // Returns true if the key holds more than zeros and empty values, which clients send for the
    // features that they do not use.
    bool is_set(std::string_view key);

    // Returns a phrase for each key that is set but was not asked for.
    std::vector<std::string> unknown_keys() const;
    void fail(const std::string& text);
    // Returns the first error.
    const Result<void>& result() const { return result_; }

private:
    std::vector<const api::Value*> occurrences(std::string_view key);
    const api::Value* find(std::string_view key);
    Bytes text_of(std::string_view key, const api::Value& value);

    struct Member {
        std::string folded_key;
        const api::Value::Field* field;
    };
    std::vector<Member> members_;
    std::vector<std::string> known_;  // folded
    std::string what_;
    Result<void> result_;
};

}  // namespace muster::registry
