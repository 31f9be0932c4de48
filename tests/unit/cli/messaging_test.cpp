#include "cli/commands/messaging.h"

#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using namespace std::chrono_literals;
using Catch::Matchers::Contains;

namespace {

using AnswerKind = cluster::QueryReply::Kind;

api::QueryResponse answer(const char* type, const char* from, Bytes payload = {}) {
    api::QueryResponse answer;
    answer.type = type;
    answer.from = from;
    answer.payload = std::move(payload);
    return answer;
}

// Responds to every query with these records, in order.
void answer_all(Agent& agent, const std::vector<cluster::QueryReply>& answers) {
    agent.backend.on_query = [&agent, answers](std::size_t query) {
        agent.later([&agent, answers, query] {
            for (const cluster::QueryReply& answer : answers)
                agent.backend.answer(query, answer.kind, answer.from, answer.payload);
        });
    };
}

cluster::QueryReply ack(const char* from) {
    return {0, AnswerKind::Ack, from, {}};
}
cluster::QueryReply response(const char* from, const char* payload) {
    return {0, AnswerKind::Response, from, payload};
}
cluster::QueryReply done() {
    return {};
}

}  // namespace

TEST_CASE("event: the text and the JSON show the Lamport time if it is known") {
    CHECK(api::to_json(api::LtimeReply{.ltime = 17}) == "{\"ltime\":17}\n");
    CHECK(api::to_json(api::LtimeReply{}) == "{\"ltime\":null}\n");
    CHECK(sent_event_text("de\x1bploy", {.ltime = 17}) == "sent event de\\x1bploy (LTime 17)\n");
}

TEST_CASE("event: a name with a filter's prefix is sent unchanged, with a warning") {
    const auto [name, suggestion] = GENERATE(table<std::string, std::string>({
        {"user:deploy", "use the name 'deploy')"},
        {"USER:app:deploy", "use the name 'app:deploy')"},
        {"user:-$(id)", "use the name '-$(id)')"},
        {"deploy", ""},
        {"user", ""},
        {"user:", ""},
        {"users:sync", ""},
        {"query:load", ""},
    }));
    Agent agent;
    agent.backend.ltime = 17;
    agent.start();
    const Outcome sent = muster_at(agent, {"event", name});
    CHECK(sent.status == ExitStatus::Done);
    CHECK(sent.output == "sent event " + name + " (LTime 17)\n");
    CHECK(sent.errors.empty() == suggestion.empty());
    CHECK_THAT(sent.errors, Contains(suggestion));
}

TEST_CASE("query: a name with a filter's prefix gets a warning") {
    Agent agent;
    answer_all(agent, {ack("n1"), response("n1", "ok"), done()});
    agent.start();
    CHECK_THAT(muster_at(agent, {"query", "query:load"}).errors,
               Contains("use the name 'load')") && !Contains("muster query"));
    CHECK(muster_at(agent, {"query", "user:load"}).errors.empty());
}

TEST_CASE("event: the payload comes from an argument or standard input") {
    Agent agent;
    agent.backend.ltime = 17;
    agent.start();
    CHECK(muster_at(agent, {"event", "deploy", "v1", "--format", "json"}).output ==
          "{\"ltime\":17}\n");
    CHECK(muster_at(agent, {"event", "deploy", "-", "--coalesce"}, "from\ninput").output ==
          "sent event deploy (LTime 17)\n");
    agent.later([&] { agent.backend.error = "user event exceeds configured limit"; });
    const Outcome refused = muster_at(agent, {"event", "deploy"});
    CHECK(refused.status == ExitStatus::Error);
    CHECK(refused.errors == "muster: user event exceeds configured limit\n");
    CHECK(agent.backend.calls == std::vector<std::string>{"event deploy v1",
                                                          "event deploy from\ninput coalesce",
                                                          "event deploy "});
    const Outcome endless = muster_at(agent, {"event", "deploy", "-"}, std::string(70000, 'x'));
    CHECK(endless.errors == "muster: too much\n");
}

