"""The hooks of a stopping agent."""
import signal
from pathlib import Path

from harness.cases import case
from harness.recorder import hook
from harness.waiting import check, check_equal, wait_until


@case(budget=120, needs="muster")
def a_stop_interrupts_no_queued_run_but_drains_quick_ones_and_runs_leader_lost(run):
    slow, quick, gate = (Path(run.directory, name) for name in ("slow", "quick", "gate"))
    slow.touch()
    config = ("voter = true\nexpect = 1\n"
              + hook("slow", "user:slow,leader-lost",
                     shell=f'[ $MUSTER_EVENT = user ] || {{ echo lost >>{slow}; exit; }}; '
                           f"echo begin >>{slow}; sleep 2; echo end >>{slow}")
              + hook("quick", "user:quick", shell=f"until [ -e {gate} ]; do sleep 0.02; done; cat >>{quick}"))
    agent = run.cluster().add("muster", data=True, config=config).start()
    wait_until(lambda: agent.cli("leader").returncode == 0, 30, "the leadership")
    for number in range(9):
        agent.json("event", "slow", str(number))
    wait_until(lambda: "end" in slow.read_text(), 20, "the first run")
    for number in range(3):
        agent.json("event", "quick", str(number))
    agent.process.send_signal(signal.SIGUSR1)
    gate.touch()
    agent.wait_ended(30)
    lines = slow.read_text().split()
    check(lines.count("begin") == lines.count("end") < 9 and "lost" in lines, lines)
    check_equal(quick.read_text().split(), ["0", "1", "2"], "the quick runs")
