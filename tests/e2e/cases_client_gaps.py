"""Every command of the API is either sent by a client library, or listed in client_gaps.txt."""
import re
from pathlib import Path

from cases_http_socket import begin, end, with_socket
from harness.agents import ROOT
from harness.cases import Run, case
from harness.waiting import check, check_equal

GAPS = Path(ROOT, "tests/e2e/client_gaps.txt")
CLIENT = Path(ROOT, "agent/client")
# The C++ library sends these through agent/frontends/api/client, so its own sources do not name them.
INDIRECT = {"handshake", "lock-hold", "lock-release", "watch"}


def descriptors() -> list[tuple[str, str, str]]:
    """Returns the C++ identifier, the name and the traits of each command."""
    headers = "".join(path.read_text() for path in Path(ROOT, "agent/frontends/api/protocol").glob("*.h"))
    return re.findall(r'Command<[^;{]*>\s+(\w+)\{\s*"([a-z-]+)",([^}]*)\}', headers)


def agent_commands(run: Run) -> set[str]:
    agent = with_socket(run.cluster().add("muster")).start()
    described = {path.rpartition("/")[2] for path in end(begin(agent, "/v1/commands", method="GET")).json["paths"]}
    # The description omits the commands that HTTP cannot serve.
    return described | {name for _, name, traits in descriptors() if "PerConnection" in traits}


def sent_by_cpp() -> set[str]:
    used = set(re.findall(r"commands::(\w+)", "".join(path.read_text() for path in CLIENT.glob("*.cpp"))))
    return INDIRECT | {name for identifier, name, _ in descriptors() if identifier in used}


def sent_by_python() -> set[str]:
    sender = r'(?:(?:ask|call|request|_find_instances|_send_once)\(|"Command": )'
    return set(re.findall(sender + r'"([a-z-]+)"', (CLIENT / "muster.py").read_text()))


def listed_gaps() -> dict[str, set[str]]:
    gaps: dict[str, set[str]] = {"cpp": set(), "python": set()}
    for line in GAPS.read_text().splitlines():
        libraries, _, commands = line.partition("#")[0].partition(":")
        for library in libraries.split():
            gaps[library].update(commands.split())
    return gaps


@case(budget=30)
def every_command_that_a_client_library_lacks_is_listed(run: Run) -> None:
    commands, gaps = agent_commands(run), listed_gaps()
    for library, sent in (("cpp", sent_by_cpp()), ("python", sent_by_python())):
        check_equal(sorted(sent - commands), [], f"commands that the {library} library sends but the agent lacks")
        lacking = commands - sent
        check(lacking <= gaps[library], f"the {library} library lacks {sorted(lacking - gaps[library])}: "
                                        f"implement them, or list them in {GAPS}")
        check(gaps[library] <= lacking, f"the {library} library has {sorted(gaps[library] - lacking)}, or the agent "
                                        f"lacks them: remove them from {GAPS}")
