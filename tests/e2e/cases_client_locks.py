"""The Python and shell clients: locks, member filters and exception types."""
import os
import signal
import sys
import warnings
from concurrent.futures import ThreadPoolExecutor

from harness.agents import BINARIES, ENVIRONMENT, ROOT, run_in
from harness.cases import case
from harness.waiting import check, check_equal, wait_until

CLIENT = os.path.join(ROOT, "agent/client")
STEADY = '[election]\ntiming = "steady"\n'     # the leader does not change just because the machine is busy

sys.path.insert(0, CLIENT)
import muster  # noqa: E402


def raised(expected, function, *arguments, **options):
    """Returns the exception that the call raises, which must be of the expected type."""
    try:
        function(*arguments, **options)
    except expected as error:
        return error
    raise AssertionError(f"{function.__name__}{arguments} did not raise {expected.__name__}")


def lone_voter(run):
    agent = run.cluster().add("muster", data=True, config=STEADY, extra=["--voter", "--expect=1"]).start()
    agent.json("leader", "--am-i", "--wait", "--timeout=18s")
    return agent


@case(needs="muster")
def the_python_client_filters_members_and_raises_public_exceptions(run):
    cluster = run.cluster()
    web = cluster.add("muster", "web-1", tags={"role": "web"}).start()
    cluster.add("muster", "db-1", tags={"role": "db"}).start(web)
    cluster.converge()

    def names(**filters):
        return sorted(member["Name"] for member in muster.members(web.socket, **filters))

    check_equal(names(name="web-.*"), ["web-1"], "the members by name")
    check_equal(names(name="web"), [], "the members whose whole name matches")
    check_equal(names(status="alive", tags={"role": "db|cache"}), ["db-1"], "the members by status and tag")
    check_equal(names(status="failed"), [], "the failed members")

    invalid = raised(muster.RefusedError, names, name="(")
    absent = raised(muster.UnavailableError, muster.members, f"{run.directory}/absent.sock", 0.1)
    check(isinstance(invalid, muster.Error) and isinstance(absent, muster.Error), "muster.Error catches both")
    check_equal(raised(muster.RefusedError, muster.lock, "job", timeout=30, path=web.socket).code, "no-voters",
                "the code in a cluster without voters")


@case(needs="muster")
def the_python_and_shell_clients_share_a_semaphore_in_order(run):
    agent = lone_voter(run)
    environment = ENVIRONMENT | {"MUSTER_API": agent.socket,
                                 "PATH": f"{os.path.dirname(BINARIES['muster'])}:{os.environ['PATH']}"}

    def shell(program, line):
        done = run_in(None, program, "-c", f". {CLIENT}/muster.sh; {line}", env=environment)
        return done.returncode, done.stdout

    def acquire(timeout=30):
        return muster.lock("backup", limit=2, ttl=60, timeout=timeout, path=agent.socket)

    def waiters():
        return muster.locks("backup", agent.socket)[0]["Waiters"]

    first, second = acquire(), acquire()
    check_equal([(each["Member"], each["Slot"], each["Token"], each["Ttl"])
                 for each in muster.locks(path=agent.socket)[0]["Holders"]],
                [("m1", 0, first.token, 60 * 10**9), ("m1", 1, second.token, 60 * 10**9)], "the holders")
    check_equal(shell("sh", "muster_locks; muster_holders backup; muster_holders other"), (0, "backup\nm1\nm1\n"),
                "the same in sh")
    check(not isinstance(raised(TimeoutError, acquire, 0), muster.Error), "a timeout is reported as by lead()")
    for invalid in ({"limit": 0}, {"limit": 257}, {"ttl": 1}, {"ttl": 2.5}):
        raised(muster.RefusedError, muster.lock, "other", path=agent.socket, **invalid)

    child = os.fork()
    if child == 0:
        try:
            first.close()
        finally:
            os._exit(0)
    os.waitpid(child, 0)
    check_equal(len(muster.locks(path=agent.socket)[0]["Holders"]), 2, "the holders after a child has closed its copy")

    wait_until(lambda: not waiters(), 20, "an empty queue")
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(acquire)
        wait_until(waiters, 20, "the waiter")
        first.close()
        with waiting.result() as third:
            check_equal((first.left(), third.slot, third.token > second.token), (0, 0, True), "the handover")
    check_equal(shell("bash", 'work() { echo "$MUSTER_LOCK_SLOT" "$@"; return 7; }; '
                              "muster_lock backup --limit 2 -- work 'a  b' -- work"), (7, "0 a  b -- work\n"),
                "a bash function under the lock")
    second.close()
    check_equal(muster.locks(path=agent.socket), [], "the locks after all releases")


