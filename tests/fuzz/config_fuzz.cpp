// Loads the input as a configuration file. The result must be settings or non-empty, single-line
// errors. A second load must give the same result.
#include <cstddef>
#include <cstdint>
#include <string>

#include "daemon/config/load.h"
#include "swim/base/assert.h"

using namespace muster;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    const std::string text(reinterpret_cast<const char*>(bytes), size);
    Environment around;
    around.variable = [](const char*) { return nullptr; };
    around.read_file = [&](const std::string&) { return Result<std::string>(text); };
    around.host_name = "host";
    around.read_keyring = [](const std::string& path) {
        return Result<swim::Keyring>(Error{path + ": there are no keyrings here"});
    };
    const std::vector<std::string> arguments{"--config", "musterd.toml", "--validate"};
    const LoadedConfig loaded = load(arguments, around);
    for (const std::string& error : loaded.errors)
        MUSTER_ASSERT(!error.empty() && !error.contains('\n'));
    MUSTER_ASSERT(!loaded.errors.empty() || loaded.action == LoadedConfig::Action::Validate);
    MUSTER_ASSERT(load(arguments, around).errors == loaded.errors);
    return 0;
}
