#include "cli/commands/backup.h"

#include <fmt/format.h>

#include <cstddef>
#include <string>

#include "agent/frontends/api/protocol/backup.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/os/read_file.h"
#include "agent/platform/os/replace_file.h"
#include "swim/base/lists.h"

namespace muster::cli {

namespace {

// Returns the first page's reply with the data of all pages.
Result<api::BackupReply> fetch_backup(const Context& context, Client& client) {
    constexpr std::size_t progress_step = std::size_t{32} << 20U;
    Result<api::BackupReply> all = client.call(commands::backup, {});
    while (all && all->data.size() < all->size) {
        if (all->data.size() % progress_step == 0 && context.terminal().is_interactive()) {
            context.warn(
                fmt::format("copied {} of {} MiB", all->data.size() >> 20U, all->size >> 20U));
        }
        Result<api::BackupReply> page = client.call(commands::backup, {all->id, all->data.size()});
        if (!page)
            return page;
        if (page->data.empty())
            return Error{"the agent sent an incomplete backup"};
        all->data += page->data;
    }
    return all;
}

struct BackupCommand final : MusterdCommand {
    std::string path;

    void declare(FlagSet& flags) override {
        flags.argument("FILE", path, "the archive to create, or an older one to replace")
            .required()
            .not_empty();
    }

    ExitStatus run_with(const Context& context, Client& client) override {
        if (path == "-")
            return context.fail("- is not a regular file: name a file for the archive");
        if (const Result<void> writable = os::can_replace(path); !writable)
            return context.fail(writable.error());
        const Result<api::BackupReply> archive = fetch_backup(context, client);
        if (!archive)
            return context.fail(archive.error());
        // The file may belong to the agent itself. Every archive starts with the same word.
        const Bytes magic = archive->data.substr(0, archive->data.find(' '));
        if (const Result<Bytes> old = os::read_file(path, magic.size());
            old && !old->empty() && !old->starts_with(magic)) {
            return context.fail(path +
                                " exists and is not a backup: name another file, or remove it");
        }
        if (const Result<void> saved = os::replace_file(path, archive->data, 0600); !saved)
            return context.fail(saved.error());
        for (const std::string& name : archive->unknown)
            context.warn("warning: left out '" + name + "', which musterd did not create");
        if (context.json()) {
            return context.print(api::json_object([&](format::Encoder& json) {
                json.text_field("file", path);
                api::json_field(json, "bytes", archive->size);
                api::json_field(json, "files", archive->files);
            }));
        }
        return context.print(
            format::printable(fmt::format("saved {} to {}", join(archive->files, ", "), path)) +
            "\n");
    }
};

}  // namespace

void add_backup_command(CommandTable& table) {
    table.add<BackupCommand>(
        {"backup", Topic::Agent, "Save a copy of the agent's data directory",
         "backup /root/muster.backup",
         "The copy is consistent, and the agent keeps running. FILE is replaced atomically and has "
         "mode 0600, because it may contain the gossip keys. It omits the configuration, the "
         "identity and keys stored elsewhere. Use `musterd restore` to restore it.\n\n"
         R"(JSON: {"file":"/root/muster.backup", "bytes":122880, )"
         R"("files":["journal.db", "state.db"]})"});
}

}  // namespace muster::cli
