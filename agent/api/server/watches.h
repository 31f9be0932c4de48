// What one connection watches of the history: each change once and in order, read from the journal
// page by page, as fast as the client reads. docs/api.md, "Watching".
//
// No change is queued for a watch: a page is asked for when there is room to send it, and nothing
// else is kept than the number to go on with. A client that is left behind by retention is told
// which changes it has missed.
//
// Loop thread only. Answers of the journal that come after this is gone are ignored.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "agent/api/handlers/read_limiter.h"
#include "agent/api/server/reply_sink.h"
#include "agent/format/encoder.h"
#include "agent/hooks/event_set.h"

namespace muster::api {

class Watches : public std::enable_shared_from_this<Watches> {
public:
    static constexpr std::size_t most = 8;
    static constexpr std::uint64_t page_size = 64;
    // After so many changes that are not of interest the client is told how far it has come: what
    // it would ask for after a while is then still kept.
    static constexpr std::uint64_t tell_after = 256;
    static constexpr std::uint64_t no_limit = std::numeric_limits<std::uint64_t>::max();

    struct Watch {
        std::uint64_t seq = 0;  // of its request, and so of its records
        hooks::EventSet interest;
        std::string journal;            // its id
        std::uint64_t next = 1;         // the change to be looked at next
        std::uint64_t left = no_limit;  // changes that are still to be told
        std::uint64_t told = 1;         // the client knows that it has come so far
        bool asking = false;
    };

    // REQUIRES: both outlive this.
    Watches(ReadLimiter& pages, Link& link, format::Encoding encoding)
        : pages_(&pages), link_(&link), encoding_(encoding) {}

    // Why there can be no watch with this Seq; none: there can.
    std::optional<std::string_view> refusal(std::uint64_t seq) const;
    // REQUIRES: !refusal(watch.seq); its request is answered.
    void add(Watch watch, std::uint64_t newest);
    void stop(std::uint64_t seq);
    bool empty() const { return watches_.empty(); }

    // The journal goes as far as this now.
    void written(std::uint64_t newest);
    // There may be room to send again.
    void go_on();

private:
    void look(const std::shared_ptr<Watch>& watch);
    void take(const std::shared_ptr<Watch>& watch, const Result<history::Page>& page);
    void tell_gap(Watch& watch, std::uint64_t oldest);
    void tell_next(Watch& watch, bool done);
    void end(const Watch& watch, std::string_view error);

    ReadLimiter* pages_;
    Link* link_;
    format::Encoding encoding_;
    std::vector<std::shared_ptr<Watch>> watches_;
    std::uint64_t newest_ = 0;
};

}  // namespace muster::api
