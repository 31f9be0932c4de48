#include "agent/features/data/messages.h"

#include <limits>

#include "agent/features/data/document.h"
#include "swim/wire/msgpack.h"

namespace muster::data {
namespace {

constexpr char request_kind = 1;
constexpr char response_kind = 2;

// Later versions may append bytes after the list.
template <class Entry, class Read>
std::optional<std::vector<Entry>> decode_list(BytesView payload, char kind, const Read& read) {
    if (payload.size() < 2 || payload[0] != message_type || payload[1] != kind)
        return std::nullopt;
    swim::Scratch scratch;
    swim::MsgpackReader in(payload.substr(2), scratch);
    std::size_t count = 0;
    if (!in.read_array(count) || count == 0 || count > max_request_entries)
        return std::nullopt;
    std::vector<Entry> entries(count);
    for (Entry& entry : entries)
        if (!read(in, entry))
            return std::nullopt;
    return entries;
}

}  // namespace

Bytes encode_request(const Request& request) {
    Bytes out{message_type, request_kind};
    swim::write_array(request.size(), out);
    for (const Want& want : request) {
        swim::write_array(2, out);
        swim::write_string(want.member, out);
        swim::write_uint(want.hash, out);
    }
    return out;
}

Bytes encode_response(const Response& response) {
    Bytes out{message_type, response_kind};
    swim::write_array(response.size(), out);
    for (const BytesView body : response)
        swim::write_string(body, out);
    return out;
}

std::optional<Request> decode_request(BytesView payload) {
    return decode_list<Want>(payload, request_kind, [](swim::MsgpackReader& in, Want& want) {
        std::size_t fields = 0;
        return in.read_array(fields) && fields == 2 && in.read_string(want.member) &&
               in.read_uint(want.hash, std::numeric_limits<Hash>::max());
    });
}

std::optional<Response> decode_response(BytesView payload) {
    const auto read = [](swim::MsgpackReader& in, BytesView& body) {
        return in.read_string(body) && body.size() <= max_document_size;
    };
    return decode_list<BytesView>(payload, response_kind, read);
}

}  // namespace muster::data
