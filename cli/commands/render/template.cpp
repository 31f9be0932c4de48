#include "cli/commands/render/template.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "agent/platform/format/escape.h"
#include "cli/commands/render/template_data.h"

namespace muster::cli {

namespace {

namespace mustache = kainjow::mustache;
using TemplateNode = mustache::component<std::string>;

// Resolves names in the open sections. In the library's own context, a member that lacks a tag
// would show that of an enclosing section, and a tag's key could not contain a dot.
class TemplateScopes {
public:
    explicit TemplateScopes(const TemplateData& root) : scopes_{&root} {}

    void push(const TemplateData* data) { scopes_.push_back(data); }
    void pop() { scopes_.pop_back(); }
    const TemplateData* get(const std::string& name) const {
        if (name == ".")
            return scopes_.back();
        const std::string head = name.substr(0, name.find('.'));
        for (std::size_t i = scopes_.size(); i-- > 0;)
            if (scopes_[i]->get(head) != nullptr)
                return field(*scopes_[i], name);
        return nullptr;
    }
    std::size_t depth() const { return scopes_.size() - 1; }

private:
    static const TemplateData* field(const TemplateData& object, const std::string& name) {
        const std::size_t dot = name.find('.');
        if (const TemplateData* exact = object.get(name);
            exact != nullptr || dot == std::string::npos) {
            return exact;
        }
        if (const TemplateData* other_key = object.get(name.substr(0, dot + 1)))
            return other_key;
        const TemplateData* inner = object.get(name.substr(0, dot));
        return inner == nullptr ? nullptr : field(*inner, name.substr(dot + 1));
    }

    std::vector<const TemplateData*> scopes_;
};

// Renders a parsed template. The library's own renderer collects each line in a buffer that has no
// limit.
class BoundedRendering {
public:
    explicit BoundedRendering(const TemplateData& root) : scopes_(root) {}

    Result<std::string> run(const TemplateNode& root) {
        render_children(root);
        if (is_too_large())
            return Error{"the output exceeds 64 MiB or a million sections: nest fewer lists"};
        end_line("");
        return std::move(output_);
    }

private:
    bool is_too_large() const {
        return sections_ > Template::max_rendered_sections ||
               output_.size() > Template::max_output_size;
    }

    void render_children(const TemplateNode& parent) {
        for (const TemplateNode& node : parent.children) {
            if (is_too_large())
                return;
            if (node.is_newline())
                end_line(node.text);
            else if (node.is_text())
                output_ += node.text;
            else
                render_tag(node);
        }
    }

    void render_tag(const TemplateNode& node) {
        using Type = mustache::tag_type;
        const Type type = node.tag.type;
        const TemplateData* const value = scopes_.get(node.tag.name);
        if (type == Type::variable || type == Type::unescaped_variable) {
            if (value != nullptr && value->is_string())
                output_ += value->string_value();
            return;
        }
        has_silent_tag_ = true;
        const bool is_absent = value == nullptr || value->is_false() || value->is_empty_list();
        if (type != (is_absent ? Type::section_begin_inverted : Type::section_begin))
            return;
        if (is_absent)
            return render_section(node, absent_);
        if (!value->is_list())
            return render_section(node, *value);
        for (const TemplateData& item : value->list_value())
            render_section(node, item);
    }

    void render_section(const TemplateNode& node, const TemplateData& scope) {
        ++sections_;
        scopes_.push(&scope);
        render_children(node);
        scopes_.pop();
        has_silent_tag_ = true;  // the closing tag
    }

    // Mustache removes a line that holds only section tags, comments and white space.
    void end_line(const std::string& ending) {
        if (std::exchange(has_silent_tag_, false) &&
            output_.find_first_not_of(" \t", line_start_) == std::string::npos) {
            output_.resize(line_start_);
        } else {
            output_ += ending;
        }
        line_start_ = output_.size();
    }

    TemplateScopes scopes_;
    const TemplateData absent_{false};
    std::size_t sections_ = 0;
    std::string output_;
    std::size_t line_start_ = 0;
    bool has_silent_tag_ = false;  // in the current line
};

// Returns the library's error message, or an empty string.
std::string parse_template(const std::string& source, TemplateNode& root) {
    mustache::context<std::string> unused;
    mustache::context_internal<std::string> context(unused);
    std::string error;
    const mustache::parser<std::string> parser(source, context, root, error);
    return error;
}

// Visits every tag of a template once, with the schema as its data.
class TemplateChecker {
public:
    // REQUIRES: both arguments outlive the checker.
    TemplateChecker(const std::string& source, TemplateUses& uses) : source_(source), uses_(uses) {}

