// `--write FILE --watch -- CMD`, for `muster services` and `muster render`. It follows the agent
// across its restarts, and keeps a file and the program that reads it current.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/commands/services/instance_feed.h"
#include "cli/commands/services/output_file.h"
#include "cli/flag_set.h"

namespace muster::cli {

struct OutputOptions {
    std::string file;  // if empty, the output is printed
    bool in_place = false;
    bool watch = false;
    std::vector<std::string> command;  // runs after the file has changed; may be empty

    void declare(FlagSet& flags);
    Result<void> check() const { return file.empty() ? Result<void>() : check_output_file(file); }
    // Prints or writes `content` once.
    ExitStatus emit(const Context& context, const std::string& content) const;
};

struct WatchedOutput {
    std::string content;
    std::string keep_until;    // if not empty, what an existing file must wait for
    bool is_in_doubt = false;  // the agent may be cut off; see ServicesReply::doubted
};

// Waits up to `max_wait` for a change, and returns the current output in any case.
using NextOutput =
    std::function<Result<WatchedOutput>(InstanceFeed& feed, Clock::duration max_wait)>;

// Runs until a termination signal arrives, or until an error occurs that retrying cannot fix. The
// feed sends `request`.
ExitStatus watch_output(const Context& context, const OutputOptions& options,
                        const api::ServicesRequest& request, const NextOutput& next);

}  // namespace muster::cli
