"""HTTP and HTTPS checks send the same requests as curl, and judge the same responses alike."""
import socketserver

from cases_service_checks import Server, make_certificate, wait_for_results
from harness.agents import run_in
from harness.cases import case
from harness.services import provide
from harness.waiting import check, check_equal

OK = "HTTP/1.1 200 OK\r\n"
EMPTY = "Content-Length: 0\r\n\r\n"


def redirect(location):
    return f"HTTP/1.1 302 Found\r\nLocation: {location}\r\n{EMPTY}"


# The response for each path, and whether it passes. The server then keeps the connection open.
RESPONSES = {
    "ok": (OK + EMPTY, True),
    "busy": ("HTTP/1.1 503 Busy\r\n" + EMPTY, False),
    "hints": ("HTTP/1.1 103 Early Hints\r\n\r\n" + OK + EMPTY, True),
    "slow-body": (OK + "Content-Length: 5\r\n\r\n", True),
    "slow-headers": (OK, True),
    "large": (OK + "Content-Length: 200000\r\n\r\n" + "x" * 200000, True),
    "script": ("HTTP/1.0 200 OK\n\nfine\n", True),
    "not-http": ("SSH-2.0-server\r\n", False),
    "relative": (redirect("ok"), True),
    "absolute": (redirect("{scheme}://{ip}:{port}/relative"), True),
    "to-failure": (redirect("/busy"), False),
    "other-port": (redirect("{scheme}://{ip}:1/ok"), False),
    "loop": (redirect("/loop"), False),
}
ODD_PATH = "/a/../ok?b=/../c#d"


class Scripted(socketserver.StreamRequestHandler):
    def handle(self):
        head = [line.decode() for line in iter(lambda: self.rfile.readline().rstrip(), b"")]
        self.server.requests.append(head)
        response, _ = RESPONSES[head[0].split()[1][1:].partition("?")[0]]
        self.wfile.write(response.format(**self.server.address).encode())
        self.rfile.read()


@case(needs="muster")
def http_and_https_checks_behave_alike_and_send_what_curl_sends(run):
    cluster = run.cluster()
    ip = cluster.address()
    servers, config = {}, "extra_instances = true\n"
    for scheme, port, certificate in (("http", 8080, None), ("https", 8443, make_certificate(run))):
        servers[scheme] = run.closing(Server(ip, port, certificate, Scripted))
        servers[scheme].address = {"scheme": scheme, "ip": ip, "port": port}
        # A check that waited for the end of its response would have no result during this case.
        keys = {"check": scheme, "timeout": "1h", "interval": "1h"} | ({"tls_verify": False} if certificate else {})
        for name in RESPONSES:
            config += provide(f"{scheme}-{name}", port, path=f"/{name}", follow_redirects=True, **keys)
        config += provide(f"{scheme}-odd", port, path=ODD_PATH, **keys) + 'headers = { X-Key = "k", X-Empty = "" }\n'
    results = wait_for_results(cluster.add("muster", ip=ip, config=config).start())

    for scheme, server in servers.items():
        check_equal({name: results[f"{scheme}-{name}"]["Passing"] for name in RESPONSES},
                    {name: passes for name, (_, passes) in RESPONSES.items()}, f"the results of {scheme}: {results}")
        for name, reason in (("other-port", "another scheme, host or port"), ("loop", "more than 5 redirects")):
            check(reason in results[f"{scheme}-{name}"]["Output"], f"{reason} in {results[f'{scheme}-{name}']}")
        run_in(None, "curl", "--disable", "--insecure", "--http1.1", "--noproxy", "*", "--user-agent", "musterd",
               "--header", "X-Empty;", "--header", "X-Key: k", f"{scheme}://{ip}:{server.address['port']}{ODD_PATH}")
        ours, curls = (head for head in server.requests if "X-Key: k" in head)
        check_equal(ours, curls, f"the request over {scheme}")
