// Tests the effects and results of keyring requests, with a real loop and a real file.
#include "agent/runtime/keyring_updater.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "agent/storage/store/keyring_file.h"
#include "tests/support/keys.h"
#include "tests/support/temp_dir.h"
#include "tests/unit/net/loop.h"

using namespace muster;
using cluster::KeyAction;
using muster::test::order;
using muster::test::ring_of;

namespace {

struct Fixture {
    explicit Fixture(std::string_view fills) : ring(ring_of(fills)) {}

    void start(bool with_file) {
        if (with_file)
            REQUIRE(store::save_keyring(file, ring));
        keys.emplace(loop.io, seal, ring, with_file ? file : "");
    }

    void ask(KeyAction action, const Bytes& key = {}) {
        keys->perform({++last, action, key},
                      [this](const cluster::KeyResult& answer) { answers.push_back(answer); });
    }
    cluster::KeyResult answer(KeyAction action, const Bytes& key = {}) {
        const std::size_t before = answers.size();
        ask(action, key);
        // The callback never runs within the call.
        REQUIRE(answers.size() == before);
        REQUIRE(loop.run_until([&] { return answers.size() > before; }));
        return answers.back();
    }
    std::string in_file() const {
        const Result<swim::Keyring> ring_in_file = store::load_keyring(file);
        return ring_in_file ? order(*ring_in_file) : ring_in_file.error().text;
    }
    // Returns true if the keyring made from `fills` can open a newly sealed packet.
    bool seals_like(std::string_view fills) {
        swim::Seal other;
        other.set_keys(ring_of(fills));
        Bytes out;
        seal.seal_packet("packet", {}, out);
        return other.open_packet(out).content == "packet";
    }

    test::Loop loop;
    swim::Seal seal;
    swim::Keyring ring;
    TempDir directory;
    std::string file = directory / "ring";
    std::optional<KeyringUpdater> keys;
    std::uint64_t last = 0;
    std::vector<cluster::KeyResult> answers;
};

Bytes raw(char fill, std::size_t size = 16) {
    return Bytes(size, fill);
}

}  // namespace

TEST_CASE("KeyringUpdater: install, use and remove update the keyring and its file, or fail") {
    const auto [action, key, message, after] =
        GENERATE(table<KeyAction, Bytes, std::string, std::string>({
            {KeyAction::Install, raw('c'), "", "abc"},
            {KeyAction::Install, raw('b'), "", "ab"},
            {KeyAction::Install, raw('c', 17), "key size must be 16, 24 or 32 bytes", "ab"},
            {KeyAction::Install, "", "key size must be 16, 24 or 32 bytes", "ab"},
            {KeyAction::Use, raw('b'), "", "ba"},
            {KeyAction::Use, raw('a'), "", "ab"},
            {KeyAction::Use, raw('c'), "Requested key is not in the keyring", "ab"},
            {KeyAction::Use, raw('c', 5), "key size must be 16, 24 or 32 bytes", "ab"},
            {KeyAction::Remove, raw('b'), "", "a"},
            {KeyAction::Remove, raw('a'), "Removing the primary key is not allowed", "ab"},
            {KeyAction::Remove, raw('c'), "", "ab"},
            {KeyAction::Remove, raw('c', 33), "key size must be 16, 24 or 32 bytes", "ab"},
        }));
    CAPTURE(after);
    Fixture f("ab");
    f.start(true);
    const cluster::KeyResult answer = f.answer(action, key);
    CHECK(answer.message == message);
    CHECK(answer.ok == message.empty());
    CHECK(answer.keys.empty());
    CHECK(order(f.keys->ring()) == after);
    CHECK(f.seals_like(after.substr(0, 1)));
    CHECK(f.in_file() == after);
}

TEST_CASE("KeyringUpdater: a removed key is purged from the unused keyring files") {
    Fixture f(GENERATE("ab", "a"));
    const std::string folder = std::filesystem::path(f.file).parent_path();
    const std::array<std::string, 3> files[] = {{"/keyring", "cb", "c"},
                                                {"/keyring-0123abcd", "b", "a"},
                                                {"/keyring-4567abcd", "c", "c"},
                                                {"/keyring-backup", "b", "b"}};
    for (const auto& [name, before, after] : files)
        REQUIRE(store::save_keyring(folder + name, ring_of(before)));
    std::ofstream(folder + "/keyring-89abcdef.new") << "[";
    f.keys.emplace(f.loop.io, f.seal, f.ring, f.file, folder);
    CHECK(f.answer(KeyAction::Remove, raw('b')).message.empty());
    for (const auto& file : files)
        CHECK(order(*store::load_keyring(folder + file[0])) == file[2]);
    CHECK_FALSE(std::filesystem::exists(folder + "/keyring-89abcdef.new"));

    std::ofstream(folder + "/keyring") << "damaged";
    const cluster::KeyResult result = f.answer(KeyAction::Remove, raw('b'));
    CHECK(result.ok);
    CHECK(result.message.starts_with("the key may remain in an unused file: " + folder));
}

