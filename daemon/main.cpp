// musterd: reads its configuration, runs one agent, and ends when it is told to.
//
// Exit status: 0 left, handed over, valid, or rehearsed with a good end; 1 an error, or ended by a
// second signal; 2 the options or the configuration are wrong, and so would be the next start of
// the same (the unit does not try it); 3 another host has the name.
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
#include "daemon/config/node_config.h"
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

// Where the page is installed: PREFIX/share/muster/page for PREFIX/bin/musterd.
std::string page_files() {
    std::error_code error;
    const std::filesystem::path self = std::filesystem::read_symlink("/proc/self/exe", error);
    return error ? "" : (self.parent_path().parent_path() / "share/muster/page").string();
}

// Takes the keys out of the settings: the agent locks its own into memory, and no others are left.
AgentConfig agent_config(Settings& settings) {
    AgentConfig config;
    config.node = node_config(settings);
    config.bind = settings.bind;
    config.advertise = settings.advertise;
    config.seeds = settings.join;
    config.data_dir = settings.ephemeral ? "" : settings.data_dir;
    config.label = settings.label;
    config.keyring = std::move(settings.keyring);
    config.keyring_file = settings.keyring_file;
    config.verify = settings.verify;
    config.api.path = settings.api;
    config.api.rpc = settings.rpc_addr;
    if (settings.http_addr) {
        config.http.emplace();
        config.http->listen = *settings.http_addr;
        config.http->names = settings.http_names;
        config.http->files = settings.http_files.empty() ? page_files() : settings.http_files;
    }
    config.api.auth_key = settings.rpc_auth;
    config.retention = settings.retention;
    config.version = MUSTER_VERSION;
    config.hooks = settings.hooks;
    config.event_limits = settings.event_limits;
    return config;
}

std::optional<Error> make_directories(const Settings& settings) {
    constexpr unsigned for_all = 0755;
    constexpr unsigned for_us = 0700;
    if (auto error = make_directory(parent_of(settings.api), for_all, "see --api"))
        return error;
    return make_directory(settings.data_dir, for_us, "see --data-dir and --ephemeral");
}

// Says what is odd about the configuration, and keeps the first keys.
std::optional<Error> take_over(const Settings& settings, Log& log) {
    for (const std::string& note : settings.notes)
        log.warn(note);
    if (!settings.seeds_keyring)
        return std::nullopt;
    if (const std::optional<Error> error = save_keyring(settings.keyring_file, settings.keyring))
        return Error{"cannot keep the credential's keys: " + error->text};
    log.info("the first keys are those of the credential keyring; from now on those in " +
             settings.keyring_file + " are used");
    return std::nullopt;
}

// Under systemd stderr is a pipe to journald, which takes more than text; but lines of JSON stay
// what they are, since somebody reads them there.
LogConfig log_config(const Settings& settings) {
    LogConfig config;
    config.level = settings.log_level;
    config.format = settings.log_format;
    if (config.format == LogFormat::Text &&
        is_journal_stream(config.fd, real_surroundings().variable("JOURNAL_STREAM")))
        config.journal = "/run/systemd/journal/socket";
    return config;
}

// Of a configuration that was read again. What the agent does not take over is compared by what it
// says, and waits for a restart.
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
    return Reading{settings.hooks, settings.tags, settings.log_level, differences(running, loaded),
                   loaded.entries};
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
    AgentConfig config = agent_config(settings);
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

// What was made is looked at as a configuration is: what Serf takes, musterd may not.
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
        // It may be another host's.
        surroundings.read_keyring = [](const std::string&) { return swim::Keyring{}; };
        surroundings.list_folder = nullptr;
        // The line is one of a file that is not there.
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
    // A daemon says them in its log.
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
