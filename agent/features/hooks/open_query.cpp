#include "agent/features/hooks/open_query.h"

#include <fmt/format.h>

#include <utility>

namespace muster::hooks {

OpenQuery::OpenQuery(cluster::IncomingQuery query, bool has_client)
    : query_(std::move(query)),
      outcome_{Kind::NoHook,
               has_client ? "no hook handles this query, and no subscribed client responded"
                          : "no hook handles this query",
               /*is_final=*/!has_client} {}

std::vector<OpenQuery::Run> OpenQuery::on_ended(Run run) {
    --running_;
    all_succeed_ = all_succeed_ && run.result.ok;
    std::vector<Run> due;
    const bool must_wait = query_.wants_all_hooks && run.result.ok && !run.result.output.empty();
    (must_wait ? held_ : due).push_back(std::move(run));
    if (is_running())
        return due;
    bool may_respond = all_succeed_;
    for (Run& each : std::exchange(held_, {})) {
        if (!std::exchange(may_respond, false))
            each.result.output.clear();
        due.push_back(std::move(each));
    }
    return due;
}

void OpenQuery::note(Kind kind, const std::string& hook, const std::string& why) {
    all_succeed_ = all_succeed_ && kind != Kind::Skipped && kind != Kind::Failed;
    // NoOutput means success, and would outrank a skipped hook.
    const bool would_hide = query_.wants_all_hooks && !all_succeed_ && kind == Kind::NoOutput;
    if (kind > outcome_.kind && !would_hide)
        outcome_ = {kind, fmt::format("hook {}: {}", hook, why), outcome_.is_final};
}

}  // namespace muster::hooks
