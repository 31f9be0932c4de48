// The C++ client library for muster. It queries the local agent (musterd) for the cluster's
// members and services, the owner of a key, the leader and the stream of changes. It also holds
// locks, sets tags, sends events, and sends and answers queries. See docs/clients.md for examples
// and for the guarantees behind each result.
//
//     muster::client::LiveRing ring;                          // a local copy, kept current
//     if (ring.now().is_mine("user:42")) ...
//
// Errors: an agent restart is not an error. The library reconnects with exponential backoff (50 ms
// to 2 s) and resumes where it stopped. A call that needs a response waits for up to
// Options::patience and then throws Error. It throws at once if permission to connect is denied or
// an argument is rejected. Other calls throw only when memory is exhausted.
//
// Thread safety: separate objects may be used concurrently. Calls on one object must not overlap,
// except for those marked "Thread-safe". LiveRing, Leadership, Lock and Attachment each own a
// background thread, which blocks all signals and never runs your code. Objects do not survive
// fork(), so create them after forking. In a child, left() is zero, and destroying an object
// leaves the parent's intact. Only one process can attach an instance, so a server with workers
// creates its Attachment in the master.
//
// This header needs only C++17 and the standard library. Link with muster::client (CMake) or with
// the flags from `pkg-config --libs muster-client`. The library is shared because it ships in the
// same package as the agent: every host that can use it has it, and both are updated together.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#pragma GCC visibility push(default)  // the library exports only these declarations
namespace muster::client {

using Duration = std::chrono::nanoseconds;
inline constexpr Duration forever = Duration::max();

// The exception type of this library. what() is a human-readable description of the failure.
class Error : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

// A change of the settings is stored on this host, but a live member has not confirmed it in time,
// or another write to the key has won. The change is not undone.
class UnconfirmedError : public Error {
public:
    using Error::Error;
};

struct Options {
    std::string socket;                            // empty: $MUSTER_API or the default path
    Duration patience = std::chrono::seconds(10);  // timeout for an unresponsive agent
};

struct Member {
    std::string name;
    std::string address;  // without the port
    std::uint16_t port = 0;
    std::string status;  // "alive", "suspect", "leaving", "left", "failed"
    std::map<std::string, std::string> tags;
    bool self = false;  // true for the local agent

    // Returns true unless the member has left or failed. Suspect and leaving members count as up.
    bool is_up() const { return status != "left" && status != "failed"; }
};

// The leader as the local agent knows it. This is for information only. To act as the leader, use
// Leadership.
struct Leader {
    std::optional<std::string> name;  // nullopt if no leader is known; see `reason`
    bool self = false;                // true if this host is the leader
    bool fenced = false;              // true: elected by a majority; false: from the local view
    std::uint64_t term = 0;           // 0 if there is no term
    std::string reason;               // for example "2 of 5 voters reachable"
};

// An instance of a service (docs/services.md).
struct Instance {
    std::string service;
    std::string id;  // distinguishes several instances on one member; may be empty
    std::string member;
    std::string address;  // an IP address, without the port
    std::uint16_t port = 0;
    std::uint32_t weight = 0;
    bool healthy = false;
    std::string reason;                       // why it is not healthy: "down", "failed", ...
    std::map<std::string, std::string> tags;  // the member's tags; empty in the result of a pick

