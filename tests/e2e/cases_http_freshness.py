"""A GET is at least as new as what the agent has announced, and clients share replies between announcements."""
import contextlib
import json
import time

from cases_http import answer, serving
from cases_http_socket import SECOND, acquire, begin, call, end, start_voter, with_socket
from harness.cases import case
from harness.waiting import check, check_equal

ROUNDS = 10


def read(agent, path):
    reply = end(begin(agent, path, method="GET"))
    check_equal(reply.status, 200, f"{path}: {reply.body[:300]}")
    return reply.json


def tag_of(agent, name):
    return next(member["tags"].get("round") for member in read(agent, "/v1/members")["members"]
                if member["name"] == name)


@case(needs="muster", budget=90)
def a_get_includes_the_clients_own_write(run):
    agent = start_voter(run)
    for number in map(str, range(ROUNDS)):
        read(agent, "/v1/members")
        call(agent, "tags", Tags={"round": number})
        check_equal(tag_of(agent, agent.name), number, "the tag after the write")
    for number, name in enumerate(("first", "second"), 1):
        read(agent, "/v1/locks")
        acquire(agent, Name=name, ID=number, Ttl=60 * SECOND)
        check(name in [lock["name"] for lock in read(agent, "/v1/locks")["locks"]], f"the lock {name} is not listed")


@case(needs="muster", budget=90)
def a_get_after_an_event_includes_its_change(run):
    cluster = run.cluster()
    agent = with_socket(cluster.add("muster", data=True)).start()
    peer = with_socket(cluster.add("muster")).start(agent)
    cluster.converge()
    with contextlib.closing(begin(agent, "/v1/watch?on=member-update", method="GET")) as connection:
        events = (json.loads(line[len("data:"):]) for line in connection.getresponse() if line.startswith(b"data:"))
        for number in map(str, range(ROUNDS)):
            read(agent, "/v1/members")
            call(peer, "tags", Tags={"round": number})
            next(event for event in events if event.get("tags", {}).get("round") == number)
            check_equal(tag_of(agent, peer.name), number, "the tag after its event")


@case(needs="muster", budget=90)
def gets_share_a_reply_while_the_agent_announces_nothing(run):
    """Otherwise any client of http_addr could make the agent query the whole cluster without end."""
    cluster = run.cluster()
    agent = serving(cluster).start()
    serving(cluster).start(agent)
    cluster.converge()
    answer(agent, "/v1/ring/status")

    def requests_for(path, count):
        before, began = int(agent.json("info")["api"]["requests"]), time.monotonic()
        for _ in range(count):
            answer(agent, path)
        return int(agent.json("info")["api"]["requests"]) - before, time.monotonic() - began

    requests, seconds = requests_for("/v1/ring/status", 200)
    # The status expires every 5 s, and the local ring every 0.1 s.
    # The rest is for `muster info`, and for late announcements of the join.
    check(requests <= seconds / 5 + seconds / 0.1 + 20, f"200 GETs made {requests} requests in {seconds:.1f} s")
