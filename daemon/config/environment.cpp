#include "daemon/config/environment.h"

#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "agent/platform/process/program.h"
#include "agent/storage/store/data_dir.h"
#include "agent/storage/store/keyring_file.h"
#include "daemon/config/files.h"
#include "daemon/config/secret_files.h"

namespace muster {

namespace {

const char* get_variable(const char* name) {
    return std::getenv(name);  // NOLINT(concurrency-mt-unsafe): the daemon never sets a variable
}

std::vector<std::string> variable_names() {
    std::vector<std::string> names;
    for (char** each = environ; each != nullptr && *each != nullptr; ++each)
        names.emplace_back(*each, std::strcspn(*each, "="));
    return names;
}

std::string get_host_name() {
    char name[256] = {};
    // A truncated name may lack the terminating NUL, so keep the last byte for it.
    return gethostname(name, sizeof name - 1) == 0 ? name : "";
}

int check_program(const std::string& name, const std::string& search_path) {
    std::vector<std::string> variables;
    if (!search_path.empty())
        variables.push_back("PATH=" + search_path);
    const Result<process::Program> program = process::Program::prepare({name}, variables, "");
    if (!program)
        return ENOENT;
    return program->has_crlf_shebang() ? ENOEXEC : program->check_executable();
}

std::optional<std::uint32_t> uid_of(const std::string& name) {
    std::vector<char> buffer(16 * 1024);
    passwd entry{};
    passwd* found = nullptr;
    if (getpwnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found) != 0 ||
        found == nullptr) {
        return std::nullopt;
    }
    return entry.pw_uid;
}

std::optional<std::uint32_t> gid_of(const std::string& name) {
    std::vector<char> buffer(1024 * 1024);  // the entry lists all members
    group entry{};
    group* found = nullptr;
    if (getgrnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found) != 0 ||
        found == nullptr) {
        return std::nullopt;
    }
    return entry.gr_gid;
}

}  // namespace

Environment process_environment() {
    return {.variable = get_variable,
            .read_file = read_whole_file,
            .host_name = get_host_name(),
            .is_root = geteuid() == 0,
            .read_keyring = store::load_keyring,
            .list_directory = toml_files_in,
            .read_credential = store::load_credential,
            .exists = [](const std::string& path) { return access(path.c_str(), F_OK) == 0; },
            .variables = variable_names,
            .check_program = check_program,
            .find_user = uid_of,
            .find_group = gid_of,
            .list_skipped = skipped_files_in,
            .list_unread = unread_files_beside,
            .check_files = store::check_files,
            .list_exposed = exposed_file_warnings};
}

}  // namespace muster
