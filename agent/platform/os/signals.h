// Helpers for a thread's signal mask.
#pragma once

#include <pthread.h>

#include <csignal>
#include <functional>
#include <thread>
#include <utility>

namespace muster::os {

// Blocks all signals in the calling thread for the object's lifetime.
class SignalsBlocked {
public:
    SignalsBlocked() {
        sigset_t all;
        sigfillset(&all);
        pthread_sigmask(SIG_SETMASK, &all, &before_);
    }
    ~SignalsBlocked() { pthread_sigmask(SIG_SETMASK, &before_, nullptr); }
    SignalsBlocked(const SignalsBlocked&) = delete;
    SignalsBlocked& operator=(const SignalsBlocked&) = delete;

private:
    sigset_t before_{};
};

// Starts a thread that has all signals blocked, so that they go to the program's other threads.
inline std::thread start_thread_without_signals(std::function<void()> work) {
    const SignalsBlocked blocked;  // the new thread inherits the mask
    return std::thread(std::move(work));
}

}  // namespace muster::os
