"""Blocking queries and errors, without any of Consul's clients."""
import select
import signal

from consul_support import Pending, add_agent, form, output_of, read, register, wait_for_passing
from harness.cases import case
from harness.services import provide
from harness.waiting import check, check_equal

WEB = provide("web", 80, check="none")


def check_blocked(queries, seconds):
    check_equal(len(select.select(queries, [], [], seconds)[0]), 0, "the queries that returned early")


def block(run, agent, path) -> Pending:
    return run.closing(Pending(agent.ip, f"{path}?index={read(agent.ip, path).index}"))


@case(budget=120, needs="muster")
def a_blocking_query_outlasts_the_idle_limit_and_changes_of_other_services(run):
    reader, host = form(run, "", WEB)
    wait_for_passing(reader.ip, "web", [host])
    web, new, *others = (block(run, reader, path) for path in
                         ("health/service/web", "health/service/new", "catalog/service/unknown", "kv/fabio/config"))
    register(host.ip, Name="new", Port=81, Tags=["a"])
    check_equal(new.answer().json[0]["Service"]["Tags"], ["a"], "the tags in the first answer")
    check_blocked([web, *others], 65)
    output_of(host.cli("drain", "on"))
    checks = {each["CheckID"]: each["Status"] for each in web.answer().json[0]["Checks"]}
    check_equal(checks, {"serfHealth": "passing", "_node_maintenance": "critical", "service:web": "critical"},
                "the checks of a drained host")


@case(needs="muster")
def many_blocked_queries_with_near_all_get_a_large_answer(run):
    agent, = form(run, "")
    register(agent.ip, Name="web", Port=1)
    wait_for_passing(agent.ip, "web", [agent])
    path = "health/service/web?near=_agent&index="
    index = read(agent.ip, path).index
    queries = [run.closing(Pending(agent.ip, f"{path}{index}")) for _ in range(400)]
    check_blocked(queries, 0.5)
    # JSON needs six bytes for each of these, so that separate answers would exceed the limit on unsent bytes.
    register(agent.ip, Name="web", Port=1, Tags=["\x01" * 2000] * 10)
    check_equal({query.answer().status for query in queries}, {200}, "the statuses")


@case(needs="muster")
def indexes_rise_across_a_restart_and_a_foreign_index_does_not_block(run):
    reader, host = form(run, "", WEB)
    wait_for_passing(reader.ip, "web", [host])
    path = "health/service/web"
    index = read(reader.ip, path).index
    check_equal(read(reader.ip, f"{path}?index={index}&wait=100ms").index, index, "the index after a timeout")
    check_equal(read(reader.ip, f"{path}?index={2**64 - 1}").index, index, "the index after a higher one")
    for port, number in enumerate((signal.SIGKILL, signal.SIGUSR1, signal.SIGTERM), 81):
        reader.terminate(number)
        output_of(host.cli("tags", "set", f"svc.web.b={port}/up"))
        reader.start(host)
        while (answer := read(reader.ip, f"{path}?index={index}")).status == 503:
            pass
        check_equal([each["Service"]["Port"] for each in answer.json], [80, port], "the ports in the first answer")
        check(answer.index > index, f"the index went from {index} to {answer.index}")
        index = answer.index


@case(needs="muster")
def an_agent_that_has_not_joined_returns_503_instead_of_an_empty_list(run):
    cluster = run.cluster()
    agent = add_agent(cluster, 'datacenter = "east"').start(cluster.address())
    answer = read(agent.ip, "catalog/services")
    check_equal((answer.status, "not joined" in answer.text), (503, True), answer.text)
    check_equal(read(agent.ip, "agent/self").json["Config"]["Datacenter"], "east", "the datacenter")
    check_equal(read(agent.ip, "agent/services").json, {}, "the local services")


@case(needs="muster")
def errors_name_the_unsupported_feature(run):
    agent, = form(run, 'http_names = ["consul"]\n' + WEB)
    for request, feature in {"PUT kv/a": "key/value", "DELETE kv/a": "key/value", "PUT session/create": "sessions",
                             "PUT txn": "transactions", "GET acl/tokens": "ACLs", "POST query": "prepared queries",
                             "GET agent/connect/ca/roots": "Connect", "PUT catalog/register": "catalog registration",
                             "GET catalog/nodes?dc=west": "other datacenters", "GET catalog/nodes?ns=a": "namespaces",
                             "GET agent/services?filter=Port==1": "filter",
                             "GET agent/service/web": "the path"}.items():
        method, path = request.split()
        answer = read(agent.ip, path, method=method)
        check_equal((answer.status, feature in answer.text), (400, True), f"{request}: {answer.text}")
    for host, status in (("consul:8500", 200), ("other.example", 403)):
        check_equal(read(agent.ip, "catalog/nodes", headers={"Host": host}).status, status, f"the status for {host}")
