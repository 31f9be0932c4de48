#include "cli/commands/keys/fingerprint.h"

#include "agent/platform/format/escape.h"
#include "swim/wire/digest.h"

namespace muster::cli {

namespace {

bool raw_follows(BytesView next, BytesView previous) {
    const Bytes digest = swim::sha256({"muster key rotation", previous, next});
    return digest[0] == 0 && digest[1] == 0;
}

}  // namespace

std::string fingerprint(BytesView base64_key) {
    const auto key = format::decode_base64(base64_key);
    return key && !key->empty() ? swim::key_fingerprint(*key) : "?";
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
