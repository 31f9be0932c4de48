#include "agent/frontends/api/protocol/member_filter.h"

#include <fmt/format.h>

#include <optional>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/utf8_regex.h"

namespace muster::api {

struct MemberFilter::Expressions {
    std::optional<format::Utf8Regex> name;  // nullopt matches everything
    std::optional<format::Utf8Regex> status;
    std::vector<std::pair<Bytes, format::Utf8Regex>> tags;
};

MemberFilter::MemberFilter(std::unique_ptr<Expressions> expressions)
    : expressions_(std::move(expressions)) {}
MemberFilter::MemberFilter(MemberFilter&&) noexcept = default;
MemberFilter& MemberFilter::operator=(MemberFilter&&) noexcept = default;
MemberFilter::~MemberFilter() = default;

Result<MemberFilter> MemberFilter::compile(const FilterRequest& request, Matching matching) {
    if (request.tags.size() > format::max_tag_regexes) {
        return Error{fmt::format("the filter has {} tags, and the limit is {}", request.tags.size(),
                                 format::max_tag_regexes)};
    }
    const auto mode = matching == Matching::Full ? format::Utf8Regex::Matching::FullMatch
                                                 : format::Utf8Regex::Matching::Anchored;
    auto expressions = std::make_unique<Expressions>();
    std::optional<Error> error;
    std::uint64_t total_size = 0;
    const auto compiled = [&](const std::string& what,
                              const Bytes& text) -> std::optional<format::Utf8Regex> {
        if (error)
            return std::nullopt;
        Result<format::Utf8Regex> result = format::Utf8Regex::compile(what, text, mode);
        total_size += result ? result->cost(0) : 0;
        if (!result)
            error = result.error();
        else if (total_size > format::max_filter_program_size)
            error = Error{"the regexes are too complex in total (avoid large repetition counts)"};
        else
            return *std::move(result);
        return std::nullopt;
    };
    if (!request.name.empty())
        expressions->name = compiled("the name", request.name);
    if (!request.status.empty())
        expressions->status = compiled("the status", request.status);
    for (const auto& [tag, text] : request.tags)
        if (auto expression = compiled("tag '" + format::printable(tag) + "'", text))
            expressions->tags.emplace_back(tag, *std::move(expression));
    if (error)
        return *error;
    return MemberFilter(std::move(expressions));
}

std::uint64_t MemberFilter::cost(BytesView name, const cluster::Tags& tags) const {
    const Expressions& regexes = *expressions_;
    std::uint64_t sum = 1;
    if (regexes.name)
        sum += regexes.name->cost(name.size());
    if (regexes.status)
        sum += regexes.status->cost(8);
    for (const auto& [key, expression] : regexes.tags)
        sum += expression.cost(cluster::tag_value(tags, key).size());
    return sum;
}

bool MemberFilter::matches(BytesView name, BytesView status, const cluster::Tags& tags) const {
    const Expressions& regexes = *expressions_;
    if (regexes.name && !regexes.name->matches(name))
        return false;
    if (regexes.status && !regexes.status->matches(status))
        return false;
    for (const auto& [key, expression] : regexes.tags)
        if (!expression.matches(cluster::tag_value(tags, key)))
            return false;
    return true;
}

}  // namespace muster::api
