#include "agent/features/hooks/failure_advice.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>

#include "agent/features/history/outbox.h"
#include "swim/base/lists.h"

namespace muster::hooks {

namespace {

bool has_symptom(BytesView output, std::initializer_list<BytesView> symptoms) {
    return std::ranges::any_of(symptoms,
                               [output](BytesView each) { return output.contains(each); });
}

// dash prints "sh: 1: /path/script: not found" also if only the script's interpreter is missing.
bool reports_missing_path(BytesView output) {
    const std::size_t end = output.rfind(": not found");
    const std::size_t start = output.rfind(' ', end);
    return end != BytesView::npos && start != BytesView::npos && output[start + 1] == '/';
}

}  // namespace

const char* failure_advice(BytesView output) {
    // Shells and env quote a carriage return in different ways, and an excerpt drops a final one.
    if (has_symptom(output, {"\r: ", "\\r': ", "\\r\u2019: ", "^M: ", "Illegal option -\r"}) ||
        output.ends_with("Illegal option -")) {
        return " (the script seems to have CRLF line ends: convert it with dos2unix)";
    }
    if (has_symptom(output, {"\u00a0"}) && has_symptom(output, {"not found", "No such file"}))
        return " (the command seems to have a no-break space: type it again)";
    if (has_symptom(output, {"denied (publickey"})) {
        return " (under musterd.service, a hook without `user` runs as the user muster, which "
               "needs its own SSH key)";
    }
    if (has_symptom(output, {"Read-only file system", "ermission denied", "not permitted",
                             "no new privileges", "Access denied", "authentication required"})) {
        return " (check the file's owner and mode; under musterd.service, a hook without `user` "
               "runs as the user muster and can write only to /var/lib/muster and /run/muster: add "
               "ReadWritePaths= with `systemctl edit musterd`, or see \"Run a command as root\" in "
               "hooks.md)";
    }
    if (reports_missing_path(output) || has_symptom(output, {"required file not found"}))
        return " (if that file exists, check it for CRLF line ends and for a wrong #! line)";
    return "";
}

std::string describe_failure(const std::string& why, BytesView excerpt) {
    if (excerpt.empty())
        return why;
    return fmt::format("{}; its output ends with: {}{}", why, excerpt, failure_advice(excerpt));
}

std::string describe_removed_hook(const std::string& hook, std::size_t letters) {
    return fmt::format(
        "hook {} is no longer configured, but has {}, kept for {} days from its removal (see "
        "`muster hooks list --dead {}`)",
        hook, pluralize(letters, "dead letter", "dead letters"),
        history::removed_letters_lifetime.count(), hook);
}

}  // namespace muster::hooks
