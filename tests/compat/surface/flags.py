"""Commands and flags of muster and musterd, and the variables that muster reads.

A command line counts as accepted if the program does not exit with the usage error code. No agent runs: muster is
pointed at a listening socket and is stopped when it connects, and musterd only validates.
"""
import os
import select
import socket

from harness.agents import BINARIES
from harness.cases import Run
from harness.waiting import check

from .items import Surface
from .programs import DEADLINE, KEY, Background, write_file

CHILD_FLAGS = ("--wait-children=1s", "--signal-all")
INSTANCE_FILTERS = ("--instance-tag=a --instance-tag=b", "--meta=a=b --meta=c=d")
# For each command: arguments that make it valid, then one probe per flag. The last word of a probe is the flag under
# test, and words before it are flags that it requires. `a|b` lists enumerated values. A probe that starts with `!`
# replaces the arguments of the command. hosts.py covers the commands that use an identity, an admin key or a backup.
MUSTER = {
    "": ["!", "members --format=text|json", "members --json", "members --rpc-auth=token", "--version", "-v", "--help",
         "-h"],
    "config": [""],
    "data": [""],
    "data delete": ["key"],
    "data get": ["key", "--member=a"],
    "data list": ["", "--member=a", "--prefix=a", "--wait"],
    "data remove": ["key"],
    "data set": ["key value"],
    "doctor": ["", "--all", "--member=a"],
    "drain off": ["", "--member=a"],
    "drain on": ["", "--for=1m", "--member=a"],
    "drain status": ["", "--member=a"],
    "event": ["name payload", "--coalesce"],
    "explain": ["name"],
    "force-leave": ["name", "--prune"],
    "help": ["members", "! --all"],
    "history": ["", "--member=name", "--since=1m", "--until=1m", "--from=1", "--follow", "--watch"],
    "hooks": [""],
    "hooks drop": ["name 1 2", "! name --all"],
    "hooks list": ["name", "--dead"],
    "hooks remove": ["name 1 2", "! name --all"],
    "hooks replay": ["name 1 2", "! name --all"],
    "hooks status": ["name"],
    "hooks test": ["name"],
    "info": ["", "--all"],
    "jobs": [""],
    "jobs list": [""],
    "jobs remove": ["name", "! --id=5f1c0e9a7b23"],
    "join": ["{ip} {ip}:7946", "--replay"],
    "keygen": ["", "--keyring=new.keyring"],
    "keys": [""],
    "keys install": [KEY],
    "keys list": [""],
    "keys remove": [KEY],
    "keys rotate": ["", "--resume", "--force", "--show", "--resume --to=0123abcd"],
    "keys status": [""],
    "keys use": [KEY],
    "kv": [""],
    "kv delete": ["key"],
    "kv get": ["key", "--default=a"],
    "kv list": ["", "--prefix=a"],
    "kv put": ["key value", "--wait", "--wait --timeout=1s"],
    "kv remove": ["key", "--wait", "--wait --timeout=1s"],
    "leader": ["", "--am-i", "--wait", "--wait --timeout=1s", "--am-i --unfenced"],
    "leader check-token": ["1"],
    "leader reset": ["", "--force"],
    "leader resign": ["", "--hold-off=1s", "--forward"],
    "leader transfer": ["name", "--forward"],
    "leave": ["", "--for-good"],
    "lock": ["name -- true", "--limit=2", "--ttl=10s", "--wait=1s", "--no-wait", "--grace=1s", "--lost-status=9",
             "--keep", *CHILD_FLAGS],
    "locks": ["name"],
    "members": ["", "--status=alive|suspect|leaving|left|failed", "--name=a", "--tag=a=b --tag=c=d", "--detailed",
                "--exclude-drained", "--watch", "--at=1|10m|2026-01-31T03:12:07Z", "--member=a"],
    "monitor": ["", "--log-level=trace|debug|info|warn|err|error"],
    "once": ["name --every=1h -- true", "--wait=1s", "--time-zone=UTC", "--offset=1m"],
    "pick": ["name", "--by=round-robin|random|nearest", "--key=a", "-n=2", "--tag=a=b --tag=c=d",
             *INSTANCE_FILTERS],
    "query": ["name payload", "--filter-node=a --filter-node=b", "--filter-tag=a=b --filter-tag=c=d", "--timeout=1s",
              "--no-ack", "--relay-factor=1", "--tag=a=b --tag=c=d", "--member=a --member=b", "--require-all"],
    "reachability": [""],
    "release": ["name"],
    "reload": [""],
    "render": ["template", "--status=alive", "--name=a", "--tag=a=b --tag=c=d", "--exclude-drained", "--healthy",
               "--escape=percent|json|item|line|none", "--write=list", "--write=list --in-place",
               "--write=list --watch", "--member=a", "--exclude-self"],
    "revoke": ["name", "--member=a", "--token=1", "--no-wait"],
    "ring diff": ["--without=a", "! --without=a", "! --with=a:1", "! --at=1", "--ring=a"],
    "ring export": ["", "--ring=a"],
    "ring owners": ["key1 key2", "-n=2", "--distinct-zones", "--ring=a", "--addresses"],
    "ring show": ["", "--at=1", "--ring=a"],
    "ring status": ["", "--timeout=1s", "--ring=a"],
    "rtt": ["a b"],
    "run": ["--as-leader -- true", "! true --as-leader", "--no-wait", "--wait=1s", "--once=key",
            "--once=key --lasts=1h", "--grace=10ms", "--hold-off=1s", "--lost-status=9", "--name=a", "--unfenced",
            *CHILD_FLAGS],
    "service drain": ["name.id"],
    "service drain off": ["name.id", "--member=a"],
    "service drain on": ["name.id", "--for=1m", "--member=a"],
    "service fail": ["name.id", "--note=a", "--check=a"],
    "service pass": ["name.id", "--note=a", "--check=a"],
    "service run": ["name.id -- true", "--port=80", "--port=80 --weight=2", "--linger=1s", "--port=80 --tag=a",
                    "--port=80 --meta=a=b", "--ready-path=/", "--ready-command=true", "--port=80 --instance-tag=a",
                    *CHILD_FLAGS],
    "service tags": ["name.id", "--add=a --add=b", "--remove=a --remove=b", "--reset", "--reset --member=a"],
    "service undrain": ["name.id", "--member=a"],
    "services": ["name", "--healthy", "--tag=a=b --tag=c=d", "--local",
                 "--format=text|json|nginx|nginx-servers|haproxy",
                 "--write=list", "--write=list --in-place", "--watch", "--member=a", *INSTANCE_FILTERS],
    "tags": [""],
    "tags delete": ["a b"],
    "tags list": [""],
    "tags remove": ["a b"],
    "tags set": ["a=b c=d"],
    "top": ["", "--once"],
    "trace": ["", "--timeout=1s"],
    "unlock": ["name", "--member=a", "--wait=1s"],
    "version": [""],
    "voters": [""],
    "voters add": ["name", "--forward"],
    "voters enable-annex": ["", "--forward"],
    "voters lease": ["5s", "--forward"],
    "voters list": [""],
    "voters recover": ["a b", "--accept-annex-loss"],
    "voters remove": ["name", "--forward"],
    "voters replace": ["old new", "--forward"],
    "voters target": ["3", "--forward"],
    "wait": ["--timeout=1s --members=1", "! --leader --timeout=500ms|3s|2m|1h|1d", "! --timeout=1s --members=1",
             "--leader", "--voters=1", "--member=a=alive|a=suspect|a=leaving|a=left|a=failed|a=none|a", "--ring-agreed",
             "--ring-agreed --ring=a", "--service=name.id", "--service=name --count=2", "--service=name --on=a",
             "--service=name --instance-tag=a"],
    "watch": ["-- true", "--on=all", "--from=0", "--cursor=cursor", "--name=a", "--timeout=1s", "--retries=1",
              "--on-failure=stop|skip", "--shutdown-grace=1s"],
}
MUSTERD = {
    "": ["", "--config=empty.toml", "--node=a", "--bind={ip}:7946", "--advertise={ip}:7946", "--join={ip} --join={ip}",
         "--tag=a=b --tag=c=d", "--api=other.sock", "--rpc-addr={ip}:7373", "--http-addr={ip}:7374", "--data-dir=data",
         "--ephemeral", "--profile=lan|wan|local|fast", "--label=a", "--keyring=keyring", "--data-dir=data --voter",
         "--data-dir=data --voter --expect=3", "--event-handler=true --event-handler=user=true",
         "--log-level=trace|debug|info|warn|error", "--log-format=text|json", "--validate", "--version", "--help",
         "-h", "--interface=lo", "--dns-addr={ip}:8600", "--discover=a", "--http-socket=http.sock",
         "--consul-addr={ip}:8500"],
    "import-consul": ["consul.json"],
    "import-serf": ["serf.json serf.json"],
    "rehearse": ["--scenario=lossy", "! --scenario=lossy", "--nodes=3", "--seed=2", "--format=text|json"],
}
# The flags of `serf agent` that `musterd import-serf --` translates.
SERF_FLAGS = """-advertise=10.0.0.1 -bind=10.0.0.1 -broadcast-timeout=1s -config-file=serf.json -disable-compression
    -event-handler=true -iface=lo -join=10.0.0.1 -keyring-file=keyring -log-level=info -node=a -profile=lan -protocol=5
    -rejoin -retry-interval=5s -retry-join=10.0.0.1 -role=a -rpc-addr=127.0.0.1:7373 -snapshot=snapshot -tag=a=b"""


