"""`muster lock`, `locks`, `unlock` and `once`, with agents and clients that are killed, paused and cut off."""
import json
import os
import signal
import subprocess
import tempfile

from cases_leader import host_of, leader_of, voters_of
from harness.agents import BINARIES, ENVIRONMENT
from harness.background import Background
from harness.cases import case
from harness.waiting import check, check_equal, wait_until

TIMEOUT = 90  # longer than the grace period after an election that a busy machine may cause


def start_cluster(run, voters):
    """Returns the voters and two workers. A single voter gets a long lease, so that it stays the leader."""
    cluster = run.cluster()
    config = '[election]\ntiming = "steady"\n' if voters == 1 else None
    agents = [cluster.add("muster", data=True, config=config, extra=["--voter", f"--expect={voters}"])
              for _ in range(voters)] + [cluster.add("muster", data=True) for _ in range(2)]
    for agent in agents:
        agent.start(*(() if agent is agents[0] else (agents[0],)))
    cluster.converge()
    leader_of(agents[:voters], TIMEOUT)
    return agents[:voters], *agents[voters:]


def lines_of(path):
    if not os.path.exists(path):
        return []
    with open(path) as file:
        return [line.split() for line in file if line.endswith("\n")]


def listing(agent, name):
    """Returns the holders and the waiters' members, or None if there is no leader."""
    done = agent.cli("--format=json", "locks", name)
    if done.returncode != 0:
        return None
    lock = (json.loads(done.stdout)["locks"] or [{"holders": [], "waiters": []}])[0]
    return lock["holders"], [waiter["member"] for waiter in lock["waiters"]]


def wait_for_lock(agent, name, holders, waiters=()):
    """Waits until exactly these agents hold the lock and wait for it, and returns the holders' entries."""
    def matches():
        found = listing(agent, name)
        return found and ([holder["member"] for holder in found[0]], found[1]) == wanted and found
    wanted = [a.name for a in holders], [a.name for a in waiters]
    return wait_until(matches, TIMEOUT, lambda: f"{wanted} in {listing(agent, name)}")[0]


def expect(agent, arguments, status, text=""):
    done = agent.cli(*(arguments.split() if isinstance(arguments, str) else arguments), timeout=TIMEOUT)
    check(done.returncode == status and text in done.stdout + done.stderr, f"expected {status} and {text!r}: {done}")
    return done


@case(budget=60)
def lock_commands_say_what_to_do_without_voters_or_an_agent(run):
    agent = run.cluster().add("muster").start()
    for arguments in ("lock a -- true", "lock a --keep -- true", "locks", "unlock a", "once a --every 1h -- true"):
        expect(agent, arguments, 1, "start musterd with `--voter")
    agent.kill()
    for arguments in ("lock a --no-wait -- true", "lock a --wait 0s -- true", "once a --every 1h --wait 0s -- true"):
        expect(agent, arguments, 1, "no agent answers")


@case(budget=180)
def a_lock_is_granted_in_order_and_a_signal_gives_up_the_place(run):
    (voter,), first, second = start_cluster(run, 1)
    log = f"{run.directory}/log"

    def queue(agent, label, then="true"):
        script = f"echo {label} $MUSTER_LOCK $MUSTER_LOCK_SLOT $MUSTER_CLUSTER $MUSTER_LOCK_TOKEN >> {log}; {then}"
        return Background.muster(run, agent, "lock", "job", "--ttl=60s", "--", "sh", "-c", script)

    holder = queue(first, "holder", "exec sleep 600")
    wait_until(lambda: lines_of(log), TIMEOUT, "the holder's command")
    agents, waiters = [second, voter, first, second], []
    for label, agent in zip("abcd", agents):
        waiters.append(queue(agent, label, "exit 7"))
        wait_for_lock(voter, "job", [first], agents[:len(waiters)])
    wait_until(lambda: 'waiting for lock "job": ' in waiters[0].output(), TIMEOUT, "what the waiter waits for")
    expect(second, "lock job --no-wait -- true", 4, f'lock "job" is busy: held by {first.name}; 4 waiters ahead')
    expect(second, "lock job --wait 100ms -- true", 4, "timed out after 100ms")
    expect(second, "lock job -- /no/such/program", 127, "not run")
    expect(second, "lock other --grace 30s -- true", 1, "raise --ttl")
    waiters[1].process.send_signal(signal.SIGINT)
    check_equal(waiters[1].wait(), 130, "the exit code of an interrupted waiter")
    wait_for_lock(voter, "job", [first], [second, first, second])

    holder.process.terminate()
    check_equal([each.wait(TIMEOUT) for each in (holder, *waiters)], [143, 7, 130, 7, 7], "the exit codes")
    cluster_id = voter.json("leader")["cluster_id"]
    check_equal([line[:4] for line in lines_of(log)],
                [[label, "job", "0", cluster_id] for label in ("holder", "a", "c", "d")], "the commands that ran")
    tokens = [int(line[4]) for line in lines_of(log)]
    check_equal(tokens, sorted(set(tokens)), "the tokens")
    check_equal(listing(voter, "job"), ([], []), "the lock after the last command")


