"""Who may take locks, and how many clients of one agent may wait."""
import contextlib
import grp
import os

from cases_lock_api import STEADY, VOTER
from cases_locks import TIMEOUT, expect, start_cluster
from harness.agents import BINARIES, run_in
from harness.background import Background
from harness.cases import case
from harness.lock_api import LockApi
from harness.waiting import check, check_equal, wait_until


@case(needs="muster", budget=120)
def waiters_leave_the_api_to_other_clients_and_the_newcomer_is_refused(run):
    agent = run.cluster().add("muster", data=True, config=STEADY, extra=list(VOTER)).start()
    with contextlib.ExitStack() as stack:
        holder = stack.enter_context(LockApi(agent))
        holder.acquire("job", 1)
        waiters = []
        for identity in range(2, 258):
            waiters.append(stack.enter_context(LockApi(agent)))
            waiters[-1].send("lock-hold", Name="job", ID=identity, Wait=True)
        check_equal({waiter.receive()["Error"] for waiter in waiters}, {""}, "the errors of 256 waiters")
        expect(agent, "lock job -- true", 1, "too many clients of this agent are waiting")
        expect(agent, "lock job --no-wait -- true", 4, "is busy")
        expect(agent, "lock other -- true", 0)
        expect(agent, "locks", 0, "held")
        holder.release("job", 1)
        waiters[0].acquire("job", 2)
    wait_until(lambda: agent.cli("lock", "job", "--wait=2s", "--", "true").returncode == 4, TIMEOUT, "room to wait")


@case(needs="root", budget=120)
def lock_users_and_groups_take_locks_and_change_nothing_else(run):
    config = f'lock_users = ["nobody", "4001", "no-such-user"]\nlock_groups = ["daemon", "5001"]\n{STEADY}'
    agent = run.cluster().add("muster", data=True, config=config, extra=list(VOTER)).start()
    check("no user named 'no-such-user'" in run_in(None, *agent.command([]), "--validate").stderr, "the warning")
    readers = 5000
    os.chmod(run.directory, 0o755)
    os.chmod(agent.directory, 0o755)
    os.chown(agent.socket, 0, readers)

    def is_allowed(command, uid, gid=readers, group=readers):
        done = run_in(None, "setpriv", f"--reuid={uid}", f"--regid={gid}", f"--groups={group}", BINARIES["muster"],
                      f"--api={agent.socket}", *command.split(), timeout=TIMEOUT)
        check(done.returncode == 0 or "permission denied: only root" in done.stderr, f"{command}: {done}")
        return done.returncode == 0

    for command in ("lock a -- true", "once a --every 1h -- true"):
        check(is_allowed(command, "nobody"), "a user by name")
        check(is_allowed(command, 4001), "a user by number")
        check(is_allowed(command, 4002, gid=5001), "a primary group by number")
        check(is_allowed(command, 4002, group=grp.getgrnam("daemon").gr_gid), "a supplementary group by name")
        check(not is_allowed(command, 4002), "a reader is denied")
    expect(agent, "lock b --keep -- true", 0)
    for command in ("keys list", "leave", "event x", "lock a --keep -- true", "unlock a", "jobs remove a", "revoke b"):
        check(not is_allowed(command, 4001), f"{command} is denied")


@case(needs="muster", budget=120)
def a_waiter_does_not_list_the_queue_again_after_an_outage(run):
    (voter,), first, second = start_cluster(run, 1)
    expect(first, "lock db --keep -- true", 0)
    waiter = Background.muster(run, second, "lock", "db", "--", "true")
    wait_until(lambda: f"held by {first.name}" in waiter.output(), TIMEOUT, "the holder's name")
    second.terminate()
    second.start(voter)
    wait_until(lambda: "no slot is free" in waiter.output(), TIMEOUT, "the wait to resume")
    check_equal(waiter.output().count("held by"), 1, "the listings")
