// Feeds arbitrary bytes to an RpcSession, in either encoding. The first byte selects the size of
// the chunks and the client's permissions. A read-only client must not change the backend.
#include <cstddef>
#include <cstdint>
#include <memory>

#include "agent/frontends/api/handlers/all.h"
#include "agent/frontends/api/server/rpc_session.h"
#include "swim/base/assert.h"
#include "tests/unit/api/fake_backend.h"

using namespace muster;
using namespace muster::api;

namespace {

class CountingSink final : public ReplySink {
public:
    void send(BytesView bytes) override { sent += bytes.size(); }
    void send(BytesView header, const SharedBytes& body) override {
        sent += header.size() + body->size();
    }
    bool congested() const override { return false; }
    void finish() override { finished = true; }
    void call_again() override { again = true; }
    void wake_after(Duration) override { wake = true; }
    void cancel_wake() override { wake = false; }

    std::size_t sent = 0;
    bool finished = false;
    bool again = false;
    bool wake = false;
};

void parse(BytesView bytes) {
    for (const auto& value : {parse_msgpack(bytes, {}), parse_json(bytes, {})})
        MUSTER_ASSERT(value || !value.error().text.empty());
    if (const auto plain = read_plain_header(bytes)) {
        const Result<Value> tree = parse_msgpack(bytes, {});
        MUSTER_ASSERT(tree.has_value());
        const Result<RequestHeader> header = decode_header(*tree, /*seq_required=*/true);
        MUSTER_ASSERT(header && header->command == plain->command && header->seq == plain->seq);
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
    if (size < 2)
        return 0;
    const std::size_t piece = bytes[0] / 4 + std::size_t{1};
    const BytesView said(reinterpret_cast<const char*>(bytes) + 1, size - 1);
    parse(said);

    FakeBackend backend;
    backend.add("node-a", "10.0.0.1:7946", {{"role", "web"}});
    backend.add("node-b", "10.0.0.2:7946");
    CountingSink sink;
    ServerConfig config;
    const Application application = make_application(backend.interfaces);
    ServerStats stats;
    Access access;
    access.json = (bytes[0] & 1U) != 0;
    access.may_change = (bytes[0] & 2U) != 0;
    {
        const auto session =
            std::make_shared<RpcSession>(ServerContext{application, config, stats}, sink, access);
        for (std::size_t at = 0; at < said.size() && !sink.finished; at += piece) {
            session->receive(said.substr(at, piece));
            for (int turns = 0; sink.again && turns < 100; ++turns) {
                sink.again = false;
                session->resume();
            }
            if (sink.wake) {
                sink.wake = false;
                session->on_timer();
            }
        }
    }
    MUSTER_ASSERT(backend.subscribers.empty());
    MUSTER_ASSERT(access.may_change || backend.calls.empty());
    return 0;
}
