"""Commands must not count on a voter that has just left, although its promise to the leader still lasts."""
from cases_hosts import new_agents
from harness.cases import case
from harness.enrolment import form_enrolled, succeeds
from harness.waiting import check, check_equal


def leader_first(agents):
    for agent in agents:
        succeeds(agent, "wait", "--leader", "--voters=3", "--timeout=60s")
    name = agents[0].json("leader")["leader"]
    return sorted(agents, key=lambda agent: agent.name != name)


def stop_a_voter(run):
    """Returns the admin, the leader, the voter that has just left, and the third voter."""
    agents = new_agents(run.cluster(), 3, rpc=False, config='election.timing = "steady"\n',
                        extra=["--voter", "--expect=3"])
    admin = form_enrolled(agents)
    leader, stopped, third = leader_first(agents)
    stopped.terminate()
    succeeds(leader, "wait", f"--member={stopped.name}=left", "--timeout=30s")
    return admin, leader, stopped, third


@case(budget=120, needs="muster")
def evict_asks_before_it_removes_a_second_voter_but_not_the_one_that_left(run):
    admin, leader, stopped, third = stop_a_voter(run)
    refused = admin.run(leader, "evict", third.name, code=1).stderr
    check("only 1 of 3 voters will remain" in refused and "nothing was changed" in refused, refused)
    evicted = admin.run(leader, "evict", stopped.name)
    check_equal(evicted.stderr, "", "the warnings")
    check(f"muster voters remove {stopped.name}" in evicted.stdout, evicted.stdout)
    succeeds(leader, "wait", "--leader", "--timeout=30s")


@case(budget=120, needs="muster")
def voters_remove_refuses_a_second_voter_but_not_the_one_that_left(run):
    _, leader, stopped, third = stop_a_voter(run)
    refused = succeeds(leader, "voters", "remove", third.name, code=1).stderr
    check("cannot change the voters safely" in refused, refused)
    succeeds(leader, "voters", "remove", stopped.name)
    check_equal({voter["name"] for voter in leader.json("voters")["voters"]}, {leader.name, third.name}, "the voters")


@case(budget=120, needs="muster")
def voters_remove_counts_on_a_voter_that_runs_again_but_has_not_rejoined(run):
    agents = [agent.start() for agent in new_agents(run.cluster(), 3, rpc=False, extra=["--voter", "--expect=3"])]
    succeeds(agents[0], "join", agents[1].ip, agents[2].ip)
    leader, restarted, third = leader_first(agents)
    restarted.leave()
    restarted.start()
    succeeds(leader, "wait", f"--member={restarted.name}=left", "--timeout=30s")
    succeeds(leader, "voters", "remove", third.name, "--forward")
    check_equal(leader.table()[restarted.name][2], "left", "the status of the restarted voter")


@case(budget=180, needs="muster")
def evict_asks_for_a_stopped_voter_only_if_the_others_could_never_form_a_majority(run):
    admin, leader, stopped, third = stop_a_voter(run)
    third.terminate()
    succeeds(leader, "wait", f"--member={third.name}=left", "--timeout=30s")
    admin.invite(leader, "unused")
    check_equal(admin.run(leader, "evict", stopped.name, code=3).stderr, "", "the warnings while the third can return")
    refused = admin.run(leader, "evict", third.name, code=1).stderr
    check("even if all others return" in refused and "nothing was changed" in refused, refused)
    advice = admin.run(leader, "evict", third.name, "--yes", code=3).stdout
    check("Recover from a lost majority" in advice and "voters remove" not in advice, advice)
    check_equal(admin.run(leader, "evict", "unused").stderr, "", "the warnings for a host that is not a voter")
    check_equal(admin.run(leader, "evict", third.name).stderr, "", "the warnings for a repeated eviction")
