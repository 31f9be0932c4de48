"""The queue of a removed hook becomes dead letters."""
import signal
from pathlib import Path

from harness.cases import case
from harness.recorder import hook
from harness.waiting import check, check_equal, wait_until


@case(budget=120, needs="muster")
def a_removed_hooks_events_stay_visible_and_run_only_after_a_replay(run):
    calls, ready = Path(run.directory, "calls"), Path(run.directory, "ready")
    calls.touch()
    config = hook("deploy", "user:deploy,user:marker", retries=100, shell=f"test -e {ready} && cat >>{calls}")
    agent = run.cluster().add("muster", data=True, config=config).start()
    with_hook = Path(agent.config).read_text()

    def reload(text):
        Path(agent.config).write_text(text)
        agent.json("reload")

    def restart(text):
        Path(agent.config).write_text(text)
        agent.process.send_signal(signal.SIGUSR1)
        agent.wait_ended(20)
        agent.start()

    for version, remove in ("v1", reload), ("v2", restart):
        ready.unlink(missing_ok=True)
        agent.json("event", "deploy", version)
        wait_until(lambda: agent.json("hooks", "status")["failed"], 20, "the failure")
        logged = agent.log().count("hook deploy is no longer configured")
        remove(with_hook.replace(config, ""))
        wait_until(lambda: agent.log().count("hook deploy is no longer configured") > logged, 20, "the warning")
        for command in ("hooks", "list"), ("doctor",):
            done = agent.cli(*command)
            check(done.returncode == 0 and "hook deploy is no longer configured, but has 1 dead" in done.stdout, done)
        check_equal(agent.cli("hooks", "list", "--json").stdout, "", "the configured hooks")
        check("removed" in agent.json("hooks", "list", "--dead", "deploy")["why"], "the letter's reason")
        refused = agent.cli("hooks", "replay", "deploy", "--all")
        check(refused.returncode == 1 and "restore it" in refused.stderr, refused)

        ready.touch()
        calls.write_text("")
        reload(with_hook)
        agent.json("event", "marker", "marker")
        wait_until(calls.read_text, 20, "the later event")
        check_equal(calls.read_text(), "marker\n", "the runs before the replay")
        agent.json("hooks", "replay", "deploy", "--all")
        wait_until(lambda: calls.read_text().split() == ["marker", version], 20, calls.read_text)

    ready.unlink()
    agent.json("event", "deploy", "v3")
    wait_until(lambda: agent.json("hooks", "status")["failed"], 20, "the failure")
    reload(with_hook.replace(config, ""))
    check_equal(agent.json("hooks", "remove", "deploy", "--all")["dropped"], 1, "the dropped letters")
    check("deploy" not in agent.cli("doctor").stdout + agent.cli("hooks", "list").stdout, "no further note")
