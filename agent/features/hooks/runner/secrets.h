// Hides a hook's secrets, which are the values of its `environment`, in its output. Only the
// response to a query is passed on unchanged, because the hook has chosen to publish it.
#pragma once

#include <algorithm>
#include <span>
#include <vector>

#include "agent/features/history/outbox.h"
#include "agent/features/hooks/spec.h"
#include "agent/features/hooks/user/messages.h"
#include "agent/platform/format/secrets.h"

namespace muster::hooks {

// Returns `output` without the secrets of any of these hooks.
inline Bytes hide_secrets(std::span<const Spec> specs, BytesView output) {
    // Only the end of a long output is kept, and that may begin in the middle of a secret.
    const bool is_cut = output.size() >= default_reported_output;
    std::vector<BytesView> secrets;
    for (const Spec& spec : specs)
        for (const auto& [name, value] : spec.environment)
            secrets.emplace_back(value);
    return format::hide_secrets(secrets, output, is_cut);
}

inline Bytes hide_secrets(const Spec& spec, BytesView output) {
    return hide_secrets(std::span(&spec, 1), output);
}

// Versions before 0.5.0 stored a dead letter's output with its secrets. A hook that is no longer
// configured may have been renamed, so its letters hide the secrets of all hooks.
inline void hide_stored_secrets(std::span<const Spec> specs, history::DeadLetter& letter) {
    const auto own = std::ranges::find(specs, letter.delivery.hook, &Spec::name);
    letter.output =
        own != specs.end() ? hide_secrets(*own, letter.output) : hide_secrets(specs, letter.output);
}

}  // namespace muster::hooks
