// Reads the service definitions in a Consul agent's JSON files. Pure: all reads go through `files`.
#pragma once

#include "agent/frontends/registry/definition.h"
#include "daemon/import/import_output.h"
#include "daemon/import/serf_config.h"

namespace muster {

struct ConsulService {
    std::string label;  // names the file and the service, for messages
    registry::Definition definition;
};

// Returns the services in `paths`, with the checks that name them in `service_id`. Of two with one
// ID, the later wins. Appends notes and errors to `out`.
std::vector<ConsulService> read_consul_files(const std::vector<std::string>& paths,
                                             const ImportFileSystem& files, ImportResult& out);

}  // namespace muster
