#include "daemon/config/origin.h"

namespace muster {

std::string Place::name_of(const Option& option) const {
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

std::string Place::before(const Option& option) const {
    const std::string name = name_of(option);
    return source == Source::File ? file + ":" + std::to_string(line) + ": " + name : name;
}

std::string Place::seen_from(const Place& other) const {
    const bool is_near = source == other.source && file == other.file;
    return (is_near ? "line " : file + ":") + std::to_string(line);
}

}  // namespace muster
