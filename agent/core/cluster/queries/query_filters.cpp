#include "agent/core/cluster/queries/query_filters.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "agent/core/cluster/wire/query_messages.h"
#include "agent/platform/format/regex.h"

namespace muster::cluster {

namespace {

constexpr char filters_too_complex[] =
    "the tag regexes are too complex in total (avoid large repetition counts)";

Error tag_regex_error(BytesView tag, BytesView regex, const Error& cause) {
    return Error{fmt::format("the regex for tag '{}', '{}', {}", tag, regex, cause.text)};
}

// Returns the cost of compiling a regex, in instructions. A Unicode class is slow to parse even
// where it compiles to few of them.
std::uint64_t compile_cost(const format::Regex& compiled, BytesView regex) {
    constexpr std::uint64_t cost_per_class = 1000;
    std::uint64_t classes = 0;
    for (std::size_t i = 1; i < regex.size(); ++i)
        classes += regex[i - 1] == '\\' && (regex[i] == 'p' || regex[i] == 'P') ? 1U : 0U;
    return std::max(compiled.cost(0), classes * cost_per_class);
}

}  // namespace

Result<std::vector<Bytes>> encode_filters(const QueryRequest& spec) {
    if (spec.filter_tags.size() > max_tag_filters) {
        return Error{fmt::format("a query can filter on at most {} tags, got {}", max_tag_filters,
                                 spec.filter_tags.size())};
    }
    std::vector<Bytes> filters;
    if (!spec.filter_nodes.empty()) {
        NodeFilter nodes;
        nodes.names.assign_range(spec.filter_nodes);
        encode(nodes, filters.emplace_back());
    }
    std::uint64_t cost = 0;
    for (const auto& [tag, text] : spec.filter_tags) {
        const auto expression = format::Regex::compile(text);
        if (!expression)
            return tag_regex_error(tag, text, expression.error());
        cost += compile_cost(*expression, text);
        if (cost > format::max_filter_program_size)
            return Error{filters_too_complex};
        encode(TagFilter{tag, text}, filters.emplace_back());
    }
    return filters;
}

Result<bool> filters_match(const std::vector<BytesView>& filters, BytesView name, const Tags& tags,
                           std::uint64_t& cost) {
    const std::uint64_t cost_before = cost;
    std::size_t expressions = 0;
    for (const BytesView bytes : filters) {
        const Filter filter = decode_filter(bytes);
        if (filter.node) {
            const auto& names = filter.node->names;
            if (!std::ranges::contains(names, name))
                return false;
            continue;
        }
        if (!filter.tag)
            return Error{"it has a filter that is malformed or of an unknown kind"};
        if (++expressions > max_tag_filters)
            return Error{"it has more than " + std::to_string(max_tag_filters) + " tag filters"};
        const BytesView value = tag_value(tags, filter.tag->tag);
        const auto expression = format::Regex::compile_for(filter.tag->expression, value);
        cost += expression ? compile_cost(*expression, filter.tag->expression)
                           : format::max_regex_program_size;
        if (!expression)
            return tag_regex_error(filter.tag->tag, filter.tag->expression, expression.error());
        if (cost - cost_before > format::max_filter_program_size)
            return Error{filters_too_complex};
        if (!expression->matches(value))
            return false;
    }
    return true;
}

}  // namespace muster::cluster