@case(budget=180)
def a_lock_holder_survives_a_restart_of_its_agent_and_a_failover(run):
    voters, worker, other = start_cluster(run, 3)
    log = f"{run.directory}/log"
    holder = Background.muster(run, worker, "lock", "job", "--ttl=30s", "--", "sh", "-c",
                               f"echo $MUSTER_LOCK_TOKEN >> {log}; exec sleep 600")
    wait_until(lambda: lines_of(log), TIMEOUT, "the command")
    leader = leader_of(voters)
    queued = [other, next(voter for voter in voters if voter is not leader)]
    for count, agent in enumerate(queued, 1):
        Background.muster(run, agent, "lock", "job", "--ttl=30s", "--", "true")
        wait_for_lock(other, "job", [worker], queued[:count])
    worker.kill()
    worker.start(other)
    leader.kill()
    # The new leader knows the holder only if it has renewed its lease through the restarted agent.
    leader_of(voters, TIMEOUT)
    entries = wait_for_lock(other, "job", [worker], queued)
    check_equal([[entry["token"] for entry in entries]], lines_of(log), "the token")
    holder.process.terminate()
    check_equal(holder.wait(), 143, f"the exit code: {holder.output()}")


@case(budget=180)
def a_kept_lock_lasts_until_it_is_unlocked(run):
    (voter,), first, second = start_cluster(run, 1)
    keep = ["lock", "reboot", "--limit=2", "--keep", "--no-wait", "--", "sh", "-c"]
    token = int(expect(first, [*keep, "echo $MUSTER_LOCK_TOKEN"], 0).stdout)
    expect(second, [*keep, "kill -TERM $$"], -signal.SIGTERM)  # the command inherits no blocked signal
    first.kill()
    expect(voter, [*keep, "true"], 4, f"held by {first.name} (kept), {second.name} (kept)")
    first.start(voter)
    check(int(expect(first, [*keep, "echo $MUSTER_LOCK_TOKEN"], 0).stdout) > token, "a new token for the same slot")
    waiter = Background.muster(run, voter, "lock", "reboot", "--limit=2", "--keep", "--", "true")
    wait_for_lock(voter, "reboot", [first, second], [voter])
    expect(first, "unlock reboot", 0)
    check_equal(waiter.wait(TIMEOUT), 0, "the waiter's exit code")
    check_equal(first.json("unlock", "reboot"), {"released": False}, "a second unlock")
    expect(first, f"unlock reboot --member {second.name}", 0)
    check_equal([entry["kept"] for entry in wait_for_lock(voter, "reboot", [voter])], [True], "the last hold")


@case(budget=180)
def a_hold_that_cannot_be_kept_is_released(run):
    voters, worker, _ = start_cluster(run, 3)
    lost = leader_of(voters)
    lost.kill()  # The next leader cannot enable the annex without this voter.
    survivor = leader_of([voter for voter in voters if voter is not lost], TIMEOUT)
    for number in range(8):
        expect(worker, f"lock {number} --keep -- true", 0)
    expect(worker, "lock ninth --keep -- true", 1, "8 kept holds")
    check_equal(listing(survivor, "ninth"), ([], []), "the lock that was refused")


@case(budget=180)
def once_runs_a_job_on_one_member_through_a_failover_and_fails_without_a_majority(run):
    voters, *workers = start_cluster(run, 3)
    log = f"{run.directory}/log"

    def everywhere(name, code=7):
        jobs = [Background.muster(run, agent, "once", name, "--every=366d", f"--wait={TIMEOUT}s", "--", "sh", "-c",
                                  f"echo {name} $MUSTER_PERIOD >> {log}; exit {code}")
                for agent in (*voters, *workers) if agent.running]
        statuses = sorted(job.wait(TIMEOUT) for job in jobs)
        check_equal("".join(job.output() for job in jobs), "", "the output, which cron would mail")
        return statuses

    expect(workers[0], "once before --every 366d -- /no/such/program", 127, "the period was not claimed")
    check_equal(everywhere("before", 0), [0, 0, 0, 0, 0], "the exit codes")
    leader_of(voters).kill()
    check_equal(everywhere("during"), [0, 0, 0, 7], "the exit codes during a failover")
    check_equal(everywhere("before"), [0, 0, 0, 0], "the exit codes for a period that the old leader recorded")
    check_equal([(name, int(start) % (366 * 86400)) for name, start in lines_of(log)], [("before", 0), ("during", 0)],
                "the runs")
    leader_of(voters).kill()
    expect(workers[0], "once after --every 366d --wait 0s -- true", 1, "not run")


