// ResultFile holds the latest results of one hook with `user`, so that a run which outlives its
// agent is not repeated. A runner locks the file while it runs deliveries of that hook. The next
// runner therefore waits for those runs, and then finds their results.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/features/hooks/user/messages.h"
#include "agent/platform/os/descriptor.h"
#include "swim/base/result.h"

namespace muster::hooks {

class ResultFile {
public:
    // Opens or creates the file. Returns nullopt while another runner holds it.
    static Result<std::optional<ResultFile>> lock(const std::string& path);

    // Returns the result of an earlier attempt at this delivery, if one is stored. Otherwise it
    // forgets the key, because a replay or a repeat starts at the first attempt again and must run.
    // A failure is returned only once, so that the next attempt runs.
    Result<std::optional<RunReport>> take(const std::string& key, unsigned attempt);
    Result<void> add(StoredResult result);

private:
    ResultFile(std::string path, os::Descriptor file, std::vector<StoredResult> results)
        : path_(std::move(path)), file_(std::move(file)), results_(std::move(results)) {}
    Result<void> save() const;

    std::string path_;
    os::Descriptor file_;
    std::vector<StoredResult> results_;  // oldest first
};

}  // namespace muster::hooks
