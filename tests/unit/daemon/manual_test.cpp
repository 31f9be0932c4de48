// Checks that muster.toml(5) lists each option with the same default and range as the code.
#include <catch2/catch.hpp>
#include <fstream>
#include <map>
#include <set>
#include <sstream>

#include "daemon/config/hook_tables.h"
#include "daemon/config/load.h"
#include "daemon/config/provide_tables.h"
#include "daemon/config/ring_tables.h"

using namespace muster;

namespace {

// The lines below each `.It Li KEY`, by section ("" is the top level) and key.
using Manual = std::map<std::string, std::map<std::string, std::string>>;

Manual read_manual() {
    std::ifstream file(MUSTER_MANUAL);
    REQUIRE(file);
    Manual manual;
    std::string section;
    std::string* text = nullptr;
    bool in_keys = false;
    for (std::string line; std::getline(file, line);) {
        if (line.starts_with(".Sh "))
            in_keys = line == ".Sh KEYS";
        if (!in_keys)
            continue;
        if (line.starts_with(".Ss ")) {
            section = line.substr(4);
            if (!section.starts_with('['))
                section.clear();
            section.erase(0, section.find_first_not_of('['));
            section.erase(std::min(section.find(']'), section.size()));
        } else if (line.starts_with(".It Li ")) {
            text = &manual[section][line.substr(7)];
        } else if (text != nullptr) {
            *text += line + "\n";
        }
    }
    return manual;
}

std::set<std::string> names_of(const std::vector<Option>& options, std::string_view section) {
    std::set<std::string> names;
    for (const Option& option : options)
        if (option.section == section && option.value.kind != ValueKind::Pairs)
            names.emplace(option.key);
    return names;
}

std::set<std::string> names_of(const std::map<std::string, std::string>& texts) {
    std::set<std::string> names;
    for (const auto& [name, text] : texts)
        names.insert(name);
    return names;
}

Settings defaults() {
    Environment surroundings;
    surroundings.variable = [](const char*) { return nullptr; };
    surroundings.is_root = true;
    return load({}, surroundings).settings;
}

}  // namespace

TEST_CASE("muster.toml(5): lists exactly the keys that exist") {
    const Manual manual = read_manual();
    const std::vector<Option> options = all_options();
    std::set<std::string> sections;
    for (const Option& option : options)
        sections.emplace(option.section);
    for (const std::string& section : sections) {
        INFO("section " << section);
        REQUIRE(manual.contains(section));
        CHECK(names_of(manual.at(section)) == names_of(options, section));
    }
    // In these sections, nested tables are listed as ordinary keys.
    for (const auto& [section, table] :
         {std::pair{"ring", &ring_options()}, std::pair{"hook", &hook_options()},
          std::pair{"provide", &provide_options()}}) {
        std::set<std::string> names;
        for (const Option& option : *table)
            names.emplace(option.key);
        INFO("section " << section);
        CHECK(names_of(manual.at(section)) == names);
    }
    CHECK(manual.size() == sections.size() + 3);
}

TEST_CASE("muster.toml(5): states each key's default and range") {
    const Manual manual = read_manual();
    const Settings settings = defaults();
    for (const Option& option : all_options()) {
        if (option.value.kind == ValueKind::Pairs || option.key == "node")
            continue;
        INFO(option.full_key());
        const std::string& text =
            manual.at(std::string(option.section)).at(std::string(option.key));
        const std::string value = option.value.show(settings);
        const bool is_none = value.empty() || value == "[]";
        const std::size_t at = text.find("Default:\n");
        if (is_none) {
            CHECK(at == std::string::npos);
        } else {
            REQUIRE(at != std::string::npos);
            std::istringstream rest(text.substr(at + 9));
            std::string macro;
            std::string said;
            rest >> macro >> said;
            CHECK(said == value);
        }
        if (option.value.kind == ValueKind::Number) {
            CHECK(text.find("From " + std::to_string(option.value.min) + " to " +
                            std::to_string(option.value.max) + ".\n") != std::string::npos);
        } else {
            CHECK(text.find("\nFrom ") == std::string::npos);
        }
    }
}
