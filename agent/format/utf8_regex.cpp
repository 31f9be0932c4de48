#include "agent/format/utf8_regex.h"

#include <utility>

#include "agent/format/escape.h"

namespace muster::api {

TextExpression::TextExpression(cluster::Expression expression)
    : expression_(std::move(expression)) {}

Result<TextExpression> TextExpression::compile(const std::string& what, BytesView text,
                                               Matching matching) {
    Result<cluster::Expression> compiled = cluster::Expression::compile(text, matching);
    if (compiled)
        return TextExpression(*std::move(compiled));
    std::string said = "the expression for " + what;
    // Do not quote an overlong pattern, which would bury the error.
    said += text.size() > cluster::max_expression_size ? " " : ", '" + printable(text) + "', ";
    return Error{said + printable(compiled.error().text)};
}

bool TextExpression::matches(BytesView text) const {
    if (is_utf8(text))
        return expression_.matches(text);
    std::string readable;
    append_utf8(text, readable);
    return expression_.matches(readable);
}

}  // namespace muster::api
