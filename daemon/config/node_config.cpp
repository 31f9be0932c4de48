#include "daemon/config/node_config.h"

namespace muster {

NodeConfig node_config(const Settings& settings) {
    NodeConfig config;
    config.swim = settings.swim;
    config.swim.name = settings.node;
    config.cluster = settings.cluster;
    config.tags = settings.tags;
    config.rings = settings.rings;
    config.remembers = !settings.ephemeral;
    config.election.emplace().config = settings.election;
    return config;
}

}  // namespace muster
