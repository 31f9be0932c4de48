#include "cli/commands/keys/fingerprint.h"

#include <fmt/core.h>
#include <nettle/sha2.h>

#include <array>

#include "agent/platform/format/escape.h"

namespace muster::cli {

namespace {

std::array<std::uint8_t, SHA256_DIGEST_SIZE> sha256_of(std::initializer_list<BytesView> parts) {
    sha256_ctx state{};
    sha256_init(&state);
    for (const BytesView part : parts)
        sha256_update(&state, part.size(), reinterpret_cast<const std::uint8_t*>(part.data()));
    std::array<std::uint8_t, SHA256_DIGEST_SIZE> digest{};
    sha256_digest(&state, digest.size(), digest.data());
    return digest;
}

bool raw_follows(BytesView next, BytesView previous) {
    const auto digest = sha256_of({"muster key rotation", previous, next});
    return digest[0] == 0 && digest[1] == 0;
}

}  // namespace

std::string fingerprint(BytesView base64_key) {
    const auto key = format::decode_base64(base64_key);
    if (!key || key->empty())
        return "?";
    const auto digest = sha256_of({*key});
    return fmt::format("{:02x}{:02x}{:02x}{:02x}", digest[0], digest[1], digest[2], digest[3]);
}

bool follows(BytesView next_base64, BytesView previous_base64) {
    const auto next = format::decode_base64(next_base64);
    const auto previous = format::decode_base64(previous_base64);
    return next && previous && raw_follows(*next, *previous);
}

std::string make_successor(BytesView previous_base64, const std::function<Bytes()>& random_key) {
    const Bytes previous = format::decode_base64(previous_base64).value_or(Bytes());
    Bytes next;
    do {
        next = random_key();
    } while (!raw_follows(next, previous));
    std::string text;
    format::append_base64(next, text);
    return text;
}

}  // namespace muster::cli
