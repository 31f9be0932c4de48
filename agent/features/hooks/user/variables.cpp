#include "agent/features/hooks/user/variables.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "agent/features/hooks/invocation.h"
#include "agent/platform/format/escape.h"

namespace muster::hooks {

namespace {

// Names with the same form of value. Each name has a space on both sides.
struct VariableGroup {
    std::string_view names;
    std::string_view characters;  // that a value may contain; empty if any text is valid
    bool may_be_empty = true;
};

constexpr VariableGroup variable_groups[] = {
    {" MUSTER_ALIVE MUSTER_ATTEMPT MUSTER_COUNT MUSTER_INCARNATION MUSTER_KNOWN MUSTER_KV_OMITTED"
     " MUSTER_LOCK_SLOT MUSTER_LOCK_TOKEN MUSTER_LOST MUSTER_PERIOD MUSTER_QUERY_LEFT_MS"
     " MUSTER_QUERY_LTIME MUSTER_SEQ MUSTER_TERM MUSTER_USER_LTIME SERF_QUERY_LTIME"
     " SERF_USER_LTIME ",
     "0123456789", false},
    {" MUSTER_DRAINED MUSTER_EVENT MUSTER_FROM MUSTER_QUORUM MUSTER_TO SERF_EVENT ",
     "abcdefghijklmnopqrstuvwxyz-", false},
    {" MUSTER_REASON ", "abcdefghijklmnopqrstuvwxyz-"},
    {" MUSTER_EVENT_ID MUSTER_RING_AFTER MUSTER_RING_BEFORE ", "0123456789abcdef"},
    {" MUSTER_ADDR MUSTER_OTHER ", "0123456789abcdef.:[]"},
    {" MUSTER_TIME ", "0123456789TZ.:-"},
    {" MUSTER_KEY ", "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ._:-"},
    {" MUSTER_CAUSE MUSTER_CAUSE_BY MUSTER_JOB MUSTER_KV_KEYS MUSTER_LEADER MUSTER_LOCK"
     " MUSTER_MEMBER MUSTER_QUERY_FROM MUSTER_QUERY_NAME MUSTER_RING MUSTER_SELF MUSTER_SERVICE"
     " MUSTER_SERVICE_ID MUSTER_TAG_CHANGE MUSTER_USER_EVENT MUSTER_VERSION SERF_QUERY_NAME"
     " SERF_SELF_NAME SERF_SELF_ROLE SERF_USER_EVENT ",
     ""}};

bool has_only(std::string_view text, std::string_view characters) {
    return text.find_first_not_of(characters) == std::string_view::npos;
}

bool is_event_variable(std::string_view name, std::string_view value) {
    if (!has_only(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") || value.contains('\0'))
        return false;
    const std::string word = " " + std::string(name) + " ";
    for (const VariableGroup& group : variable_groups) {
        if (group.names.contains(word)) {
            return value.empty() ? group.may_be_empty
                                 : group.characters.empty() || has_only(value, group.characters);
        }
    }
    return name.starts_with("SERF_TAG_");
}

}  // namespace

std::vector<std::string> event_variables(std::vector<std::string> environment) {
    std::erase_if(environment, [](const std::string& entry) {
        return !is_reserved(entry) || entry.starts_with("MUSTER_API=") ||
               entry.starts_with("MUSTER_HOOK=");
    });
    return environment;
}

Result<void> check_event_variables(const std::vector<std::string>& environment) {
    constexpr std::size_t max_quoted = 64;
    std::set<std::string_view> names;
    for (const std::string_view entry : environment) {
        const std::string_view name = entry.substr(0, entry.find('='));
        if (name == entry || !is_event_variable(name, entry.substr(name.size() + 1)) ||
            !names.insert(name).second) {
            return Error{"the variable '" + format::printable(name.substr(0, max_quoted)) +
                         "' is unknown, repeated or invalid"};
        }
    }
    return {};
}

}  // namespace muster::hooks
