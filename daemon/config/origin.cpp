#include "daemon/config/origin.h"

namespace muster {

std::string Origin::name_of(const Option& option) const {
    switch (source) {
        case Source::Default:
        case Source::File:
            return option.full_key();
        case Source::Environment:
            return option.variable();
        case Source::Flag:
            break;
    }
    return option.flag();
}

std::string location_prefix(const std::string& file, unsigned line) {
    return file == generated_file ? "" : file + ":" + std::to_string(line) + ": ";
}

std::string Origin::error_prefix(const Option& option) const {
    const std::string name = name_of(option);
    return source == Source::File ? location_prefix(file, line) + name : name;
}

std::string Origin::relative_to(const Origin& other) const {
    const bool same_file = source == other.source && file == other.file;
    return (same_file ? "line " : file + ":") + std::to_string(line);
}

}  // namespace muster