    Result<void> run() {
        Node root;
        const std::string error = parse_template(source_, root);
        // The library's messages end with the offset.
        if (const std::size_t at = error.rfind(" at "); at != std::string::npos)
            return error_at(std::strtoul(error.c_str() + at + 4, nullptr, 10), error.substr(0, at));
        if (!error.empty())
            return Error{error};
        return check_children(root);
    }

private:
    using Node = TemplateNode;
    using Type = mustache::tag_type;

    Error error_at(std::size_t offset, const std::string& text) const {
        const std::string_view before = std::string_view(source_).substr(0, offset);
        return Error{fmt::format("line {}: {}", 1 + std::ranges::count(before, '\n'), text)};
    }

    Result<void> check_children(const Node& parent) {
        for (const Node& node : parent.children) {
            const Type type = node.tag.type;
            if (type == Type::partial)
                return error_at(node.position, "partials are not supported");
            if (type != Type::text && type != Type::comment && type != Type::set_delimiter) {
                if (Result<void> result = check_field(node); !result)
                    return result;
            }
        }
        return {};
    }

    Result<void> check_field(const Node& node) {
        const std::string& name = node.tag.name;
        const TemplateData* value = scopes_.get(name);
        if (value == nullptr || !record_use(name)) {
            return error_at(node.position, "unknown field '" + format::printable(name) +
                                               "' (`muster render --help` lists the fields)");
        }
        if (!node.tag.is_section_begin()) {
            if (value->is_string())
                return {};
            if (name == "self" || name == "leader") {
                return error_at(
                    node.position,
                    "'" + name + "' is a member: use a field, such as {{" + name + ".name}}");
            }
            return error_at(node.position, "'" + name + "' is not text: use it as a section, {{#" +
                                               name + "}}...{{/" + name + "}}");
        }
        if (scopes_.depth() == Template::max_depth)
            return error_at(node.position, "sections can be nested at most 32 deep");
        if (node.tag.type == Type::section_begin_inverted)
            value = &absent_;
        scopes_.push(value->is_list() ? &value->list_value().front() : value);
        Result<void> result = check_children(node);
        scopes_.pop();
        return result;
    }

    // Returns false if `name` selects a key or a service that cannot exist.
    bool record_use(const std::string& name) {
        constexpr std::string_view service_prefix = "services.";
        uses_.leader = uses_.leader || name.starts_with("leader") || name.ends_with("is_leader");
        uses_.members = uses_.members || name == "members";
        if (name == "services")
            uses_.services.emplace();
        if (name.starts_with(service_prefix)) {
            return cluster::is_service_name(
                *uses_.services.insert(name.substr(service_prefix.size())).first);
        }
        const std::size_t dot = name.find('.');
        const std::string head = name.substr(0, dot);
        const std::string key = dot == std::string::npos ? "" : name.substr(dot + 1);
        if (head == "self" || head == "leader")
            return record_use(key);
        const bool is_ip_tag = head == "ipv4_tags" || head == "ipv6_tags";
        uses_.ip_tags = uses_.ip_tags || is_ip_tag;
        if ((head == "tags" || is_ip_tag) && !key.empty())
            uses_.tags.insert(key);
        if (head == "kv")
            uses_.settings.insert(key);
        if (head == "data")
            uses_.data.insert(key);
        uses_.descriptions = uses_.descriptions || head == "meta" || head == "instance_tags";
        return head.empty() || dot == std::string::npos || !key.empty();
    }

    const std::string& source_;
    TemplateUses& uses_;
    const TemplateData schema_ = template_schema();
    const TemplateData absent_{false};
    TemplateScopes scopes_{schema_};
};

}  // namespace

Result<Template> Template::compile(std::string source) {
    if (source.size() > max_size)
        return Error{"the template is larger than 64 KiB"};
    // No tag would be recognised, so the template would be copied to the output.
    if (source.contains('\0'))
        return Error{"the template is in UTF-16 or is not text (save it as UTF-8)"};
    if (constexpr BytesView byte_order_mark = "\xef\xbb\xbf"; source.starts_with(byte_order_mark))
        source.erase(0, byte_order_mark.size());
    if (source.empty())
        return Error{"the template is empty"};
    Template compiled;
    if (const Result<void> result = TemplateChecker(source, compiled.uses_).run(); !result)
        return result.error();
    compiled.source_ = std::move(source);
    return compiled;
}

Result<std::string> Template::render(const ClusterView& view, Escaping escaping) const {
    TemplateNode root;
    parse_template(source_, root);  // compile() has checked it
    const TemplateData data = template_data(view, uses_, escaping);
    return BoundedRendering(data).run(root);
}

}  // namespace muster::cli
