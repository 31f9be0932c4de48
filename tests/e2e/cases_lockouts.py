"""A lost key variable, a stopped host and a used data directory let nothing into a cluster."""
import os
import shutil

from cases_backup import back_up, restore
from cases_data_loss import losses
from harness.cases import case
from harness.enrolment import Admin, data_of, form_enrolled, succeeds
from harness.recorder import Recorder, hook
from harness.waiting import check, check_equal, wait_until
from lockouts import (Deployments, check_move, is_encrypted, new_key, refusal, refusal_beyond_loopback, restart,
                      with_variables)


@case(budget=60, needs="muster")
def a_lost_key_variable_stops_the_start_also_after_a_restore(run):
    agent = with_variables(run.cluster().add("muster", data=True), MUSTER_ENCRYPT_KEY=new_key()).start()
    (data_of(agent) / "key-variable").write_text("MUSTER_ENCRYPT_KEY")  # as 0.5.10 left it
    backup = back_up(agent)
    agent.kill()
    check("no encryption key" in refusal_beyond_loopback(with_variables(agent, MUSTER_ENCRYPT_KEY="")), "the cause")
    check("MUSTER_ENCRYPT_KEY is empty" in refusal(agent), "the cause on loopback")
    shutil.rmtree(data_of(agent))
    check_equal(restore(with_variables(agent), backup).returncode, 0, "the exit code of the restore")
    check("no encryption key" in refusal_beyond_loopback(agent), "the cause after the restore")
    check(not is_encrypted(agent.start()), "encryption on loopback, where the leftover file is ignored")


@case(budget=60, needs="muster")
def a_key_moves_from_a_variable_to_a_credential_without_a_loss(run):
    key = new_key()
    agent = with_variables(run.cluster().add("muster", data=True), MUSTER_ENCRYPT_KEY=key)
    agent.start().terminate()
    with open(os.open(f"{run.directory}/keyring", os.O_WRONLY | os.O_CREAT, 0o600), "w") as file:
        file.write(key)
    check(is_encrypted(with_variables(agent, CREDENTIALS_DIRECTORY=run.directory).start()), "encryption")
    check_equal(losses(agent), [], "the losses")
    agent.terminate()
    (data_of(agent) / "keyring").unlink()
    check("keyring is missing" in refusal(with_variables(agent)), "the cause is the keyring's loss")


@case(budget=120, needs="muster")
def a_host_that_has_left_is_evicted_after_the_admin_key_was_replaced(run):
    cluster = run.cluster()
    first, second, stopped = agents = [cluster.add("muster", data=True) for _ in range(3)]
    form_enrolled(agents)
    stopped.terminate()
    succeeds(first, "wait", f"--member={stopped.name}=left", "--timeout=60s")
    admin = Admin(first, "--force")
    restart(admin.enrol(restart(first), second, "--force"))
    succeeds(first, "wait", "--members=2", "--timeout=60s")
    key = first.json("hosts")["key"]
    check("muster keys rotate" in admin.run(first, "evict", "typo", code=1).stderr, "an unknown name")
    check_equal(first.json("hosts")["key"], key, "the key after a refusal")
    admin.run(first, "evict", stopped.name)
    check(first.json("hosts")["key"] != key, "the key has changed")
    stopped.start()
    for member in (first, second):
        succeeds(stopped, "join", member.ip, code=1)
        wait_until(lambda: stopped.name not in member.table(), 30, f"the prune on {member}")


@case(budget=90, needs="muster")
def a_host_from_another_cluster_exchanges_no_earlier_events(run):
    deployments = Deployments(run)
    former, host = deployments.add(), deployments.add()
    form_enrolled([former, host])
    deployments.send(former, "former", host)
    host.terminate()
    check_move(deployments, host)


@case(budget=90, needs="muster")
def a_host_that_ran_alone_exchanges_no_earlier_events_even_without_its_snapshot(run):
    deployments = Deployments(run)
    host = deployments.add().start()
    for _ in range(20):
        succeeds(host, "event", "other")
    deployments.send(host, "former")
    host.terminate()
    check_move(deployments, host, lose_snapshot=True)


@case(budget=90, needs="muster")
def a_queued_delivery_outlasts_an_enrolment(run):
    cluster, recorder = run.cluster(), Recorder(run.directory)
    gate = f"{run.directory}/gate"
    config = hook("deploy", "user:deploy", shell=f"test -e {gate} && {recorder.shell}", retries=100)
    first, host = cluster.add("muster", data=True), cluster.add("muster", data=True, config=config).start()
    succeeds(host, "event", "deploy", "former")
    host.terminate()
    form_enrolled([first]).enrol(first, host)
    open(gate, "w").close()
    host.start()
    wait_until(recorder.calls, 60, "the delivery")
    check_equal([call.input.strip() for call in recorder.calls()], [b"former"], "the deliveries")