class Prober:
    def __init__(self, run: Run) -> None:
        self.run, self.ip = run, run.cluster().address()
        self.path = os.path.join(run.directory, "probe.sock")
        self.listeners = [run.closing(socket.create_server(self.path, family=socket.AF_UNIX)),
                          run.closing(socket.create_server((self.ip, 7373)))]
        self.prefixes = {"muster": [f"--api={self.path}"],
                         "musterd": ["--validate", f"--api={self.path}", f"--bind={self.ip}"]}

    def outcome(self, program: str, *words: str, variables: dict[str, str] | None = None) -> int | str:
        """Returns the exit code, or "connects" if the program connects to one of the listening sockets first."""
        child = Background(self.run, BINARIES[program], *words, variables=variables)
        with os.fdopen(os.pidfd_open(child.process.pid)) as exited:
            check(select.select([exited, *self.listeners], [], [], DEADLINE)[0], f"{program} {words} hangs")
        child.close()
        connected = False
        while pending := select.select(self.listeners, [], [], 0)[0]:
            pending[0].accept()[0].close()
            connected = True
        return "connects" if connected else child.process.returncode

    def accepts(self, program: str, words: list[str]) -> bool:
        words = [word.format(ip=self.ip) for word in words]
        return self.outcome(program, *self.prefixes[program], *words) in ("connects", 0, 1)


