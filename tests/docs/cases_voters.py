"""The steps in muster.toml(5) that make a voter an ordinary member, and the state in which they leave the cluster."""
import json
import pathlib

import documents
from harness.agents import ROOT
from harness.waiting import check, check_equal
from recipes import paste, scene

VOTER_FILE = "/etc/muster/conf.d/voter.toml"


def stop_voting(hosts):
    """Pastes the page's block on n3. Returns the exit code and the output."""
    page = "docs/muster.toml.5"
    steps, _ = documents.manual(page, pathlib.Path(ROOT, page).read_text())
    return paste(hosts, "n3", next(step.text for step in steps if "voters remove" in step.text))


def lead(hosts, name):
    hosts.perform(f"lead {name}")
    hosts.until("n3", f"muster leader --json | jq -e '.leader == \"{name}\"'")


def voters_and_spares(hosts):
    listed = json.loads(hosts.must("n1", "muster voters --json"))
    return [sorted(each["name"] for each in listed[role]) for role in ("voters", "spares")]


def check_n3_still_votes(hosts):
    hosts.must("n3", f"test -e {VOTER_FILE}")
    check_equal(voters_and_spares(hosts), [["n1", "n2", "n3"], []], "the voters and the spares")
    hosts.must("n3", "muster lock demo --wait 30s -- true")


@scene("place 3 invited voters")
def a_former_voter_stays_a_member(hosts):
    lead(hosts, "n3")
    status, output = stop_voting(hosts)
    check(status != 0 and "transfer" in output, f"on the leader, the block exited with {status}: {output}")
    check_n3_still_votes(hosts)

    lead(hosts, "n1")
    status, output = stop_voting(hosts)
    check(status == 0, f"the block exited with {status}: {output}")
    hosts.must("n3", "muster wait --members 3 --leader --timeout 30s; muster lock demo --wait 30s -- true")
    hosts.until("n1", "muster voters --json | jq -e '.spares == []'")
    check_equal(voters_and_spares(hosts), [["n1", "n2"], []], "the voters and the spares")

    hosts.until("n1", "(muster doctor || true) | grep 'fewer voters than configured'")
    for name in ("n1", "n2"):
        hosts.must(name, f"sed -i 's/expect = 3/expect = 2/' {VOTER_FILE}; systemctl restart musterd")
        hosts.must(name, "muster wait --leader --voters 2 --timeout 30s")
    for name in hosts.names:
        hosts.until(name, "! (muster doctor || true) | grep 'fewer voters than configured'")


def check_the_majority_is_kept(hosts, verb, status_of_n2):
    """Without n3, the absent n2 would be needed for a majority."""
    lead(hosts, "n1")
    hosts.perform(f"{verb} n2")
    hosts.must("n3", f"muster wait --member n2={status_of_n2} --timeout 50s")
    status, output = stop_voting(hosts)
    check(status != 0 and "n2 is not reachable" in output, f"the block exited with {status}: {output}")
    check_n3_still_votes(hosts)


@scene("place 3 invited voters")
def a_voter_stays_while_another_has_failed(hosts):
    check_the_majority_is_kept(hosts, "kill", "failed")


@scene("place 3 invited voters")
def a_voter_stays_while_another_has_left(hosts):
    check_the_majority_is_kept(hosts, "stop", "left")
