"""A host that is enrolled with a used data directory: the warning of `muster enrol`, and the leader's hooks."""
from cases_backup import back_up, restore
from harness.cases import case
from harness.enrolment import Admin, data_of, form_enrolled, identity_of, succeeds
from harness.recorder import Recorder, hook
from harness.waiting import check, check_equal, wait_until
from lockouts import restart


def warns(admin, via, host, *arguments):
    """Enrols the host, and returns whether the command named its data directory as used."""
    done = succeeds(host, "enrol", "--force", f"--identity={identity_of(host)}", *arguments,
                    input=admin.invite(via, host.name))
    admin.use_identity(host)
    check("an agent has used" not in done.stdout, f"the warning is not on standard output: {done.stdout}")
    check_equal("`keyring` setting" in done.stderr, "empty" in done.stderr, f"the advice on a keyring: {done.stderr}")
    check_equal("Next: follow the warning" in done.stdout, "do not restart" in done.stderr, f"the next step: {done}")
    return f"an agent has used {data_of(host)}." in done.stderr


@case(budget=120, needs="muster")
def a_used_host_that_keeps_its_data_lets_the_leader_hook_run_for_identical_events(run):
    cluster, recorder = run.cluster(), Recorder(run.directory)
    config = hook("deploy", "user:deploy", only="leader", run=recorder.words)
    first, host = (cluster.add("muster", data=True, config=config) for _ in range(2))

    def deploy(via, calls):
        succeeds(via, "event", "deploy", "nightly")
        wait_until(lambda: len(recorder.calls()) >= calls, 60, f"call {calls}")

    host.start()
    for calls in (1, 2):
        deploy(host, calls)
    admin = form_enrolled([first])
    check(warns(admin, first, host), "the warning for a running agent")
    host.terminate()
    # The host must also forget the events in all later runs.
    backup = back_up(host.start())
    host.terminate()
    check_equal(restore(host, backup).returncode, 0, "the restore")
    host.start()
    for agent in (first, host):
        succeeds(agent, "wait", "--members=2", "--timeout=60s")
    for calls in (3, 4):
        deploy(first, calls)
    check_equal([call["MUSTER_USER_LTIME"] for call in recorder.calls()], [b"1", b"2"] * 2, "the calls")


@case(budget=120, needs="muster")
def a_new_admin_key_repeats_no_event_for_the_leader_hook(run):
    cluster, recorder = run.cluster(), Recorder(run.directory)
    config = hook("deploy", "user:deploy", only="leader", run=recorder.words)
    first, host = agents = [cluster.add("muster", data=True, config=config) for _ in range(2)]
    form_enrolled(agents)

    def deploy(payload):
        succeeds(first, "event", "deploy", payload)
        wait_until(lambda: any(payload.encode() in call.input for call in recorder.calls()), 60, f"the call {payload}")

    deploy("before")
    admin = Admin(first, "--force")
    succeeds(restart(first), "wait", "--members=2", "--timeout=60s")
    succeeds(host, "wait", f"--member={first.name}=alive", "--timeout=60s")
    admin.enrol(first, host, "--force")
    succeeds(restart(host), "wait", "--members=2", "--timeout=60s")
    deploy("after")
    check_equal([call["MUSTER_USER_LTIME"] for call in recorder.calls()], [b"1", b"2"], "the calls")


@case(budget=120, needs="muster")
def enrol_warns_only_if_a_used_data_directory_may_be_from_elsewhere(run):
    cluster = run.cluster()
    first, host = (cluster.add("muster", data=True) for _ in range(2))
    data_dir = f"--data-dir={data_of(host)}"
    admin = form_enrolled([first])
    data_of(host).mkdir(exist_ok=True)
    check(not warns(admin, first, host, data_dir), "no warning for an empty directory")
    succeeds(host.start(), "wait", "--members=2", "--timeout=60s")

    admin = Admin(first, "--force")
    succeeds(restart(first), "wait", "--members=2", "--timeout=60s")
    succeeds(host, "wait", f"--member={first.name}=alive", "--timeout=60s")
    check(not warns(admin, first, host), "no warning for a host that stays in its cluster")
    succeeds(restart(host), "wait", "--members=2", "--timeout=60s")

    host.terminate()
    check(not warns(admin, first, host, data_dir), "no warning for the same identity")
    admin.run(first, "evict", host.name)
    check(warns(admin, first, host, data_dir), "the warning for a stopped host that was evicted")


@case(budget=120, needs="muster")
def enrol_advises_a_stop_only_for_a_rename(run):
    cluster = run.cluster()
    first, host = agents = [cluster.add("muster", data=True) for _ in range(2)]
    admin = form_enrolled(agents)
    for name, advice in (host.name, "Next: restart musterd"), ("renamed", "Next: stop musterd, and start it"):
        done = succeeds(host, "enrol", "--force", f"--identity={identity_of(host)}", input=admin.invite(first, name))
        check(advice in done.stdout, done.stdout)
