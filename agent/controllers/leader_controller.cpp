#include "agent/controllers/leader_controller.h"

namespace muster {

LeaderController::LeaderController(EventLoop& loop, NodeDriver& driver, Log& log,
                                   NoticeLog& notices)
    : loop_(loop),
      driver_(driver),
      log_(log),
      notices_(notices),
      store_(loop.poster(), [this](std::uint64_t ticket, const Result<void>& result) {
          on_stored(ticket, result);
      }) {}

Result<void> LeaderController::open(const std::string& directory, NodeConfig& config) {
    if (!config.election)
        return {};
    election::Config& settings = config.election->config;
    if (settings.mode == election::Mode::Off || settings.mode == election::Mode::View)
        return {};
    Result<std::optional<election::LoadedState>> opened =
        store_.open(directory, config.swim.name, settings.candidate);
    if (!opened)
        return opened.error();
    if (std::optional<election::LoadedState>& found = *opened)
        config.election->loaded = *std::move(found);
    else
        settings.candidate = false;  // without stored state, it could vote twice in a term
    config_ = settings;
    return {};
}

void LeaderController::log_warnings(bool gossip_is_encrypted) {
    if (!store_error().empty()) {
        notices_.write({Notice::Level::Error, store_error() +
                                                  ": this agent does not vote until it is "
                                                  "restarted with a writable data directory"});
    }
    if (!config_.candidate)
        return;
    if (!gossip_is_encrypted) {
        log_.warn(
            "votes are not authenticated because gossip is not encrypted: anyone on this network "
            "can forge them (see --keyring)");
    }
    const std::size_t voters = config_.bootstrap_size();
    if (voters == 2) {
        log_.warn(
            "2 voters tolerate no failures: add a third voter (a witness with priority 0 is "
            "enough)");
    } else if (voters != 0 && voters % 2 == 0) {
        log_.warn(std::to_string(voters) + " voters tolerate no more failures than " +
                  std::to_string(voters - 1) + ": use an odd number");
    }
}

void LeaderController::leader_request(const election::Request& request,
                                      NodeDriver::Callback<election::Reply> done) {
    driver_.submit<election::Reply>(std::move(done), &Node::leader_request, request);
}

void LeaderController::on_stored(std::uint64_t ticket, const Result<void>& result) {
    writing_since_.reset();
    if (!driver_.has_node())
        return;
    if (!result)
        notices_.write({Notice::Level::Error, result.error().text});
    driver_.input(loop_.now(), result ? &Node::stored : &Node::store_failed, ticket);
}

}  // namespace muster