@case(needs="muster", budget=90)
def a_python_lock_survives_a_failover_and_a_restart_but_not_its_ttl(run):
    cluster = run.cluster()
    voters = cluster.form("muster", "muster", "muster", data=True, config=STEADY, extra=["--voter", "--expect=3"])
    agent = cluster.add("muster", data=True).start(*voters)
    cluster.converge()

    def holders():
        """A new leader lists a holder only after that holder has renewed its lease."""
        return [each["Token"] for lock in muster.locks("job", agent.socket, 30) for each in lock["Holders"]]

    with muster.lock("job", ttl=60, timeout=30, path=agent.socket) as lock:
        leader = wait_until(lambda: next((each for each in voters if muster.leader(each.socket)["Self"]), None), 30,
                            "a leader")
        agent.kill()
        leader.kill()
        wait_until(lambda: lock.trouble, 20, "a failed renewal")
        agent.start(*(each for each in voters if each is not leader))
        wait_until(lambda: not lock.trouble, 40, lambda: f"a renewal, only: {lock.trouble}")
        wait_until(lambda: holders() == [lock.token], 20, "the same token at the new leader")
        check(lock.left() > 0, "the lock is still held")

    with muster.lock("short", ttl=2, timeout=30, path=agent.socket) as lock:
        agent.send_signal(signal.SIGSTOP)
        try:
            check(lock.wait_lost(20), "the lock is lost while the agent is paused")
        finally:
            agent.send_signal(signal.SIGCONT)
        with muster.lock("short", ttl=2, timeout=30, path=agent.socket) as successor:
            check_equal((lock.left(), successor.token > lock.token), (0, True), "the lost lock and its successor")
            check(lock.trouble, "the reason for the loss")


@case(needs="muster", budget=90)
def a_python_block_never_runs_unprotected_in_silence(run):
    agent = lone_voter(run)
    for acquire in (lambda name: muster.lock(name, ttl=3, timeout=30, path=agent.socket),
                    lambda name: muster.lead(name, timeout=30, path=agent.socket)):
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always", RuntimeWarning)
            with acquire("kept") as held:
                child = os.fork()
                if child == 0:
                    try:
                        raised(muster.Error, held.__enter__)
                        os._exit(0 if held.left() == 0 and held.wait_lost(0) else 1)
                    finally:
                        os._exit(2)
                check_equal(os.waitpid(child, 0)[1], 0, "the status of the child, which holds nothing")
            check("was released" in str(raised(muster.Error, held.__enter__)), "the error for a second block")
            with acquire("lost") as held:
                agent.send_signal(signal.SIGSTOP)
                try:
                    check(held.wait_lost(30), "the loss")
                finally:
                    agent.send_signal(signal.SIGCONT)
        check_equal([("'lost'" in str(each.message), each.filename) for each in caught
                     if each.category is RuntimeWarning], [(True, __file__)], "the warnings")


@case(needs="muster", budget=60)
def a_python_lock_names_its_revocation(run):
    agent = lone_voter(run)
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always", RuntimeWarning)
        with muster.lock("stuck", timeout=30, path=agent.socket) as held:
            agent.json("revoke", "stuck", "--no-wait")
            check(held.wait_lost(30), "the loss")
    messages = [str(each.message) for each in caught]
    check(any(text.endswith("an operator has revoked it") for text in messages), f"the warnings: {messages}")
