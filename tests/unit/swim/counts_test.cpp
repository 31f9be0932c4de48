// Tests the statistics: probe outcomes, round-trip times, and messages by type.
#include "swim/swim.h"
#include "tests/unit/swim/script.h"

using namespace muster;
using namespace muster::swim;
using namespace muster::swim::script;

TEST_CASE("ProbeCounts: counts each probe once by outcome, and times direct acks") {
    Script s(only_probes());
    s.add_members(2);
    const auto counts = [&] { return s.swim().prober().counts(); };
    auto sequence = next_probe(s).second;
    CHECK(counts().begun == 1);
    s.pass(7ms);
    s.receive(Ack{sequence, {}});
    s.receive(Ack{sequence, {}});
    CHECK(counts().direct == 1);
    CHECK(counts().round_trips[6] == 1);
    CHECK(ProbeCounts::bounds[6] == 10ms);
    CHECK(counts().round_trips_sum >= 7ms);
    sequence = next_probe(s).second;
    s.pass(300ms);  // indirect probes start after a tenth of the interval
    s.receive(Ack{sequence, {}});
    CHECK(counts().relayed == 1);
    CHECK(counts().direct == 1);
    // After a late ack, the member gets a longer timeout, so its next ack counts as direct.
    sequence = next_probe(s).second;
    s.pass(300ms);
    s.receive(Ack{sequence, {}});
    CHECK(counts().relayed == 1);
    CHECK(counts().direct == 2);
    s.out.opens.clear();
    const auto [target, last] = next_probe(s);
    s.pass(600ms);
    s.swim().receive_stream(s.now, s.out.opens.at(0).id, target, Ack{last, {}}, s.out);
    CHECK(counts().streamed == 1);
    CHECK(counts().failed == 0);
    next_probe(s);
    s.pass(1100ms);
    CHECK(counts().failed == 1);
    CHECK(counts().forgiven == 0);
    CHECK(counts().begun >= 4);
    // A stall: the next tick comes long after it was due.
    s.pass(100ms);
    s.now += 30s;
    s.swim().tick(s.now, s.out);
    CHECK(counts().forgiven == 1);
    CHECK(counts().failed == 1);
}

TEST_CASE("ProbeCounts: a round trip is counted in the first bucket that fits") {
    const auto [time, bucket] = GENERATE(table<Duration, std::size_t>({
        {0us, 0},
        {100us, 0},
        {100us + 1ns, 1},
        {1ms, 3},
        {2500ms, 13},
        {2501ms, 14},
    }));
    ProbeCounts counts;
    counts.note_direct(time);
    for (std::size_t i = 0; i < counts.round_trips.size(); ++i)
        CHECK(counts.round_trips[i] == (i == bucket ? 1U : 0U));
    CHECK(counts.direct == 1);
    CHECK(counts.round_trips_sum == time);
}

TEST_CASE("MessageCounts: counts sent and received messages by type, except malformed ones") {
    Script s(only_probes());
    s.add_members(2);
    const MessageCounts before = s.swim().messages_in();
    const MessageCounts sent = s.swim().sender().counts();
    const Bytes nobody;
    Bytes ping;
    encode(Ping{7, name(1), {{}, 0, nobody}}, ping);
    s.swim().receive(s.now, endpoint(2), ping, s.out);
    s.swim().receive(s.now, endpoint(2), BytesView(ping).substr(0, ping.size() - 1), s.out);
    const MessageCounts& after = s.swim().messages_in();
    CHECK(after.of(MessageType::Ping).messages == before.of(MessageType::Ping).messages + 1);
    CHECK(after.of(MessageType::Ping).bytes == before.of(MessageType::Ping).bytes + ping.size());
    CHECK(after.of(MessageType::Alive).messages == before.of(MessageType::Alive).messages);
    CHECK(s.swim().sender().counts().of(MessageType::Ack).messages ==
          sent.of(MessageType::Ack).messages + 1);
    CHECK(s.swim().sender().counts().of(MessageType::Ack).bytes > sent.of(MessageType::Ack).bytes);
}
