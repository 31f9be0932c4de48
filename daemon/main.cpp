// musterd: loads the configuration and runs one agent until it is told to stop.
//
// Exit codes:
//     0  the agent left or stopped for a restart, or a one-shot command succeeded
//     1  an error occurred, or a second signal forced the exit
//     2  the flags or the configuration are invalid; the systemd unit does not restart
//     3  another host has this member's name
#include <cerrno>
#include <cstdio>
#include <exception>
#include <filesystem>

#include "agent/agent.h"
#include "agent/os/inherited.h"
#include "agent/store/keyring_file.h"
#include "daemon/config/files.h"
#include "daemon/config/import_serf.h"
#include "daemon/config/load.h"
#include "daemon/directories.h"
#include "daemon/lifecycle/shutdown_mode.h"
#include "daemon/lifecycle/signals.h"
#include "daemon/lifecycle/systemd.h"
#include "daemon/rehearse.h"
#include "daemon/resident_memory.h"
#include "swim/base/errno_text.h"

namespace {

using namespace muster;

constexpr int cannot_start = 1;
constexpr int wrong_configuration = 2;

// Returns the web page's directory: PREFIX/share/muster/page for PREFIX/bin/musterd.
std::string page_files() {
    std::error_code error;
    const std::filesystem::path self = std::filesystem::read_symlink("/proc/self/exe", error);
    return error ? "" : (self.parent_path().parent_path() / "share/muster/page").string();
}

// Moves the agent's configuration out of `settings`. Moving leaves no copy of the keys besides the
// agent's, which it locks into memory.
AgentConfig take_agent_config(Settings& settings) {
    AgentConfig config = std::move(settings.agent);
    config.version = MUSTER_VERSION;
    if (settings.serves_http) {
        config.http = std::move(settings.http);
        if (config.http->files.empty())
            config.http->files = page_files();
    }
    return config;
}

std::optional<Error> make_directories(const Settings& settings) {
    constexpr unsigned for_all = 0755;
    constexpr unsigned for_us = 0700;
    if (auto error = make_directory(parent_of(settings.agent.api.path), for_all, "see --api"))
        return error;
    return make_directory(settings.agent.data_dir, for_us, "see --data-dir and --ephemeral");
}

// Logs the notes about the keys. On the first start, saves the credential's keys to the keyring
// file.
std::optional<Error> take_over(const Settings& settings, Log& log) {
    for (const std::string& note : settings.notes)
        log.warn(note);
    if (!settings.seeds_keyring)
        return std::nullopt;
    if (const std::optional<Error> error =
            save_keyring(settings.agent.keyring_file, settings.agent.keyring))
        return Error{"cannot keep the credential's keys: " + error->text};
    log.info("the first keys are those of the credential keyring; from now on those in " +
             settings.agent.keyring_file + " are used");
    return std::nullopt;
}

// If stderr is connected to journald, text logs use its native protocol, which carries fields. JSON
// logs stay on stderr, because their consumers parse the lines.
LogConfig log_config(const Settings& settings) {
    LogConfig config = settings.log;
    if (config.format == LogFormat::Text &&
        is_journal_stream(config.fd, real_surroundings().variable("JOURNAL_STREAM")))
        config.journal = "/run/systemd/journal/socket";
    return config;
}

// Loads the configuration again. Changes that a running agent cannot apply are listed as needing a
// restart.
Result<Reading> read_again(const std::vector<std::string>& arguments, const Loaded& running) {
    if (is_read_once(running.config_file))
        return Error{
            "the configuration was read from " +
            (running.config_file == standard_input ? "standard input" : running.config_file) +
            ", and cannot be read again"};
    const Loaded loaded = load(arguments, real_surroundings());
    if (!loaded.errors.empty()) {
        std::string all;
        for (const std::string& error : loaded.errors)
            all += (all.empty() ? "" : "; ") + error;
        return Error{"the configuration is wrong, and nothing of it was taken over: " + all};
    }
    const Settings& settings = loaded.settings;
    return Reading{settings.agent.hooks, settings.agent.node.tags, settings.log.level,
                   differences(running, loaded), loaded.entries};
}

void go_about(Ending ending, Agent& agent, Log& log) {
    switch (ending) {
        case Ending::None:
            return;
        case Ending::HandOver:
            return agent.hand_over();
        case Ending::Leave:
            return agent.leave();
        case Ending::Now:
            log.warn("a second signal: ending without the rest of the leave");
            return agent.stop(1);
    }
}

int run(Loaded& loaded, const std::vector<std::string>& arguments) {
    Settings& settings = loaded.settings;
    Signals signals;
    ForgettingTimer forgetting;
    Log log(log_config(settings));
    for (const std::string& warning : loaded.warnings)
        log.warn(warning);
    std::optional<Error> error = make_directories(settings);
    if (!error)
        error = take_over(settings, log);
    AgentConfig config = take_agent_config(settings);
    Service service(settings.service, real_surroundings().variable, log);
    config.entries = loaded.entries;
    config.read_again = [&] {
        service.reloading();
        return read_again(arguments, loaded);
    };
    Agent agent(std::move(config), log);
    if (!error)
        error = agent.start();
    if (error) {
        log.error(error->text);
        return cannot_start;
    }
    Ending ending = Ending::None;
    agent.watch(signals.fd(), [&] {
        const Signals::Taken taken = signals.take();
        if (taken.reload)
            agent.reload();
        for (const EndingWish wish : taken.ends) {
            const Ending before = ending;
            ending = ending_after(before, wish, settings.service.leave_on_shutdown);
            service.stopping(agent.longest_leave());
            if (ending != before)
                go_about(ending, agent, log);
        }
    });
    agent.watch(forgetting.fd(), [&] {
        forgetting.take();
        forget_what_is_over();
    });
    service.begin(agent);
    const int status = agent.run();
    service.stopping(Duration::zero());
    return status;
}

// Runs `musterd import-serf`. The output is validated before it is printed, because musterd rejects
// some values that Serf accepts.
int print_import(const std::vector<std::string>& names) {
    std::vector<SerfFile> files;
    std::vector<std::string> errors;
    for (const std::string& name : names) {
        Result<std::string> text = read_whole_file(name);
        if (!text) {
            errors.push_back(text.error().text);
            continue;
        }
        files.push_back({name, *std::move(text)});
    }
    Imported imported;
    if (errors.empty())
        imported = import_serf(files, read_whole_file);
    errors.insert(errors.end(), imported.errors.begin(), imported.errors.end());
    if (errors.empty()) {
        Surroundings surroundings = real_surroundings();
        surroundings.variable = [](const char*) { return nullptr; };
        surroundings.read_file = [&](const std::string&) { return imported.toml; };
        // The keyring file may be on another host.
        surroundings.read_keyring = [](const std::string&) { return swim::Keyring{}; };
        surroundings.list_folder = nullptr;
        // Drop the file name and line from each error, because the file does not exist.
        for (const std::string& error : load({"--validate", "--config=made"}, surroundings).errors)
            errors.push_back("as musterd's " + error.substr(error.find(": ") + 2));
    }
    for (const std::string& note : imported.notes)
        std::fprintf(stderr, "musterd: %s\n", note.c_str());
    for (const std::string& error : errors)
        std::fprintf(stderr, "musterd: error: %s\n", error.c_str());
    if (!errors.empty())
        return wrong_configuration;
    std::fputs(imported.toml.c_str(), stdout);
    return 0;
}

int answer(Loaded loaded, const std::vector<std::string>& arguments) {
    for (const std::string& error : loaded.errors)
        std::fprintf(stderr, "musterd: %s\n", error.c_str());
    if (!loaded.errors.empty()) {
        return loaded.wish == Loaded::Wish::Run && loaded.only_lacks_keyring ? cannot_start
                                                                             : wrong_configuration;
    }
    // A running daemon logs the warnings instead.
    for (const std::string& warning : loaded.warnings) {
        if (loaded.wish != Loaded::Wish::Run)
            std::fprintf(stderr, "musterd: warning: %s\n", warning.c_str());
    }
    switch (loaded.wish) {
        case Loaded::Wish::Help:
            std::fputs(loaded.help.c_str(), stdout);
            return 0;
        case Loaded::Wish::Version:
            std::puts("musterd " MUSTER_VERSION);
            return 0;
        case Loaded::Wish::Validate:
            std::puts("configuration is valid");
            return 0;
        case Loaded::Wish::Rehearse:
            return rehearse(loaded.settings, loaded.rehearsal);
        case Loaded::Wish::ImportSerf:
            return print_import(loaded.serf_files);
        case Loaded::Wish::Run:
            break;
    }
    return run(loaded, arguments);
}

}  // namespace

int main(int argc, char** argv) {
    process::mend_inherited();
    be_small();
    keep_secrets();
    try {
        const std::vector<std::string> arguments(argv + (argc > 0 ? 1 : 0), argv + argc);
        const int status = answer(load(arguments, real_surroundings()), arguments);
        if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0)
            return status;
        std::fprintf(stderr, "musterd: cannot write the output: %s\n", errno_text(errno).c_str());
        return cannot_start;
    } catch (const std::exception& error) {
        std::fprintf(stderr, "musterd: %s\n", error.what());
        return 1;
    }
}
