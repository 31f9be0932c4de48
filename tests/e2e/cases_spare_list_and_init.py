"""`muster init --force` takes the evictions from the list that a start would use."""
from cases_hosts import new_agents, restart
from harness.cases import case
from harness.enrolment import Admin, data_of
from harness.waiting import check


@case(budget=240, needs="muster")
def a_new_admin_key_keeps_the_evictions_of_the_newer_list_and_no_others(run):
    cluster = run.cluster()
    for name, damage in ("hosts", "overwritten"), ("hosts", "deleted"), ("hosts", "older"), ("hosts.spare", "older"):
        agent, = new_agents(cluster, 1, rpc=False)
        admin, file = Admin(agent), data_of(agent) / name
        admin.invite(agent.start(), "readmitted")
        admin.run(agent, "evict", "readmitted", "--yes")
        older = file.read_bytes()
        admin.invite(agent, "evicted")
        admin.run(agent, "evict", "evicted", "--yes")
        admin.run(agent, "invite", "readmitted", "--readmit")
        if damage == "deleted":
            file.unlink()
        else:
            file.write_bytes(older if damage == "older" else b"10.0.0.1 n1\n")

        admin = Admin(agent, "--force")
        refused = admin.run(restart(agent), "invite", "evicted", code=1)
        check("was evicted" in refused.stderr, f"with {name} {damage}: {refused}")
        admin.run(agent, "invite", "readmitted")
        agent.kill()
