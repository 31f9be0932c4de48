// MdnsDiscovery finds the agents on the local networks that have the same `discover` name, and
// responds to their queries. Discovery joins them.
//
// Each query comes with an announcement. Agents therefore also find each other behind firewalls
// that admit port 5353 but not the unicast responses.
//
// Thread safety: call all methods on the event loop's thread.
#pragma once

#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "agent/frontends/dns/mdns.h"
#include "agent/frontends/dns/mdns_search.h"
#include "agent/platform/net/advertise_address.h"
#include "agent/platform/net/mdns_link.h"
#include "agent/runtime/event_loop.h"
#include "agent/runtime/node_driver.h"
#include "agent/runtime/notice_log.h"
#include "swim/base/token_bucket.h"

namespace muster {

class MdnsDiscovery {
public:
    // `may_move` returns true while a join can still change the advertised address.
    // REQUIRES: the driver has a node.
    MdnsDiscovery(EventLoop& loop, const NodeDriver& driver, NoticeLog& notices,
                  const net::AdvertiseAddress& address, const std::string& cluster,
                  std::function<bool()> may_move);

    // When a search ends, returns the few agents that should be joined, if any.
    std::optional<std::vector<Endpoint>> tick(TimePoint now);
    TimePoint next_deadline() const { return search_.next_deadline(); }
    void hurry(TimePoint now) { search_.hurry(now); }
    // Opens and closes links to match the host's interfaces.
    void update_links(TimePoint now);

    // Returns true once a search has ended on a working link.
    bool has_searched() const { return has_searched_; }
    // Returns why mDNS works on no link or, if this agent is `alone`, that it found no other.
    // Otherwise returns an empty string.
    std::string problem(bool alone) const;

private:
    void send_queries(TimePoint now);
    Bytes on_datagram(const net::HostAddress& link, BytesView datagram);
    Endpoint offered_on(const net::HostAddress& link) const;
    bool is_own_offer(const Endpoint& peer) const;
    void select_peers(std::vector<Endpoint>& peers);

    EventLoop& loop_;
    const NodeDriver& driver_;
    NoticeLog& notices_;
    const net::AdvertiseAddress& address_;
    const std::function<bool()> may_move_;
    const dns::MdnsService service_;
    dns::MdnsSearch search_;
    TokenBucket responses_{{.rate = 100, .burst = 100}};
    std::list<net::MdnsLink> links_;
    std::size_t alive_ = 1;   // live members, as of the last query or report
    std::string error_;       // why the last attempt failed on every link
    bool can_query_ = false;  // the last query was sent on some link
    bool has_searched_ = false;
    bool has_found_ = false;  // any search has found an agent
    bool is_silent_ = false;  // the last search found none
};

}  // namespace muster
