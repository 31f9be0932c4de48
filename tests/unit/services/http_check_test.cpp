#include "agent/features/services/http_check.h"

#include <catch2/catch.hpp>

#include "agent/features/services/http_redirect.h"
#include "agent/features/services/runner/http_response.h"

using namespace muster;
using namespace muster::services;

namespace {

// Feeds `bytes` in pieces. A final '.' in the verdict shows that the response is complete.
std::string verdict_on(BytesView bytes, std::size_t piece, const CheckSpec& spec = {}) {
    HttpResponse response(spec);
    for (std::size_t at = 0; at < bytes.size(); at += piece)
        response.feed(bytes.substr(at, piece));
    const auto& result = response.result();
    return std::string(!result          ? "wait"
                       : result->passed ? "pass"
                                        : "fail") +
           (response.is_complete() ? "." : "");
}

}  // namespace

TEST_CASE("HttpResponse: the final status decides, however the response is split") {
    const std::size_t piece = GENERATE(1U, 7U, 4096U);
    const std::string ok = "HTTP/1.1 200 OK\r\n";
    const std::string interim =
        "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Hints\r\nLink: a\r\n\r\n";
    const std::pair<std::string, const char*> cases[] = {
        {ok, "pass"},
        {"HTTP/1.0 204\n", "pass"},
        {ok + "not a header\r\n\r\n", "pass"},
        {ok + "Content-Length: 2\r\n\r\no", "pass"},
        {ok + "Content-Length: 2\r\n\r\nok", "pass."},
        {ok + "Transfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n", "pass."},
        {ok + "\r\n" + Bytes(max_response_size, 'x'), "pass."},
        {"HTTP/1.1 200", "wait"},
        {interim, "wait"},
        {interim + ok, "pass"},
        {interim + "HTTP/1.1 503 Busy\r\n", "fail"},
        {"HTTP/1.1 101 Switching\r\n\r\n" + ok, "fail."},
        {"HTTP/1.1 301 Moved\r\n\r\n" + ok, "fail"},
        {"HTTP/1.1 2000 OK\r\n", "fail."},
        {"HTTP/1.1 2xx\r\n", "fail."},
        {"SSH-2.0 200\r\n", "fail."},
        {"\r\n", "fail."},
        {"HTTP/1.1 200 " + Bytes(1024, 'x') + "\r\n", "fail."}};
    for (const auto& [bytes, expected] : cases) {
        INFO(bytes.substr(0, 100));
        CHECK(verdict_on(bytes, piece) == expected);
    }
    CHECK(verdict_on(ok + "Content-Length: 2\r\n\r\n", piece, {.method = "HEAD"}) == "pass.");
}

TEST_CASE("HttpResponse: a status line that is cut off fails") {
    HttpResponse response({});
    response.feed("HTTP/1.1 200");
    response.feed("");
    CHECK_FALSE(response.result().value().passed);
}

TEST_CASE("HttpResponse: a limited check does not quote another protocol") {
    HttpResponse response({.limit = TargetLimit()});
    response.feed("220 a greeting\r\n");
    CHECK(response.result().value().output == "the response is not HTTP");
}

TEST_CASE("http_request: the check's headers replace the defaults") {
    const Endpoint target = *Endpoint::parse("::1", 80);
    CHECK(http_request({}, target) ==
          "GET / HTTP/1.1\r\nHost: [::1]\r\nUser-Agent: musterd\r\nAccept: */*\r\n\r\n");
    CHECK(
        http_request({.method = "POST", .headers = {{"host", "a"}, {"USER-AGENT", "b"}}}, target) ==
        "POST / HTTP/1.1\r\nHost: a\r\nAccept: */*\r\nContent-Length: 0\r\nUSER-AGENT: b\r\n\r\n");
    CHECK(host_header({.host = "a.test", .tls = true}, target) == "a.test:80");
    CHECK(host_header({.host = "a.test", .tls = true}, target.with_port(443)) == "a.test");
}

TEST_CASE("HttpResponse: a redirect that the check follows waits for its Location") {
    const std::string head =
        GENERATE("HTTP/1.1 307 X\r\nA: b\r\nlocation:  /ui/ \r", "HTTP/1.0 307\nLocation:/ui/");
    HttpResponse response({.follows_redirects = true});
    for (const char& byte : head)
        response.feed({&byte, 1});
    CHECK_FALSE(response.result());
    response.feed("\n");
    CHECK(response.result().value().location == "/ui/");
    CHECK(response.result().value().keeps_method);
    CHECK(verdict_on("HTTP/1.1 302 X\r\n\r\n", 1, {.follows_redirects = true}) == "fail");
}

TEST_CASE("follow_redirect: stays on the same scheme, host and port") {
    const CheckSpec spec{.kind = CheckKind::Http,
                         .host = "a.test",
                         .path = "/x/y?q=/",
                         .method = "POST",
                         .headers = {{"Host", "www.test"}}};
    const Endpoint target = *Endpoint::parse("10.0.0.1", 8080);
    const std::pair<const char*, const char*> cases[] = {
        {"/ui/#top", "/ui/"},         {"z", "/x/z"},
        {"../../z/..", "/"},          {"?r=http://b", "/x/y?r=http://b"},
        {"/a b", "/a%20b"},           {"HTTP://A.test:8080", "/"},
        {"//10.0.0.1:8080?a", "/?a"}, {"http://www.test:80/z", "/z"},
        {"https://a.test:8080/", ""}, {"http://a.test/", ""},
        {"//b.test:8080/", ""},       {"http://a.test:8080@b.test/", ""},
        {"file:///etc/passwd", ""},   {"/a\rb", ""}};
    for (const auto& [location, path] : cases) {
        CAPTURE(location);
        const Result<CheckSpec> next = follow_redirect(spec, target, {.location = location});
        CHECK((next ? request_target(next->path) : "") == path);
    }
    CHECK(follow_redirect(spec, target, {.location = "/"})->method == "GET");
    CHECK(follow_redirect(spec, target, {.location = "/", .keeps_method = true})->method == "POST");
}

TEST_CASE("validate_headers: rejects what would change the request, without quoting it") {
    CHECK(validate_headers({{"Host", "Example.com:8443"}, {"X-Empty", ""}}));
    const HttpHeaders invalid{{"X", "secret\r\nY: z"}, {"X: secret", ""},
                              {"", "secret"},          {"Host", "secret@a/"},
                              {"Content-Length", "5"}, {"X", Bytes(max_headers_size, 'x')}};
    for (const auto& header : invalid) {
        const Result<void> result = validate_headers({header});
        REQUIRE_FALSE(result);
        CHECK_THAT(result.error().text, !Catch::Contains("secret"));
    }
}

TEST_CASE("hide_secrets: hides overlapping values, but not short ones or Host") {
    const CheckSpec spec{.headers = {{"Host", "example"}, {"X", "cdefg"}},
                         .environment = {{"A", "abcd"}, {"B", "1"}}};
    CHECK(hide_secrets(spec, "1 abcdefg example abcd") == "1 *** example ***");
}

TEST_CASE("hide_secrets: hides each word of a header") {
    const CheckSpec spec{
        .headers = {{"Authorization", "Bearer t0ken"}, {"Cookie", "a=first; b=second"}}};
    CHECK(hide_secrets(spec, "401 t0ken, second") == "401 ***, ***");
}
