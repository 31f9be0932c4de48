#include "swim/wire/keyring.h"

#include <algorithm>
#include <cstring>

namespace muster::swim {

namespace {

constexpr std::string_view alphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::size_t chars_per_group = 4;
constexpr std::size_t bytes_per_group = 3;
constexpr std::size_t max_base64_size =
    (max_key_size + bytes_per_group - 1) / bytes_per_group * chars_per_group;

Error not_base64() {
    return Error{"expected a key of 16, 24 or 32 bytes in padded base64"};
}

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
            return Error{"the keyring: key " + std::to_string(number) + ": " + result.error().text};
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
    std::copy(raw.begin(), raw.end(), bytes_.begin());
}

Result<Key> Key::from_bytes(BytesView raw) {
    if (raw.size() != 16 && raw.size() != 24 && raw.size() != 32)
        return Error{"key size must be 16, 24 or 32 bytes"};
    return Key(raw);
}

Result<Key> Key::from_base64(std::string_view text) {
    if (text.size() % chars_per_group != 0 || text.size() > max_base64_size || text.empty())
        return not_base64();
    const std::size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
    std::array<char, max_base64_size / chars_per_group * bytes_per_group> bytes{};
    std::size_t size = 0;
    std::uint32_t bits = 0;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const std::size_t value = alphabet.find(text[i]);
        const bool is_padding = i >= text.size() - padding;
        if (value == std::string_view::npos && !is_padding) {
            wipe(std::span(bytes));
            return not_base64();
        }
        bits = bits << 6U | (is_padding ? 0U : static_cast<std::uint32_t>(value));
        if (i % chars_per_group == chars_per_group - 1) {
            for (unsigned shift = 24; shift != 0; shift -= 8)
                bytes[size++] = static_cast<char>(bits >> (shift - 8));
            bits = 0;
        }
    }
    Result<Key> key = from_bytes(BytesView(bytes.data(), size - padding));
    wipe(std::span(bytes));
    return key;
}

std::string Key::base64() const {
    std::string text;
    text.reserve(max_base64_size);
    for (std::size_t i = 0; i < size_; i += bytes_per_group) {
        const std::size_t count = std::min(bytes_per_group, size_ - i);
        std::uint32_t bits = 0;
        for (std::size_t j = 0; j < bytes_per_group; ++j)
            bits = bits << 8U | (j < count ? octet(bytes_[i + j]) : 0U);
        for (std::size_t j = 0; j < chars_per_group; ++j)
            text.push_back(j <= count ? alphabet[bits >> (18U - 6U * j) & 63U] : '=');
    }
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
    if (std::find(keys_.begin(), keys_.end(), key) != keys_.end())
        return {};
    if (keys_.size() == max_keys) {
        return Error{"the keyring is full: it holds " + std::to_string(max_keys) +
                     " keys (remove unused keys)"};
    }
    keys_.push_back(key);
    return {};
}

Result<void> Keyring::use(const Key& key) {
    const auto found = std::find(keys_.begin(), keys_.end(), key);
    if (found == keys_.end())
        return Error{"Requested key is not in the keyring"};
    std::rotate(keys_.begin(), found, found + 1);
    return {};
}

Result<void> Keyring::remove(const Key& key) {
    const auto found = std::find(keys_.begin(), keys_.end(), key);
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
