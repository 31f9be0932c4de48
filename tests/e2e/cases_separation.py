"""Clusters stay apart, secrets stay on their host, and `join_command` lists seeds."""
import json
import pathlib
import signal

from cases_member_data import wait_for_finding
from harness.agents import run_in
from harness.cases import Run, case
from harness.enrolment import succeeds
from harness.waiting import check, check_equal, wait_until


@case(needs="muster")
def a_seed_that_moves_to_another_cluster_does_not_merge_the_two(run):
    cluster = run.cluster()
    mover, stayer, other = (cluster.add("muster", data=True) for _ in range(3))
    mover.start(mover)
    stayer.start(mover)
    other.start()
    succeeds(mover, "wait", "--members=2", "--timeout=20s")
    mover.leave()
    mover.start(other)
    wait_for_finding(stayer, "in another cluster", "muster join")
    wait_for_finding(mover, "former cluster")
    check(other.name not in stayer.table() and stayer.name not in other.table(), "the clusters have merged")
    succeeds(mover, "join", stayer.ip)
    succeeds(other, "wait", "--members=3", "--timeout=20s")


@case(needs="muster")
def replaced_seeds_do_not_pull_a_member_into_another_cluster(run):
    cluster = run.cluster()
    own, member = cluster.form("muster", "muster", data=True)
    other = cluster.add("muster").start()
    cluster.add("muster").start(other)
    succeeds(other, "wait", "--members=2", "--timeout=20s")
    for _ in range(2):
        member.terminate(signal.SIGUSR1)
        member.start(other)
        wait_for_finding(member, "in another cluster", other.ip)
    check(own.name not in other.table() and member.name not in other.table(), "the clusters have merged")


@case(needs="muster")
def join_warns_only_if_the_host_stays_alone_after_a_clean_stop(run: Run) -> None:
    cluster = run.cluster()
    first = cluster.add("muster").start()
    plain = cluster.add("muster").start()
    done = succeeds(plain, "join", "--json", first.ip)
    check("the setting `join`" in done.stderr, done.stderr)
    check_equal(json.loads(done.stdout), {"joined": 1, "failed": []}, "the output")
    check("warning" not in succeeds(plain, "join", plain.ip, code=1).stderr, "a failed join has the warning")
    seeded = cluster.add("muster").start(first)
    returning = cluster.add("muster", data=True).start()
    for agent in (seeded, returning):
        check_equal(succeeds(agent, "join", first.ip).stderr, "", f"the warnings of {agent}")


@case(needs="muster")
def a_secret_is_refused_as_a_tag_or_as_meta(run):
    provide = '[[provide]]\nname = "web"\nport = 80\ncheck = "none"\n'
    cluster = run.cluster()
    for config in ('[tag]\nconsul_token = "hidden"\n', 'tag = { rpc_auth = "hidden" }\n',
                   provide + 'meta = { encrypt_key = "hidden" }\n'):
        agent = cluster.add("muster", config=config)
        done = run_in(None, *agent.command([]), "--validate")
        check(done.returncode == 2 and "is a secret" in done.stderr and "hidden" not in done.stderr, done.stderr)
        agent.start().wait_for_log("is a secret")
        for command in ("members", "services", "config"):
            check("hidden" not in agent.cli(command, "--format=json").stdout, f"{command} shows the secret")
        agent.stop()


@case(needs="muster")
def http_socket_takes_commands_only_from_configured_origins(run):
    path = f"{run.directory}/http.sock"
    agent = run.cluster().add("muster", config=f'http_socket = "{path}"\nhttp_origins = "https://Ops.example.org/"\n')
    agent.start()

    def post(*headers):
        return run_in(None, "curl", "-s", "-o/dev/null", "-w%{http_code}", "--noproxy", "*", "--unix-socket", path,
                      *(f"-H{header}" for header in headers), "-d{}", "http://localhost/v1/commands/members").stdout

    check_equal([post(), post("Origin: https://ops.example.org"), post("Origin: http://ops.example.org"),
                 post("Origin: null")], ["200", "200", "403", "403"], "the statuses")


def with_join_command(cluster, script):
    return cluster.add("muster", config=f"join_command = {json.dumps(['sh', '-c', script])}\n")


@case(needs="muster")
def join_command_lists_seeds_and_is_retried_after_a_failure(run):
    cluster = run.cluster()
    seed = cluster.add("muster").start()
    inventory = pathlib.Path(run.directory, "inventory")
    agent = with_join_command(cluster, f"echo a warning! >&2; cat {inventory}").start()
    wait_for_finding(agent, "`join_command` is failing", "exit code 1")
    inventory.write_text(f"# hosts\r\n\r\n{agent.ip}\t{seed.ip}:7946\r\n")
    cluster.converge(40)
    wait_until(lambda: agent.cli("doctor").returncode == 0, 20, lambda: agent.cli("doctor").stdout)


@case(needs="muster")
def a_join_command_that_hangs_or_floods_does_not_delay_other_seeds(run):
    cluster = run.cluster()
    seed = cluster.add("muster").start()
    hanging = with_join_command(cluster, "exec sleep 600").start(seed)
    flooding = with_join_command(cluster, f"yes {seed.ip} | head -c 100000").start(seed)
    succeeds(hanging, "wait", "--members=3", "--timeout=20s")
    wait_for_finding(flooding, "more than 64 KiB")
    check_equal(hanging.terminate(), 0, "the exit code while the command runs")


@case(needs="muster")
def join_command_reports_a_bad_word_and_keeps_the_other_seeds(run):
    cluster = run.cluster()
    seed = cluster.add("muster").start()
    agent = with_join_command(cluster, f"echo '<none>' {seed.ip}").start()
    succeeds(agent, "wait", "--members=2", "--timeout=20s")
    wait_for_finding(agent, "skipped", "<none>")
