// Template is a Mustache template whose fields have all been checked. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "cli/commands/render/view.h"

namespace muster::cli {

enum class Escaping : std::uint8_t {
    Percent,  // a value stays one word, inside or outside any quotes
    Item,     // likewise, and one item of a list with commas
    OneLine,  // a value stays on its line and inside any quotes, and keeps its spaces
    Json,     // a value stays inside the double quotes of JSON, YAML or TOML
    None,
};

// What a template refers to.
struct TemplateUses {
    std::set<std::string> tags;
    std::set<std::string> services;  // an empty name stands for the list of all instances
    bool leader = false;
    std::set<std::string> data = {};  // an empty key stands for the list of all keys
    bool descriptions = false;
    bool members = false;
    bool ip_tags = false;                 // ipv4_tags or ipv6_tags
    std::set<std::string> settings = {};  // like `data`
};

class Template {
public:
    static constexpr std::size_t max_size = 64 * 1024;
    static constexpr std::size_t max_depth = 32;
    static constexpr std::size_t max_output_size = 64 * 1024 * 1024;
    static constexpr std::size_t max_rendered_sections = 1'000'000;

    // Checks the syntax, and every field whether or not its section would be rendered. An error
    // gives the line.
    static Result<Template> compile(std::string source);

    // Returns an error if the output exceeds a limit.
    Result<std::string> render(const ClusterView& view, Escaping escaping) const;
    const TemplateUses& uses() const { return uses_; }

private:
    std::string source_;
    TemplateUses uses_;
};

}  // namespace muster::cli
