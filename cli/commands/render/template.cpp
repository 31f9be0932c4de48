#include "cli/commands/render/template.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "agent/platform/format/escape.h"
#include "cli/commands/render/template_data.h"

namespace muster::cli {

namespace {

namespace mustache = kainjow::mustache;

// Resolves names in the open sections. In the library's own context, a member that lacks a tag
// would show that of an enclosing section, and a tag's key could not contain a dot.
class TemplateScopes : public mustache::basic_context<std::string> {
public:
    explicit TemplateScopes(const TemplateData& root) : scopes_{&root} {}

    void push(const TemplateData* data) override { scopes_.push_back(data); }
    void pop() override { scopes_.pop_back(); }
    const TemplateData* get_partial(const std::string& /*name*/) const override { return nullptr; }
    const TemplateData* get(const std::string& name) const override {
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

// The context and the output stream of one rendering. Past a limit it finds no more fields, which
// ends the loops.
class BoundedRendering final : public TemplateScopes {
public:
    using TemplateScopes::TemplateScopes;

    void push(const TemplateData* data) override {
        ++sections_;
        TemplateScopes::push(data);
    }
    const TemplateData* get(const std::string& name) const override {
        return is_too_large() ? nullptr : TemplateScopes::get(name);
    }
    void operator<<(const std::string& text) {
        if (!is_too_large())
            output_ += text;
    }
    Result<std::string> finish() {
        if (is_too_large())
            return Error{"the output exceeds 64 MiB or a million sections: nest fewer lists"};
        return std::move(output_);
    }

private:
    bool is_too_large() const {
        return sections_ > Template::max_rendered_sections ||
               output_.size() > Template::max_output_size;
    }

    std::size_t sections_ = 0;
    std::string output_;
};

// Visits every tag of a template once, with the schema as its data.
class TemplateChecker {
public:
    // REQUIRES: both arguments outlive the checker.
    TemplateChecker(const std::string& source, TemplateUses& uses) : source_(source), uses_(uses) {}

    // Returns the source to render.
    Result<std::string> run() {
        mustache::context_internal<std::string> context(scopes_);
        Node root;
        std::string error;
        const mustache::parser<std::string> parser(source_, context, root, error);
        // The library's messages end with the offset.
        if (const std::size_t at = error.rfind(" at "); at != std::string::npos)
            return error_at(std::strtoul(error.c_str() + at + 4, nullptr, 10), error.substr(0, at));
        if (!error.empty())
            return Error{error};
        if (const Result<void> result = check_children(root); !result)
            return result.error();
        return marked_ + source_.substr(copied_);
    }

private:
    using Node = mustache::component<std::string>;
    using Type = mustache::tag_type;

    Error error_at(std::size_t offset, const std::string& text) const {
        const std::string_view before = std::string_view(source_).substr(0, offset);
        return Error{"line " + std::to_string(1 + std::count(before.begin(), before.end(), '\n')) +
                     ": " + text};
    }

    Result<void> check_children(const Node& parent) {
        for (const Node& node : parent.children) {
            const Type type = node.tag.type;
            if (type == Type::partial)
                return error_at(node.position, "partials are not supported");
            if (type == Type::comment || type == Type::set_delimiter) {
                mark_line(node);
            } else if (type != Type::text) {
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
        mark_line(node);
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
        if (head == "tags" && !key.empty())
            uses_.tags.insert(key);
        if (head == "data")
            uses_.data.insert(key);
        uses_.descriptions = uses_.descriptions || head == "meta" || head == "instance_tags";
        return head.empty() || dot == std::string::npos || !key.empty();
    }

    // Mustache removes a line that holds only a section tag or a comment. The library does so only
    // for a section that it enters, so this inserts an empty one that it always enters.
    void mark_line(const Node& node) {
        marked_.append(source_, copied_, node.position - copied_);
        copied_ = node.position;
        for (const char* tag : {"^ none ", "/ none "})
            marked_.append(delimiters_.begin).append(tag).append(delimiters_.end);
        if (node.tag.delim_set)
            delimiters_ = *node.tag.delim_set;
    }

    const std::string& source_;
    TemplateUses& uses_;
    const TemplateData schema_ = template_schema();
    const TemplateData absent_{false};
    TemplateScopes scopes_{schema_};
    mustache::delimiter_set<std::string> delimiters_;
    std::string marked_;
    std::size_t copied_ = 0;  // how much of the source `marked_` contains
};

}  // namespace

Result<Template> Template::compile(std::string source) {
    if (source.size() > max_size)
        return Error{"the template is larger than 64 KiB"};
    // No tag would be recognised, so the template would be copied to the output.
    if (source.find('\0') != std::string::npos)
        return Error{"the template is in UTF-16 or is not text (save it as UTF-8)"};
    if (constexpr BytesView byte_order_mark = "\xef\xbb\xbf"; source.starts_with(byte_order_mark))
        source.erase(0, byte_order_mark.size());
    if (source.empty())
        return Error{"the template is empty"};
    Template compiled;
    Result<std::string> marked = TemplateChecker(source, compiled.uses_).run();
    if (!marked)
        return marked.error();
    compiled.source_ = *std::move(marked);
    return compiled;
}

Result<std::string> Template::render(const ClusterView& view, Escaping escaping) const {
    mustache::mustache parsed(source_);
    if (!parsed.is_valid())
        return Error{"the template's delimiters are ambiguous: choose others"};
    parsed.set_custom_escape([](const std::string& escaped) { return escaped; });
    const TemplateData data = template_data(view, escaping);
    BoundedRendering rendering(data);
    return parsed.render(rendering, rendering).finish();
}

}  // namespace muster::cli
