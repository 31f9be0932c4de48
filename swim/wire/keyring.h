// The gossip keyring and its text formats (base64 keys and the keyring file). A keyring is an
// ordered list of keys. The first is the primary key, which encrypts all outgoing messages. Every
// key is tried for decryption (docs/protocol/memberlist.md section 5.4, docs/protocol/serf.md
// section 9.4).
//
// These are value types and perform no I/O. agent/storage/store/keyring_file.h stores the file, and
// swim/wire/seal.h encrypts messages.
//
// A Key holds its bytes inline and wipes them when it is destroyed. Error messages never contain
// key material.
#pragma once

#include <array>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/result.h"

namespace muster::swim {

inline constexpr std::size_t max_key_size = 32;
// muster's own limit. An unauthenticated sender can force the agent to try every key.
inline constexpr std::size_t max_keys = 32;
inline constexpr std::size_t max_keyring_file_size = std::size_t{16} * 1024;  // bytes

// Zeroes memory that held a key. The compiler cannot optimize the write away.
void wipe(std::span<char> memory);
// Zeroes the string's entire capacity and clears it.
void wipe(Bytes& bytes);

// One AES key, of 16, 24 or 32 bytes.
class Key {
public:
    // Fails with "key size must be 16, 24 or 32 bytes" for any other size.
    static Result<Key> from_bytes(BytesView raw);
    // Parses padded base64 in the standard alphabet. Any other character is an error, including
    // white space. Unused bits before the padding are ignored, as in Serf.
    static Result<Key> from_base64(std::string_view text);

    Key(const Key&) = default;
    Key& operator=(const Key&) = default;
    ~Key() { wipe(std::span(bytes_)); }

    BytesView bytes() const { return {bytes_.data(), size_}; }
    std::string base64() const;
    bool operator==(const Key& other) const { return bytes() == other.bytes(); }

private:
    explicit Key(BytesView raw);

    std::array<char, max_key_size> bytes_{};
    std::size_t size_ = 0;
};

// An empty keyring means that encryption is off. A failed operation leaves the keyring unchanged
// and, where Serf has the same error, returns Serf's text.
class Keyring {
public:
    bool empty() const { return keys_.empty(); }
    // Returns all keys, the primary first.
    std::span<const Key> keys() const { return keys_; }
    std::vector<std::string> base64() const;
    bool operator==(const Keyring&) const = default;

    // Appends `key` unless it is already installed. The first key installed becomes the primary.
    // Fails if the keyring is full.
    Result<void> install(const Key& key);
    // Makes `key` the primary. Fails if it is not installed.
    Result<void> use(const Key& key);
    // Removes `key` if it is installed. Fails if it is the primary.
    Result<void> remove(const Key& key);

private:
    std::vector<Key> keys_;
};

// Parses a keyring file: a JSON array of base64 strings, or one base64 key per line. The primary
// key comes first.
//
// Accepts the output of any JSON writer. An error starts with "the keyring" and states what was
// expected and where. An empty array is an error, because it would leave gossip unencrypted.
Result<Keyring> read_keyring(std::string_view text);
// Returns the contents of a keyring file exactly as Serf writes it, with two-space indentation and
// no final newline. The caller must wipe the result.
std::string write_keyring(const Keyring& ring);

}  // namespace muster::swim
