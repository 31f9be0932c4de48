#include "agent/features/hooks/failure_advice.h"

#include <catch2/catch.hpp>

TEST_CASE("failure_advice: names the cause that the output shows") {
    const auto [output, cause] = GENERATE(table<std::string, std::string>({
        {"/bin/sh: 0: Illegal option -\r\n", "CRLF"},
        {"/bin/sh: 0: Illegal option -", "CRLF"},
        {"x: line 2: $'\\r': command not found", "CRLF"},
        {"/bin/sh: 1: /opt/page: not found", "if that file exists"},
        {"/bin/sh: 1: echo\u00a0hi: not found", "no-break space"},
        {"u@h: Permission denied (publickey).", "SSH key"},
        {"/bin/sh: 1: /opt/page: Permission denied", "owner and mode"},
        {"cannot create /etc/x: Read-only file system", "ReadWritePaths"},
    }));
    CHECK_THAT(muster::hooks::failure_advice(output), Catch::Contains(cause));
}

TEST_CASE("failure_advice: gives no advice for other failures") {
    for (const char* output : {"", ": not found", "/bin/sh: 1: jq: not found", "HTTP/1.1 500\r\n",
                               "Illegal option -q", "10\u00a0MB is too large"}) {
        CAPTURE(output);
        CHECK(std::string(muster::hooks::failure_advice(output)).empty());
    }
}
