#include "cli/commands/keys/keys.h"

#include <algorithm>
#include <set>

#include "cli/commands/keys/fingerprint.h"
#include "swim/wire/keyring.h"
#include "tests/unit/api/vectors.h"
#include "tests/unit/cli/agent.h"

using namespace muster;
using namespace muster::cli;
using Catch::Matchers::Contains;
using Catch::Matchers::EndsWith;
using Catch::Matchers::StartsWith;

namespace {

constexpr char key_a[] = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
constexpr char key_b[] = "T9jncgl9mbLus+baTTa7q7nPSUrXwbDi2dhbtqir37s=";

// A reply captured from a real Serf agent.
api::KeysReply serf_keys(const char* conversation) {
    return *commands::list_keys.decode_reply(
        *api::parse_msgpack(api::captured(conversation).server.at(1), {}));
}

// Simulates the keyrings of the fake agent's members.
class Keyrings {
public:
    explicit Keyrings(Agent& agent) : agent_(&agent) {
        for (const api::FakeMember& member : agent.backend.table)
            install(member.name, first);
        agent.backend.keyrings = [this](cluster::KeyAction action, const Bytes& key) {
            return act(action, key);
        };
    }

    void install(const Bytes& name, const char* key) {
        MUSTER_ASSERT(rings[name].install(*swim::Key::from_base64(key)));
    }
    std::string primary(const Bytes& name) { return rings[name].keys().front().base64(); }
    std::size_t count(const Bytes& name) { return rings[name].keys().size(); }

    static constexpr char first[] = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
    std::map<Bytes, swim::Keyring> rings;
    std::set<Bytes> unresponsive;  // members that do not respond
    std::set<Bytes> read_only;     // members that cannot write their keyring file
    std::vector<std::string> actions;
    std::function<void(const std::string& action)> before;

private:
    cluster::KeyReport act(cluster::KeyAction action, const Bytes& raw) {
        constexpr const char* names[] = {"install", "use", "remove", "list"};
        actions.emplace_back(names[static_cast<int>(action)]);
        if (before)
            before(actions.back());
        cluster::KeyReport report;
        for (const api::FakeMember& member : agent_->backend.table) {
            if (member.status != cluster::Status::Alive)
                continue;
            ++report.members;
            if (unresponsive.contains(member.name)) {
                report.silent.push_back(member.name);
                continue;
            }
            ++report.responses;
            answer(action, raw, member.name, report);
        }
        const std::string of = "/" + std::to_string(report.members) + " nodes reported ";
        if (report.errors > 0)
            report.error = std::to_string(report.errors) + of + "failure";
        else if (report.responses < report.members)
            report.error = std::to_string(report.responses) + of + "success";
        return report;
    }

    void answer(cluster::KeyAction action, const Bytes& raw, const Bytes& name,
                cluster::KeyReport& report) {
        swim::Keyring& ring = rings[name];
        if (ring.empty()) {
            ++report.errors;
            report.messages[name] = "Keyring is empty (encryption not enabled)";
            return;
        }
        if (action == cluster::KeyAction::List) {
            report.key_lists[name] = ring.base64();
            for (const std::string& key : ring.base64())
                ++report.keys[key];
            ++report.primary_keys[ring.keys().front().base64()];
            return;
        }
        const swim::Key key = *swim::Key::from_bytes(raw);
        Result<void> result;
        if (read_only.contains(name))
            result = Error{"Failed to write keyring file: read-only file system"};
        else if (action == cluster::KeyAction::Install)
            result = ring.install(key);
        else
            result = action == cluster::KeyAction::Use ? ring.use(key) : ring.remove(key);
        if (result)
            return;
        ++report.errors;
        report.messages[name] = result.error().text;
    }

    Agent* agent_;
};

}  // namespace

TEST_CASE("keys list: shows how many members have each key") {
    api::KeysReply keys;
    keys.members = 3;
    keys.responses = 2;
    keys.keys = {{key_a, 2}, {key_b, 1}};
    keys.primary_keys = {{key_a, 2}};
    keys.silent = {"n3"};
    CHECK(keys_text(keys) == "KEY                                           INSTALLED  PRIMARY\n" +
                                 std::string(key_a) + "  2 of 3     2\n" + key_b +
                                 "  1 of 3     0\nno response from n3\n");
    CHECK(keys_json(keys) == "{\"ok\":2,\"total\":3,\"keys\":{\"" + std::string(key_a) + "\":2,\"" +
                                 key_b + "\":1},\"primary_keys\":{\"" + key_a +
                                 "\":2},\"errors\":{},\"messages\":{},\"silent\":[\"n3\"]}\n");
}

