#include "swim/wire/keyring.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "swim/base/base64.h"

namespace muster::swim {

namespace {

constexpr std::size_t max_base64_size = (max_key_size + 2) / 3 * 4;

// A minimal parser for the JSON array of a keyring file.
class ArrayReader {
public:
    explicit ArrayReader(std::string_view text) : remaining_(text) {}

    bool consume(char c) {
        skip_space();
        if (remaining_.empty() || remaining_.front() != c)
            return false;
        remaining_.remove_prefix(1);
        return true;
    }

    // Reads a JSON string into `out`, unescaped. Returns false if the next token is not a string or
    // is longer than a base64 key.
    bool consume_string(Bytes& out) {
        out.clear();
        if (!consume('"'))
            return false;
        while (!remaining_.empty() && out.size() <= max_base64_size) {
            char c = remaining_.front();
            remaining_.remove_prefix(1);
            if (c == '"')
                return true;
            if (c == '\\') {
                // "\/" is the only escape that a JSON writer uses for a base64 character.
                if (remaining_.empty() || remaining_.front() != '/')
                    return false;
                c = '/';
                remaining_.remove_prefix(1);
            }
            out.push_back(c);
        }
        return false;
    }

    bool at_end() {
        skip_space();
        return remaining_.empty();
    }

private:
    void skip_space() {
        remaining_.remove_prefix(
            std::min(remaining_.find_first_not_of(" \t\r\n"), remaining_.size()));
    }

    std::string_view remaining_;
};

// Reads keys that are separated by white space, as `muster keygen` prints them.
Result<Keyring> read_bare_keys(std::string_view text) {
    constexpr std::string_view space = " \t\r\n";
    Keyring ring;
    std::size_t begin = text.find_first_not_of(space);
    for (std::size_t number = 1; begin != std::string_view::npos; ++number) {
        const std::size_t end = text.find_first_of(space, begin);
        const Result<Key> key = Key::from_base64(text.substr(begin, end - begin));
        const Result<void> result = key ? ring.install(*key) : key.error();
        if (!result && number == 1)
            break;
        if (!result)
            return Error{fmt::format("the keyring: key {}: {}", number, result.error().text)};
        begin = text.find_first_not_of(space, end);
    }
    if (ring.empty()) {
        return Error{
            "the keyring: expected a JSON array of base64 strings, or one base64 key of 16, 24 or "
            "32 bytes per line"};
    }
    return ring;
}

}  // namespace

void wipe(std::span<char> memory) {
    explicit_bzero(memory.data(), memory.size());
}

void wipe(Bytes& bytes) {
    bytes.resize(bytes.capacity());
    wipe(std::span(bytes.data(), bytes.size()));
    bytes.clear();
}

Key::Key(BytesView raw) : size_(raw.size()) {
    std::ranges::copy(raw, bytes_.begin());
}

Result<Key> Key::from_bytes(BytesView raw) {
    if (raw.size() != 16 && raw.size() != 24 && raw.size() != 32)
        return Error{"key size must be 16, 24 or 32 bytes"};
    return Key(raw);
}

Result<Key> Key::from_base64(std::string_view text) {
    Bytes raw;
    const bool valid = !text.empty() && text.size() <= max_base64_size && base64::decode(text, raw);
    Result<Key> key =
        valid ? from_bytes(raw) : Error{"expected a key of 16, 24 or 32 bytes in padded base64"};
    wipe(raw);
    return key;
}

std::string Key::base64() const {
    std::string text;
    base64::encode(bytes(), text);
    return text;
}

std::vector<std::string> Keyring::base64() const {
    std::vector<std::string> texts;
    texts.reserve(keys_.size());
    for (const Key& key : keys_)
        texts.push_back(key.base64());
    return texts;
}

Result<void> Keyring::install(const Key& key) {
    if (std::ranges::contains(keys_, key))
        return {};
    if (keys_.size() == max_keys) {
        return Error{"the keyring is full: it holds " + std::to_string(max_keys) +
                     " keys (remove unused keys)"};
    }
    keys_.push_back(key);
    return {};
}

Result<void> Keyring::use(const Key& key) {
    const auto found = std::ranges::find(keys_, key);
    if (found == keys_.end())
        return Error{"Requested key is not in the keyring"};
    std::rotate(keys_.begin(), found, found + 1);
    return {};
}

Result<void> Keyring::remove(const Key& key) {
    const auto found = std::ranges::find(keys_, key);
    if (found == keys_.end())
        return {};
    if (found == keys_.begin())
        return Error{"Removing the primary key is not allowed"};
    keys_.erase(found);
    return {};
}

Result<Keyring> read_keyring(std::string_view text) {
    if (text.size() > max_keyring_file_size) {
        return Error{"the keyring: expected at most " + std::to_string(max_keyring_file_size) +
                     " bytes, found more"};
    }
    constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
    if (text.starts_with(byte_order_mark))
        text.remove_prefix(byte_order_mark.size());
    Keyring ring;
    ArrayReader in(text);
    Bytes item;
    item.reserve(max_base64_size + 1);
    const auto fail = [&item](std::string reason) {
        wipe(item);
        return Error{"the keyring: " + std::move(reason)};
    };
    if (!in.consume('['))
        return read_bare_keys(text);
    for (std::size_t number = 1; !in.consume(']'); ++number) {
        const std::string prefix = "key " + std::to_string(number) + ": ";
        if (number > 1 && !in.consume(','))
            return fail(prefix + "expected a comma or the end of the array");
        if (!in.consume_string(item))
            return fail(prefix + "expected a base64 string between quotes");
        const Result<Key> key = Key::from_base64(item);
        if (!key)
            return fail(prefix + key.error().text);
        if (auto result = ring.install(*key); !result)
            return fail(prefix + result.error().text);
    }
    wipe(item);
    if (!in.at_end())
        return fail("expected nothing after the array");
    if (ring.empty())
        return fail("expected at least one key, found none");
    return ring;
}

std::string write_keyring(const Keyring& ring) {
    std::string text;
    // Reserve up front. A reallocation would leave copies of the keys in freed memory.
    text.reserve(max_keyring_file_size);
    text += '[';
    const char* separator = "\n  \"";
    for (const Key& key : ring.keys()) {
        std::string item = key.base64();
        text += separator;
        text += item;
        text += '"';
        wipe(item);
        separator = ",\n  \"";
    }
    text += ring.empty() ? "]" : "\n]";
    return text;
}

}  // namespace muster::swim
