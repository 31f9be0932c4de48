"""Commands must not count on a voter that has just left, although its promise to the leader still lasts."""
from cases_hosts import new_agents
from harness.cases import case
from harness.enrolment import form_enrolled, succeeds
from harness.waiting import check, check_equal


def stop_a_voter(run):
    """Returns the admin, the leader, the voter that has just left, and the third voter."""
    agents = new_agents(run.cluster(), 3, rpc=False, config='election.timing = "steady"\n',
                        extra=["--voter", "--expect=3"])
    admin = form_enrolled(agents)
    for agent in agents:
        succeeds(agent, "wait", "--leader", "--voters=3", "--timeout=60s")
    name = agents[0].json("leader")["leader"]
    leader, stopped, third = sorted(agents, key=lambda agent: agent.name != name)
    stopped.terminate()
    succeeds(leader, "wait", f"--member={stopped.name}=left", "--timeout=30s")
    return admin, leader, stopped, third


@case(budget=120, needs="muster")
def evict_asks_before_it_removes_a_second_voter_but_not_the_one_that_left(run):
    admin, leader, stopped, third = stop_a_voter(run)
    report = succeeds(leader, "doctor", code=4).stdout
    check("1 voter is unreachable" in report, report)
    refused = admin.run(leader, "evict", third.name, code=1).stderr
    check("only 1 of 3 voters will remain" in refused and "nothing was changed" in refused, refused)
    check_equal(admin.run(leader, "evict", stopped.name).stderr, "", "the warnings")
    succeeds(leader, "wait", "--leader", "--timeout=30s")


@case(budget=120, needs="muster")
def voters_remove_refuses_a_second_voter_but_not_the_one_that_left(run):
    _, leader, stopped, third = stop_a_voter(run)
    refused = succeeds(leader, "voters", "remove", third.name, code=1).stderr
    check("cannot change the voters safely" in refused, refused)
    succeeds(leader, "voters", "remove", stopped.name)
    check_equal({voter["name"] for voter in leader.json("voters")["voters"]}, {leader.name, third.name}, "the voters")
