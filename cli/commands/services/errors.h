// Error handling that the service commands share.
#pragma once

#include <string>
#include <utility>

#include "cli/context.h"

namespace muster::cli {

// Returns true if the error shows that the command is set up wrongly, so waiting will not help.
inline bool is_setup_error(const Error& error) {
    return error.code == ErrorCode::SocketForbidden || error.code == ErrorCode::AuthRequired ||
           error.code == ErrorCode::UnknownCommand;
}

// RetryLog reports the failures of an operation that is retried, without repeating itself.
class RetryLog {
public:
    // REQUIRES: `context` outlives the log.
    explicit RetryLog(const Context& context) : context_(context) {}

    // Prints `problem` unless it is the same as the previous one.
    void failed(const std::string& problem) {
        if (std::exchange(last_, problem) != problem)
            context_.warn(problem);
    }
    // Prints `message` if a problem was printed since the last success.
    void succeeded(const std::string& message) {
        if (!std::exchange(last_, {}).empty())
            context_.warn(message);
    }

private:
    const Context& context_;
    std::string last_;
};

}  // namespace muster::cli
