"""Consul's discovery API on five musterd agents, beside three Consul servers with two clients."""
import contextlib
import http.client
import json
import os
import re
import resource
import select
import time

from harness import cases
from harness.enrolment import data_of
from harness.waiting import check, check_equal, wait_until

from . import consul
from .experiments import Row, experiment
from .fleet import Fleet
from .services import CLIENTS, seconds_until

TOKEN = "a-token-for-the-benchmark-only"
AGENTS, SERVERS, INSTANCES, WATCHERS = 5, 3, 50, 1000


def send(agent, path, body=None) -> http.client.HTTPConnection:
    connection = http.client.HTTPConnection(agent.ip, 8500, timeout=60)
    connection.request("PUT" if body else "GET", f"/v1/{path}", body and json.dumps(body), {"X-Consul-Token": TOKEN})
    return connection


def receive(connection) -> tuple:
    """Returns the index and the JSON of a response."""
    with contextlib.closing(connection):
        response = connection.getresponse()
        body = response.read()
    if response.status != 200:
        raise OSError(f"status {response.status}: {body}")
    return response.headers["X-Consul-Index"], body and json.loads(body)


def length_of(agent, path) -> int:
    try:
        return len(receive(send(agent, path))[1])
    except OSError:
        return 0


def register(agent, name, number=0) -> http.client.HTTPConnection:
    return send(agent, "agent/service/register",
                {"Name": name, "ID": f"{name}-{number}", "Port": 8000 + number, "Tags": ["traefik.enable=true"],
                 "Check": {"TTL": "1h", "Status": "passing"}})


def keep_in_memory(stack, directory):
    """Agents on one disk wait for each other's syncs, so a tmpfs is closer to separate hosts."""
    os.makedirs(directory, exist_ok=True)
    cases.output_of("mount", "-t", "tmpfs", "-o", "mode=0700", "tmpfs", directory)
    stack.callback(cases.output_of, "umount", "--lazy", directory)


def start_muster(stack, count=AGENTS, config="", voters=0, in_memory=False) -> list:
    fleet = stack.enter_context(Fleet("muster", count, config=f'consul_token = "{TOKEN}"\n{config}', data=True))
    for agent in fleet.agents[:voters]:
        agent.extra += ["--voter", f"--expect={voters}"]
    for agent in fleet.agents:
        os.chmod(agent.config, 0o600)
        agent.extra.append(f"--consul-addr={agent.ip}")
        if in_memory:
            keep_in_memory(stack, data_of(agent))
    fleet.gather()
    return fleet.agents


def start_consul(stack, count=AGENTS, in_memory=False) -> list:
    directory, remove = cases.working_directory()
    stack.callback(remove)
    if in_memory:
        keep_in_memory(stack, directory)
    agents = []
    for number in range(1, count + 1):
        settings = {"retry_join": [each.ip for each in agents[:1]], "retry_interval": "1s",
                    "limits": {"http_max_conns_per_client": 2 * WATCHERS},
                    **({"server": True, "bootstrap_expect": SERVERS} if number <= SERVERS else {})}
        agents.append(consul.ConsulAgent(number, directory, lambda _: settings))
        stack.callback(agents[-1].kill)
        if number >= SERVERS:
            wait_until(lambda: length_of(agents[-1], "catalog/nodes") == number, 120, "Consul's nodes", every=0.25)
    return agents


def registration_ms(writer, reader, name) -> float:
    path = f"health/service/{name}?passing"
    query, writes = send(reader, f"{path}&index={receive(send(reader, path))[0]}"), []

    def returned():
        index, entries = receive(query)
        while not entries:
            index, entries = receive(send(reader, f"{path}&index={index}"))

    seconds = seconds_until(lambda: writes.append(register(writer, name)), returned)
    receive(writes[0])
    return seconds * 1000


def responses_per_second(agent, path, seconds) -> float:
    report = cases.output_of("wrk", "-t1", f"-c{CLIENTS}", f"-d{seconds}s", f"http://{agent.ip}:8500/v1/{path}")
    check("Non-2xx" not in report and "Socket errors" not in report, report)
    return float(re.search(r"Requests/sec: *(\S+)", report)[1])


def early_returns(writer, reader, services) -> int:
    """Returns how many queries on `services` return while another service changes three times."""
    paths = [f"health/service/{name}" for name in services]
    paths = [f"{path}?index={receive(send(reader, path))[0]}" for path in paths]
    with contextlib.ExitStack() as stack:
        poll = select.poll()
        for number in range(WATCHERS):
            query = stack.enter_context(contextlib.closing(send(reader, paths[number % len(paths)])))
            poll.register(query.sock, select.POLLIN)
        for number in range(3):
            time.sleep(1)
            receive(register(writer, "changing", number))
        time.sleep(2)
        check_equal(length_of(reader, "health/service/changing"), 3, "the instances of the changed service")
        return len(poll.poll(0))


def late_probes(agents) -> int:
    """Counts the stalls of the agents' timers, and the probes that got no direct ack in time."""
    sections = [agent.json("info")["probing"] for agent in agents]
    return sum(int(each[key]) for each in sections
               for key in ("stalls", "probes_relayed", "probes_tcp", "probes_failed"))


if consul.PROGRAM:
    @experiment(Row("register", "beside Consul: a registration, until another host's query returns it", "ms", 1),
                Row("reads", "beside Consul: health/service with 50 instances", "responses/s", 3, more=True),
                Row("cached", "beside Consul: the same with ?cached", "responses/s", more=True),
                Row("early", "beside Consul: early returns of 1,000 queries on other services", "queries", most=0),
                Row("late", "late probes during those queries, beside the count before", "probes", most=0,
                    own="late_before"),
                rounds=1, kinds=("muster", "consul"))
    def consul_api(kind, scale):
        _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
        with contextlib.ExitStack() as stack:
            agents = start_muster(stack) if kind == "muster" else start_consul(stack)
            writer, reader = agents[SERVERS:]
            for number in range(INSTANCES):
                receive(register(agents[number % AGENTS], "web", number))
            path = "health/service/web?passing"
            wait_until(lambda: length_of(reader, path) == INSTANCES, 120, "all instances", every=0.25)
            services = [f"new{number}" for number in range(scale(11, 3))]
            figures = {"register": [registration_ms(writer, reader, name) for name in services]}
            probing = agents if kind == "muster" else []
            figures["late_before"] = late_probes(probing)
            figures["early"] = early_returns(writer, reader, ["web", *services])
            figures["late"] = late_probes(probing) - figures["late_before"]
            for figure, query in (("reads", path), ("cached", f"{path}&cached")):
                figures[figure] = [responses_per_second(reader, query, scale(2, 1)) for _ in range(scale(3, 1))]
            return figures
