"""Invitations, eviction, key rotation with an admin key, and backups."""
import concurrent.futures
from pathlib import Path
from typing import Any

from harness.agents import BINARIES, ENVIRONMENT, MusterAgent, run_in
from harness.cases import Run
from harness.enrolment import Admin, data_of, identity_of

from .items import Surface
from .programs import COMMAND_LIMIT, json_lines, write_file
from .single_voter import SingleVoter

INIT = "init --node={name} --admin-key={key} --identity={identity} --data-dir={data}"


def add_command(surface: Surface, agent: MusterAgent, line: str, when: str = "", stdin: str = "") -> list[Any]:
    """Adds a command's exit code and output. The placeholders in `line` stand for the agent's name and files."""
    words = line.format(name=agent.name, key=admin_key(agent), identity=identity_of(agent), data=data_of(agent)).split()
    done = agent.cli("--format=json", *words, input=stdin, timeout=COMMAND_LIMIT)
    surface.add(f"exit code of {line}{when and f' ({when})'}", done.returncode)
    records = json_lines(done.stdout)
    for record in records:
        surface.add_value(f"{line.partition(' --')[0]}: ", record)
    return records


def admin_key(agent: MusterAgent) -> Path:
    return Path(agent.directory, "admin-key")


def initialise(surface: Surface, agent: MusterAgent) -> None:
    add_command(surface, agent, INIT)
    add_command(surface, agent, INIT, "repeated")
    add_command(surface, agent, f"{INIT} --force")
    Admin.use_identity(agent)


def collect_identity_option(voter: SingleVoter, agent: MusterAgent) -> None:
    for kind, path in (("a valid", str(identity_of(agent))), ("a damaged", write_file(voter.run, "damaged", "text"))):
        config = write_file(voter.run, "identity.toml", f'identity = "{path}"\n')
        for name, flags, variables in (("key identity", [f"--config={config}"], {}),
                                       ("variable MUSTER_IDENTITY", [], {"MUSTER_IDENTITY": path})):
            done = run_in(None, *agent.command([]), "--validate", *flags, env=ENVIRONMENT | variables)
            voter.surface.add(f"{name} with {kind} file", f"exit {done.returncode}")


def collect_used_directory(voter: SingleVoter, identity: str) -> None:
    """Enrols a stopped host whose data directory an agent has used."""
    used = voter.cluster.add("muster", "used", data=True).start()
    used.terminate()
    done = used.cli("enrol", f"--identity={identity_of(used)}", f"--data-dir={data_of(used)}", input=identity,
                    timeout=COMMAND_LIMIT)
    voter.surface.add("exit code of enrol --data-dir with a used directory", done.returncode)
    voter.surface.add("enrol --data-dir names a used directory on standard error", str(data_of(used)) in done.stderr)


def collect_enrolment(voter: SingleVoter) -> None:
    surface, other = voter.surface, voter.cluster.add("muster", "b", data=True, profile="lan")
    add_command(surface, voter.a, "invite b --admin-key=-", stdin=admin_key(voter.a).read_text())
    identity = add_command(surface, voter.a, "invite b --admin-key={key}")[0]["identity"]
    add_command(surface, other, "enrol --identity={identity}", "damaged identity", identity[:-9])
    add_command(surface, other, "enrol --identity={identity}", stdin=identity)
    add_command(surface, other, "enroll --identity={identity} --force", stdin=identity)
    collect_used_directory(voter, identity)
    collect_identity_option(voter, other)
    Admin.use_identity(other)
    other.start().json("wait", "--members=2", "--timeout=15s")
    voter.wait(lambda: {host["state"] for host in voter.a.json("hosts")["hosts"]} == {"current"}, "current hosts")


def collect_list(voter: SingleVoter) -> None:
    voter.cli.run("hosts")
    voter.cli.run("keys status", until=0)
    voter.site.get("/v1/hosts")
    for api in voter.apis:
        api.call("hosts", {"Refresh": True, "Wait": True})
    voter.apis[-1].add_request_fields("hosts-publish", {"List": "", "Base": ""})


def collect_backup(voter: SingleVoter) -> None:
    archive = Path(voter.run.directory, "backup")
    voter.cli.run("backup {file}", file=archive)
    for api in voter.apis:
        api.call("backup", {"Offset": 0})
    unused = Path(voter.run.directory, "restored")
    for when, file, directory in (("a damaged file", write_file(voter.run, "damaged", "text"), unused),
                                  ("a directory in use", archive, data_of(voter.a)), ("a backup", archive, unused)):
        done = run_in(None, BINARIES["musterd"], "restore", str(file), f"--data-dir={directory}")
        voter.surface.add(f"musterd restore with {when}", f"exit {done.returncode}")


def collect(run: Run, surface: Surface) -> None:
    # A key change takes 7 s, so the rotation runs in a second cluster at the same time.
    alone = run.cluster().add("muster", "a", data=True)
    initialise(surface, alone)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        rotation = pool.submit(add_command, surface, alone.start(), "keys rotate --yes --admin-key={key}")
        voter = SingleVoter(run, surface, ("member-join",), prepare=lambda agent: initialise(surface, agent))
        collect_enrolment(voter)
        collect_list(voter)
        collect_backup(voter)
        add_command(surface, voter.a, "evict a --admin-key={key}", "this host")
        add_command(surface, voter.a, "evict b --yes --admin-key={key}")
        rotation.result()
