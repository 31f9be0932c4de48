// Asks an agent again and again for what `muster top` shows, on a thread of its own: an agent that
// hangs must not hold up the keys.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "cli/client.h"
#include "cli/top/facts.h"

namespace muster::cli {

// Asks for all of it, once. With the error, which is of the connection, `facts` may have a part of
// the new.
std::optional<Error> update(Client& client, Facts& facts);

class Asker {
public:
    // `known` stays until the agent has answered.
    Asker(Target target, Facts known);
    // Waits for no answer.
    ~Asker();
    Asker(const Asker&) = delete;
    Asker& operator=(const Asker&) = delete;

    // Readable when there is something new.
    int descriptor() const { return news_; }
    // What is known now.
    std::shared_ptr<const Facts> take();

private:
    void follow(Facts facts);
    void tell(const Facts& facts);
    // False: it is to end.
    bool pause(std::chrono::milliseconds time) const;

    int news_;
    int end_;
    Target target_;
    std::mutex mutex_;
    std::shared_ptr<const Facts> newest_;
    std::thread thread_;
};

}  // namespace muster::cli
