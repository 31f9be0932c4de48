// The DNS wire format (RFC 1035 section 4) with EDNS (RFC 6891): parses and builds queries
// and responses. glibc decodes and encodes the names. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "swim/base/bytes.h"

namespace muster::dns {

inline constexpr std::size_t header_size = 12;
inline constexpr std::size_t max_label_size = 63;
// The UDP payload that crosses nearly every network without fragmentation.
inline constexpr std::size_t safe_udp_size = 1232;

enum class Rcode : std::uint8_t {
    NoError = 0,
    FormErr = 1,
    ServFail = 2,
    NxDomain = 3,
    NotImp = 4,
    Refused = 5,
    BadVers = 16,
};

// A query may have any other value too.
enum class Type : std::uint16_t {
    A = 1,
    Soa = 6,
    Ptr = 12,
    Txt = 16,
    Aaaa = 28,
    Srv = 33,
    Opt = 41,
    Ixfr = 251,
    Axfr = 252,
    Any = 255,
};
enum class Class : std::uint16_t { Internet = 1, Any = 255 };

struct Question {
    Bytes name;  // in wire form, uncompressed, and in the client's case
    Type type = Type::A;
    Class record_class = Class::Internet;
};

struct Edns {
    std::uint16_t udp_size = 0;
    std::uint8_t version = 0;
    bool dnssec_ok = false;
};

struct Query {
    std::uint16_t id = 0;
    std::uint16_t flags = 0;
    // NotImp, FormErr or BadVers if the query cannot be answered. Otherwise `question` is set.
    Rcode error = Rcode::NoError;
    std::optional<Question> question = {};
    std::optional<Edns> edns = {};
};

// Returns nullopt for a message that must get no response: one that is shorter than a header, or
// is a response itself.
std::optional<Query> parse_query(BytesView message);
Bytes encode_query(const Question& question);

struct Record {
    Bytes owner;  // in wire form, uncompressed
    Type type = Type::A;
    std::uint32_t ttl = 0;
    BytesView data;  // part of the message
    // Set only in an SRV record.
    std::uint16_t port = 0;
    Bytes target = {};
};

// Returns the records of all sections of a response. Returns none for a query, an error, a
// malformed message, or one with more than 32 questions and records.
std::vector<Record> parse_records(BytesView message);

// Returns the wire form of a name. A change of case leaves its length bytes alone, because they are
// at most 63. REQUIRES: `text` is a valid name.
Bytes encode_name(const std::string& text);
void append_uint16(Bytes& out, std::size_t value);
// Returns a name that refers to the one at `offset` of the message, or nullopt if a compression
// pointer cannot reach that far.
std::optional<Bytes> pointer_to(std::size_t offset);

struct Response {
    Bytes message;
    Rcode rcode = Rcode::NoError;
    bool truncated = false;
};

// Builds the response to a query. It repeats the question, and has an OPT record if the query has
// one.
class ResponseBuilder {
public:
    enum class Section : std::uint8_t { Answer, Authority, Additional };

    // REQUIRES: `query` outlives the builder, and 512 <= max_size <= 65535.
    ResponseBuilder(const Query& query, std::size_t max_size, std::uint16_t ttl = 0);

    // Applies to the records that are added from now on.
    void set_ttl(std::uint16_t ttl) { ttl_ = ttl; }
    // Appends a record and returns the offset of its data. Returns nullopt if it does not fit,
    // which truncates the response unless the record is an additional one. `owner` is a name in
    // wire form. REQUIRES: sections are filled in order.
    std::optional<std::size_t> add(Section section, BytesView owner, Type type, BytesView data);
    // Call once, last. NoError and NxDomain are marked as authoritative.
    Response finish(Rcode rcode);

private:
    void count_record(Section section);

    const Query& query_;
    std::size_t max_size_;  // without the OPT record
    std::uint16_t ttl_;
    Bytes message_;
    bool truncated_ = false;
};

}  // namespace muster::dns
