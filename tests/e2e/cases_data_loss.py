"""A real musterd reports lost state, and never turns encryption off by itself."""
import base64
import json
import os

from harness.agents import run_in
from harness.cases import case
from harness.recorder import Recorder, hook
from harness.state import state_of
from harness.waiting import check, check_equal, wait_until


def losses(agent):
    findings = json.loads(agent.cli("--format=json", "doctor").stdout)["findings"]
    return [finding for finding in findings if "lost stored data" in finding["finding"]]


@case(budget=60)
def a_lost_journal_resyncs_hooks_and_stays_in_doctor_until_acknowledged(run):
    recorder = Recorder(run.directory)
    config = hook("table", "member-failed,gap", run=recorder.words) + hook("answer", "query", run=recorder.words)
    config += hook("fence", "member-failed", run=recorder.words)
    config += hook("deploy", "user:deploy", run=recorder.words)
    agent = run.cluster().add("muster", data=True, config=config).start()
    check_equal(losses(agent), [], "losses at the first start")
    agent.terminate()
    directory = os.path.dirname(state_of(agent))
    os.truncate(f"{directory}/journal.db", 0)
    agent.start()
    wait_until(recorder.calls, 30, "the resync")
    agent.terminate()
    check_equal([(call["MUSTER_HOOK"], call["MUSTER_EVENT"]) for call in recorder.calls()], [(b"table", b"resync")],
                "hook calls")
    check(agent.name.encode() in recorder.calls()[0].input, "the resync has the member list")

    agent.start()
    found = losses(agent)
    check(len(found) == 1 and "journal.db is empty" in found[0]["evidence"], f"the loss after a restart: {found}")
    check(f"{directory}/data-loss" in found[0]["remedy"], "the remedy names the file to remove")
    os.remove(f"{directory}/data-loss")
    check_equal(losses(agent), [], "losses after the acknowledgement")


@case(budget=30)
def a_lost_keyring_stops_the_start_unless_unencrypted_gossip_is_allowed(run):
    agent = run.cluster().add("muster", data=True, config="")
    directory = os.path.dirname(state_of(agent))
    os.makedirs(directory, 0o700)
    with open(os.open(f"{directory}/keyring", os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
        json.dump([base64.b64encode(os.urandom(32)).decode()], file)
    agent.start().terminate()
    os.remove(f"{directory}/keyring")
    refused = run_in(None, *agent.command([]), timeout=15)
    check_equal(refused.returncode, 2, "the exit code without the keyring")
    check("allow_unencrypted" in refused.stderr, f"the error names the setting: {refused.stderr}")
    for config in ("allow_unencrypted = true\n", ""):  # The setting is needed for one start only.
        with open(agent.config, "w") as file:
            file.write(config)
        agent.start()
        check_equal(agent.rpc.stats()["serf"]["encrypted"], "false", "encryption")
        agent.terminate()
