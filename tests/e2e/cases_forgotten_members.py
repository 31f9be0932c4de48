"""A host that restarts without its former peers must not deregister them."""
from pathlib import Path

from harness.background import Background
from harness.cases import case
from harness.journal import history
from harness.recorder import hook
from harness.waiting import check_equal, wait_until

LEAVES, ALL_ENDS = "member-leave,user:end", "member-leave,member-failed,user:end"


def restart_without_peer(run, joins_other_cluster):
    """Returns the hooks and watches that got a leave for a running peer."""
    files = {name: Path(run.directory, name) for name in ("leaves", "ends", "leader")}

    def recorder(name, on, **keys):
        files[name].touch()
        return hook(name, on, shell=f"echo $MUSTER_EVENT $MUSTER_MEMBER >>{files[name]}", **keys)

    config = recorder("leaves", LEAVES) + recorder("ends", ALL_ENDS) + recorder("leader", ALL_ENDS, only="leader")
    cluster = run.cluster()
    peer = cluster.add("muster", "former-peer").start()
    agent = cluster.add("muster", "a", data=True, config=config).start(peer)
    cluster.converge()
    agent.terminate() if joins_other_cluster else agent.leave()
    agent.start(*([cluster.add("muster", "b").start()] if joins_other_cluster else []))
    reap = wait_until(lambda: [row for row in history(agent) if row["event"] == "member-reap"], 40, "the reap")[0]
    agent.cli("event", "end")

    outputs = {f"hook {name}": file.read_text for name, file in files.items()}
    for name, on in (("leaves", LEAVES), ("ends", ALL_ENDS)):
        first = reap["seq"] - 1
        outputs[f"watch {name}"] = Background.muster(run, agent, "watch", "--format=json", f"--on={on}",
                                                     f"--from={first}").output
        outputs[f"stream {name}"] = Background(run, "curl", "-sN", "--noproxy", "*", "--unix-socket", agent.socket,
                                               f"http://localhost/v1/watch?on={on}&from={first}").output
    for name, output in outputs.items():
        wait_until(lambda: "user" in output(), 40, f"the last event of {name}")
    return sorted(name for name, output in outputs.items() if peer.name in output())


@case(budget=120, needs="muster")
def a_start_after_a_leave_reports_running_peers_only_together_with_failures(run):
    check_equal(restart_without_peer(run, False), ["hook ends", "stream ends", "watch ends"], "the receivers")


@case(budget=120, needs="muster")
def a_move_to_another_cluster_reports_running_peers_only_together_with_failures(run):
    check_equal(restart_without_peer(run, True), ["hook ends", "stream ends", "watch ends"], "the receivers")
