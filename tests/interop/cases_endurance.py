"""Nobody fails who did not: after a quiet time, and after a seeded hail of kills, leaves, restarts and joins."""
import os
import random
import time
from datetime import datetime

from harness.capture import Capture
from harness.cases import case, have_root
from harness.complaints import failures_reported
from harness.waiting import Expired, check_equal, holds_for

MIXED = ["serf", "muster", "serf", "muster", "serf", "muster"]
# A failure is noticed within this time, or never: probing, suspicion at its longest, and dissemination.
NOTICED_WITHIN = 40
# Seconds; CHURN_SECONDS=1800 for half an hour.
CHURN = int(os.environ.get("CHURN_SECONDS") or 60)
LONG_CHURN = int(os.environ.get("CHURN_SECONDS") or 300)


@case(budget=200, long_budget=720)
def in_a_quiet_time_nobody_fails_and_no_serf_complains(run):
    cluster = run.cluster()
    cluster.form(*MIXED, profile="lan")
    capture = run.closing(Capture(f"{run.block}.{run.number}")) if have_root() else None
    expected = cluster.expected()
    streams = [agent.events("member-failed,member-leave,member-join,member-update") for agent in cluster.agents]
    holds_for(lambda: all(agent.table() == expected for agent in cluster.agents), 600 if run.long else 120,
              lambda: "a table changed in a quiet time:\n" + cluster.differences(expected, cluster.agents), every=1)
    for agent, stream in zip(cluster.agents, streams):
        told = [(r["Event"], [m["Name"] for m in r["Members"]]) for _, r in stream.records]
        # A stream that was opened within the three seconds for which serf collects events may still tell of joins.
        check_equal([t for t in told if t[0] != "member-join"], [], f"events on {agent} in a quiet time")
        if agent.kind == "serf":
            check_equal(failures_reported(agent.log()), [], f"failures in the log of {agent}")
    if capture:
        check_equal(capture.strange(cluster.agents), [], "datagrams that do not follow the protocol")


class Churn:
    """A hail of changes, and the times at which each agent was ended: a failure reported otherwise is a false one."""

    def __init__(self, cluster, chance):
        self.cluster, self.chance, self.said = cluster, chance, []
        self.turns = 0
        self.ended_at = {agent.name: [] for agent in cluster.agents}
        self.killed_at = {agent.name: [] for agent in cluster.agents}
        # Two are never touched (in a mixed cluster one of each kind), so that the cluster always has somebody to come back to.
        self.steady = [cluster.agents[0], cluster.agents[-1]]
        self.others = [agent for agent in cluster.agents if agent not in self.steady]

    def note(self, action, agent):
        self.said.append(f"{datetime.now():%H:%M:%S} {action} {agent}")

    def step(self):
        agent = self.chance.choice(self.others)
        if not agent.running:
            self.note("start", agent)
            agent.start(self.chance.choice(self.steady))
            return
        action = self.chance.choice(["kill", "kill", "leave", "join", "force-leave", "tags", "event", "query"])
        down = [a for a in self.others if not a.running]
        if action == "tags":
            self.turns += 1
            self.note("tags", agent)
            agent.tags = {"turn": str(self.turns)}
            agent.rpc.tags(agent.tags, None)
        elif action == "event":
            self.note("event", agent)
            agent.rpc.ask("event", {"Name": "churn", "Payload": b"x" * self.chance.randrange(400), "Coalesce": False})
        elif action == "query":
            self.note("query", agent)
            agent.rpc.ask("query", {"FilterNodes": None, "FilterTags": None, "Name": "churn", "Payload": b"",
                                    "RelayFactor": self.chance.randrange(3), "RequestAck": True, "Timeout": 10**9})
            agent.close_rpc()       # its answers come there, and nobody waits for them
        elif action == "join" or (action == "force-leave" and not down):
            asked = self.chance.choice([a for a in self.cluster.running if a is not agent])
            self.note(f"join, asked of {asked},", agent)
            asked.rpc.join(agent.ip)
        elif action == "force-leave":
            victim = self.chance.choice(down)
            self.note(f"force-leave, asked of {agent},", victim)
            agent.rpc.force_leave(victim.name)
        elif len(down) < len(self.others) - 1:
            if action == "kill" and not self.may_fail(agent):
                action = "leave"
            self.note(action, agent)
            self.ended_at[agent.name].append(time.time())
            if action == "kill":
                self.killed_at[agent.name].append(time.time())
                agent.kill()
            else:
                agent.leave()

    def may_fail(self, agent):
        """A musterd holds out whoever returns from a fourth failure within ten minutes (docs/internals/detection.md, "Held out"):
        then not all agree for as long."""
        return len([at for at in self.killed_at[agent.name] if time.time() - at < 600]) < 3

    def false_failures(self, streams):
        """(who said it, when, about whom) for every failure of an agent that had not been ended shortly before."""
        said = []
        today = datetime.now().replace(microsecond=0)
        for agent in self.cluster.of("serf"):
            for clock, name in failures_reported(agent.log()):
                at = datetime.combine(today.date(), datetime.strptime(clock, "%H:%M:%S").time())
                said.append((agent.name, at.timestamp() - (86400 if at > today else 0), name))
        offset = time.time() - time.monotonic()
        for agent, stream in streams:
            said += [(agent.name, at + offset, m["Name"]) for at, r in stream.records
                     if r["Event"] == "member-failed" for m in r["Members"]]
        return [(who, f"{datetime.fromtimestamp(at):%H:%M:%S}", name) for who, at, name in said
                if not any(-2 <= at - ended <= NOTICED_WITHIN for ended in self.ended_at[name])]


def settle(cluster, churn):
    """All agree in the end, if need be after each has said once more that it is here.

    A leave that a push/pull passes on has a time one too high (docs/protocol/serf.md section 6), so that it ties with
    the join after it: among serfs such a member is leaving for ever, until it joins again. A musterd gives it a minute.
    """
    for deadline in (25, 40, 70):
        try:
            return cluster.converge(deadline)
        except Expired:
            if deadline == 70:
                raise
        for agent in churn.others:
            agent.rpc.join(churn.steady[0].ip)


def churn_for_a_while(run, kinds):
    cluster = run.cluster()
    cluster.form(*kinds)
    chance = random.Random(run.seed)
    churn = Churn(cluster, chance)
    streams = [(agent, agent.events("member-failed")) for agent in churn.steady if agent.kind == "muster"]
    until = time.monotonic() + (LONG_CHURN if run.long else CHURN)
    try:
        while time.monotonic() < until:
            churn.step()
            time.sleep(chance.uniform(0.2, 2))      # the rhythm of the hail, not a wait for anything
        for agent in churn.others:
            if not agent.running:
                churn.note("start", agent)
                agent.start(churn.steady[0])
        settle(cluster, churn)
        check_equal(churn.false_failures(streams), [], "members reported as failed that had not been ended")
    except BaseException:
        print("    what was done:\n        " + "\n        ".join(churn.said))
        raise


@case(budget=CHURN + 170, long_budget=LONG_CHURN + 300)
def after_churn_all_agree_nobody_failed_falsely_and_no_serf_complains(run):
    churn_for_a_while(run, MIXED)


@case(budget=CHURN + 170, long_budget=LONG_CHURN + 300, needs="muster")
def after_churn_among_musterds_all_agree_and_nobody_failed_falsely(run):
    churn_for_a_while(run, ["muster"] * 6)