TEST_CASE("KeyringUpdater: rejects a change if there is no keyring file") {
    Fixture f("ab");
    f.start(false);
    const auto [action, key] = GENERATE(table<KeyAction, Bytes>({{KeyAction::Install, raw('c')},
                                                                 {KeyAction::Use, raw('b')},
                                                                 {KeyAction::Remove, raw('b')}}));
    const cluster::KeyResult answer = f.answer(action, key);
    CHECK_FALSE(answer.ok);
    CHECK_THAT(answer.message, Catch::Contains("this agent has no keyring file"));
    CHECK(order(f.keys->ring()) == "ab");
    CHECK(f.seals_like("a"));
    // A request that changes nothing needs no file.
    CHECK(f.answer(KeyAction::Install, raw('b')).ok);
    CHECK(f.answer(KeyAction::Use, raw('a')).ok);
}

TEST_CASE("KeyringUpdater: lists keys in base64, with the primary key first") {
    Fixture f("ba");
    f.start(true);
    const cluster::KeyResult answer = f.answer(KeyAction::List);
    CHECK(answer.ok);
    CHECK(answer.message.empty());
    CHECK(answer.keys ==
          std::vector<std::string>{"YmJiYmJiYmJiYmJiYmJiYg==", "YWFhYWFhYWFhYWFhYWFhYQ=="});
}

TEST_CASE("KeyringUpdater: requests fail with Serf's errors if encryption is off") {
    Fixture f("");
    f.start(false);
    const KeyAction action =
        GENERATE(KeyAction::Install, KeyAction::Use, KeyAction::Remove, KeyAction::List);
    const cluster::KeyResult answer = f.answer(action, action == KeyAction::List ? "" : raw('a'));
    CHECK_FALSE(answer.ok);
    CHECK(answer.message == (action == KeyAction::List
                                 ? "Keyring is empty (encryption not enabled)"
                                 : "No keyring to modify (encryption not enabled)"));
    CHECK(f.keys->ring().empty());
    CHECK_FALSE(f.seal.has_keys());
}

TEST_CASE("KeyringUpdater: a failed write leaves the keyring unchanged") {
    Fixture f("a");
    f.start(true);
    std::filesystem::create_directory(f.file + ".new");
    const cluster::KeyResult answer = f.answer(KeyAction::Install, raw('b'));
    CHECK_FALSE(answer.ok);
    CHECK(answer.message ==
          "Failed to write keyring file: cannot create " + f.file + ".new: File exists");
    CHECK(order(f.keys->ring()) == "a");
    CHECK(f.in_file() == "a");

    // The failure does not affect the next request.
    std::filesystem::remove(f.file + ".new");
    CHECK(f.answer(KeyAction::Install, raw('b')).ok);
    CHECK(f.in_file() == "ab");
}

TEST_CASE("KeyringUpdater: concurrent requests run and complete in order") {
    Fixture f("a");
    f.start(true);
    f.ask(KeyAction::Install, raw('b'));
    f.ask(KeyAction::Use, raw('b'));
    f.ask(KeyAction::Remove, raw('a'));
    f.ask(KeyAction::Remove, raw('b'));
    f.ask(KeyAction::List);
    REQUIRE(f.loop.run_until([&] { return f.answers.size() == 5; }));
    CHECK(f.answers[0].ok);
    CHECK(f.answers[1].ok);
    CHECK(f.answers[2].ok);
    CHECK(f.answers[3].message == "Removing the primary key is not allowed");
    CHECK(f.answers[4].keys == std::vector<std::string>{"YmJiYmJiYmJiYmJiYmJiYg=="});
    CHECK(f.in_file() == "b");
}

TEST_CASE("KeyringUpdater: rejects requests beyond its queue limit") {
    Fixture f("a");
    f.start(false);
    for (int i = 0; i < 100; ++i)
        f.ask(KeyAction::List);
    REQUIRE(f.loop.run_until([&] { return f.answers.size() == 100; }));
    const auto refused =
        std::ranges::count_if(f.answers, [](const auto& answer) { return !answer.ok; });
    CHECK(refused == 36);
    CHECK(f.answer(KeyAction::List).ok);
}

TEST_CASE("KeyringUpdater: destruction during a change leaves a valid file") {
    Fixture f("a");
    f.start(true);
    f.ask(KeyAction::Install, raw('b'));
    f.ask(KeyAction::Use, raw('b'));
    // Only start the write. A longer poll would also run its completion if the disk is fast.
    REQUIRE(f.loop.io.poll_one() == 1);
    f.keys.reset();
    CHECK(f.answers.empty());
    CHECK((f.in_file() == "a" || f.in_file() == "ab"));
    f.loop.poll();
    CHECK(f.answers.empty());
}
