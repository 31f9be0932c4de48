// Prints musterd's option tables for generate.py. Each line has these tab-separated fields:
// section, key, default, flag, the flag's help, and the complete description.
#include <iostream>

#include "daemon/config/hook_tables.h"
#include "daemon/config/load.h"
#include "daemon/config/provide_tables.h"
#include "daemon/config/ring_tables.h"

namespace {

void print_option(const muster::Option& option, const muster::DaemonConfig& defaults) {
    const std::string value = option.value.show != nullptr ? option.value.show(defaults) : "";
    std::cout << option.section << '\t' << option.key << '\t' << value << '\t';
    if (option.has_flag())
        std::cout << option.flag() << ' ' << option.help.argument;
    std::cout << '\t' << option.help.text << '\t' << option.description;
    if (option.value.max != 0)
        std::cout << " From " << option.value.min << " to " << option.value.max << '.';
    if (!value.empty() && value != "[]")
        std::cout << " Default: `" << value << "`.";
    if (!option.alias.empty())
        std::cout << " Alias: `" << option.alias << "`.";
    std::cout << '\n';
}

}  // namespace

int main() {
    using namespace muster;
    Environment environment;
    environment.variable = [](const char*) { return nullptr; };
    environment.is_root = true;
    DaemonConfig defaults = load({}, environment).config;
    defaults.agent.node.swim.name.clear();  // depends on the host
    for (const auto& table : {all_options(), ring_options(), provide_options(), hook_options()})
        for (const Option& option : table)
            print_option(option, defaults);
}