def probe_command(surface: Surface, prober: Prober, program: str, command: str, table: list[str]) -> None:
    arguments, *probes = table
    name = f"{program} {command}".strip()
    if command and prober.accepts(program, [*command.split(), *arguments.split()]):
        surface.add(name, "command")
    for probe in probes:
        *required, last = probe.lstrip("!").split()
        before, dashes, after = ("" if probe.startswith("!") else arguments.lstrip("!")).partition("-- ")
        head, tail = [*command.split(), *before.split(), *required], (dashes + after).split()
        flag, _, samples = last.partition("=")
        values = samples.split("|") if samples else []
        accepted = [value for value in values if prober.accepts(program, [*head, flag, value, *tail])]
        if prober.accepts(program, [*head, flag, *tail]):
            surface.add(f"{name} {flag}", "flag without a value")
        elif accepted:
            surface.add(f"{name} {flag}", "flag with a value")
        for value in accepted if len(values) > 1 else []:
            surface.add(f"{name} {flag} {value}", "accepted value")


def collect(run: Run, surface: Surface) -> None:
    prober = Prober(run)
    for name, text in {"empty.toml": "", "serf.json": "{}", "keyring": f'["{KEY}"]', "template": "text",
                       "consul.json": '{"service": {"name": "a", "port": 80}}'}.items():
        write_file(run, name, text)
    for program, commands in (("muster", MUSTER), ("musterd", MUSTERD)):
        for command, table in commands.items():
            probe_command(surface, prober, program, command, table)
        # Without these two, a program that ignores unknown words would pass every probe.
        prefix = [*prober.prefixes[program], *(["members"] if program == "muster" else [])]
        surface.add(f"{program} with an unknown flag", f"exit {prober.outcome(program, *prefix, '--unknown')}")
        surface.add(f"{program} with an unknown command",
                    f"exit {prober.outcome(program, *prober.prefixes[program], 'unknown')}")
    for flag in SERF_FLAGS.split():
        surface.add(f"musterd import-serf -- {flag}", f"exit {prober.outcome('musterd', 'import-serf', '--', flag)}")
    surface.add("muster --api", prober.outcome("muster", "members", "--api", prober.path))
    surface.add("muster --rpc-addr", prober.outcome("muster", "members", "--rpc-addr", f"{prober.ip}:7373"))
    surface.add("muster $MUSTER_API", prober.outcome("muster", "members", variables={"MUSTER_API": prober.path}))
