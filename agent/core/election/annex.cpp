#include "agent/core/election/annex.h"

#include <algorithm>
#include <utility>

#include "swim/base/assert.h"
#include "swim/base/hash.h"
#include "swim/wire/msgpack.h"

namespace muster::election {

namespace {

void append_row(BytesView row, Bytes& out) {
    out.push_back(static_cast<char>(row.size()));
    out += row;
}

struct PatchStep {
    std::size_t offset = 0;
    std::size_t length = 0;
    Bytes literal = {};
};

void append_step(const PatchStep& step, Bytes& patch) {
    swim::write_uint(step.offset, patch);
    swim::write_uint(step.length, patch);
    swim::write_string(step.literal, patch);
}

}  // namespace

Annex::Annex(Bytes bytes) : bytes_(std::move(bytes)), hash_(xxh3_64(bytes_)) {}

AnnexPtr Annex::from_rows(std::vector<Bytes> rows) {
    std::ranges::sort(rows);
    Bytes encoded;
    for (const Bytes& row : rows) {
        MUSTER_ASSERT(!row.empty() && row.size() <= max_row_size);
        append_row(row, encoded);
    }
    encoded.push_back('\0');
    encoded.shrink_to_fit();
    MUSTER_ASSERT(encoded.size() <= max_annex_size);
    return std::make_shared<const Annex>(Annex(std::move(encoded)));
}

AnnexPtr Annex::decode(BytesView bytes, std::uint64_t hash) {
    bytes = bytes.substr(0, max_annex_size);
    std::size_t end = 0;
    while (end < bytes.size() && bytes[end] != '\0')
        end += 1U + octet(bytes[end]);
    if (end >= bytes.size())
        return nullptr;
    Annex annex(Bytes(bytes.substr(0, end + 1)));
    return annex.hash_ == hash ? std::make_shared<const Annex>(std::move(annex)) : nullptr;
}

std::vector<BytesView> Annex::rows() const {
    std::vector<BytesView> all;
    for (const char* at = bytes_.data(); *at != '\0'; at += 1 + octet(*at))
        all.emplace_back(at + 1, octet(*at));
    return all;
}

Bytes Annex::diff(const Annex& target) const {
    const std::vector<BytesView> own = rows();
    auto next = own.begin();
    Bytes patch;
    PatchStep step;
    for (const BytesView row : target.rows()) {
        while (next != own.end() && *next < row)
            ++next;
        if (next == own.end() || *next != row) {
            append_row(row, step.literal);
            continue;
        }
        const auto offset = static_cast<std::size_t>(next->data() - 1 - bytes_.data());
        if (!step.literal.empty() || step.offset + step.length != offset)
            append_step(std::exchange(step, PatchStep{offset}), patch);
        step.length += 1 + row.size();
        ++next;
    }
    step.literal.push_back('\0');
    append_step(step, patch);
    return patch;
}

AnnexPtr Annex::patched(BytesView patch, std::uint64_t hash) const {
    swim::Scratch scratch;
    swim::MsgpackReader reader(patch, scratch);
    Bytes result;
    while (reader.consumed() < patch.size()) {
        std::uint64_t offset = 0;
        std::uint64_t length = 0;
        BytesView literal;
        if (!reader.read_uint(offset, bytes_.size()) ||
            !reader.read_uint(length, bytes_.size() - offset) || !reader.read_string(literal) ||
            result.size() + length + literal.size() > max_annex_size) {
            return nullptr;
        }
        result.append(bytes_, offset, length);
        result += literal;
    }
    return decode(result, hash);
}

}  // namespace muster::election
