#include "agent/frontends/dns/config.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/frontends/dns/message.h"
#include "swim/base/ascii.h"

namespace muster::dns {

namespace {

bool is_host_label(std::string_view label) {
    return !label.empty() && label.size() <= max_label_size && label.front() != '-' &&
           label.back() != '-' && ascii::has_only(label, ascii::is_lower_or_digit, "-");
}

}  // namespace

Result<std::string> parse_domain(std::string_view text) {
    std::string domain = ascii::lowercase(text);
    if (domain.ends_with('.'))
        domain.pop_back();
    if (domain.size() > max_domain_size) {
        return Error{
            fmt::format("must have at most {} characters, got {}", max_domain_size, domain.size())};
    }
    for (std::size_t start = 0; start <= domain.size();) {
        const std::size_t end = std::min(domain.find('.', start), domain.size());
        if (!is_host_label(std::string_view(domain).substr(start, end - start))) {
            return Error{
                "must be a domain name such as muster.internal, whose labels have 1 to 63 "
                "letters, digits and inner hyphens, got '" +
                std::string(text) + "'"};
        }
        start = end + 1;
    }
    return domain;
}

Result<std::string> parse_datacenter(std::string_view text) {
    std::string name = ascii::lowercase(text);
    if (name.empty() || name.size() > max_label_size ||
        !ascii::has_only(name, ascii::is_lower_or_digit, "-_")) {
        return Error{"must have 1 to 63 letters, digits, hyphens and underscores, got '" +
                     std::string(text) + "'"};
    }
    if (name == "service" || name == "node" || name == "addr")
        return Error{"must not be service, node or addr, which have other meanings in DNS names"};
    return name;
}

}  // namespace muster::dns
