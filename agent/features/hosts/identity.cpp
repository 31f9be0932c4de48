#include "agent/features/hosts/identity.h"

#include "agent/features/hosts/box.h"
#include "swim/base/base64.h"
#include "swim/wire/digest.h"
#include "swim/wire/message.h"
#include "swim/wire/msgpack.h"

namespace muster::hosts {

namespace {

constexpr std::string_view identity_magic = "muster-identity-";
constexpr std::string_view identity_prefix = "muster-identity-1:";
constexpr std::size_t checksum_size = 4;

Bytes checksum_of(BytesView body) {
    return swim::sha256({body}).substr(0, checksum_size);
}

std::optional<Identity> decode_identity(BytesView bytes) {
    if (bytes.size() < checksum_size)
        return std::nullopt;
    const BytesView body = bytes.substr(0, bytes.size() - checksum_size);
    swim::Scratch scratch;
    swim::MsgpackReader in(body, scratch);
    BytesView name;
    BytesView key_bytes;
    std::size_t seeds = 0;
    if (!bytes.ends_with(checksum_of(body)) || !in.read_string(name) ||
        !in.read_string(key_bytes) || !in.read_array(seeds)) {
        return std::nullopt;
    }
    const Result<swim::Key> key = swim::Key::from_bytes(key_bytes);
    if (!key || name.empty() || name.size() > swim::max_name || seeds > max_identity_seeds)
        return std::nullopt;
    Identity identity{Bytes(name), *key};
    for (; seeds > 0; --seeds) {
        BytesView text;
        in.read_string(text);
        const Result<Endpoint> seed = Endpoint::parse(text, 0);
        if (!seed)
            return std::nullopt;
        identity.seeds.push_back(seed->plain());
    }
    return identity;
}

}  // namespace

swim::Key derive_host_key(const swim::Key& admin_key, BytesView name, std::uint64_t counter) {
    return derive_key(admin_key, {"muster host key ", std::to_string(counter), " ", name});
}

std::string write_identity(const Identity& identity) {
    Bytes body;
    swim::write_string(identity.name, body);
    swim::write_string(identity.host_key.bytes(), body);
    swim::write_array(identity.seeds.size(), body);
    for (const Endpoint& seed : identity.seeds)
        swim::write_string(seed.to_string(), body);
    body += checksum_of(body);
    std::string line(identity_prefix);
    base64::encode(body, line);
    swim::wipe(body);
    return line;
}

Result<Identity> read_identity(std::string_view text) {
    if (text.starts_with("\xef\xbb\xbf"))
        text.remove_prefix(3);
    if (const std::size_t start = text.find(identity_magic); start != std::string_view::npos)
        text = text.substr(start, text.find_first_of("\"'", start) - start);  // a banner or quotes
    if (text.find(identity_magic, 1) != std::string_view::npos)
        return Error{"there are several identities: pass only the one for this host"};
    std::string line(text);
    std::erase_if(line, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
    Bytes bytes;
    Result<Identity> identity = Error{
        "the identity is truncated or damaged: run `muster invite NAME` again, and copy its "
        "whole line"};
    if (line.empty()) {
        identity = Error{"the identity is empty: check that `muster invite NAME` has succeeded"};
    } else if (!line.starts_with(identity_magic) && !identity_magic.starts_with(line)) {
        identity = Error{"this is not an identity: use the line that `muster invite NAME` prints"};
    } else if (!line.starts_with(identity_prefix) && line.size() > identity_prefix.size()) {
        identity = Error{"the identity has a format that this version lacks: upgrade muster"};
    } else if (line.starts_with(identity_prefix) &&
               base64::decode(std::string_view(line).substr(identity_prefix.size()), bytes)) {
        if (std::optional<Identity> decoded = decode_identity(bytes))
            identity = *std::move(decoded);
    }
    swim::wipe(bytes);
    swim::wipe(line);
    return identity;
}

}  // namespace muster::hosts
