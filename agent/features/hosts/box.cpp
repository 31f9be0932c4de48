#include "agent/features/hosts/box.h"

#include "swim/wire/digest.h"

namespace muster::hosts {

swim::Key derive_key(const swim::Key& parent, std::initializer_list<BytesView> parts) {
    Bytes bytes = swim::hmac_sha256(parent.bytes(), parts);
    const swim::Key key = *swim::Key::from_bytes(bytes);
    swim::wipe(bytes);
    return key;
}

Box::Box(const swim::Key& key, BytesView purpose)
    : nonce_key_(derive_key(key, {"muster nonce ", purpose})),
      cipher_(derive_key(key, {"muster cipher ", purpose})) {}

Bytes Box::seal(BytesView associated, BytesView plain) {
    swim::Nonce nonce{};
    swim::hmac_sha256(nonce_key_.bytes(), {swim::sha256({associated}), plain})
        .copy(nonce.data(), nonce.size());
    Bytes out(nonce.data(), nonce.size());
    out.reserve(plain.size() + box_overhead);
    out.append(plain);
    const auto tag = cipher_.encrypt(nonce, associated, std::span(out).subspan(nonce.size()));
    return out.append(tag.data(), tag.size());
}

std::optional<Bytes> Box::open(BytesView associated, BytesView sealed) {
    if (sealed.size() < box_overhead)
        return std::nullopt;
    Bytes plain(sealed.size() - box_overhead, '\0');
    if (!cipher_.decrypt(sealed.substr(0, swim::nonce_size), associated,
                         sealed.substr(swim::nonce_size, plain.size()),
                         sealed.substr(sealed.size() - swim::tag_size), plain)) {
        return std::nullopt;
    }
    return plain;
}

}  // namespace muster::hosts