TEST_CASE("keys: fields that a Serf agent lacks are null") {
    CHECK(keys_json(serf_keys("list_keys")) ==
          "{\"ok\":3,\"total\":3,\"keys\":{\"" + std::string(key_a) +
              "\":3},\"primary_keys\":null,\"errors\":{},\"messages\":{},\"silent\":null}\n");
    CHECK(keys_text(serf_keys("list_keys")) ==
          "KEY                                           INSTALLED\n" + std::string(key_a) +
              "  3 of 3\n");
    CHECK(keys_json(serf_keys("install_key")) ==
          "{\"ok\":3,\"total\":3,\"keys\":null,\"primary_keys\":null,\"errors\":{},"
          "\"messages\":{},\"silent\":null}\n");
    const api::KeysReply refused = serf_keys("remove_key_primary");
    CHECK_THAT(keys_json(refused), Contains("{\"ok\":0,\"total\":3,") &&
                                       Contains("\"errors\":{\"node-a\":\"Removing the primary"));
    CHECK(keys_text(refused) ==
          "succeeded on 0 of 3 members\n"
          "node-a: Removing the primary key is not allowed\n"
          "node-b: removing the primary key is not allowed\n"
          "node-c: Removing the primary key is not allowed\n");
}

TEST_CASE("keys status: shows fingerprints and no keys") {
    const std::vector<MemberKeys> held{
        {.name = "n2",
         .status = api::MemberStatus::Alive,
         .keys = std::vector<Bytes>{key_b, key_a}},
        {.name = "n1", .status = api::MemberStatus::Alive, .keys = std::vector<Bytes>{key_a}},
        {.name = "n3", .status = api::MemberStatus::Failed, .keys = std::nullopt},
        {.name = "n4", .status = api::MemberStatus::Alive, .keys = std::nullopt},
        {.name = "n5", .status = api::MemberStatus::Left, .keys = std::nullopt}};
    const std::string a = fingerprint(key_a), b = fingerprint(key_b);
    CHECK(key_status_text(held) ==
          "NAME  STATUS  PRIMARY   KEYS  NOTE\n"
          "n1    alive   " +
              a +
              "  1\n"
              "n2    alive   " +
              b +
              "  2\n"
              "n3    failed  -         -     not queried\n"
              "n4    alive   -         -     no response\n");
    CHECK(key_status_json(held) ==
          "{\"agree\":false,\"members\":["
          "{\"name\":\"n1\",\"status\":\"alive\",\"primary\":\"" +
              a +
              "\",\"keys\":1,\"asked\":true,\"answered\":true},"
              "{\"name\":\"n2\",\"status\":\"alive\",\"primary\":\"" +
              b +
              "\",\"keys\":2,\"asked\":true,\"answered\":true},"
              "{\"name\":\"n3\",\"status\":\"failed\",\"primary\":null,\"keys\":null,"
              "\"asked\":false,\"answered\":false},"
              "{\"name\":\"n4\",\"status\":\"alive\",\"primary\":null,\"keys\":null,"
              "\"asked\":true,\"answered\":false}]}\n");
}

TEST_CASE("keys status: all members that may return must agree") {
    const MemberKeys a{
        .name = "n1", .status = api::MemberStatus::Alive, .keys = std::vector<Bytes>{key_a}};
    const MemberKeys ab{
        .name = "n2", .status = api::MemberStatus::Alive, .keys = std::vector<Bytes>{key_a, key_b}};
    const MemberKeys b{
        .name = "n3", .status = api::MemberStatus::Alive, .keys = std::vector<Bytes>{key_b}};
    const MemberKeys failed{
        .name = "n4", .status = api::MemberStatus::Failed, .keys = std::nullopt};
    const MemberKeys left{.name = "n5", .status = api::MemberStatus::Left, .keys = std::nullopt};
    const MemberKeys serf{
        .name = "n6", .status = api::MemberStatus::Alive, .keys = std::vector<Bytes>{"", key_b}};
    using Members = std::vector<MemberKeys>;
    CHECK(keys_agree(Members{a, ab, left}) == true);
    CHECK(keys_agree(Members{a, b}) == false);
    CHECK(keys_agree(Members{a, failed}) == false);
    CHECK(keys_agree(Members{}) == false);
    CHECK(keys_agree(Members{serf}) == std::nullopt);
}