    // Returns "10.0.0.1:8080" or "[fd00::1]:8080".
    std::string endpoint() const {
        // NOLINTNEXTLINE(readability-container-contains): this header needs only C++17
        const bool is_ipv6 = address.find(':') != std::string::npos;
        return (is_ipv6 ? "[" + address + "]" : address) + ":" + std::to_string(port);
    }
};

struct PickOptions {
    std::string by = {};  // "round-robin" (the default), "random" or "nearest"
    // If set, all hosts pick the same instances for this key. Cannot be combined with `by`.
    std::optional<std::string> key = {};
    std::size_t count = 1;                         // at most this many different instances
    std::map<std::string, std::string> tags = {};  // only members with exactly these tag values
};

// An instance's own tags and meta. As a filter, it selects the instances that have all of them.
struct Description {
    std::vector<std::string> tags = {};
    std::map<std::string, std::string> meta = {};
};

struct DescribedInstance : Instance {
    Description description;
};

// The local agent's copy of one member's keys and values (docs/settings.md).
struct MemberData {
    std::string member;
    std::string status;  // "alive", "leaving", "left", "failed"
    bool stale = false;  // the latest version has not arrived, so `values` may be old or empty
    std::map<std::string, std::string> values;
};

// A named lock as the leader lists it (docs/locks.md).
struct LockInfo {
    struct Holder {
        std::string member;
        std::size_t slot = 0;
        std::uint64_t token = 0;
        Duration ttl = {};  // the length of its lease; zero for a kept hold
        bool kept = false;  // held until `muster unlock`
    };

    std::string name;
    std::size_t limit = 0;
    std::vector<Holder> holders;       // sorted by slot
    std::vector<std::string> waiters;  // their members, in the order of arrival
};

// A member receives a query if it matches both filters.
struct QueryOptions {
    std::vector<std::string> members = {};         // exact names; empty selects all members
    std::map<std::string, std::string> tags = {};  // RE2 regexes that must match the whole value
    Duration timeout = {};  // zero selects a default that depends on the cluster's size
};

struct QueryResult {
    // A selected member that sent no response.
    struct Unanswered {
        std::string member;
        std::string outcome;  // as in `muster query`: "no-hook", "failed", "timeout", "down", ...
        std::string detail;   // human-readable
    };

    std::map<std::string, std::string> responses;  // the payloads, by member
    std::vector<Unanswered> unanswered;
    std::uint64_t lost = 0;  // responses and acks that were dropped because you read too slowly
};

// Queries the local agent. Results reflect that agent's view, which other members may not share
// yet.
class Agent {
public:
    explicit Agent(const Options& options = {});  // connects on the first call
    Agent(Agent&&) noexcept;
    Agent& operator=(Agent&&) noexcept;
    ~Agent();

    std::vector<Member> members();
    Leader leader();

    // Returns the instances of one service, or of all if `name` is empty, including the unhealthy
    // ones. This call and pick() treat an agent that has not joined yet like one that is down.
    std::vector<Instance> services(const std::string& name = {});
    // Returns healthy instances, the best first. The result is empty if there is none.
    std::vector<Instance> pick(const std::string& name, const PickOptions& options = {});
    // Like services() and pick(), but these filter by and return each instance's description.
    std::vector<DescribedInstance> services_with(const std::string& name,
                                                 const Description& filter = {});
    std::vector<DescribedInstance> pick_with(const std::string& name, const Description& filter,
                                             const PickOptions& options = {});
    // Reports the health of an instance (NAME or NAME.ID) that is declared with check = "ttl".
    void report(const std::string& instance, bool passing, const std::string& note = {});

    // These change this member's data, and return once it is stored. They require write access.
    void set_data(const std::string& key, const std::string& value);
    void delete_data(const std::string& key);
    // Returns the value of `member` (by default the local one), or nullopt if the key is not set.
    // Waits up to 5 s for a live member's latest data, and throws if the copy is still stale.
    std::optional<std::string> get_data(const std::string& key, const std::string& member = {});
    // Returns the members that have a key with this prefix or are stale, sorted by name.
    std::vector<MemberData> list_data(const std::string& prefix = {});

    // These change the settings that the cluster shares (docs/settings.md), and return once the
    // change is stored on this host. They require write access.
    void kv_put(const std::string& key, const std::string& value);
    void kv_delete(const std::string& key);
    // These also wait until every live member has stored the change, and return the number of hosts
    // that have it. They throw UnconfirmedError after `wait`, which must be from 1 ms to 24 h.
    std::size_t kv_put_and_wait(const std::string& key, const std::string& value, Duration wait);
    std::size_t kv_delete_and_wait(const std::string& key, Duration wait);
    // These read the local copy. An agent that has not received it counts as one that is down.
    std::optional<std::string> kv_get(const std::string& key);
    std::map<std::string, std::string> kv_list(const std::string& prefix = {});

