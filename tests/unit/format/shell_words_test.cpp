#include "swim/base/shell_words.h"

#include <catch2/catch.hpp>

namespace muster {
namespace {

TEST_CASE("shell_word: quotes all but ordinary names") {
    for (const char* const name : {"web-1", "db_2.example.com", "jobs/backup", "app@10.0.0.1:80"})
        CHECK(shell_word(name) == name);
    CHECK(shell_word("") == "$''");
    CHECK(shell_word("a b") == R"($'a\x20b')");
    CHECK(shell_word("';`\\\n\xff") == R"($'\x27\x3b\x60\x5c\x0a\xff')");
}

TEST_CASE("shell_argument and shell_option: a name is never taken for an option") {
    CHECK(shell_argument("n1") == "n1");
    CHECK(shell_argument("n1", "--forward") == "n1 --forward");
    CHECK(shell_argument("-n") == "-- -n");
    CHECK(shell_argument("-n", "--forward") == "--forward -- -n");
    CHECK(shell_option("--member", "n1") == "--member n1");
    CHECK(shell_option("--member", "-n") == "--member=-n");
}

}  // namespace
}  // namespace muster