TEST_CASE("keys: the exit code distinguishes errors from silent members") {
    Agent agent;
    Keyrings keyrings(agent);
    agent.start();
    const std::string other = "T9jncgl9mbLus+baTTa7q7nPSUrXwbDi2dhbtqir37s=";
    CHECK(muster_at(agent, {"keys", "install", other, "--format", "json"}).output ==
          "{\"ok\":2,\"total\":2,\"keys\":null,\"primary_keys\":{},\"errors\":{},\"messages\":{},"
          "\"silent\":[]}\n");
    CHECK(muster_at(agent, {"keys", "use", "-"}, other + "\n").output ==
          "succeeded on 2 of 2 members\n");
    CHECK_THAT(muster_at(agent, {"keys", "list"}).output, Contains(other + "  2 of 2     2\n"));
    const Outcome primary = muster_at(agent, {"keys", "remove", other});
    CHECK(primary.status == ExitStatus::Error);
    CHECK_THAT(primary.output, Contains("n1: Removing the primary key is not allowed"));
    CHECK(primary.errors == "muster: 2/2 nodes reported failure\n");
    agent.later([&] { keyrings.unresponsive = {"n2"}; });
    const Outcome silent = muster_at(agent, {"keys", "remove", Keyrings::first});
    CHECK(silent.status == ExitStatus::NotReached);
    CHECK_THAT(silent.output, Contains("no response from n2"));
    const Outcome wrong = muster_at(agent, {"keys", "install", "!!!"});
    CHECK(wrong.errors == "muster: illegal base64 data at input byte 0\n");
    CHECK(wrong.output.empty());
}

TEST_CASE("keys: a change warns about each member that it may lock out") {
    Agent agent;
    Keyrings keyrings(agent);
    const auto status =
        GENERATE(cluster::Status::Alive, cluster::Status::Failed, cluster::Status::Left);
    agent.backend.table[1].status = status;
    agent.start();
    for (const std::string action : {"install", "use", "remove", "rotate"}) {
        const Outcome outcome =
            muster_at(agent, {"keys", action, action == "rotate" ? "--force" : Keyrings::first});
        CHECK(outcome.errors.starts_with("muster: warning: this change does not reach n2.") ==
              (status != cluster::Status::Alive));
    }
    CHECK(muster_at(agent, {"keys", "list"}).errors.empty());
}

TEST_CASE("keys status: succeeds if all members have the same primary key") {
    Agent agent;
    Keyrings keyrings(agent);
    agent.start();
    const Outcome same = muster_at(agent, {"keys", "status"});
    CHECK(same.status == ExitStatus::Done);
    CHECK_THAT(same.output, Contains(fingerprint(Keyrings::first)) && !Contains(Keyrings::first));
    agent.later([&] { keyrings.unresponsive = {"n2"}; });
    const Outcome unknown = muster_at(agent, {"keys", "status", "--format", "json"});
    CHECK(unknown.status == ExitStatus::No);
    CHECK_THAT(unknown.output, StartsWith("{\"agree\":false,"));
}

TEST_CASE("keys status: explains how to enable encryption") {
    Agent agent;
    Keyrings keyrings(agent);
    keyrings.rings["n2"] = {};
    agent.start();
    const Outcome one = muster_at(agent, {"keys", "status"});
    CHECK(one.status == ExitStatus::No);
    CHECK_THAT(one.output, EndsWith("Keyring is empty (encryption not enabled)\n"));
    agent.later([&] { keyrings.rings["n1"] = {}; });
    const Outcome all = muster_at(agent, {"keys", "status"});
    CHECK(all.status == ExitStatus::No);
    CHECK_THAT(all.output,
               Contains("\ngossip is not encrypted: no member has a key. Create one ") &&
                   !Contains("no response"));
    CHECK_THAT(muster_at(agent, {"keys", "status", "--format", "json"}).output,
               Contains("\"keys\":null,\"asked\":true,\"answered\":true"));
    CHECK_THAT(muster_at(agent, {"keys", "rotate"}).errors,
               StartsWith("muster: gossip is not encrypted: "));
}

TEST_CASE("keys rotate: replaces the key on every member") {
    Agent agent;
    Keyrings keyrings(agent);
    agent.start();
    const Outcome outcome = muster_at(agent, {"keys", "rotate"});
    CHECK(outcome.errors.empty());
    CHECK(outcome.status == ExitStatus::Done);
    CHECK(keyrings.actions == std::vector<std::string>{"list", "list", "install", "list", "use",
                                                       "list", "remove", "list"});
    CHECK(keyrings.primary("n1") != Keyrings::first);
    CHECK(keyrings.primary("n1") == keyrings.primary("n2"));
    CHECK(keyrings.count("n1") == 1);
    CHECK(keyrings.count("n2") == 1);
    CHECK_THAT(outcome.output,
               EndsWith("done: the primary key is " + fingerprint(keyrings.primary("n1")) +
                        ", and " + fingerprint(Keyrings::first) + " was removed\n"));
    // Neither key is ever printed.
    CHECK_THAT(outcome.output, !Contains(Keyrings::first) && !Contains(keyrings.primary("n1")));
    const Outcome again = muster_at(agent, {"keys", "rotate", "--resume"});
    CHECK(again.status == ExitStatus::Done);
    CHECK(again.output == "no rotation is in progress: there is only one key\n");
}