    // Returns the locks that have a holder or a waiter, or only the lock `name`. The agent asks the
    // leader, so this call treats a cluster without a leader like an agent that is down.
    std::vector<LockInfo> locks(const std::string& name = {});

    // These change this member's tags, and keep those that you do not name. set_tags() sets and
    // removes in one update. They require write access.
    void set_tags(const std::map<std::string, std::string>& tags,
                  const std::vector<std::string>& remove = {});
    void remove_tags(const std::vector<std::string>& keys);

    // These two require write access. They wait for an agent that is down, but never repeat a
    // request. If the connection fails before the reply, they throw, and the event or query may or
    // may not have been sent.

    // Broadcasts a user event (docs/hooks.md). `coalesce` is as in `muster event`.
    void send_event(const std::string& name, const std::string& payload = {},
                    bool coalesce = false);
    // Sends a query, and returns once all selected members have answered or its timeout expires.
    QueryResult query(const std::string& name, const std::string& payload = {},
                      const QueryOptions& options = {});

private:
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

// Keeps an instance of a service up until the object is destroyed or the process exits. Create it
// once your port accepts connections. A background thread attaches again if the agent restarts.
// Requires write access to the agent, or the instance's declared `user`.
class Attachment {
public:
    // Blocks until the instance (NAME or NAME.ID) is attached. If it is declared with
    // check = "attached", omit `port` and `weight`. Otherwise `port` is required. Throws if the
    // agent refuses the instance, or if it stays attached to another process for Options::patience.
    explicit Attachment(const std::string& instance, std::uint16_t port = 0,
                        std::optional<std::uint32_t> weight = {}, const Options& options = {});
    // Also gives the instance tags and meta.
    Attachment(const std::string& instance, std::uint16_t port, std::optional<std::uint32_t> weight,
               const Options& options, const Description& description);
    Attachment(Attachment&&) noexcept;
    Attachment& operator=(Attachment&&) noexcept;
    ~Attachment();  // may block for Options::patience if the agent hangs

    // Returns why the instance is not attached, or an empty string if it is. Thread-safe.
    std::string trouble() const;

private:
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

// An immutable snapshot of a consistent-hash ring, which maps keys to members (docs/ring.md). Cheap
// to copy. Rings with the same fingerprint map keys identically on every host. Thread-safe.
class Ring {
public:
    // Returns the name of the member that owns `key`, or an empty string if no member has a weight.
    std::string owner(std::string_view key) const;
    // Returns up to `count` owners of `key`, primary first. A `count` of 0 means the ring's replica
    // count. The result is shorter if the ring has fewer members. With `distinct_zones`, a zone is
    // repeated only after every other zone has been used.
    std::vector<std::string> owners(std::string_view key, std::size_t count = 0,
                                    bool distinct_zones = false) const;
    bool is_mine(std::string_view key) const { return owner(key) == self(); }
    const std::string& self() const;         // the local member's name
    const std::string& fingerprint() const;  // for example "9f0c3d2a51b87e64"

    struct Parts;
    explicit Ring(std::shared_ptr<const Parts> parts) : parts_(std::move(parts)) {}

private:
    std::shared_ptr<const Parts> parts_;
};

// A local copy of one of the agent's rings, kept current by a background thread. After 5 s
// without the agent, the copy drops this host, whose keys the others take over. The copy stays in
// use for 3 s after the agent returns, because that does not know the other members yet.
class LiveRing {
public:
    // Blocks until the first copy has arrived. `name` selects a [[ring]] in the agent's
    // configuration. An empty name selects the ring `default`.
    explicit LiveRing(std::string name = {}, const Options& options = {});
    LiveRing(LiveRing&&) noexcept;
    LiveRing& operator=(LiveRing&&) noexcept;
    ~LiveRing();  // may block for Options::patience if the agent hangs

