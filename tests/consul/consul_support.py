"""Agents that serve Consul's API, requests to them, and the paths of the real clients."""
import dataclasses
import email.message
import http.client
import json
import os

from harness.cases import Skipped
from harness.waiting import check, wait_until

TOKEN = "a-token-for-the-tests-only"


def program(name) -> str:
    if not os.environ.get("CONSUL_PROGRAMS"):
        raise Skipped(f"installing {name} from conda-forge needs micromamba")
    return os.path.join(os.environ["CONSUL_PROGRAMS"], name)


@dataclasses.dataclass
class Answer:
    status: int
    headers: email.message.Message
    text: str

    @property
    def index(self) -> int:
        return int(self.headers["X-Consul-Index"])

    @property
    def json(self):
        check(self.status == 200, f"status {self.status}: {self.text}")
        return json.loads(self.text)


class Pending:
    """A request that has been sent."""

    def __init__(self, ip, path, method="GET", body=None, headers=None):
        self.connection = http.client.HTTPConnection(ip, 8500, timeout=90)
        self.connection.request(method, f"/v1/{path}", body, headers or {})

    def fileno(self) -> int:
        return self.connection.sock.fileno()

    def answer(self) -> Answer:
        try:
            response = self.connection.getresponse()
            return Answer(response.status, response.headers, response.read().decode())
        finally:
            self.close()

    def close(self):
        self.connection.close()


def read(ip, path, **options) -> Answer:
    return Pending(ip, path, **options).answer()


def write(ip, path, body=None) -> Answer:
    return Pending(ip, path, "PUT", body and json.dumps(body), {"X-Consul-Token": TOKEN}).answer()


def register(ip, **definition):
    answer = write(ip, "agent/service/register", definition)
    check(answer.status == 200, f"the registration failed: {answer.text}")


def passing(ip, service):
    """Returns the nodes of the passing instances, or None if the agent is not ready."""
    try:
        answer = read(ip, f"health/service/{service}?passing")
    except OSError:
        return None
    return sorted(entry["Node"]["Node"] for entry in answer.json) if answer.status == 200 else None


def wait_for_passing(ip, service, agents):
    names = sorted(agent.name for agent in agents)
    wait_until(lambda: passing(ip, service) == names, 60, lambda: f"{service} on {names}, but {passing(ip, service)}")


def add_agent(cluster, config="", **options):
    agent = cluster.add("muster", config=f'consul_token = "{TOKEN}"\n{config}', data=True, profile="lan", **options)
    os.chmod(agent.config, 0o600)
    agent.extra.append(f"--consul-addr={agent.ip}")
    return agent


def form(run, *configs) -> list:
    """Starts one agent for each configuration, with default timing, and waits until all answer."""
    cluster = run.cluster()
    agents = [add_agent(cluster, config) for config in configs]
    for agent in agents:
        agent.start(*([] if agent is agents[0] else agents[:1]))
    for agent in agents:
        wait_for_passing(agent.ip, "unknown", [])
    return agents


def output_of(done) -> str:
    check(done.returncode == 0, f"{done.args} exited with {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout
