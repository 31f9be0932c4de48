#include "daemon/config/toml_file.h"

#include <fmt/format.h>

#define TOML_EXCEPTIONS 0
#define TOML_ENABLE_FORMATTERS 0
// The parser recurses, and a reload runs it on a thread with a small stack.
#define TOML_MAX_NESTED_VALUES 16
// Some of toml++'s assertions fail on invalid input such as `[/` or `a = [}`, which it then reports
// correctly. They are turned off here. With NDEBUG, it would let the compiler assume that they
// hold.
#define TOML_ASSERT(claim) static_cast<void>(0)
#pragma push_macro("NDEBUG")
#undef NDEBUG
#include <toml++/toml.h>
#pragma pop_macro("NDEBUG")

#include <algorithm>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/input.h"
#include "agent/platform/format/suggest.h"
#include "daemon/config/check_tables.h"
#include "daemon/config/hook_tables.h"
#include "daemon/config/normalize.h"
#include "daemon/config/provide_tables.h"
#include "daemon/config/ring_tables.h"
#include "daemon/config/toml_text.h"

namespace muster {

namespace {

// Consul calls these tables "service". In musterd, [service] is about the service manager.
constexpr char provide_hint[] = " (to declare a service, write [[provide]])";

// Returns advice for an error that toml++ reported for `text`, or an empty string.
const char* syntax_hint(std::string_view error, std::string_view text) {
    constexpr std::size_t absent = std::string_view::npos;
    if (error.find("'service'") != absent && text.find("[[service]]") != absent)
        return provide_hint;
    // See TomlText::ascii().
    if (error.find("?'") != absent &&
        std::ranges::any_of(text, [](char c) { return octet(c) > 127; })) {
        return " (non-ASCII characters are shown as ?, and are valid only within straight quotes)";
    }
    if (error.find("unescaped control characters") != absent)
        return " (a closing quote may be missing)";
    if (error.find(" 64 bits") != absent)
        return " (if this is text, put it in quotes)";
    if (error.find("inline table") != absent && error.find("saw '\\n'") != absent)
        return " (write a table in braces on one line)";
    return "";
}

// Removes the input that toml++ quotes in `error`, because it may be a secret. Keys stay, and so
// does a single character, which may be written as an escape.
std::string without_quoted_value(std::string error) {
    constexpr std::size_t absent = std::string::npos;
    const std::size_t saw = error.find("saw '");
    if (saw == absent && error.find(" 64 bits") == absent && error.find(" as a value") == absent)
        return error;
    const std::size_t begin = error.find('\'', saw == absent ? 0 : saw) + 1;
    const std::size_t size = error.rfind('\'') - begin;
    if (begin > 0 && size > 1 && error[begin] != '\\')
        error.replace(begin, size, "...");
    return error;
}

bool takes_list(ValueKind kind) {
    return kind == ValueKind::List || kind == ValueKind::Words || kind == ValueKind::Pairs ||
           kind == ValueKind::Command;
}

// Returns false for the top-level keys that are errors below [tag]. Do not add new options: an
// existing configuration may have a tag with that name.
bool may_be_tag(const std::string& key) {
    constexpr std::string_view refused =
        " advertise bind data_dir encrypt_key ephemeral event_burst"
        " event_handler event_handlers event_rate expect http_addr http_files http_names join"
        " keyring keyring_file log_format log_level rpc_addr rpc_auth tag tags voter ";
    return !refused.contains(" " + key + " ");
}

const char* expected_type(ValueKind kind) {
    switch (kind) {
        case ValueKind::Text:
            return "a string";
        case ValueKind::Time:
            return "a duration in quotes, such as \"500ms\"";
        case ValueKind::Number:
            return "an integer";
        case ValueKind::Switch:
            return "true or false";
        case ValueKind::List:
        case ValueKind::Command:
            return "a list of strings";
        case ValueKind::Words:
            return "a string or a list of strings";
        case ValueKind::Pairs:
            return "a table of strings, such as { role = \"web\" }";
    }
    return "?";
}

// Returns false for a number or a boolean, even if it is malformed or other text follows, and for
// the next key after a list without an end. toml++ describes those errors well.
bool lacks_quotes(const BareValue& value) {
    if (value.key.empty() || value.key.contains(' '))
        return false;  // the error is in the key
    const std::string word(value.text.substr(0, value.text.find_first_of(" \t,;")));
    return word.find_first_not_of("+-_0123456789") != std::string::npos &&
           !value.text.contains(" = ") && !toml::parse("value = " + word);
}

// A command may have a secret among its arguments, and a secret may be written in place of the path
// of its file.
bool may_hold_secret(const Option& option) {
    return option.value.is_secret || option.value.kind == ValueKind::Command ||
           option.key == "shell" || option.key == "event_handler" || option.key == "identity" ||
           option.key == "keyring" || option.key == "consul_token_file";
}

// Shows the right form of a value that lacks its quotes. It repeats the value only if that cannot
// be a secret.
std::string missing_quotes_error(const BareValue& value, const std::vector<Option>& options) {
    // The key alone proves nothing, because a variable of `environment` can have an option's name.
    const Option* const option =
        value.is_in_inline_table ? nullptr : find_option(options, value.table, value.key);
    const bool is_known = option != nullptr;
    const std::optional<bool> truth = format::parse_bool(value.text);
    if (is_known && option->value.kind == ValueKind::Switch && truth.has_value())
        return fmt::format("a boolean must be true or false (write {} = {})", value.key, *truth);
    if (is_known &&
        (option->value.kind == ValueKind::Switch ||
         (option->value.kind == ValueKind::Number && !format::parse_size(value.text)))) {
        return fmt::format("{} must be {}", value.key, expected_type(option->value.kind));
    }
    // The brackets may be those of an IPv6 address.
    if (value.is_in_list && std::ranges::count(value.text, ':') < 2)
        return fmt::format(R"(text needs quotes (write {} = ["...", "..."]))", value.key);
    const bool is_shown = is_known && !may_hold_secret(*option) && !value.is_in_list &&
                          value.text.find_first_of("\"'\\?=") == std::string_view::npos;
    return fmt::format(R"(text needs quotes (write {} = "{}"))", value.key,
                       is_shown ? value.text : "...");
}

// Returns the likely cause of a syntax error at `position`, or an empty string.
std::string typing_mistake(const TomlText& source, const toml::source_position& position,
                           const std::vector<Option>& options) {
    const auto line = static_cast<unsigned>(position.line);
    if (line == source.line_of_unicode_space()) {
        return "the line has a no-break space or another invisible character, as text from a web "
               "page often does (type the line again)";
    }
    if (line == source.line_of_curly_quote())
        return R"(the line has curly quotes (type straight quotes: "..."))";
    // What looks like a key after the error may be the rest of a secret.
    for (const BareValue& value : source.bare_values(line, position.column))
        if (lacks_quotes(value))
            return missing_quotes_error(value, options);
    return {};
}

const char* actual_type(const toml::node& node) {
    switch (node.type()) {
        case toml::node_type::table:
            return "a table";
        case toml::node_type::array:
            return "a list";
        case toml::node_type::string:
            return "a string";
        case toml::node_type::integer:
            return "an integer";
        case toml::node_type::floating_point:
            return "a float";
        case toml::node_type::boolean:
            return "a boolean";
        default:
            return "a date or time";
    }
}

// Returns a string, or a number or boolean as it is written, so that 1.10 does not become 1.1.
std::optional<std::string> as_scalar(const toml::node& node, const TomlText& source) {
    if (node.as_string() != nullptr)
        return node.as_string()->get();
    if (node.is_number() || node.is_boolean())
        return std::string(source.token_at(node.source().begin.line, node.source().begin.column));
    return std::nullopt;
}

std::optional<std::vector<std::string>> as_list(const toml::node& node, const TomlText& source) {
    if (node.as_array() == nullptr)
        return std::nullopt;
    std::vector<std::string> all;
    for (const toml::node& element : *node.as_array()) {
        std::optional<std::string> text = as_scalar(element, source);
        if (!text)
            return std::nullopt;
        all.push_back(*std::move(text));
    }
    return all;
}

// Returns the value of an option that has only one, or nullopt if `node` cannot be of this kind.
std::optional<std::string> as_single_value(const toml::node& node, ValueKind kind,
                                           const TomlText& source) {
    if (kind == ValueKind::Number && node.as_integer() != nullptr)
        return std::to_string(node.as_integer()->get());
    // `label = false` probably means no label, not the label "false".
    if (kind != ValueKind::Switch && node.is_boolean())
        return std::nullopt;
    std::optional<std::string> text = as_scalar(node, source);
    if (!text || kind == ValueKind::Text)
        return text;
    if (kind == ValueKind::Switch) {
        const std::optional<bool> value = format::parse_bool(*text);
        return value.has_value() ? std::optional<std::string>(*value ? "true" : "false")
                                 : std::nullopt;
    }
    if (node.is_string() || *text == "0")
        return std::string(format::trim(*text));
    return std::nullopt;
}

// Returns the values of `node` as text, or nullopt if its TOML type does not match the option.
std::optional<std::vector<std::string>> as_text(const toml::node& node, const OptionValue& value,
                                                const TomlText& source) {
    std::vector<std::string> all;
    if (!takes_list(value.kind)) {
        std::optional<std::string> text = as_single_value(node, value.kind, source);
        if (!text)
            return std::nullopt;
        all.push_back(*std::move(text));
        return all;
    }
    if (node.as_string() != nullptr)
        return split_values(value, node.as_string()->get());
    if (value.takes_numbers && node.is_integer())
        return std::vector{std::to_string(node.as_integer()->get())};
    if (value.kind != ValueKind::Pairs || node.as_table() == nullptr)
        return as_list(node, source);
    for (const auto& [key, element] : *node.as_table()) {
        const std::optional<std::string> text = as_scalar(element, source);
        if (!text)
            return std::nullopt;
        all.push_back(std::string(key.str()) + "=" + *text);
    }
    return all;
}

class TomlReader {
public:
    TomlReader(const std::string& name, const std::vector<Option>& options, const TomlText& source)
        : name_(name), options_(options), source_(source) {}

    void read(const toml::table& table, std::string_view section) {
        for (const auto& [key, node] : table) {
            if (errors_.size() >= max_file_errors)
                return;
            const auto line = static_cast<unsigned>(key.source().begin.line);
            if (const Option* option = find_option(options_, section, key.str())) {
                take(*option, node, line);
            } else if (section.empty() && key.str() == "ring") {
                read_tables(node, line, "ring", ring_options(), rings_);
            } else if (section.empty() && key.str() == "hook") {
                read_tables(node, line, "hook", hook_options(), hooks_);
            } else if (section.empty() && key.str() == "provide") {
                read_tables(node, line, "provide", provide_options(), provides_);
            } else if (section == "provide" && key.str() == "checks") {
                read_tables(node, line, "provide.checks", nested_check_options(), checks_);
            } else if (section.empty() && is_section(key.str())) {
                if (node.as_table() != nullptr) {
                    read(*node.as_table(), key.str());
                } else {
                    fail(line, std::string(key.str()) + " must be a table, not " +
                                   actual_type(node) +
                                   (key.str() == "service" ? provide_hint : ""));
                }
            } else {
                fail(line, unknown_key_error(section, key.str()));
            }
        }
    }

    // Returns the result. Errors are sorted by line, because toml++ iterates in key order.
    FileValues take() {
        const auto by_line = [](const auto& a, const auto& b) { return a.first < b.first; };
        std::ranges::stable_sort(errors_, by_line);
        FileValues out{std::move(values_), std::move(rings_), std::move(hooks_), {}};
        out.warnings = std::move(warnings_);
        out.provides = std::move(provides_);
        for (auto& [line, text] : errors_)
            out.errors.push_back(location_prefix(name_, line) + text);
        return out;
    }

    void fail(unsigned line, const std::string& text) { errors_.emplace_back(line, text); }

private:
    void warn(unsigned line, const std::string& text) {
        warnings_.push_back(location_prefix(name_, line) + text);
    }

    void take(const Option& option, const toml::node& node, unsigned line) {
        if (option.full_key() == "provide.check" && (node.is_table() || node.is_array())) {
            return fail(
                line,
                "provide.check must be a string (for several checks, write [[provide.checks]])");
        }
        // Pairs are passed on as NAME=VALUE, so a name must not contain '='.
        if (option.value.kind == ValueKind::Pairs && node.as_table() != nullptr) {
            if (option.section.empty() && !node.as_table()->is_inline() &&
                report_misplaced_keys(*node.as_table(), option.key)) {
                return;
            }
            for (const auto& [key, value] : *node.as_table()) {
                if (!key.str().contains('='))
                    continue;
                // Such a name probably includes its value.
                const std::string name =
                    option.value.is_secret ? "a name" : "the name '" + std::string(key.str()) + "'";
                return fail(static_cast<unsigned>(key.source().begin.line),
                            fmt::format("{}: {} must not contain '='", option.full_key(), name));
            }
        }
        if (option.value.kind == ValueKind::Command && node.as_string() != nullptr &&
            format::trim(node.as_string()->get()).find_first_of(" \t\n") !=
                std::string_view::npos) {
            const char* const with_shell =
                option.section == "hook" ? "use shell" : R"(["sh", "-c", "COMMAND"])";
            return fail(line, fmt::format("{}: one string is not split into arguments (write a "
                                          "list such as [\"PROGRAM\", \"ARGUMENT\"], or {})",
                                          option.full_key(), with_shell));
        }
        std::optional<std::vector<std::string>> values = as_text(node, option.value, source_);
        if (!values && fail_element(option, node))
            return;
        if (const auto text = as_scalar(node, source_);
            !values && text && option.value.kind == ValueKind::Switch) {
            return fail(
                line, fmt::format("{}: must be true or false, got '{}'", option.full_key(), *text));
        }
        if (!values) {
            return fail(line, fmt::format("{} must be {}, not {}", option.full_key(),
                                          expected_type(option.value.kind), actual_type(node)));
        }
        if (option.key == "tag" && node.is_array()) {
            for (const std::string& pair : *values)
                if (const std::string warning = format::pair_list_warning(pair); !warning.empty())
                    warn(line, "tag: " + warning);
        }
        values_.push_back(
            {&option, *std::move(values), {Source::File, name_, line}, node.is_table()});
    }