    Ring now() const;  // Returns the current ring. Thread-safe.
    // Waits until the ring's fingerprint differs from that of `seen`, and returns the new ring.
    // Returns nullopt if `patience` expires first. Thread-safe.
    std::optional<Ring> changed(const Ring& seen, Duration patience = forever) const;
    // Returns why the ring may be stale, or an empty string if no problem is known. Thread-safe.
    std::string trouble() const;

private:
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

// A change observed by the local agent. docs/api.md lists every event and its fields.
struct Change {
    std::uint64_t seq = 0;  // sequence number; also counts changes that were filtered out
    std::chrono::system_clock::time_point time;
    std::string event;                        // "member-failed", "user", "new-leader", ...
    std::string subject;                      // the member, user event, leader or ring concerned
    std::string from, to;                     // member events: the old and new status
    std::map<std::string, std::string> tags;  // member events: the member's tags
    std::string cause, by;                    // the cause, and the member that reported it
    std::uint64_t number = 0;                 // a leader's term or a user event's Lamport time
    std::string payload;                      // user events: the payload
};

// Reports that the changes numbered `from` to `to` were requested but are no longer retained.
// Rebuild any state that you derive from changes. `to` is nullopt if the agent has started a new
// journal, in which case the number of missed changes is unknown.
//
// If `to` is less than `from`, the agent cannot store new changes, as on a full disk. Read the
// current state. Such a gap is repeated as more changes occur, and they follow once they are
// stored.
struct Gap {
    std::uint64_t from = 0;
    std::optional<std::uint64_t> to;
};

using News = std::variant<Change, Gap>;

// Delivers each change in the agent's history once and in order, across restarts of the agent. If
// you save cursor(), this also holds across restarts of your program. The history itself can lack
// changes, as after a full disk. To learn of missed user events, add "gap" to the filter.
class Watch {
public:
    // `on` selects events with the same syntax as a hook ("member-failed, user:deploy"). An empty
    // string selects all events.
    //
    // `after` is a value of cursor() or a change's sequence number, and the watch starts after that
    // change. "0" starts at the oldest retained change. An empty string starts now.
    explicit Watch(std::string on = "", const std::string& after = "", const Options& options = {});
    Watch(Watch&&) noexcept;
    Watch& operator=(Watch&&) noexcept;
    ~Watch();

    // Waits for the next change or gap. Returns nullopt if `patience` expires or stop() was called.
    std::optional<News> next(Duration patience = forever);
    // Returns the position after the last result of next(). For exactly-once processing, store the
    // cursor in the same transaction as the effects of that result.
    std::string cursor() const;
    // Interrupts next() and permanently stops the watch. Thread-safe.
    void stop() noexcept;
    // Returns why the watch is interrupted, or an empty string if it is connected. Thread-safe.
    std::string trouble() const;

private:
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

struct IncomingQuery {
    std::uint64_t id = 0;  // meaningful only to the Responder that returned the query
    std::string name;
    std::string payload;
    std::string source;                              // the member that sent it; empty if unknown
    std::chrono::system_clock::time_point deadline;  // for the response
};

// Receives the queries that select this member, and responds to them. It subscribes again if the
// agent restarts. Queries are not stored, so it misses those that arrive in between.
//
//     Responder responder("load");
//     while (auto query = responder.next()) responder.respond(*query, current_load());
class Responder {
public:
    // Blocks until it has subscribed. `names` lists the queries' names, separated by commas. An
    // empty string selects all queries.
    explicit Responder(const std::string& names, const Options& options = {});
    Responder(Responder&&) noexcept;
    Responder& operator=(Responder&&) noexcept;
    ~Responder();

