"""Direct copies of the settings, and their file, beside a release and Serf."""
import signal

from cases_upgrade import TODAY, use
from harness.enrolment import succeeds
from harness.waiting import check, check_equal
from releases import case_for_each_release


@case_for_each_release(budget=120)
def neither_a_release_nor_serf_gets_a_copy_of_a_setting_even_after_a_downgrade(run, release):
    cluster = run.cluster()
    writer, other, changing, serf = (cluster.add(kind, profile="lan", **({"data": True} if kind == "muster" else {}))
                                     for kind in ("muster", "muster", "muster", "serf"))
    for agent in (writer, other, changing, serf):
        agent.start(*cluster.running[:1])
    cluster.converge()

    def write(step):
        for number in range(3):
            for agent in (writer, changing):
                succeeds(agent, "kv", "put", f"{step}/{agent.name}/{number}", "value", "--wait")

    write("current")
    check_equal(changing.terminate(signal.SIGUSR1), 0, "the exit code")
    use(changing, release).start(other)
    succeeds(changing, "wait", "--members=4", "--timeout=60s")
    write("downgraded")
    for agent in (writer, other, changing):
        check(not any(int(count) for count in agent.rejected().values()), f"{agent} rejected {agent.rejected()}")
    check("unknown type" not in serf.log_tail().lower(), serf.log_tail())
    changing.kill()
    for agent in (writer, other):
        agent.kill()
    check_equal(len(use(changing, TODAY).start().json("kv", "list")["entries"]), 12, "the keys after the upgrade")
