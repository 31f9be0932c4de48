#include "daemon/import/import_output.h"

#include "agent/platform/format/duration.h"
#include "agent/platform/format/escape.h"
#include "daemon/config/load.h"
#include "swim/base/lists.h"

namespace muster {

// Returns `text` as a TOML string, which is a JSON string in which DEL is escaped too.
std::string to_toml(const std::string& text) {
    std::string json;
    format::append_json_string(text, json);
    std::string out;
    for (const char c : json)
        out += c == '\x7f' ? "\\u007f" : std::string(1, c);
    return out;
}

std::string to_toml(std::int64_t number) {
    return std::to_string(number);
}

std::string to_toml(Duration duration) {
    return to_toml(format::duration_to_string(duration));
}

std::string to_toml(bool value) {
    return value ? "true" : "false";
}

std::string to_toml(const std::vector<std::string>& list) {
    return "[" + join(list, ", ", [](const auto& each) { return to_toml(each); }) + "]";
}

std::string to_toml(const cluster::Tags& tags) {
    const auto pair = [](const auto& tag) {
        return to_toml(tag.first) + " = " + to_toml(tag.second);
    };
    return "{ " + join(tags, ", ", pair) + " }";
}

std::vector<std::string> generated_file_errors(const std::string& toml) {
    Environment environment;
    environment.variable = [](const char*) { return nullptr; };
    environment.read_file = [&](const std::string&) { return toml; };
    environment.read_keyring = [](const std::string&) { return swim::Keyring{}; };
    environment.host_name = "host";
    return load({"--validate", "--config=" + std::string(generated_file)}, environment).errors;
}

ImportResult finish_import(ImportResult result) {
    if (result.errors.empty())
        for (const std::string& error : generated_file_errors(result.toml))
            result.errors.push_back("the imported configuration is invalid: " + error);
    if (!result.errors.empty())
        result.toml.clear();
    for (std::vector<std::string>* const messages : {&result.notes, &result.errors})
        for (std::string& message : *messages)
            message = format::printable(message);
    return result;
}

}  // namespace muster
