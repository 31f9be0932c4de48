#include "agent/platform/net/name_lookup.h"

#include <arpa/nameser.h>
#include <netdb.h>
#include <netinet/in.h>
#include <resolv.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>

#include "agent/platform/net/host_port.h"
#include "agent/platform/net/interfaces.h"
#include "swim/base/errno_text.h"

namespace muster::net {

namespace {

constexpr char no_name_server[] = "the name server is not responding (see /etc/resolv.conf)";

std::string lookup_error_text(int code, int system_error) {
    if (code == EAI_SYSTEM)
        return errno_text(system_error);
    if (code == EAI_NONAME || code == EAI_NODATA)
        return "no such host (check the name and its DNS record)";
    if (code == EAI_AGAIN)
        return no_name_server;
    return gai_strerror(code);
}

// Reads the fields of a DNS message (RFC 1035 section 4.1). After a read past the end, ok() is
// false and the results are meaningless.
//
// ns_parserr() would do this, but it is in libresolv, which every agent would then have to map.
class DnsReader {
public:
    explicit DnsReader(BytesView message) : message_(message) {}

    bool ok() const { return position_ <= message_.size(); }
    void skip(std::size_t size) { position_ += size; }

    std::uint16_t number() {
        skip(2);
        return ok() ? static_cast<std::uint16_t>(bytes()[position_ - 2] * 256 +
                                                 bytes()[position_ - 1])
                    : 0;
    }

    std::string name() {
        std::array<char, NS_MAXDNAME> text{};
        const int size = position_ < message_.size()
                             ? dn_expand(bytes(), bytes() + message_.size(), bytes() + position_,
                                         text.data(), NS_MAXDNAME)
                             : -1;
        skip(size < 0 ? message_.size() + 1 : static_cast<std::size_t>(size));
        return size < 0 ? "" : text.data();
    }

private:
    const unsigned char* bytes() const {
        return reinterpret_cast<const unsigned char*>(message_.data());
    }

    BytesView message_;
    std::size_t position_ = 0;
};

}  // namespace

Result<std::vector<Endpoint>> look_up_host(const std::string& name) {
    addrinfo hints{};
    hints.ai_family = AF_UNSPEC;
    hints.ai_socktype = SOCK_STREAM;
    addrinfo* found = nullptr;
    if (const int code = getaddrinfo(name.c_str(), nullptr, &hints, &found); code != 0)
        return Error{lookup_error_text(code, errno)};
    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> list(found, freeaddrinfo);
    std::vector<Endpoint> addresses;
    for (const addrinfo* at = found; at != nullptr; at = at->ai_next) {
        const std::optional<Endpoint> address = from_sockaddr(at->ai_addr);
        if (address && !std::ranges::contains(addresses, *address))
            addresses.push_back(*address);
    }
    if (addresses.empty())
        return Error{"it has only link-local IPv6 addresses, which are not supported"};
    return addresses;
}

void disable_search_list() {
    if (res_init() == 0)
        _res.options &= ~static_cast<decltype(_res.options)>(RES_DNSRCH | RES_DEFNAMES);
}

Result<std::vector<SrvRecord>> look_up_srv(const std::string& name) {
    struct __res_state state{};
    Bytes response(NS_MAXMSG, '\0');
    if (res_ninit(&state) != 0)
        return Error{"cannot initialise the resolver: " + errno_text(errno)};
    const int size = res_nsearch(&state, name.c_str(), ns_c_in, ns_t_srv,
                                 reinterpret_cast<unsigned char*>(response.data()), NS_MAXMSG);
    const int code = state.res_h_errno;
    res_nclose(&state);
    if (size >= 0)
        return parse_srv_response(BytesView(response).substr(0, static_cast<std::size_t>(size)));
    if (code == HOST_NOT_FOUND || code == NO_DATA)
        return std::vector<SrvRecord>();
    return Error{code == TRY_AGAIN ? no_name_server : "the SRV query failed (check the name)"};
}

Result<std::vector<SrvRecord>> parse_srv_response(BytesView response) {
    const Error malformed{"the name server sent a malformed response"};
    DnsReader reader(response);
    reader.skip(4);  // id and flags
    const unsigned questions = reader.number();
    const unsigned answers = reader.number();
    reader.skip(4);  // the sizes of the other sections
    for (unsigned i = 0; i < questions && reader.ok(); ++i) {
        reader.name();
        reader.skip(4);  // type and class
    }
    std::vector<SrvRecord> records;
    for (unsigned i = 0; i < answers && reader.ok(); ++i) {
        reader.name();
        const unsigned type = reader.number();
        reader.skip(6);  // class and TTL
        const std::size_t size = reader.number();
        DnsReader data = reader;
        reader.skip(size);
        if (type != ns_t_srv)
            continue;
        SrvRecord record;
        record.priority = data.number();
        data.skip(2);  // the weight does not matter, because every target is joined
        record.port = data.number();
        record.target = data.name();
        if (!data.ok())
            return malformed;
        if (record.port != 0 && is_host_name(record.target))
            records.push_back(std::move(record));
    }
    if (!reader.ok())
        return malformed;
    std::ranges::stable_sort(records, {}, &SrvRecord::priority);
    records.resize(std::min(records.size(), max_srv_records));
    return records;
}

}  // namespace muster::net
