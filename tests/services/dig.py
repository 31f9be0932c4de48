"""Queries an agent's DNS port with dig."""
import re

from harness.agents import run_in
from harness.waiting import check

DNS_PORT = 8600


def dig(agent, *arguments) -> str:
    done = run_in(agent.namespace, "dig", "-r", f"@{agent.ip}", "-p", str(DNS_PORT), "+time=10", "+tries=1", *arguments)
    check(done.returncode == 0, f"dig {' '.join(arguments)} exited with {done.returncode}: {done.stdout}")
    return done.stdout


def answers(agent, *arguments) -> list:
    return sorted(dig(agent, "+short", *arguments).splitlines())


def status(agent, *arguments) -> str:
    return re.search(r"status: (\w+)", dig(agent, *arguments))[1]
