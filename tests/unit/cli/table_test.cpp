#include "cli/table.h"

#include <catch2/catch.hpp>

using namespace muster::cli;

TEST_CASE("render_table: pads all columns but the last to their widest cell") {
    CHECK(render_table({{"NAME", "STATUS"}, {"a", "alive"}, {"longer-name", "x"}}) ==
          "NAME         STATUS\n"
          "a            alive\n"
          "longer-name  x\n");
}

TEST_CASE("render_table: width is counted in characters") {
    CHECK(render_table({{"n\xc3\xb6"
                         "de",
                         "1"},
                        {"abcd", "2"}}) ==
          "n\xc3\xb6"
          "de  1\nabcd  2\n");
}

TEST_CASE("render_table: accepts short rows and an empty table") {
    CHECK(render_table({{"a", "b"}, {"long"}}) == "a     b\nlong\n");
    CHECK(render_table({}).empty());
}

TEST_CASE("name_list: separates and escapes the names") {
    CHECK(name_list(std::vector<std::string>{"n1", "n\x1b"}) == "n1, n\\x1b");
    CHECK(name_list({}).empty());
}
