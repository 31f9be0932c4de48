// The outermost wire layers, which are the label header (docs/protocol/memberlist.md section 1.5)
// and encryption (sections 4.2 and 5):
//
//     packet:  label( encrypt( packet ))
//     stream:  label, then 0A length encrypt( message )
//
// Outgoing data is sealed with the primary key. Incoming data is tried with every key, the primary
// first. Plaintext is handled as with memberlist's GossipVerifyIncoming and GossipVerifyOutgoing.
//
// This code performs no I/O. The agent calls it between its sockets and the node, with nonces from
// the operating system. The simulator calls it between its links and its nodes. Packets cause no
// allocation in the steady state. swim/wire/stream_reader.h reads incoming streams.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "swim/base/bytes.h"
#include "swim/base/result.h"
#include "swim/wire/cipher.h"
#include "swim/wire/keyring.h"
#include "swim/wire/packet.h"

namespace muster::swim {

// ---- Label header ----

inline constexpr std::size_t max_label = 255;

struct Opened {
    BytesView content;  // the data inside the label header and the encryption
    std::optional<RejectReason> reject_reason;
};

// Strips the label header from a datagram. Rejects the datagram unless its label equals `label`. A
// missing header counts as the empty label.
Opened open_label(BytesView datagram, BytesView label);

// Appends the header for `label`, or nothing if `label` is empty.
// REQUIRES: label.size() <= max_label
void write_label(BytesView label, Bytes& out);

// The result of read_stream_label(). A dialer's stream starts with a label header if and only if a
// label is configured. `size` is the size of that header, or 0 if there is none. `need_more` is set
// if the input is too short to decide.
struct StreamLabel {
    bool need_more = false;
    std::size_t size = 0;
    std::optional<RejectReason> reject_reason;
};
StreamLabel read_stream_label(BytesView prefix, BytesView label);

// ---- Encryption ----

inline constexpr std::size_t seal_overhead = 1 + nonce_size + tag_size;  // encryption version 1
inline constexpr std::size_t sealed_stream_header = 5;                   // type byte 0A and length
inline constexpr std::size_t max_sealed_stream = 20 * 1024 * 1024;       // section 4.2

// The limits on the payload of an Unsealed message.
inline constexpr std::size_t max_unsealed_request = 256;
inline constexpr std::size_t max_unsealed_response = 1025 * 1024;

// Returns an Unsealed message. It has the same header as an encrypted frame, with its own type.
Bytes encode_unsealed(BytesView payload);

// Controls how strictly an agent with keys uses encryption. It has no effect without keys.
//
// To encrypt a running cluster, first install the keys everywhere with both flags false. Then set
// `outgoing` everywhere, and finally `incoming`.
struct Verify {
    bool incoming = true;  // reject plaintext
    bool outgoing = true;  // encrypt outgoing data
};

class Seal {
public:
    // REQUIRES: label.size() <= max_label
    explicit Seal(Bytes label = {}, Verify verify = {});

    // Replaces the keys. An empty keyring turns encryption off.
    void set_keys(const Keyring& ring);

    // Returns one cipher per key, the primary first.
    std::span<const Cipher> ciphers() const { return ciphers_; }

    BytesView label() const { return label_; }
    bool has_keys() const { return !ciphers_.empty(); }
    // Returns true if outgoing data is encrypted. Otherwise seal_packet() and seal_stream() ignore
    // their nonce.
    bool encrypts() const { return has_keys() && verify_.outgoing; }
    bool requires_encryption() const { return has_keys() && verify_.incoming; }
    // Returns the bytes that the label and encryption take from a packet's budget (section 1.7).
    std::size_t packet_overhead() const;

    // Replaces the contents of `out` with the datagram for `packet`.
    void seal_packet(BytesView packet, const Nonce& nonce, Bytes& out);
    // Returns the packet inside `datagram`. The result stays valid until the next call, provided
    // that `datagram` does.
    Opened open_packet(BytesView datagram);

    // Appends the encrypted frame for one encoded stream message, or the message itself if
    // encrypts() is false or the message is Unsealed. The dialing side must write the label header
    // separately.
    void seal_stream(BytesView message, const Nonce& nonce, Bytes& out);
    // Decrypts a frame and replaces the contents of `out` with its message. `header` is the first
    // sealed_stream_header bytes of the frame, and `payload` is the rest. Returns false if no key
    // decrypts it.
    bool open_stream(BytesView header, BytesView payload, Bytes& out);

private:
    void seal(BytesView plain, const Nonce& nonce, BytesView aad, Bytes& out);
    bool open(BytesView payload, BytesView aad, Bytes& out);

    Bytes label_;
    Verify verify_;
    std::vector<Cipher> ciphers_;  // the primary first
    Bytes plain_;                  // plaintext of the most recently opened packet
};

}  // namespace muster::swim
