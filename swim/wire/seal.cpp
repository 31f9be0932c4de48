// Section numbers refer to docs/protocol/memberlist.md.
#include "swim/wire/seal.h"

#include <algorithm>

#include "swim/base/assert.h"

namespace muster::swim {

namespace {

constexpr std::size_t label_header_size = 2;  // 0xF4, and the label's length

// The version byte of an encrypted payload (section 5.1). It selects only the padding.
constexpr std::uint8_t padded = 0;  // PKCS#7 padding to whole blocks
constexpr std::uint8_t unpadded = 1;
constexpr std::size_t block_size = 16;

// The plaintext buffer is freed if an unusually large packet grew it beyond this.
constexpr std::size_t max_retained_decrypted = std::size_t{16} * 1024;

bool starts_with_label(BytesView bytes) {
    return bytes.starts_with(static_cast<char>(MessageType::Label));
}

Bytes frame_header(MessageType type, std::size_t length) {
    Bytes header(1, static_cast<char>(type));
    for (unsigned shift = 32; shift != 0; shift -= 8)
        header.push_back(static_cast<char>(length >> (shift - 8)));
    return header;
}

}  // namespace

Opened open_label(BytesView datagram, BytesView label) {
    BytesView found;
    if (starts_with_label(datagram)) {
        if (datagram.size() < label_header_size)
            return {{}, RejectReason::Label};
        const std::size_t size = octet(datagram[1]);
        if (size == 0 || datagram.size() - label_header_size < size)
            return {{}, RejectReason::Label};
        found = datagram.substr(label_header_size, size);
        datagram.remove_prefix(label_header_size + size);
    }
    // Reject any mismatch, including a label on only one side. Labels keep two clusters on the same
    // network from merging.
    if (found != label)
        return {{}, RejectReason::Label};
    return {datagram, std::nullopt};
}

void write_label(BytesView label, Bytes& out) {
    MUSTER_ASSERT(label.size() <= max_label);
    if (label.empty())
        return;
    out.push_back(static_cast<char>(MessageType::Label));
    out.push_back(static_cast<char>(label.size()));
    out.append(label);
}

StreamLabel read_stream_label(BytesView prefix, BytesView label) {
    constexpr StreamLabel need_more{true, 0, std::nullopt};
    constexpr StreamLabel rejected{false, 0, RejectReason::Label};
    if (prefix.empty())
        return need_more;
    if (!starts_with_label(prefix))
        return label.empty() ? StreamLabel{} : rejected;
    if (label.empty())
        return rejected;
    if (prefix.size() < label_header_size)
        return need_more;
    // Reject at the first byte that differs, without waiting for the rest of the label.
    const BytesView found = prefix.substr(label_header_size, label.size());
    if (octet(prefix[1]) != label.size() || !label.starts_with(found))
        return rejected;
    if (found.size() < label.size())
        return need_more;
    return {false, label_header_size + label.size(), std::nullopt};
}

// ---- Encryption ----

Bytes encode_unsealed(BytesView payload) {
    return frame_header(MessageType::Unsealed, payload.size()).append(payload);
}

Seal::Seal(Bytes label, Verify verify) : label_(std::move(label)), verify_(verify) {
    MUSTER_ASSERT(label_.size() <= max_label);
}

void Seal::set_keys(const Keyring& ring) {
    std::vector<Cipher> ciphers;
    ciphers.reserve(ring.keys().size());
    for (const Key& key : ring.keys())
        ciphers.emplace_back(key);
    ciphers_ = std::move(ciphers);
}

std::size_t Seal::packet_overhead() const {
    const std::size_t header = label_.empty() ? 0 : label_header_size + label_.size();
    return header + (has_keys() ? seal_overhead : 0);
}

void Seal::seal_packet(BytesView packet, const Nonce& nonce, Bytes& out) {
    out.clear();
    write_label(label_, out);
    if (encrypts())
        seal(packet, nonce, label_, out);
    else
        out.append(packet);
}

Opened Seal::open_packet(BytesView datagram) {
    Opened opened = open_label(datagram, label_);
    if (opened.reject_reason || !has_keys())
        return opened;
    if (plain_.capacity() > max_retained_decrypted)
        Bytes().swap(plain_);
    if (open(opened.content, label_, plain_))
        return {plain_, std::nullopt};
    // While a cluster is switching to encryption, a packet that no key decrypts is treated as
    // plaintext. Decryption must be tried first, because a plaintext ping starts with the same byte
    // as an encrypted packet (section 12, item 23).
    if (requires_encryption())
        return {{}, RejectReason::Decrypt};
    return opened;
}

void Seal::seal_stream(BytesView message, const Nonce& nonce, Bytes& out) {
    if (!encrypts() || message.starts_with(static_cast<char>(MessageType::Unsealed))) {
        out.append(message);
        return;
    }
    const std::size_t length = seal_overhead + message.size();
    Bytes aad = frame_header(MessageType::Encrypt, length);
    out.reserve(out.size() + sealed_stream_header + length);
    out.append(aad);
    aad.append(label_);
    seal(message, nonce, aad, out);
}

bool Seal::open_stream(BytesView header, BytesView payload, Bytes& out) {
    MUSTER_ASSERT(header.size() == sealed_stream_header);
    Bytes aad(header);
    aad.append(label_);
    return open(payload, aad, out);
}

void Seal::seal(BytesView plain, const Nonce& nonce, BytesView aad, Bytes& out) {
    out.push_back(static_cast<char>(unpadded));
    out.append(nonce.data(), nonce.size());
    const std::size_t text_at = out.size();
    out.append(plain);
    const auto tag =
        ciphers_.front().encrypt(nonce, aad, std::span(out.data() + text_at, plain.size()));
    out.append(tag.data(), tag.size());
}

bool Seal::open(BytesView payload, BytesView aad, Bytes& out) {
    if (payload.size() < seal_overhead || octet(payload[0]) > unpadded)
        return false;
    const BytesView nonce = payload.substr(1, nonce_size);
    const BytesView tag = payload.substr(payload.size() - tag_size);
    const BytesView ciphertext = payload.substr(1 + nonce_size, payload.size() - seal_overhead);
    const bool is_padded = octet(payload[0]) == padded;
    if (is_padded && ciphertext.size() < block_size)
        return false;
    out.resize(ciphertext.size());
    const auto decrypts = [&](Cipher& cipher) {
        return cipher.decrypt(nonce, aad, ciphertext, tag, std::span(out));
    };
    if (std::ranges::none_of(ciphers_, decrypts)) {
        out.clear();
        return false;
    }
    if (is_padded) {
        // The last byte gives the padding length. As in memberlist, the other padding bytes are not
        // checked. They are already authenticated.
        const std::size_t padding = octet(out.back());
        if (padding == 0 || padding > block_size) {
            out.clear();
            return false;
        }
        out.resize(out.size() - padding);
    }
    return true;
}

}  // namespace muster::swim
