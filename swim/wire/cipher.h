// Cipher encrypts and decrypts with AES-GCM under one key, using a 12-byte nonce and a 16-byte tag
// (docs/protocol/memberlist.md section 5). The constructor computes the key schedule, and nothing
// is allocated afterwards. The class performs no I/O: the caller supplies the nonce.
#pragma once

#include <array>
#include <memory>
#include <span>

#include "swim/base/bytes.h"
#include "swim/wire/keyring.h"

namespace muster::swim {

inline constexpr std::size_t nonce_size = 12;
inline constexpr std::size_t tag_size = 16;

// A nonce must never be reused with the same key. An attacker who sees two messages with the same
// nonce can forge others.
using Nonce = std::array<char, nonce_size>;

class Cipher {
public:
    explicit Cipher(const Key& key);
    ~Cipher();
    Cipher(Cipher&&) noexcept;
    Cipher& operator=(Cipher&&) noexcept;

    const Key& key() const { return key_; }
    // Returns the memory from which the key could be recovered, so that the caller can keep it out
    // of swap.
    std::span<const char> key_schedule() const;

    // Encrypts `text` in place. Returns the tag that authenticates it together with `aad`.
    std::array<char, tag_size> encrypt(const Nonce& nonce, BytesView aad, std::span<char> text);
    // Decrypts `ciphertext` into `text`. Returns false if the tag does not verify, in which case
    // the contents of `text` are unspecified.
    // REQUIRES: `text` has the size of `ciphertext` and does not overlap it.
    bool decrypt(BytesView nonce, BytesView aad, BytesView ciphertext, BytesView tag,
                 std::span<char> text);

private:
    Key key_;
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace muster::swim
