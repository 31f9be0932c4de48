#include "agent/platform/process/group_witness.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

namespace muster::process {

bool take_pending(int signal) {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, signal);
    const timespec no_wait{};
    return sigtimedwait(&set, nullptr, &no_wait) == signal;
}

void GroupWitness::start() {
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
        return;
    socket_ = os::Descriptor(ends[0]);
    const os::Descriptor child_end(ends[1]);
    pid_ = fork();
    if (pid_ != 0)
        return;
    socket_.close();
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    prctl(PR_SET_NAME, "signal-witness");
    for (int signal = 0; read(child_end.get(), &signal, sizeof signal) > 0;) {
        const int reply = take_pending(signal) ? signal : 0;
        (void)send(child_end.get(), &reply, sizeof reply, MSG_NOSIGNAL);
    }
    raise(SIGKILL);  // the parent has died, perhaps before the call of prctl()
}

bool GroupWitness::received(int signal, int timeout_ms) const {
    int reply = 0;
    while (recv(socket_.get(), &reply, sizeof reply, MSG_DONTWAIT) > 0) {  // late replies
    }
    pollfd ready{socket_.get(), POLLIN, 0};
    return send(socket_.get(), &signal, sizeof signal, MSG_NOSIGNAL | MSG_DONTWAIT) > 0 &&
           poll(&ready, 1, timeout_ms) > 0 && read(socket_.get(), &reply, sizeof reply) > 0 &&
           reply == signal;
}

void GroupWitness::stop() {
    if (pid_ > 0 && kill(pid_, SIGKILL) == 0)
        waitpid(pid_, nullptr, 0);
    pid_ = -1;
}

}  // namespace muster::process
