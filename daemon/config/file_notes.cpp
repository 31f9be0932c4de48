#include "daemon/config/file_notes.h"

#include <fmt/format.h>

#include "agent/platform/format/escape.h"
#include "agent/platform/os/read_file.h"
#include "daemon/config/files.h"
#include "swim/base/lists.h"
#include "swim/wire/digest.h"
#include "swim/wire/keyring.h"

namespace muster {

namespace {

constexpr std::size_t max_named_files = 10;

Result<FileDigests> read_digests(const std::string& config_file) {
    const std::string directory = conf_d_directory(config_file);
    Result<std::vector<std::string>> paths = toml_files_in(directory);
    if (!paths)
        return paths.error();
    for (std::string& name : *paths)
        name.insert(0, directory + "/");
    paths->push_back(config_file);
    FileDigests digests;
    for (const std::string& path : *paths) {
        // Avoid stdio, because exit() can wait for the lock of a stream whose read hangs.
        Result<Bytes> text = os::read_file(path, max_config_file_size + 1);
        if (!text)
            return text.error();
        digests[path] = swim::sha256({*text});
        swim::wipe(*text);  // it may hold a key
    }
    return digests;
}

std::vector<std::string> file_changes(const FileDigests& loaded, const FileDigests& current) {
    std::vector<std::string> changes;
    for (const auto& [path, digest] : current) {
        const auto known = loaded.find(path);
        if (known == loaded.end() || known->second != digest)
            changes.push_back(path + (known == loaded.end() ? " was added" : " was edited"));
    }
    for (const auto& [path, digest] : loaded)
        if (!current.contains(path))
            changes.push_back(path + " was removed");
    return changes;
}

}  // namespace

std::vector<std::string> skipped_file_warnings(const std::string& config_file,
                                               const Environment& environment) {
    std::vector<std::string> warnings;
    const std::string directory = conf_d_directory(config_file);
    const auto path_of = [&](const std::string& name) {
        return format::printable(directory + "/" + name);
    };
    const std::vector<std::string> names =
        environment.list_skipped ? environment.list_skipped(directory) : std::vector<std::string>();
    if (!names.empty()) {
        warnings.push_back("skipped " + join_first(names, max_named_files, path_of) +
                           ": the name of a configuration file must end in .toml");
    }
    const std::vector<std::string> unread =
        environment.list_unread ? environment.list_unread(config_file) : std::vector<std::string>();
    if (!unread.empty()) {
        warnings.push_back(
            "skipped " + join_first(unread, max_named_files, format::printable) +
            format::printable(fmt::format(
                ": only {} and the files in {} are read, so move {} into that directory",
                config_file, directory, unread.size() == 1 ? "it" : "them")));
    }
    return warnings;
}

ConfigFileNotes compare_config_files(const std::string& config_file, const FileDigests& loaded) {
    ConfigFileNotes notes{.skipped = skipped_file_warnings(config_file, process_environment())};
    const Result<FileDigests> current = read_digests(config_file);
    if (!current) {
        notes.unapplied.push_back("the agent cannot load its configuration again: " +
                                  format::printable(current.error().text) +
                                  " (correct this before a reload or a restart)");
    } else if (*current != loaded) {
        notes.unapplied.push_back(
            "the configuration has changed since it was loaded: " +
            join_first(file_changes(loaded, *current), max_named_files, format::printable) +
            " (run `muster reload`)");
    }
    return notes;
}

}  // namespace muster
