// Returns the system's message for an errno value. Thread-safe, unlike strerror().
#pragma once

#include <string>
#include <system_error>

namespace muster {

inline std::string errno_text(int error) {
    return std::generic_category().message(error);
}

}  // namespace muster
