#include "agent/core/cluster/queries/key_change.h"

namespace muster::cluster {

KeyResult change_keys(swim::Keyring& ring, const KeyRequest& request) {
    if (request.action == KeyAction::List) {
        if (ring.empty())
            return {false, "Keyring is empty (encryption not enabled)", {}};
        return {true, {}, ring.base64()};
    }
    if (ring.empty())
        return {false, "No keyring to modify (encryption not enabled)", {}};
    const Result<swim::Key> key = swim::Key::from_bytes(request.key);
    if (!key)
        return {false, key.error().text, {}};
    Result<void> result;
    switch (request.action) {
        case KeyAction::Install:
            result = ring.install(*key);
            break;
        case KeyAction::Use:
            result = ring.use(*key);
            break;
        default:
            result = ring.remove(*key);
    }
    return {result.has_value(), result ? std::string() : result.error().text, {}};
}

}  // namespace muster::cluster