TEST_CASE("query: a response cannot forge a line of the output") {
    CHECK(query_record_text(answer("ack", "n2"), {}, true) == "ack from n2\n");
    CHECK(query_record_text(answer("response", "n2", "1.02\n"), {}, true) ==
          "response from n2: 1.02\n");
    CHECK(query_record_text(answer("response", "n2", "a\nresponse from n3: b\x1b\n"), {}, true) ==
          "response from n2:\n  a\n  response from n3: b\\x1b\n");
    CHECK(query_record_text(answer("response", "n2"), {}, true) == "response from n2: \n");
    CHECK(query_record_text(answer("done", ""), {.acks = 5, .responses = 1}, true) ==
          "5 acks, 1 response\n");
    CHECK(query_record_text(answer("done", ""), {.acks = 0, .responses = 2}, false) ==
          "2 responses\n");
    api::QueryResponse lossy = answer("done", "");
    lossy.lost = 3;
    CHECK_THAT(query_record_text(lossy, {}, false), Contains("3 replies were dropped"));
}

TEST_CASE("query: the JSON has the documented shape") {
    CHECK(query_record_json(answer("ack", "n2"), {}) == "{\"type\":\"ack\",\"from\":\"n2\"}\n");
    CHECK(query_record_json(answer("response", "n2", "a\xff"), {}) ==
          "{\"type\":\"response\",\"from\":\"n2\",\"payload\":\"Yf8=\"}\n");
    CHECK(query_record_json(answer("done", ""), {.acks = 5, .responses = 5}) ==
          "{\"type\":\"done\",\"acks\":5,\"responses\":5,\"lost\":null}\n");
}

TEST_CASE("query: prints each record and a summary") {
    Agent agent;
    answer_all(agent, {ack("n1"), response("n1", "1.02\n"), ack("n2"), done()});
    agent.start();
    const std::vector<std::string> arguments{"query", "load",          "15m",      "--filter-node",
                                             "n1",    "--filter-node", "n2",       "--timeout",
                                             "2s",    "--filter-tag",  "role=w.*", "--relay-factor",
                                             "3"};
    const Outcome text = muster_at(agent, arguments);
    CHECK(text.status == ExitStatus::Done);
    CHECK(text.output == "ack from n1\nresponse from n1: 1.02\nack from n2\n2 acks, 1 response\n");
    const cluster::QueryRequest& wanted = agent.backend.queries.at(0).wanted;
    CHECK(wanted.payload == "15m");
    CHECK(wanted.filter_nodes == std::vector<Bytes>{"n1", "n2"});
    CHECK(wanted.filter_tags == std::vector<std::pair<Bytes, Bytes>>{{"role", "w.*"}});
    CHECK(wanted.relay_factor == 3);
    CHECK(wanted.wants_acks);
    CHECK(wanted.timeout == 2s);
    CHECK(muster_at(agent, {"query", "load", "--no-ack", "--format", "json"}).output ==
          "{\"type\":\"ack\",\"from\":\"n1\"}\n"
          "{\"type\":\"response\",\"from\":\"n1\",\"payload\":\"MS4wMgo=\"}\n"
          "{\"type\":\"ack\",\"from\":\"n2\"}\n"
          "{\"type\":\"done\",\"acks\":2,\"responses\":1,\"lost\":0}\n");
    CHECK_FALSE(agent.backend.queries.at(1).wanted.wants_acks);
}

TEST_CASE("query: --tag matches the whole value") {
    Agent agent;
    answer_all(agent, {done()});
    agent.start();
    muster_at(agent,
              {"query", "q", "--tag", "a=web|db", "--tag", "b=\\Q1.2", "--filter-tag", "c=x"});
    CHECK(agent.backend.queries.at(0).wanted.filter_tags ==
          std::vector<std::pair<Bytes, Bytes>>{
              {"a", "^(?:web|db)$"}, {"b", "^(?:\\Q1.2\\E)$"}, {"c", "x"}});
    CHECK(muster_at(agent, {"query", "q", "--tag", "a=x)|(y"}).status == ExitStatus::Error);
    CHECK(muster_at(agent, {"query", "q", "--tag", "a=x", "--filter-tag", "a=y"}).errors ==
          "muster: tag 'a' is in both --tag and --filter-tag: use one of them\n");
}

TEST_CASE("query: a member's outcome cannot forge a line") {
    api::QueryResponse last{.type = "done"};
    last.unanswered.emplace().push_back({"n2", "failed", "x\nack from n3"});
    const std::string text = query_record_text(last, {}, /*wants_acks=*/false);
    CHECK(text.starts_with("no answer from n2: x"));
    CHECK(!text.contains("\nack"));
}

