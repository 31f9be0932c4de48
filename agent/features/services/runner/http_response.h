// HttpResponse judges the response to an HTTP check. It keeps no body.
//
// Boost.Beast finds the ends of the interim responses and of the final one. The final status line
// alone decides the result, because health endpoints that are shell scripts often send a
// malformed response, or nothing after that line. Only a redirect that the check follows also needs
// its header Location.
#pragma once

#include <memory>
#include <optional>

#include "agent/features/services/check.h"

namespace muster::services {

class HttpResponse {
public:
    explicit HttpResponse(const CheckSpec& spec);
    ~HttpResponse();

    // Takes the next bytes. No bytes mean that the server has closed the connection.
    void feed(BytesView bytes);
    // Returns nullopt while more bytes are needed. The check passes if the status is 2xx.
    const std::optional<CheckResult>& result() const { return result_; }
    // Returns true if there is a result and the connection should be closed. Closing earlier would
    // reset it, which many servers log as an error.
    bool is_complete() const { return is_complete_; }

private:
    class Parser;

    bool begin_message();
    bool continue_message();
    void end(Bytes failure);

    const bool is_head_;
    const bool quotes_other_protocols_;
    const bool follows_redirects_;
    std::unique_ptr<Parser> parser_;  // null between messages
    Bytes unparsed_;
    std::size_t received_ = 0;
    std::optional<CheckResult> result_;
    std::optional<CheckResult> redirect_;  // becomes the result once its Location is known
    bool is_malformed_ = false;
    bool is_complete_ = false;
};

}  // namespace muster::services
