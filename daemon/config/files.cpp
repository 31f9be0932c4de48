#include "daemon/config/files.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <string_view>
#include <system_error>

#include "agent/platform/os/descriptor.h"

namespace muster {

namespace {

// A directory with more files than this is assumed to be a mistake.
constexpr std::size_t max_files = 1000;

Error cannot_read(const std::string& path) {
    const std::error_code error(errno, std::generic_category());
    return Error{fmt::format("cannot read {}: {}", path, error.message())};
}

bool is_config_file_name(std::string_view name) {
    constexpr std::string_view suffix = ".toml";
    return name.size() > suffix.size() && name.front() != '.' && name.ends_with(suffix);
}

// Editors, package managers and operators set a file aside by extending its name, as in
// "x.toml.dpkg-old" and "#x.toml#". But some editors add ".txt" to a new file.
bool is_backup_name(std::string_view name) {
    for (const char* const suffix : {"~", "#", ".bak", ".old", ".orig", ".disabled"})
        if (name.ends_with(suffix))
            return true;
    for (const char* const infix : {".toml.", ".toml-", ".toml_"})
        if (name.contains(infix))
            return !name.ends_with(".toml.txt");
    return false;
}

Result<std::vector<std::string>> sorted_names_in(const std::string& directory,
                                                 bool (*is_wanted)(std::string_view)) {
    const std::unique_ptr<DIR, int (*)(DIR*)> open(opendir(directory.c_str()), &closedir);
    if (!open) {
        if (errno == ENOENT)
            return std::vector<std::string>{};
        return cannot_read(directory);
    }
    std::vector<std::string> names;
    errno = 0;
    // Safe because no other thread uses this directory stream.
    // NOLINTNEXTLINE(concurrency-mt-unsafe)
    while (const dirent* const entry = readdir(open.get())) {
        if (is_wanted(entry->d_name))
            names.emplace_back(entry->d_name);
        if (names.size() > max_files)
            return Error{directory + " exceeds the limit of 1000 configuration files"};
        errno = 0;
    }
    if (errno != 0)
        return cannot_read(directory);
    std::ranges::sort(names);
    return names;
}

std::optional<Result<std::vector<std::string>>> wanted_files_in(
    const std::string& path, bool (*is_wanted)(std::string_view)) {
    std::error_code error;
    if (path == standard_input || !std::filesystem::is_directory(path, error))
        return std::nullopt;
    Result<std::vector<std::string>> names = sorted_names_in(path, is_wanted);
    if (names) {
        std::erase_if(*names, [&](const std::string& name) {
            return std::filesystem::is_directory(path + "/" + name, error);
        });
    }
    return names;
}

}  // namespace

bool is_read_once(const std::string& path) {
    std::error_code error;
    const std::filesystem::file_status status = std::filesystem::status(path, error);
    return path == standard_input ||
           (std::filesystem::exists(status) && !std::filesystem::is_regular_file(status));
}

std::string conf_d_directory(const std::string& path) {
    const std::size_t slash = path.rfind('/');
    return (slash == std::string::npos ? "" : path.substr(0, slash + 1)) + "conf.d";
}

// Avoids stdio, because exit() can wait for the lock of a stream whose read hangs.
Result<std::string> read_whole_file(const std::string& path) {
    const os::Descriptor file(path == standard_input ? ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                                     : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    std::string text;
    char buffer[4096];
    while (file) {
        const ssize_t count = ::read(file.get(), buffer, sizeof buffer);
        if (count == 0)
            return text;
        if (count > 0)
            text.append(buffer, static_cast<std::size_t>(count));
        else if (errno != EINTR)
            break;
        if (text.size() > max_config_file_size)
            return Error{path + " exceeds the 1 MiB limit for configuration files"};
    }
    return cannot_read(path);
}

std::optional<Result<std::vector<std::string>>> json_files_in(const std::string& path) {
    return wanted_files_in(path, [](std::string_view name) { return name.ends_with(".json"); });
}

std::optional<Result<std::vector<std::string>>> consul_files_in(const std::string& path) {
    return wanted_files_in(path, [](std::string_view name) {
        return !name.starts_with("._") && (name.ends_with(".json") || name.ends_with(".hcl"));
    });
}

Result<std::vector<std::string>> toml_files_in(const std::string& directory) {
    return sorted_names_in(directory, is_config_file_name);
}

std::vector<std::string> skipped_files_in(const std::string& directory) {
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(directory, error);
         entry != std::filesystem::directory_iterator() && names.size() < max_files;
         entry.increment(error)) {
        const std::string name = entry->path().filename();
        if (!name.starts_with('.') && !name.starts_with("README") && !is_config_file_name(name) &&
            !is_backup_name(name) && !entry->is_directory(error)) {
            names.push_back(name);
        }
    }
    std::ranges::sort(names);
    return names;
}

std::vector<std::string> unread_files_beside(const std::string& config_file) {
    const std::filesystem::path path(config_file);
    if (path.filename() != "musterd.toml")
        return {};
    const auto paths_in = [](const std::filesystem::path& directory) {
        std::vector<std::string> paths;
        if (const auto names = toml_files_in(directory.empty() ? "." : directory.string()))
            for (const std::string& name : *names)
                paths.push_back(directory / name);
        return paths;
    };
    std::vector<std::string> loaded = paths_in(conf_d_directory(config_file));
    loaded.push_back(config_file);
    std::vector<std::string> unread = paths_in(path.parent_path());
    std::erase_if(unread, [&](const std::string& file) {
        std::error_code error;
        const auto is_same = [&](const std::string& other) {
            return std::filesystem::equivalent(file, other, error);
        };
        return !std::filesystem::is_regular_file(file, error) ||
               std::ranges::any_of(loaded, is_same);
    });
    return unread;
}

}  // namespace muster