TEST_CASE("keys rotate: stops for a failed member and resumes when it returns") {
    Agent agent;
    Keyrings keyrings(agent);
    agent.backend.table[1].status = cluster::Status::Failed;
    agent.start();
    const Outcome stopped = muster_at(agent, {"keys", "rotate"});
    CHECK(stopped.status == ExitStatus::NotReached);
    CHECK_THAT(stopped.output,
               Contains("stopped: no key list from n2") && Contains("muster keys rotate --resume"));
    // Both keys are installed, so n2 could still communicate.
    CHECK(keyrings.count("n1") == 2);
    CHECK(keyrings.primary("n1") == Keyrings::first);
    const Outcome begun = muster_at(agent, {"keys", "rotate"});
    CHECK(begun.status == ExitStatus::Error);
    CHECK_THAT(begun.errors, Contains("a rotation is in progress"));
    agent.later([&] { agent.backend.table[1].status = cluster::Status::Alive; });
    const Outcome resumed = muster_at(agent, {"keys", "rotate", "--resume"});
    CHECK(resumed.status == ExitStatus::Done);
    CHECK(keyrings.count("n1") == 1);
    CHECK(keyrings.primary("n1") != Keyrings::first);
    CHECK(keyrings.primary("n2") == keyrings.primary("n1"));
}

TEST_CASE("keys rotate: --force skips silent members and explains their recovery") {
    Agent agent;
    Keyrings keyrings(agent);
    agent.backend.table[1].status = cluster::Status::Failed;
    agent.start();
    const Outcome outcome = muster_at(agent, {"keys", "rotate", "--force"});
    CHECK(outcome.status == ExitStatus::Done);
    CHECK(keyrings.count("n1") == 1);
    CHECK(keyrings.primary("n1") != Keyrings::first);
    CHECK_THAT(outcome.output,
               Contains("n2 did not confirm the new key") &&
                   Contains("printf '[\"KEY\"]' | install -m 600 -o muster /dev/stdin") &&
                   !Contains(keyrings.primary("n1")));
    agent.later([&] {
        keyrings.rings["n1"] = {};
        keyrings.install("n1", Keyrings::first);
    });
    const Outcome shown = muster_at(agent, {"keys", "rotate", "--force", "--show"});
    CHECK_THAT(shown.output, Contains("printf '[\"" + keyrings.primary("n1") + "\"]'"));
}

TEST_CASE("keys rotate: retries a step that a member missed") {
    Agent agent;
    Keyrings keyrings(agent);
    int installs = 0;
    keyrings.before = [&](const std::string& action) {
        installs += action == "install" ? 1 : 0;
        keyrings.unresponsive.clear();
        if (action == "install" && installs < 3)
            keyrings.unresponsive = {"n2"};  // the packets were lost
    };
    agent.start();
    const Outcome outcome = muster_at(agent, {"keys", "rotate", "--format", "json"});
    CHECK(outcome.status == ExitStatus::Done);
    CHECK(installs == 3);
    CHECK(keyrings.count("n2") == 1);
    CHECK_THAT(outcome.output, Contains("{\"step\":\"install\",") &&
                                   Contains("\"waiting\":[\"n2\"]") &&
                                   Contains("{\"step\":\"done\","));
}

TEST_CASE("keys rotate: stops safely if a member cannot install the key") {
    Agent agent;
    Keyrings keyrings(agent);
    keyrings.read_only = {"n2"};
    agent.start();
    const Outcome outcome = muster_at(agent, {"keys", "rotate"});
    CHECK(outcome.status == ExitStatus::NotReached);
    CHECK_THAT(outcome.output,
               Contains("n2: Failed to write keyring file: read-only file system") &&
                   Contains("stopped: installing the new key failed on n2"));
    CHECK(keyrings.primary("n1") == Keyrings::first);
    CHECK(std::ranges::count(keyrings.actions, "use") == 0);
}

TEST_CASE("keys rotate: --to selects a key that was installed manually") {
    Agent agent;
    Keyrings keyrings(agent);
    const char* other = "T9jncgl9mbLus+baTTa7q7nPSUrXwbDi2dhbtqir37s=";
    keyrings.install("n1", other);
    agent.start();
    const Outcome unclear = muster_at(agent, {"keys", "rotate", "--resume"});
    CHECK(unclear.status == ExitStatus::Error);
    CHECK_THAT(unclear.errors, Contains("select it with --to FINGERPRINT"));
    const Outcome named =
        muster_at(agent, {"keys", "rotate", "--resume", "--to", fingerprint(other)});
    CHECK(named.status == ExitStatus::Done);
    CHECK(keyrings.primary("n1") == other);
    CHECK(keyrings.primary("n2") == other);
    CHECK(keyrings.count("n2") == 1);
}
