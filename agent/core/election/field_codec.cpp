#include "agent/core/election/field_codec.h"

#include <fmt/format.h>

namespace muster::election {

using swim::MsgpackReader;

void encode_value(const bool& value, Bytes& out) {
    swim::write_bool(value, out);
}

bool decode_value(MsgpackReader& reader, bool& value) {
    return reader.read_bool(value);
}

void encode_value(const Bytes& value, Bytes& out) {
    swim::write_string(value, out);
}

bool decode_value(MsgpackReader& reader, Bytes& value) {
    BytesView view;
    if (!reader.read_string(view) || view.size() > max_text)
        return false;
    value = view;
    return true;
}

void FieldWriter::raw(const char* key, BytesView value) {
    swim::write_string(key, body_);
    body_ += value;
    ++entries_;
}

void FieldWriter::rest(BytesView entries, std::uint8_t count) {
    body_ += entries;
    entries_ += count;
}

void FieldWriter::finish(Bytes& out) const {
    swim::write_map(entries_, out);
    out += body_;
}

FieldReader::FieldReader(BytesView map) {
    read(map);
}

void FieldReader::read(BytesView map) {
    swim::Scratch scratch;
    MsgpackReader reader(map, scratch);
    std::size_t fields = 0;
    if (!reader.read_map(fields) || fields > max_fields)
        return fail("", "not a map, or too many fields");
    for (std::size_t i = 0; i < fields; ++i) {
        Entry entry;
        const std::size_t begin = reader.consumed();
        if (!reader.read_string(entry.key))
            return fail("", "a key is not a string");
        const std::size_t middle = reader.consumed();
        if (!reader.skip())
            return fail("", "truncated");
        entry.value = map.substr(middle, reader.consumed() - middle);
        entry.key_and_value = map.substr(begin, reader.consumed() - begin);
        for (std::size_t other = 0; other < size_; ++other)
            if (entries_[other].key == entry.key)
                return fail("", "duplicate key");
        entries_[size_++] = entry;
    }
    if (reader.consumed() != map.size())
        fail("", "trailing bytes");
}

BytesView FieldReader::take(const char* key) {
    for (std::size_t i = 0; i < size_; ++i) {
        if (entries_[i].key == key) {
            entries_[i].taken = true;
            return entries_[i].value;
        }
    }
    return {};
}

bool FieldReader::has(const char* key) const {
    for (std::size_t i = 0; i < size_; ++i)
        if (entries_[i].key == key)
            return true;
    return false;
}

void FieldReader::rest(Bytes& entries, std::uint8_t& count) const {
    for (std::size_t i = 0; i < size_; ++i) {
        if (!entries_[i].taken) {
            entries += entries_[i].key_and_value;
            ++count;
        }
    }
}

void FieldReader::fail(const char* key, const char* reason) {
    if (error_.empty())
        error_ = *key == '\0' ? reason : fmt::format("field {}: {}", key, reason);
}

}  // namespace muster::election
