#include "agent/cluster/queries/query_filters.h"

#include <algorithm>
#include <string>

#include "agent/cluster/wire/query_messages.h"
#include "agent/format/regex.h"

namespace muster::cluster {

Result<std::vector<Bytes>> encode_filters(const QueryRequest& spec) {
    if (spec.filter_tags.size() > max_tag_filters) {
        return Error{"a query can filter on at most " + std::to_string(max_tag_filters) +
                     " tags, got " + std::to_string(spec.filter_tags.size())};
    }
    std::vector<Bytes> filters;
    if (!spec.filter_nodes.empty()) {
        NodeFilter nodes;
        nodes.names.assign(spec.filter_nodes.begin(), spec.filter_nodes.end());
        encode(nodes, filters.emplace_back());
    }
    for (const auto& [tag, text] : spec.filter_tags) {
        if (const auto expression = format::Regex::compile(text); !expression) {
            std::string prefix = "the regex for tag '";
            prefix.append(tag).append("', '").append(text).append("', ");
            return Error{prefix + expression.error().text};
        }
        encode(TagFilter{tag, text}, filters.emplace_back());
    }
    return filters;
}

bool filters_match(const std::vector<BytesView>& filters, BytesView name, const Tags& tags,
                   std::uint64_t& cost) {
    std::size_t expressions = 0;
    return std::all_of(filters.begin(), filters.end(), [&](BytesView bytes) {
        const Filter filter = decode_filter(bytes);
        if (filter.node) {
            const auto& names = filter.node->names;
            return std::find(names.begin(), names.end(), name) != names.end();
        }
        if (!filter.tag || ++expressions > max_tag_filters) {
            return false;
        }
        const auto expression = format::Regex::compile(filter.tag->expression);
        cost += expression ? expression->cost(0) : format::max_regex_program_size;
        const auto tag = tags.find(filter.tag->tag);
        return expression &&
               expression->matches(tag != tags.end() ? BytesView(tag->second) : BytesView());
    });
}

}  // namespace muster::cluster