    // Reports the first non-scalar element of a valid list or table. Returns false if there is
    // none.
    bool fail_element(const Option& option, const toml::node& node) {
        const auto fail_one = [&](const toml::node& element, const std::string& name) {
            fail(static_cast<unsigned>(element.source().begin.line),
                 name + " must be a string, not " + actual_type(element));
            return true;
        };
        if (takes_list(option.value.kind) && node.as_array() != nullptr) {
            for (const toml::node& element : *node.as_array())
                if (!as_scalar(element, source_))
                    return fail_one(element, "each element of " + option.full_key());
        }
        if (option.value.kind == ValueKind::Pairs && node.as_table() != nullptr) {
            for (const auto& [key, element] : *node.as_table())
                if (!as_scalar(element, source_))
                    return fail_one(element, option.full_key() + "." + std::string(key.str()));
        }
        return false;
    }

    // Reports top-level keys that were written below [tag], and returns true if there are any. As
    // tags they would have no effect, and secrets among them would be gossiped to every member.
    // Keys that are also plausible tag names get only a warning.
    bool report_misplaced_keys(const toml::table& table, std::string_view section) {
        const std::size_t before = errors_.size();
        for (const auto& [key, value] : table) {
            const std::string name(key.str());
            const Option* const option = find_option(options_, "", name);
            // The loader refuses the remaining secrets, as it does in any other source of tags.
            if (option == nullptr || (option->value.is_secret && may_be_tag(name)))
                continue;
            const std::string error = fmt::format(
                "'{}' in [{}] (it belongs at the top of the file, before any [table]{})", name,
                section,
                option->value.is_secret
                    ? ""
                    : fmt::format(
                          "; to set a tag with this name, write {} = {{ {} = \"...\" }} there",
                          section, name));
            const auto line = static_cast<unsigned>(key.source().begin.line);
            if (may_be_tag(name))
                warn(line, "this sets a tag, not the option: " + error);
            else
                fail(line, error);
        }
        return errors_.size() != before;
    }

