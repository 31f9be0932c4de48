#include "agent/features/services/http_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "agent/platform/format/escape.h"
#include "agent/platform/format/input.h"
#include "swim/base/ascii.h"
#include "swim/base/lists.h"

namespace muster::services {
namespace {

bool is_header_name(std::string_view text) {
    return !text.empty() && text.find_first_of("\"(),/:;<=>?@[\\]{}") == std::string_view::npos &&
           std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

bool is_header_value(std::string_view text) {
    return std::ranges::all_of(
        text, [](char c) { return c == '\t' || (octet(c) >= ' ' && c != '\x7f'); });
}

// Returns true if `text` can only be the host and the port of a URL.
bool is_url_authority(std::string_view text) {
    return !text.empty() && ascii::has_only(format::trim(text), ascii::is_alphanumeric, ".-_:[]");
}

const std::string* find_header(const HttpHeaders& headers, std::string_view name) {
    for (const auto& [key, value] : headers)
        if (format::keyword(key) == format::keyword(name))
            return &value;
    return nullptr;
}

bool has_host_name(const CheckSpec& spec) {
    return !spec.host.empty() && !Endpoint::parse(spec.host, 0);
}

// The headers are curl's, and Content-Length, without which some servers refuse a POST.
HttpHeaders headers_with_defaults(const CheckSpec& spec, const Endpoint& target) {
    HttpHeaders all{{"User-Agent", "musterd"}, {"Accept", "*/*"}};
    if (spec.method != "GET" && spec.method != "HEAD")
        all.emplace_back("Content-Length", "0");
    std::erase_if(
        all, [&](const auto& each) { return find_header(spec.headers, each.first) != nullptr; });
    all.emplace(all.begin(), "Host", host_header(spec, target));
    for (const auto& [name, value] : spec.headers)
        if (format::keyword(name) != "host")
            all.emplace_back(name, format::trim(value));
    return all;
}

std::string curl_option(const char* name, std::string_view value) {
    std::string line = std::string(name) + " = \"";
    for (const char c : value) {
        if (c == '\\' || c == '"' || c == '\n' || c == '\r')
            line += '\\';
        line += c == '\n' ? 'n' : c == '\r' ? 'r' : c;
    }
    return line + "\"\n";
}

// Returns the options that keep curl from resolving any name itself.
std::string curl_targets(const std::vector<Endpoint>& targets) {
    if (targets.size() == 1)
        return curl_option("connect-to", "::" + targets.front().to_string());
    const std::string alias = "health-check.invalid:" + std::to_string(targets.front().port());
    const std::string addresses = join(targets, ",", [](const Endpoint& target) {
        return target.is_ipv4() ? target.ip_text() : "[" + target.ip_text() + "]";
    });
    return curl_option("connect-to", "::" + alias) +
           curl_option("resolve", alias + ":" + addresses);
}

}  // namespace

bool is_http_path(std::string_view path) {
    return path.starts_with('/') && path.size() <= max_path_size &&
           std::ranges::all_of(path, [](char c) { return c > ' ' && c <= '~'; });
}

bool is_http_method(std::string_view method) {
    return !method.empty() && method.size() <= 32 && method != "CONNECT" &&
           ascii::has_only(method, ascii::is_upper);
}

Result<void> validate_headers(const HttpHeaders& headers) {
    std::size_t size = 0;
    for (const auto& [name, value] : headers) {
        // An invalid name may be a whole header line, so it is not quoted either.
        if (!is_header_name(name)) {
            return Error{
                "a header's name is invalid (use letters, digits and '-', without a colon)"};
        }
        if (!is_header_value(value))
            return Error{"the value of the header " + name + " has a control character"};
        size += name.size() + value.size();
    }
    if (size > max_headers_size) {
        return Error{fmt::format("the headers exceed the limit of {} bytes by {}", max_headers_size,
                                 size - max_headers_size)};
    }
    if (const std::string* host = find_header(headers, "Host");
        host != nullptr && !is_url_authority(*host)) {
        return Error{"the header Host must be a name or an address, with an optional port"};
    }
    const std::string* const length = find_header(headers, "Content-Length");
    if ((length != nullptr && *length != "0") ||
        find_header(headers, "Transfer-Encoding") != nullptr) {
        return Error{"a check sends no body: remove Content-Length and Transfer-Encoding"};
    }
    return {};
}

std::string request_target(std::string_view path) {
    path = path.substr(0, path.find('#'));
    const std::string_view query = path.substr(std::min(path.find('?'), path.size()));
    path.remove_suffix(query.size());
    std::string target;
    while (!path.empty()) {
        const std::string_view segment = path.substr(0, path.find('/', 1));
        path.remove_prefix(segment.size());
        if (segment == "/.." && !target.empty())
            target.erase(target.rfind('/'));
        if (segment != "/." && segment != "/..")
            target += segment;
        else if (path.empty())
            target += '/';
    }
    return target.append(query);
}

std::string host_header(const CheckSpec& spec, const Endpoint& target) {
    if (const std::string* const given = find_header(spec.headers, "Host"))
        return std::string(format::trim(*given));
    std::string host = target.is_ipv4() ? target.ip_text() : "[" + target.ip_text() + "]";
    if (has_host_name(spec))
        host = spec.host;
    return target.port() == (spec.tls ? 443 : 80) ? host
                                                  : host + ":" + std::to_string(target.port());
}

std::string http_request(const CheckSpec& spec, const Endpoint& target) {
    std::string request = spec.method + " " + request_target(spec.path) + " HTTP/1.1\r\n";
    for (const auto& [name, value] : headers_with_defaults(spec, target))
        request.append(name).append(value.empty() ? ":" : ": ").append(value).append("\r\n");
    return request + "\r\n";
}

std::vector<std::string> curl_arguments() {
    return {"curl", "--disable", "--config", "-"};
}

std::string curl_configuration(const CheckSpec& spec, const std::vector<Endpoint>& targets) {
    const HttpHeaders headers = headers_with_defaults(spec, targets.front());
    const std::string_view name =
        format::trim(spec.server_name.empty() ? *find_header(headers, "Host") : spec.server_name);
    std::string text = "silent\nshow-error\ngloboff\npath-as-is\nhttp1.1\n";
    text += curl_option("url", "https://" + std::string(name) + request_target(spec.path));
    text += curl_targets(targets);
    text += curl_option("noproxy", "*");
    text += curl_option("output", "/dev/null");
    // The agent enforces the timeout. This one applies if the agent has crashed.
    const auto seconds = std::chrono::ceil<std::chrono::seconds>(spec.timeout).count();
    text += curl_option("max-time", std::to_string(seconds + 2));
    text += curl_option("max-filesize", std::to_string(max_response_size));
    text += curl_option("dump-header", "-");
    text += spec.method == "HEAD" ? "head\n" : curl_option("request", spec.method);
    for (const auto& [key, value] : headers) {
        const std::string rest = value.empty() ? ";" : ": " + value;
        text += curl_option("header", key + rest);
    }
    if (!spec.tls_verify)
        text += "insecure\n";
    // Without `capath`, curl would also trust the system's certificates.
    if (!spec.ca_file.empty())
        text += curl_option("cacert", spec.ca_file) + curl_option("capath", "/dev/null");
    return text;
}

CheckResult curl_failure(int exit_code, BytesView output) {
    if (exit_code == 126 || exit_code == 127)
        return {false, "an HTTPS check needs curl: " + Bytes(format::trim(output))};
    if (const std::size_t error = output.find("curl: "); error != BytesView::npos)
        return {false, Bytes(output.substr(error, output.find('\n', error) - error))};
    return {false, "curl ended with exit code " + std::to_string(exit_code)};
}

}  // namespace muster::services
