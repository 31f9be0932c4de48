#include "daemon/config/spec_warnings.h"

#include <catch2/catch.hpp>

#include "tests/support/temp_dir.h"

using namespace muster;

namespace {

template <class Spec>
std::string program_warning(const Spec& spec) {
    std::vector<std::string> warnings;
    warn_about_program(spec, process_environment(), warnings);
    return warnings.empty() ? "" : warnings.front();
}

}  // namespace

TEST_CASE("warn_about_program: finds the program as the hook's process would") {
    hooks::Spec spec;
    spec.name = "h";
    spec.arguments = {"/nonexistent/page"};
    CHECK(program_warning(spec) == "hook 'h': the program '/nonexistent/page' does not exist");
    spec.arguments = {"/etc/passwd"};
    CHECK_THAT(program_warning(spec), Catch::EndsWith("is not executable"));
    spec.arguments = {"./sh"};
    spec.directory = "/bin";
    CHECK(program_warning(spec).empty());
    spec.arguments = {"sh"};
    CHECK(program_warning(spec).empty());
    spec.environment["PATH"] = "/nonexistent";
    CHECK_THAT(program_warning(spec), Catch::EndsWith("is not in PATH"));
}

TEST_CASE("warn_about_program: checks a shell command only if it starts with a literal path") {
    const auto [command, warns] = GENERATE(table<std::string, bool>({
        {"/nonexistent/page --now", true},
        {"/bin/cat>/dev/null", false},
        {"/opt/$APP/page", false},
        {"cd /srv && ./page", false},
    }));
    hooks::Spec spec;
    spec.shell = true;
    spec.arguments = {"/bin/sh", "-c", command};
    CHECK(program_warning(spec).empty() != warns);
}

TEST_CASE("warn_about_program: checks the program of a health check") {
    services::Spec spec{.name = {"db", "main"}};
    CHECK(program_warning(spec).empty());
    spec.checks = {{.kind = services::CheckKind::Command, .arguments = {"sh", "-c", "true"}}};
    CHECK(program_warning(spec).empty());
    spec.checks[0].arguments = {"/nonexistent/ready"};
    CHECK(program_warning(spec) ==
          "health check of 'db.main': the program '/nonexistent/ready' does not exist");
}

TEST_CASE("warn_about_program: checks the CA file of an HTTPS check") {
    services::Spec spec{.name = {"web", ""}};
    for (const char* const file : {"", "/etc/passwd", "/nonexistent/ca.pem"})
        spec.checks.push_back({.kind = services::CheckKind::Http, .tls = true, .ca_file = file});
    Environment environment = process_environment();
    environment.check_program = nullptr;
    std::vector<std::string> warnings;
    warn_about_program(spec, environment, warnings);
    REQUIRE(warnings.size() == 1);
    CHECK(warnings[0] == "health check of 'web': cannot find the ca_file '/nonexistent/ca.pem'");
}

TEST_CASE("warn_about_event_names: a * after the colon is not a wildcard") {
    hooks::Spec spec;
    spec.on_text = "*,member-*,user:deploy-*";
    std::vector<std::string> warnings;
    warn_about_event_names(spec, warnings);
    REQUIRE(warnings.size() == 1);
    CHECK_THAT(warnings[0], Catch::Contains("'user:deploy-*'"));
}

TEST_CASE("warn_about_program: reports a carriage return only in the #! line") {
    const TempDir folder;
    hooks::Spec spec;
    spec.arguments = {folder.put("dos", "#!/usr/bin/env bash\r\ntrue\r\n", 0755)};
    CHECK_THAT(program_warning(spec), Catch::Contains("has CRLF line ends"));
    spec.arguments = {folder.put("unix", "#!/bin/sh\necho '\r\n'\n", 0755)};
    CHECK(program_warning(spec).empty());
}
