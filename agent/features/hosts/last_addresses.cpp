#include "agent/features/hosts/last_addresses.h"

#include "swim/wire/string_list.h"

namespace muster::hosts {

Bytes encode_addresses(const LastAddresses& addresses) {
    std::vector<Bytes> fields;
    for (const auto& [name, address] : addresses)
        fields.insert(fields.end(), {name, address.to_string()});
    Bytes out;
    if (!fields.empty())
        swim::write_string_list(fields, out);
    return out;
}

LastAddresses decode_addresses(BytesView saved) {
    swim::Scratch scratch;
    swim::MsgpackReader in(saved, scratch);
    const std::vector<Bytes> fields = swim::read_string_list(in);
    LastAddresses addresses;
    for (std::size_t i = 0; i + 1 < fields.size(); i += 2)
        if (const Result<Endpoint> address = Endpoint::parse(fields[i + 1], 0))
            addresses.emplace(fields[i], address->plain());
    return addresses;
}

}  // namespace muster::hosts
