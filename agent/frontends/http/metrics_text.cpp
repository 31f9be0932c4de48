#include "agent/frontends/http/metrics_text.h"

#include <charconv>

#include "agent/platform/format/escape.h"

namespace muster::http {

namespace {

// Appends a label value. Escapes backslashes, quotes and newlines, and replaces invalid UTF-8.
void append_label(std::string_view value, std::string& out) {
    std::string clean;
    format::append_utf8(value, clean);
    for (const char c : clean) {
        if (c == '\n') {
            out += "\\n";
            continue;
        }
        if (c == '\\' || c == '"')
            out += '\\';
        out += c;
    }
}

}  // namespace

void MetricsText::family(std::string_view name, Type type, std::string_view help) {
    name_ = name;
    text_.append("# HELP ").append(name).append(" ").append(help).append("\n# TYPE ").append(name);
    text_ += type == Type::Gauge     ? " gauge\n"
             : type == Type::Counter ? " counter\n"
                                     : " histogram\n";
}

void MetricsText::sample(double value, Labels labels, std::string_view suffix) {
    char digits[32];
    const auto result = std::to_chars(digits, digits + sizeof digits, value);
    sample(std::string_view(digits, static_cast<std::size_t>(result.ptr - digits)), labels, suffix);
}

void MetricsText::sample(std::string_view value, Labels labels, std::string_view suffix) {
    text_.append(name_).append(suffix);
    char separator = '{';
    for (const auto& [name, text] : labels) {
        text_ += separator;
        separator = ',';
        text_.append(name).append("=\"");
        append_label(text, text_);
        text_ += '"';
    }
    if (labels.size() > 0)
        text_ += '}';
    text_.append(" ").append(value).append("\n");
}

}  // namespace muster::http
