#include <filesystem>

#include "agent/platform/os/read_file.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;

TEST_CASE("muster backup: it joins the pages in a file that only its owner can read") {
    Agent agent;
    agent.start();
    const TempDir directory;
    const std::string path = directory.file("archive");
    CHECK(muster_at(agent, {"backup", path}).output == "saved state.db to " + path + "\n");
    CHECK(*os::read_file(path, 100) == "0123456789");
    using std::filesystem::perms;
    CHECK(std::filesystem::status(path).permissions() == (perms::owner_read | perms::owner_write));
    CHECK_THAT(muster_at(agent, {"backup", directory.file(".")}).errors,
               Catch::Contains("not a regular file"));
}
