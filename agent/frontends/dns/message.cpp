#include "agent/frontends/dns/message.h"

#include <resolv.h>

#include <array>
#include <utility>

#include "swim/base/assert.h"
#include "swim/base/byte_order.h"

namespace muster::dns {

namespace {

// Offsets in the header. The counts of the three sections of records follow that of the questions.
constexpr std::size_t flags_offset = 2;
constexpr std::size_t question_count_offset = 4;
constexpr std::size_t answer_count_offset = 6;
constexpr std::size_t authority_count_offset = 8;
constexpr std::size_t additional_count_offset = 10;

constexpr unsigned response_flag = 0x8000;
constexpr unsigned opcode_mask = 0x7800;
constexpr unsigned authoritative_flag = 0x0400;
constexpr unsigned truncated_flag = 0x0200;
constexpr unsigned recursion_desired_flag = 0x0100;
constexpr unsigned checking_disabled_flag = 0x0010;
constexpr unsigned rcode_mask = 0x000F;
constexpr unsigned dnssec_ok_flag = 0x8000;  // in the OPT record

constexpr std::size_t question_fields_size = 4;  // type and class
constexpr std::size_t record_fields_size = 10;   // type, class, TTL and the data's length
constexpr std::size_t opt_record_size = 1 + record_fields_size;

std::uint16_t read_uint16(BytesView bytes, std::size_t offset) {
    return read_big_endian<std::uint16_t>(bytes.substr(offset, 2));
}

void write_uint16(char* out, std::size_t value) {
    store_big_endian(value, 2, out);
}

const unsigned char* begin_of(BytesView bytes) {
    return reinterpret_cast<const unsigned char*>(bytes.data());
}

const unsigned char* end_of(BytesView bytes) {
    return begin_of(bytes) + bytes.size();
}

std::optional<Bytes> try_encode_name(const char* text) {
    std::array<unsigned char, NS_MAXCDNAME> wire{};
    const int size = dn_comp(text, wire.data(), NS_MAXCDNAME, nullptr, nullptr);
    if (size < 0)
        return std::nullopt;
    return Bytes(reinterpret_cast<const char*>(wire.data()), static_cast<std::size_t>(size));
}

// Reads the name at the start of `rest`, which is part of `message`, and removes it.
std::optional<Bytes> take_name(BytesView message, BytesView& rest) {
    std::array<char, NS_MAXDNAME> text{};
    const int size =
        dn_expand(begin_of(message), end_of(message), begin_of(rest), text.data(), NS_MAXDNAME);
    if (size < 0 || static_cast<std::size_t>(size) > rest.size())
        return std::nullopt;
    rest.remove_prefix(static_cast<std::size_t>(size));
    return try_encode_name(text.data());
}

std::optional<Question> take_question(BytesView message, BytesView& rest) {
    std::optional<Bytes> name = take_name(message, rest);
    if (!name || rest.size() < question_fields_size)
        return std::nullopt;
    Question question{*std::move(name), Type{read_uint16(rest, 0)}, Class{read_uint16(rest, 2)}};
    rest.remove_prefix(question_fields_size);
    return question;
}

std::optional<Record> take_record(BytesView message, BytesView& rest) {
    std::optional<Bytes> owner = take_name(message, rest);
    if (!owner || rest.size() < record_fields_size ||
        rest.size() < record_fields_size + read_uint16(rest, 8)) {
        return std::nullopt;
    }
    Record record{*std::move(owner), Type{read_uint16(rest, 0)},
                  read_big_endian<std::uint32_t>(rest.substr(4, 4)),
                  rest.substr(record_fields_size, read_uint16(rest, 8))};
    rest.remove_prefix(record_fields_size + record.data.size());
    if (record.type != Type::Srv)
        return record;
    constexpr std::size_t srv_fields_size = 6;  // priority, weight and port
    if (record.data.size() <= srv_fields_size)
        return std::nullopt;
    BytesView name = record.data.substr(srv_fields_size);
    std::optional<Bytes> target = take_name(message, name);
    if (!target)
        return std::nullopt;
    record.port = read_uint16(record.data, 4);
    record.target = *std::move(target);
    return record;
}

void append_only_question(const Question& question, Bytes& message) {
    write_uint16(&message[question_count_offset], 1);
    message += question.name;
    append_uint16(message, static_cast<std::size_t>(question.type));
    append_uint16(message, static_cast<std::size_t>(question.record_class));
}

// Skips the records after the question and reads the OPT record. Returns false if they are
// malformed.
bool read_records(BytesView message, BytesView rest, std::optional<Edns>& edns) {
    const std::size_t first_additional = std::size_t{read_uint16(message, answer_count_offset)} +
                                         read_uint16(message, authority_count_offset);
    const std::size_t count = first_additional + read_uint16(message, additional_count_offset);
    for (std::size_t i = 0; i < count; ++i) {
        const int name_size = dn_skipname(begin_of(rest), end_of(rest));
        if (name_size < 0)
            return false;
        rest.remove_prefix(static_cast<std::size_t>(name_size));
        if (rest.size() < record_fields_size)
            return false;
        if (Type{read_uint16(rest, 0)} == Type::Opt) {
            if (edns || i < first_additional || name_size != 1)
                return false;
            edns = Edns{.udp_size = read_uint16(rest, 2),
                        .version = octet(rest[5]),
                        .dnssec_ok = (read_uint16(rest, 6) & dnssec_ok_flag) != 0};
        }
        const std::size_t size = record_fields_size + read_uint16(rest, 8);
        if (rest.size() < size)
            return false;
        rest.remove_prefix(size);
    }
    return true;
}

}  // namespace

std::optional<Query> parse_query(BytesView message) {
    if (message.size() < header_size || (read_uint16(message, flags_offset) & response_flag) != 0)
        return std::nullopt;
    Query query{.id = read_uint16(message, 0), .flags = read_uint16(message, flags_offset)};
    BytesView rest = message.substr(header_size);
    if (read_uint16(message, question_count_offset) == 1)
        query.question = take_question(message, rest);
    const bool is_well_formed = query.question && read_records(message, rest, query.edns);
    if ((query.flags & opcode_mask) != 0)
        query.error = Rcode::NotImp;
    else if (!is_well_formed)
        query.error = Rcode::FormErr;
    else if (query.edns && query.edns->version != 0)
        query.error = Rcode::BadVers;
    return query;
}

Bytes encode_query(const Question& question) {
    Bytes message(header_size, '\0');
    append_only_question(question, message);
    return message;
}

std::vector<Record> parse_records(BytesView message) {
    constexpr std::size_t max_entries = 32;
    constexpr unsigned checked_flags = response_flag | opcode_mask | rcode_mask;
    if (message.size() < header_size ||
        (read_uint16(message, flags_offset) & checked_flags) != response_flag) {
        return {};
    }
    const std::size_t questions = read_uint16(message, question_count_offset);
    const std::size_t count = std::size_t{read_uint16(message, answer_count_offset)} +
                              read_uint16(message, authority_count_offset) +
                              read_uint16(message, additional_count_offset);
    if (questions + count > max_entries)
        return {};
    BytesView rest = message.substr(header_size);
    for (std::size_t i = 0; i < questions; ++i)
        if (!take_question(message, rest))
            return {};
    std::vector<Record> records;
    while (records.size() < count) {
        std::optional<Record> record = take_record(message, rest);
        if (!record)
            return {};
        records.push_back(*std::move(record));
    }
    return records;
}

Bytes encode_name(const std::string& text) {
    std::optional<Bytes> name = try_encode_name(text.c_str());
    MUSTER_ASSERT(name.has_value());
    return *std::move(name);
}

void append_uint16(Bytes& out, std::size_t value) {
    append_big_endian(value, 2, out);
}

std::optional<Bytes> pointer_to(std::size_t offset) {
    constexpr std::size_t pointer_bits = 0xC000;
    if ((offset & pointer_bits) != 0)
        return std::nullopt;
    Bytes name;
    append_uint16(name, pointer_bits | offset);
    return name;
}

ResponseBuilder::ResponseBuilder(const Query& query, std::size_t max_size, std::uint16_t ttl)
    : query_(query), max_size_(max_size - (query.edns ? opt_record_size : 0)), ttl_(ttl) {
    message_.reserve(NS_PACKETSZ);
    message_.resize(header_size);
    write_uint16(message_.data(), query.id);
    if (query.question)
        append_only_question(*query.question, message_);
}

std::optional<std::size_t> ResponseBuilder::add(Section section, BytesView owner, Type type,
                                                BytesView data) {
    const std::size_t data_offset = message_.size() + owner.size() + record_fields_size;
    if (truncated_ || data_offset + data.size() > max_size_) {
        truncated_ = truncated_ || section != Section::Additional;
        return std::nullopt;
    }
    std::array<char, record_fields_size> fields{};
    write_uint16(fields.data(), static_cast<std::size_t>(type));
    write_uint16(&fields[2], static_cast<std::size_t>(Class::Internet));
    write_uint16(&fields[6], ttl_);
    write_uint16(&fields[8], data.size());
    message_.append(owner).append(fields.data(), fields.size()).append(data);
    count_record(section);
    return data_offset;
}

void ResponseBuilder::count_record(Section section) {
    const std::size_t offset = answer_count_offset + 2 * static_cast<std::size_t>(section);
    write_uint16(&message_[offset], std::size_t{read_uint16(message_, offset)} + 1);
}

Response ResponseBuilder::finish(Rcode rcode) {
    // The header has the low four bits of the code, and the OPT record has the others.
    const auto code = static_cast<unsigned>(rcode);
    unsigned flags =
        response_flag | (code & rcode_mask) |
        (query_.flags & (opcode_mask | recursion_desired_flag | checking_disabled_flag));
    if (rcode == Rcode::NoError || rcode == Rcode::NxDomain)
        flags |= authoritative_flag;
    if (truncated_)
        flags |= truncated_flag;
    write_uint16(&message_[flags_offset], flags);
    if (query_.edns) {
        message_.push_back('\0');  // the root
        append_uint16(message_, static_cast<std::size_t>(Type::Opt));
        append_uint16(message_, safe_udp_size);
        append_uint16(message_, (code >> 4U) << 8U);  // followed by version 0
        append_uint16(message_, query_.edns->dnssec_ok ? dnssec_ok_flag : 0);
        append_uint16(message_, 0);  // no options
        count_record(Section::Additional);
    }
    return {std::move(message_), rcode, truncated_};
}

}  // namespace muster::dns
