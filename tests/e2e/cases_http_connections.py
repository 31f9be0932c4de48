"""Clients of `http_addr` that close their connection early, or send large headers."""
import json
import socket

from cases_http import HTTP_PORT, answer, get, serving
from harness.cases import case
from harness.waiting import check, check_equal, wait_until


def send(agent, target) -> socket.socket:
    client = socket.create_connection((agent.ip, HTTP_PORT), 20)
    client.sendall(f"GET {target} HTTP/1.0\r\n\r\n".encode())
    return client


def body_of(client):
    with client, client.makefile("rb") as stream:
        return json.loads(stream.read().partition(b"\r\n\r\n")[2])


@case(needs="muster")
def abandoned_long_polls_make_room_for_other_clients(run):
    agent = serving(run.cluster()).start()
    index = answer(agent, "/v1/members").json["index"]
    poll = f"/v1/members?index={index}&wait=5m"
    patient = send(agent, poll)
    for _ in range(2100):  # more than the limit on connections
        send(agent, poll).close()
    answer(agent, "/healthz/live")
    agent.cli("tags", "set", "a=b")
    check(body_of(patient)["index"] > index, "the poll that was not abandoned returns the change")


@case(needs="muster")
def a_client_that_has_finished_sending_gets_its_whole_response(run):
    agent = serving(run.cluster()).start()
    value = "\x01" * 60000  # JSON needs six bytes for each
    agent.cli("data", "set", "big", value)
    wait_until(lambda: len(answer(agent, "/v1/data").body) > 300000, 20, "the data")
    index = answer(agent, "/v1/members").json["index"]
    data, poll = send(agent, "/v1/data"), send(agent, f"/v1/members?index={index}&wait=600ms")
    for client in (data, poll):
        client.shutdown(socket.SHUT_WR)
    check_equal(body_of(data)["members"][0]["data"], {"big": value}, "the data")
    check_equal(len(body_of(poll)["members"]), 1, "the members")


@case(needs="muster")
def request_headers_may_have_64_kib(run):
    agent = serving(run.cluster()).start()
    answer(agent, "/healthz/live", Cookie="x" * 65000)
    check_equal(get(agent, "/healthz/live", Cookie="x" * 65536).status, 400, "the status beyond the limit")