    // Waits for the next query. Returns nullopt if `patience` expires or stop() was called.
    std::optional<IncomingQuery> next(Duration patience = forever);
    // Sends this member's response. Returns false if the query's deadline has passed, the
    // connection on which it arrived has failed, or stop() was called. Throws if the payload is too
    // large or the member has already responded. Requires write access.
    bool respond(const IncomingQuery& query, const std::string& payload);
    // Interrupts next() and permanently stops the responder. Thread-safe.
    void stop() noexcept;
    // Returns why it is not subscribed, or an empty string if it is. Thread-safe.
    std::string trouble() const;

private:
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

// The right to act as the leader. It lasts from wait() until left() returns zero or the object is
// destroyed. Destroying it declares that your work as leader has finished, and lets another host
// lead. An object covers one term and never regains leadership once it is lost.
//
//     while (auto lead = Leadership::wait("scheduler"))
//         while (lead->left() > 100ms) schedule_one(lead->term());
//
// A process can be paused between checking left() and acting. Therefore pass term() as a fencing
// token to the resource that you modify. The resource must reject a term lower than the highest it
// has seen from the same cluster().
class Leadership {
public:
    // Waits until this host is the leader, and acquires `name`. The name identifies the job, and
    // only one program can hold it at a time. Returns nullopt if `patience` expires first. Even
    // with a shorter `patience`, the call may wait one second for a slow agent to respond. Requires
    // root, the daemon's user or a user in app_users.
    static std::optional<Leadership> wait(const std::string& name, Duration patience = forever,
                                          const Options& options = {});
    Leadership(Leadership&&) noexcept;
    Leadership& operator=(Leadership&&) noexcept;
    ~Leadership();

    std::uint64_t term() const;          // The fencing token. Thread-safe.
    const std::string& cluster() const;  // Terms compare only within one cluster. Thread-safe.
    // Returns how long you may still act if no further renewal succeeds. Zero means that you must
    // stop now. The lease is renewed in the background, and this time runs out before the lease
    // does. It is measured on a monotonic clock that includes time in suspend. Thread-safe.
    Duration left() const noexcept;
    // Waits until left() is zero and returns true. Returns false if `patience` expires first.
    // Thread-safe.
    bool wait_lost(Duration patience = forever) const;

private:
    struct Parts;
    explicit Leadership(std::unique_ptr<Parts> parts);
    std::unique_ptr<Parts> parts_;
};

struct LockOptions {
    std::size_t limit = 1;          // how many may hold the lock at once
    std::chrono::seconds ttl = {};  // the lease, from 2 to 60 s; zero selects the cluster's default
};

// One slot of a named lock, which needs a cluster with voters. It lasts from
// wait() until left() returns zero or the object is destroyed. It survives a change of leader and a
// restart of the agent, if they take less than its TTL. Once it is lost, it stays lost.
//
//     if (auto lock = Lock::wait("backup", {3}))
//         while (lock->left() > 1s) copy_one(lock->token());
//
// A process can be paused between checking left() and acting. Therefore pass token() to the
// resource that you modify. The resource must reject a token lower than the highest it has seen for
// the same name, slot() and cluster().
class Lock {
public:
    // Waits for a slot, first come first served. Returns nullopt if `patience` expires first.
    // With a `patience` of zero, it gives up at once if all slots are taken, and otherwise after a
    // second. Requires root, the daemon's user, or a user in app_users or lock_users.
    static std::optional<Lock> wait(const std::string& name, const LockOptions& lock = {},
                                    Duration patience = forever, const Options& options = {});
    Lock(Lock&&) noexcept;
    Lock& operator=(Lock&&) noexcept;
    // Releases the lock, so all work under it must have ended. If that does not succeed within 2 s,
    // the lease runs out instead.
    ~Lock();

    std::uint64_t token() const;         // The fencing token. Thread-safe.
    std::size_t slot() const;            // From 0 to the limit less one. Thread-safe.
    const std::string& cluster() const;  // Tokens compare only within one cluster. Thread-safe.
    // As in Leadership. Thread-safe.
    Duration left() const noexcept;
    bool wait_lost(Duration patience = forever) const;
    // Returns why the last renewal failed or why the lock was lost. Returns an empty string if the
    // last renewal succeeded. Thread-safe.
    std::string trouble() const;

private:
    struct Parts;
    explicit Lock(std::unique_ptr<Parts> parts);
    std::unique_ptr<Parts> parts_;
};

}  // namespace muster::client
#pragma GCC visibility pop