    // Reads an array of tables whose keys are defined by `options`.
    void read_tables(const toml::node& node, unsigned line, const std::string& section,
                     const std::vector<Option>& options, std::vector<ConfigTable>& out) {
        const toml::array* tables = node.as_array();
        const bool are_tables =
            tables != nullptr && std::ranges::all_of(*tables, [](const auto& each) {
                return each.as_table() != nullptr;
            });
        if (!are_tables) {
            return fail(line, fmt::format("{} must be an array of tables (write [[{}]])", section,
                                          section));
        }
        for (const toml::node& table : *tables) {
            if (errors_.size() >= max_file_errors)
                return;
            TomlReader table_reader(name_, options, source_);
            table_reader.file_options_ = file_options_;
            table_reader.read(*table.as_table(), section);
            const auto table_line = static_cast<unsigned>(table.source().begin.line);
            if (table_reader.errors_.empty()) {
                out.push_back({{Source::File, name_, table_line},
                               std::move(table_reader.values_),
                               std::move(table_reader.checks_)});
            }
            errors_.append_range(table_reader.errors_);
        }
    }

    bool is_section(std::string_view key) const {
        return std::ranges::contains(options_, key, &Option::section);
    }

    // Returns the error for an unknown key, with a suggestion if there is one.
    std::string unknown_key_error(std::string_view section, std::string_view key) const {
        const std::string where = section.empty() ? "" : " in [" + std::string(section) + "]";
        const std::string text = fmt::format("unknown key '{}'{}", key, where);
        if (section == "service" ? find_option(provide_options(), "provide", key) != nullptr
                                 : section.empty() && key == "services") {
            return text + provide_hint;
        }
        if (section == "provide.checks" && (key == "port" || key == "address"))
            return fmt::format("{} (did you mean 'check_{}'?)", text, key);
        if (section == "provide.checks" &&
            find_option(provide_options(), "provide", key) != nullptr) {
            return text + " (it belongs in [[provide]], before the first [[provide.checks]])";
        }
        const char* const top_hint = " (it belongs at the top of the file, before any [table])";
        std::vector<std::string> candidates;
        for (const Option& option : options_) {
            if (option.section == section)
                candidates.emplace_back(option.key);
            if (option.key == key && option.section != section) {
                return text + (option.section.empty()
                                   ? top_hint
                                   : " (it belongs in [" + std::string(option.section) + "])");
            }
        }
        if (section.empty()) {
            for (const Option& option : options_)
                candidates.emplace_back(option.section);
            candidates.emplace_back("ring");
            candidates.emplace_back("hook");
            candidates.emplace_back("provide");
        }
        const std::string suggestion = format::closest_match(key, candidates);
        if (!suggestion.empty())
            return fmt::format("{} (did you mean '{}'?)", text, suggestion);
        return find_option(*file_options_, "", key) != nullptr ? text + top_hint : text;
    }

    const std::string& name_;
    const std::vector<Option>& options_;
    const std::vector<Option>* file_options_ = &options_;  // those outside any [[table]]
    const TomlText& source_;
    std::vector<std::string> warnings_;
    std::vector<ConfigValue> values_;
    std::vector<ConfigTable> rings_;
    std::vector<ConfigTable> hooks_;
    std::vector<ConfigTable> provides_;
    std::vector<ConfigTable> checks_;
    std::vector<std::pair<unsigned, std::string>> errors_;
};

}  // namespace

FileValues read_toml(std::string_view text, const std::string& name,
                     const std::vector<Option>& options) {
    const TomlText source(text);
    TomlReader reader(name, options, source);
    if (text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff")) {
        reader.fail(1, "the file is in UTF-16 (save it as UTF-8)");
        return reader.take();
    }
    if (const std::optional<unsigned> line = source.line_of_overlong_key()) {
        reader.fail(*line, "a key must have at most " + std::to_string(max_key_parts) +
                               " dotted parts (if this is a value, put it in quotes)");
        return reader.take();
    }
    const toml::parse_result parsed = toml::parse(source.ascii());
    if (!parsed) {
        const std::string error =
            format::printable(without_quoted_value(std::string(parsed.error().description())));
        const toml::source_position position = parsed.error().source().begin;
        const std::string mistake = typing_mistake(source, position, options);
        reader.fail(
            static_cast<unsigned>(position.line),
            "invalid TOML: " + (mistake.empty() ? error + syntax_hint(error, text) : mistake));
        return reader.take();
    }
    reader.read(parsed.table(), "");
    return reader.take();
}

}  // namespace muster
