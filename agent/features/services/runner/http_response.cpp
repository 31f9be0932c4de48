#include "agent/features/services/runner/http_response.h"

#include <utility>

// Boost 1.74 needs <utility> first.
#include <boost/beast/http/basic_parser.hpp>
#include <boost/version.hpp>

#include "agent/features/services/http_check.h"
#include "agent/features/services/http_redirect.h"
#include "swim/base/ascii.h"

namespace muster::services {
namespace {

namespace beast = boost::beast;

// Returns the three digits of a status line such as "HTTP/1.1 200 OK", or an empty view.
BytesView status_code_of(BytesView line) {
    const std::size_t space = line.find(' ');
    if (!line.starts_with("HTTP/") || space == BytesView::npos)
        return {};
    const BytesView rest = line.substr(space + 1);
    const BytesView code = rest.substr(0, rest.find(' '));
    const bool is_number = ascii::has_only(code, ascii::is_digit);
    return code.size() == 3 && is_number ? code : BytesView();
}

}  // namespace

// Parses one message and discards all of it.
class HttpResponse::Parser final : public beast::http::basic_parser</*isRequest=*/false> {
    using Text = beast::string_view;
    using Code = beast::error_code;

    void on_request_impl(beast::http::verb, Text, Text, int, Code&) override {}
    void on_response_impl(int, Text, int, Code&) override {}
    void on_field_impl(beast::http::field, Text, Text, Code&) override {}
#if BOOST_VERSION >= 109000
    void on_trailer_field_impl(beast::http::field, Text, Text, Code&) override {}
#endif
    void on_header_impl(Code&) override {}
    void on_body_init_impl(const boost::optional<std::uint64_t>&, Code&) override {}
    std::size_t on_body_impl(Text body, Code&) override { return body.size(); }
    void on_chunk_header_impl(std::uint64_t, Text, Code&) override {}
    std::size_t on_chunk_body_impl(std::uint64_t, Text body, Code&) override { return body.size(); }
    void on_finish_impl(Code&) override {}
};

// A client that defines a check must not be able to read other servers' greetings with it.
HttpResponse::HttpResponse(const CheckSpec& spec)
    : is_head_(spec.method == "HEAD"),
      quotes_other_protocols_(!spec.limit),
      follows_redirects_(spec.follows_redirects) {}

HttpResponse::~HttpResponse() = default;

void HttpResponse::feed(BytesView bytes) {
    if (bytes.empty())
        return end("the connection was closed before the status line");
    if (!is_complete_ && !is_malformed_) {
        unparsed_ += bytes;
        while (!unparsed_.empty() && (parser_ ? continue_message() : begin_message())) {
        }
    }
    received_ += bytes.size();
    if (received_ >= max_response_size)
        end("no final status in the first 64 KiB of the response");
}

// This function and the next return true if parsing can continue.
bool HttpResponse::begin_message() {
    const BytesView start = BytesView(unparsed_).substr(0, max_output_size);
    const BytesView line = start.substr(0, start.find_first_of("\r\n"));
    if (line.size() == start.size()) {
        if (line.size() == max_output_size)
            end("no status line in the first 1024 bytes of the response");
        return false;
    }
    const BytesView code = status_code_of(line);
    if (code.empty()) {
        end("the response is not HTTP" + (quotes_other_protocols_ ? ": " + Bytes(line) : ""));
        return false;
    }
    const bool keeps_method = code == "307" || code == "308";
    if (follows_redirects_ && (keeps_method || code == "301" || code == "302" || code == "303"))
        redirect_ = CheckResult{.output = Bytes(line), .keeps_method = keeps_method};
    else if (code.front() != '1' || code == "101")
        result_ = CheckResult{code.front() == '2', Bytes(line)};
    parser_ = std::make_unique<Parser>();
    parser_->header_limit(max_response_size);
    parser_->skip(is_head_);
    return true;
}

bool HttpResponse::continue_message() {
    if (redirect_ && !result_) {
        std::optional<Bytes> location = find_location(unparsed_);
        if (!location)
            return false;
        redirect_->location = *std::move(location);
        result_ = redirect_;
    }
    beast::error_code error;
    const std::size_t used =
        parser_->put(boost::asio::const_buffer(unparsed_.data(), unparsed_.size()), error);
    unparsed_.erase(0, used);
    if (error) {
        is_malformed_ = error != beast::http::error::need_more;
        if (is_malformed_ && !result_)
            end("invalid interim response: " + error.message());
        return false;
    }
    if (!parser_->is_done())
        return used != 0;
    parser_.reset();
    is_complete_ = result_.has_value();
    return !is_complete_;
}

// `failure` becomes the result unless there is a final status.
void HttpResponse::end(Bytes failure) {
    if (!result_)
        result_ = redirect_.value_or(CheckResult{false, std::move(failure)});
    is_complete_ = true;
}

}  // namespace muster::services
