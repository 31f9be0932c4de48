#include "agent/frontends/http/embedded_page.h"

#include "swim/base/integers.h"

namespace muster::http {

std::optional<std::string_view> find_in_archive(std::string_view archive, std::string_view name) {
    while (!archive.empty()) {
        const std::string_view line = archive.substr(0, archive.find('\n'));
        const std::size_t space = line.rfind(' ');
        const std::size_t size = parse_integer<std::size_t>(line.substr(space + 1)).value_or(0);
        archive.remove_prefix(line.size() + 1);
        if (line.substr(0, space) == name)
            return archive.substr(0, size);
        archive.remove_prefix(size);
    }
    return std::nullopt;
}

}  // namespace muster::http
