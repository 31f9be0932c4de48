"""Services in the commands, the RPC, HTTP, DNS, metrics, tags and hooks."""
import re
import socket
import struct

from harness.cases import Run
from harness.services import call, provide, states

from .items import Surface
from .programs import DEADLINE
from .single_voter import DNS_PORT, SingleVoter

TABLES = (provide("web", 80, id="one", weight=2, address="10.0.0.1", check="none")
          + provide("batch", 81, address="10.0.0.2", check="ttl", ttl="1h")
          + provide("checked", 82, address="fd00::1", check="command", run=["{recorder}", "check"]))
DNS_TYPES = {"A": 1, "AAAA": 28, "SRV": 33}
DNS_QUERIES = (("web.service", "A"), ("web.service", "AAAA"), ("web.service", "SRV"), ("_web._tcp.service", "SRV"),
               ("0a000001.addr", "A"), ("batch.service", "A"), ("unknown.service", "A"))


def resolve(ip: str, name: str, kind: str) -> str:
    """Returns the response code and the number of answers."""
    labels = b"".join(bytes([len(label)]) + label.encode() for label in f"{name}.muster.internal.".split("."))
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(DEADLINE)
        client.sendto(struct.pack("!6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack("!2H", DNS_TYPES[kind], 1),
                      (ip, DNS_PORT))
        _, flags, _, answers = struct.unpack_from("!4H", client.recv(4096))
    return f"code {flags & 15}, {answers} answers"


def collect_commands(voter: SingleVoter) -> None:
    for line in ("services", "services --local", "services unknown", "pick web", "pick web --key=a -n 2", "pick batch",
                 "service pass unknown", "service run new --port=83 -- false", "service run web.one -- true"):
        voter.cli.run(line)
    for proxy in ("nginx", "haproxy"):
        for name in ("web", "batch", "unknown"):
            output = voter.a.cli("services", name, f"--format={proxy}").stdout
            voter.surface.add(f"services {name} --format={proxy}", " ".join(re.sub("#.*", "", output).split()))
    tags = voter.ask("members")[0]["members"][0]["tags"]
    for tag in ("svc.web.one", "svc.batch"):
        voter.surface.add(f"tag {tag}", tags[tag])


def collect_rpc(voter: SingleVoter) -> None:
    for api in voter.apis:
        for local in (False, True):
            api.call("services", {"Name": "batch", "Healthy": False, "Tags": {"role": "web"}, "Local": local})
        api.call("pick", {"Name": "web", "By": "random", "N": 2, "Tags": {"role": "web"}})
        api.call("pick", {"Name": "web", "Key": "a"})
        api.call("pick", {"Name": "unknown"}, succeeds=False)
        api.call("service-report", {"Name": "batch", "ID": "", "Up": False, "Note": "note"})
        api.call("service-attach", {"Name": "attached", "ID": api.encoding, "Port": 84, "Weight": 1})
    for command, fields in (("pick", {"Name": "unknown"}),
                            ("service-attach", {"Name": "attached", "ID": "json", "Port": 84})):
        voter.surface.add(f"error code of {command}", call(voter.a, command, **fields)["Code"])


def collect(run: Run, surface: Surface) -> None:
    voter = SingleVoter(run, surface, ("service-up", "service-down"), TABLES)

    def wait_for_batch(state: str) -> None:
        voter.wait(lambda: states(voter.a) == {"web@a": "healthy", "checked@a": "healthy", "batch@a": state},
                   f"the instance of batch {state}")
        voter.wait_for_event("service-up")

    wait_for_batch("down")
    for done in voter.calls.glob("hook.*.done"):  # Timing decides how the first events are batched.
        done.unlink()
    for result, state in (("pass", "healthy"), ("fail", "down")):
        voter.cli.run(f"service {result} batch --note=note")
        wait_for_batch(state)
    voter.add_events()
    collect_commands(voter)
    for name, kind in DNS_QUERIES:
        surface.add(f"DNS {kind} {name}", resolve(voter.a.ip, name, kind))
    for target in ("/v1/services", "/v1/services?name=web&healthy=true&tag.role=web", "/v1/services?index=0&wait=1s",
                   "/v1/sd", "/v1/sd?service=web&tag.role=web"):
        voter.site.get(target)
    voter.site.add_metrics("muster_(service|dns|check)")
    collect_rpc(voter)
