#include "agent/features/hooks/runner/user_setup.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <utility>

#include "agent/features/hooks/runner/user_command.h"
#include "agent/features/hooks/user/messages.h"
#include "agent/platform/format/escape.h"
#include "agent/platform/os/clock.h"
#include "swim/base/errno_text.h"

namespace muster::hooks {

namespace {

constexpr Duration greeting_timeout = std::chrono::seconds(5);

Result<Greeting> connect_to_runner(const std::string& path, Channel& channel) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    os::Descriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!socket ||
        ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
        const int error = errno;
        return Error{
            fmt::format("cannot connect to the runner at {}: {} (run `systemctl restart "
                        "musterd-runner.socket`)",
                        path, errno_text(error))};
    }
    channel = Channel(std::move(socket));
    os::Clock clock;
    const TimePoint deadline = clock.now() + greeting_timeout;
    for (TimePoint now = clock.now(); channel.is_open() && now < deadline; now = clock.now()) {
        pollfd readable{channel.descriptor(), POLLIN, 0};
        ::poll(&readable, 1, static_cast<int>((deadline - now) / std::chrono::milliseconds(1)) + 1);
        const std::vector<Bytes> messages = channel.receive();
        if (messages.empty())
            continue;
        if (std::optional<Greeting> greeting = decode_greeting(messages.front()))
            return *std::move(greeting);
        return Error{"the runner is of another version (run `systemctl restart musterd`)"};
    }
    return Error{"the runner has not answered (see `journalctl -u 'musterd-runner*'`)"};
}

// Returns why the runner cannot run the hook as this agent knows it, or an empty string.
std::string runner_refusal(const Spec& spec, const Greeting& greeting) {
    const auto known = greeting.hooks.find(spec.name);
    if (known != greeting.hooks.end() && known->second.digest == command_digest(spec))
        return known->second.refusal;
    // The runner does not read a file that fails this check, so it cannot name the hook.
    if (const Result<void> checked = check_hook_file(spec); !checked)
        return checked.error().text;
    return fmt::format(
        "the runner has not found this version of the hook in {} or the conf.d beside it (check "
        "{}, and run `muster reload`)",
        greeting.config_file, spec.file);
}

}  // namespace

std::shared_ptr<UserSetup> set_up_users(const std::vector<Spec>& specs,
                                        const std::string& runner_socket) {
    auto setup = std::make_shared<UserSetup>();
    setup->needs_runner = !runner_socket.empty() && std::ranges::any_of(specs, has_user);
    const Result<Greeting> greeting =
        setup->needs_runner ? connect_to_runner(runner_socket, setup->runner) : Greeting();
    if (!greeting)
        setup->runner.close();
    for (const Spec& spec : specs) {
        if (!has_user(spec))
            continue;
        std::string refusal;
        if (setup->needs_runner)
            refusal = greeting ? runner_refusal(spec, *greeting) : greeting.error().text;
        else if (Result<process::User> user = check_user_hook(spec))
            setup->users.emplace(spec.name, *std::move(user));
        else
            refusal = user.error().text;
        if (!refusal.empty())
            setup->refusals.emplace(spec.name, format::printable(refusal));
    }
    return setup;
}

std::vector<std::string> describe_refusals(const UserSetup& setup) {
    std::vector<std::string> sentences;
    sentences.reserve(setup.refusals.size());
    for (const auto& [hook, refusal] : setup.refusals)
        sentences.emplace_back("hook ").append(hook).append(" cannot run: ").append(refusal);
    return sentences;
}

}  // namespace muster::hooks