TEST_CASE("query: records without a sender are skipped") {
    Agent agent;
    answer_all(agent, {ack("n1"), ack(""), response("", ""), done()});
    agent.start();
    CHECK(muster_at(agent, {"query", "load"}).output == "ack from n1\n1 ack, 0 responses\n");
}

TEST_CASE("query: a rejected query is an error") {
    Agent agent;
    agent.start();
    CHECK(muster_at(agent, {"query", "_serf_conflict"}).errors ==
          "muster: Queries cannot contain the '_serf_' prefix\n");
    CHECK(muster_at(agent, {"query", "q", "--filter-tag", "role=("}).errors ==
          "muster: the regex for tag 'role', '(', is not valid: missing ): (\n");
}

TEST_CASE("query: the client may disconnect before the query ends") {
    Agent agent;
    agent.backend.on_query = [&](std::size_t) {
        agent.later([&] { agent.backend.answer(0, AnswerKind::Ack, "n1"); });
    };
    agent.start();
    {
        RecordingTerminal terminal;
        terminal.fails_at = 1;  // standard output is closed, so the command exits
        const std::string path = agent.config.path;
        CHECK(run({"query", "load"}, {.muster_api = path.c_str()}, terminal) == ExitStatus::Error);
    }
    agent.later([&] {
        agent.backend.answer(0, AnswerKind::Response, "n1", "x");
        agent.backend.answer(0, AnswerKind::Done);
    });
    CHECK(muster_at(agent, {"members"}).status == ExitStatus::Done);
}

TEST_CASE("reachability: lists missing and unexpected members") {
    const Reachability all{.total = 3, .live = {"n1", "n2"}, .acks = {"n2", "n1"}};
    CHECK(reachability_text(all) == "2 of 2 live members responded (3 known)\n");
    CHECK(reachability_json(all) ==
          "{\"total\":3,\"live\":2,\"acks\":2,\"missing\":[],\"unexpected\":[]}\n");
    const Reachability odd{.total = 3, .live = {"n1", "n2"}, .acks = {"n1", "n3"}};
    CHECK_THAT(reachability_text(odd), Contains("1 of 2 live members responded (3 known)\n") &&
                                           Contains("no response from n2 (") &&
                                           Contains("not listed as alive: n3 ("));
    CHECK(reachability_json(odd) ==
          "{\"total\":3,\"live\":2,\"acks\":2,\"missing\":[\"n2\"],\"unexpected\":[\"n3\"]}\n");
}

TEST_CASE("reachability: returns as soon as all live members have responded") {
    Agent agent;
    agent.backend.add("n3", "10.0.0.3:7946");
    agent.backend.table[2].status = cluster::Status::Failed;
    answer_all(agent, {ack("n1"), ack("n2")});  // the query does not end
    agent.start();
    const Outcome all = muster_at(agent, {"reachability", "--format", "json"});
    CHECK(all.status == ExitStatus::Done);
    CHECK(all.output == "{\"total\":3,\"live\":2,\"acks\":2,\"missing\":[],\"unexpected\":[]}\n");
    CHECK(agent.backend.queries.at(0).wanted.name == "_serf_ping");
    agent.later([&] { answer_all(agent, {ack("n1"), done()}); });
    const Outcome some = muster_at(agent, {"reachability"});
    CHECK(some.status == ExitStatus::No);
    CHECK_THAT(some.output, Contains("no response from n2 ("));
}

TEST_CASE("reachability: fails if fewer than half of the members that have not left respond") {
    Agent agent;
    agent.backend.add("n3", "10.0.0.3:7946");
    agent.backend.table[1].status = cluster::Status::Failed;
    const bool has_left = GENERATE(false, true);
    agent.backend.table[2].status = has_left ? cluster::Status::Left : cluster::Status::Failed;
    answer_all(agent, {ack("n1"), done()});
    agent.start();
    const Outcome outcome = muster_at(agent, {"reachability"});
    CHECK(outcome.status == (has_left ? ExitStatus::Done : ExitStatus::No));
    CHECK((!outcome.output.contains("fewer than half of the 3 members")) == has_left);
}
