#include "agent/features/hooks/runner/secrets.h"

#include <catch2/catch.hpp>

using namespace muster;
using namespace muster::hooks;

namespace {

Spec hook_with_secret(const std::string& name, const std::string& secret) {
    Spec spec;
    spec.name = name;
    spec.environment = {{"TOKEN", secret}, {"DEBUG", "1"}, {"EMPTY", ""}};
    return spec;
}

}  // namespace

TEST_CASE("hide_secrets: hides the end of a hook's secret only where the output was cut") {
    const Spec spec = hook_with_secret("page", "made-up-token");
    CHECK(hide_secrets(spec, "token 1 is made-up-token\n") == "token 1 is ***\n");
    const Bytes rest(process::Command().output_limit - 8, '.');
    CHECK(hide_secrets(spec, "up-token" + rest) == "***" + rest);
    CHECK(hide_secrets(spec, "no-token" + rest) == "no-token" + rest);
}

TEST_CASE("hide_secrets: hides a secret that a shell has quoted") {
    struct Row {
        const char* secret;
        const char* output;
        const char* shown;
    };
    const Row rows[] = {
        {"it's-mine", R"(+ curl -u 'me:it'\''s-mine' url)", "+ curl -u 'me:***' url"},
        {"it's-mine", R"(+ echo 'it'"'"'s-mine')", "+ echo '***'"},
        {"it's", R"(+ echo 'it'\''s')", "+ echo '***'"},
        {"'abc", R"(+ echo ''\''abc' next)", "+ echo ***' next"},
        {"token", R"(+ [[ x == \t\o\k\e\n ]])", R"(+ [[ x == \*** ]])"},
        {"one\r\ntwo's\\n", R"(+ echo $'one\r\ntwo\'s\\n')", "+ echo $'***'"},
        {"caf\303\2511", R"(+ echo $'caf\303\2511')", "+ echo $'***'"},
        {"two  words!\n", "+ echo two 'words!'", "+ echo ***'"},
        {R"(a"b$c`d)", R"(declare -x T="a\"b\$c\`d")", R"(declare -x T="***")"},
        {"$$$$", "paid $$$$", "paid ***"},
    };
    for (const Row& row : rows)
        CHECK(hide_secrets(hook_with_secret("page", row.secret), row.output) == row.shown);
}

TEST_CASE("hide_secrets: leaves other quoted text, and short values") {
    const Bytes output = R"(+ echo 'it'\''s-yours' $'\303\n' to ken 'a'\''b' 100 \)";
    for (const char* secret : {"it's-mine", "token", "a'b", "$100", "    ", "$$$$"})
        CHECK(hide_secrets(hook_with_secret("page", secret), output) == output);
}

TEST_CASE("hide_secrets: hides the end of a quoted secret wherever the output was cut") {
    const Spec spec = hook_with_secret("page", "it's\ncaf\303\251's-ending");
    const Bytes quoted = R"($'it\'s\ncaf\303\251\'s-ending')";
    const Bytes rest(process::Command().output_limit, '.');
    for (std::size_t cut = 0; cut <= quoted.find("ending"); ++cut) {
        CAPTURE(cut);
        CHECK(hide_secrets(spec, quoted.substr(cut) + rest).ends_with("***'" + rest));
    }
}

TEST_CASE("hide_stored_secrets: uses the letter's hook, or all hooks if that one is gone") {
    const std::vector<Spec> specs{hook_with_secret("a", "first"), hook_with_secret("b", "second")};
    const auto shown = [&](const std::string& hook) {
        history::DeadLetter letter;
        letter.delivery.hook = hook;
        letter.output = "first second third";
        hide_stored_secrets(specs, letter);
        return letter.output;
    };
    CHECK(shown("b") == "first *** third");
    CHECK(shown("renamed") == "*** *** third");
}
