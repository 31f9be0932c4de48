#include "agent/features/data/inheritance.h"

#include "swim/wire/msgpack.h"

namespace muster::data {

Bytes Inheritance::save() const {
    Bytes out;
    if (!keys.empty())
        swim::write_string(owner, out);
    for (const Bytes& key : keys)
        swim::write_string(key, out);
    return out;
}

Inheritance Inheritance::restore(BytesView saved) {
    swim::Scratch scratch;
    swim::MsgpackReader in(saved, scratch);
    BytesView text;
    in.read_string(text);
    Inheritance inheritance{Bytes(text)};
    while (in.read_string(text))
        inheritance.keys.emplace(text);
    return inheritance;
}

}  // namespace muster::data