@case(budget=120)
def once_reports_a_claimed_period_to_the_journal_but_not_to_cron(run):
    voter = start_cluster(run, 1)[0][0]
    job = "once", "job", "--every=366d", f"--wait={TIMEOUT}s", "--", "true"
    expect(voter, job, 0)

    def output(journal):
        """Repeats the job with JOURNAL_STREAM naming the given stream, and returns all that it prints."""
        with tempfile.TemporaryFile() as stdout, tempfile.TemporaryFile() as stderr:
            stream = os.fstat({"stdout": stdout, "stderr": stderr}[journal].fileno())
            subprocess.run([BINARIES["muster"], f"--api={voter.socket}", *job], stdout=stdout, stderr=stderr,
                           env=ENVIRONMENT | {"JOURNAL_STREAM": f"{stream.st_dev}:{stream.st_ino}"}, check=True,
                           timeout=TIMEOUT)
            return tuple(os.pread(file.fileno(), 4096, 0) for file in (stdout, stderr))

    check_equal(output("stderr"), (b"", b'muster: not run: this period of "job" is already claimed\n'), "the output")
    check_equal(output("stdout"), (b"", b""), "the output if the variable is only inherited")


def check_tenures(lines, limit):
    """Checks, in the order of the writes, that no slot goes back to an older token and no more than `limit` overlap."""
    newest, last_write, active = {}, {token: index for index, (_, token, _) in enumerate(lines)}, set()
    for index, (slot, token, _) in enumerate(lines):
        check(int(token) >= newest.get(slot, 0), f"line {index}: token {token} after {newest.get(slot)} in slot {slot}")
        newest[slot] = int(token)
        active.add(token)
        check(int(slot) < limit and len(active) <= limit, f"line {index}: slot {slot}, holders {active}")
        if last_write[token] == index:
            active.remove(token)


@case(budget=300, long_budget=3000, needs="root")
def locks_never_exceed_their_limit_under_kills_pauses_and_partitions(run):
    world, _, agents = voters_of(run, 3, others=1)
    limits, clients = {"mutex": 1, "semaphore": 2}, {}

    def writes(name):
        return lines_of(f"{run.directory}/{name}")

    def newest_holder():
        """Restarts the clients that have exited, as systemd would. Returns the newest token of the mutex."""
        for name, limit in limits.items():
            for agent in agents:
                if (name, agent) not in clients or clients[name, agent].process.poll() is not None:
                    write = f"echo $MUSTER_LOCK_SLOT $MUSTER_LOCK_TOKEN {agent.name} >> {name}"
                    # The semaphore's holders take turns. The mutex is held until a fault ends it.
                    loop = "while :" if limit == 1 else "for _ in $(seq 15)"
                    clients[name, agent] = Background.muster(run, agent, "lock", name, f"--limit={limit}", "--ttl=3s",
                                                             "--", "sh", "-c", f"{loop}; do {write}; sleep 0.1; done")
        return max(((int(token), member) for _, token, member in writes("mutex")), default=(0, None))

    wait_until(lambda: newest_holder()[0], TIMEOUT, "a holder")
    faults = [("kill", "client"), ("pause", "client"), ("cut", "holder"), ("kill", "leader"), ("pause", "leader"),
              ("cut", "leader")]
    for fault, target in faults * (20 if run.long else 1):
        leader = leader_of(agents[:3], TIMEOUT)
        token, member = newest_holder()
        holder = next(agent for agent in agents if agent.name == member)
        client = clients["mutex", holder].process
        agent = leader if target == "leader" else holder
        victim = client if target == "client" else agent.process
        if fault == "cut":
            world.cut([host_of(world, agent)], [host_of(world, a) for a in agents if a is not agent])
        else:
            victim.send_signal(signal.SIGKILL if fault == "kill" else signal.SIGSTOP)
        if target == "leader":
            leader_of([a for a in agents[:3] if a is not leader], TIMEOUT)
            client.terminate()  # it may have survived the failover
        wait_until(lambda: newest_holder()[0] > token, TIMEOUT, f"a new holder after the fault {fault} {target}")
        world.heal()
        victim.send_signal(signal.SIGCONT)
        if not agent.running:
            agent.start(*(a for a in agents if a is not agent))

    wait_until(lambda: newest_holder() and len({token for _, token, _ in writes("semaphore")}) > 2, TIMEOUT,
               "a handover of the semaphore")
    for client in clients.values():
        client.process.terminate()
    for client in clients.values():
        check(client.wait(TIMEOUT) in (0, 4, 143, -signal.SIGTERM), f"a client's exit code: {client.output()}")
    for name, limit in limits.items():
        check_tenures(writes(name), limit)
