"""Blocks that an operator pastes, on a day when one of their commands fails. The pages' scenes test the good day."""
from harness.waiting import check, check_equal
from recipes import block, impatient, paste, scene

# Replaces every program with a function that prints its command line, and fails if that starts with $failing.
TRACE = """PATH=/nonexistent
command_not_found_handle() { echo "$*" >&2; [[ $* != "$failing"* ]]; }
"""

# The page, the heading, and the commands after whose failure the block must stop
CHAINS = (
    ("form-a-cluster.md", "Form a cluster from seeds", ("install -m 600",)),
    ("install.md", "Install the static programs", ("sha256sum", "tar")),
    ("install.md", "Install without the package", ("cmake --build", "sudo cmake --install")),
    ("maintain.md", "Drain a host", ("muster drain on",)),
    ("maintain.md", "Change the configuration", ("systemctl reload",)),
    ("maintain.md", "Purge a host and start again", ("systemctl stop", "find")),
    ("maintain.md", "Rebuild a host under the same name", ("muster enrol",)),
    ("maintain.md", "Rename a host", ("muster enrol", "systemctl stop", "muster evict")),
    ("maintain.md", "If the voters are lost permanently", ("muster voters recover",)),
    ("maintain.md", "Add voters after a recovery", ("systemctl stop", "find", "muster voters add n2")),
    ("maintain.md", "Restore the whole cluster", ("tar", "musterd restore")),
    ("security.md", "Evict without invitations", ("install -m 600",)),
    ("upgrade.md", "Upgrade each host", ("muster wait --members 3 --leader --voters 3 --timeout 60s",)),
    ("upgrade.md", "Downgrade", ("systemctl stop", "find")),
)


def check_fails(hosts, name, text):
    status, output = paste(hosts, name, impatient(text))
    check(status != 0 and output, f"this block exited with {status} and printed {output!r}:\n{text}")
    return output


@scene("place 1 empty")
def a_procedure_stops_at_the_command_that_fails(hosts):
    hosts.must("n1", "touch n3.identity n4.identity")
    continued = []
    for page, heading, commands in CHAINS:
        for failing in commands:
            text = block(page, heading, failing)
            status, output = paste(hosts, "n1", f"{TRACE}failing=nothing\n{text}")
            check(status == 0 and len(output.splitlines()) >= len(text.splitlines()), f"{text} ran only:\n{output}")
            status, output = paste(hosts, "n1", f"{TRACE}failing='{failing}'\n{text}")
            if status == 0 or not output.splitlines()[-1].startswith(failing):
                continued.append(f"{page}, {heading}: {failing}")
    check_equal(continued, [], "the blocks that continued after a failure")


@scene("place 1 invited")
def a_typo_in_the_configuration_leaves_the_agent_running(hosts):
    agent = hosts.must("n1", "pgrep -x musterd")
    hosts.write("n1", "/etc/muster/conf.d/typo.toml", 'log_levle = "debug"\n')
    check_fails(hosts, "n1", block("maintain.md", "Change the configuration", "--validate"))
    check_equal(hosts.run("n1", "pgrep -x musterd"), (0, agent), "the agent's process")
    for page, heading in (("leader.md", "Add voters"), ("maintain.md", "Replace a voter")):
        check_fails(hosts, "n1", block(page, heading, "systemctl restart"))
        check_equal(hosts.run("n1", "pgrep -x musterd"), (0, agent), f"the agent's process after {heading}")


@scene("place 1 invited")
def a_move_without_the_new_identity_keeps_the_data(hosts):
    hosts.must("n1", "muster data set route 10.1.0.0/16; systemctl stop musterd")
    check_fails(hosts, "n1", block("maintain.md", "Move a host to another cluster", "enrol"))
    check(hosts.run("n1", "systemctl is-active musterd")[0] != 0, "the agent started with its old identity")
    hosts.must("n1", "systemctl start musterd; muster data get route")


@scene("place 3 invited")
def a_rename_is_not_confirmed_while_the_host_is_cut_off(hosts):
    hosts.must("n1", block("maintain.md", "Rename a host", "muster invite"))
    hosts.perform("copy n1 n3 n4.identity")
    hosts.perform("cut n3")
    hosts.must("n3", block("maintain.md", "Rename a host", "muster enrol"))
    confirmation = block("maintain.md", "Rename a host", "n4=alive")
    check("n4" in check_fails(hosts, "n1", confirmation), "the check does not name the missing host")
    hosts.perform("heal")
    hosts.until("n1", impatient(confirmation))


@scene("place 1 empty")
def a_keyring_is_not_installed_through_a_link(hosts):
    hosts.must("n1", "mkdir /etc/serf /etc/private; muster keygen --keyring /etc/serf/keyring")
    for page, heading in (("form-a-cluster.md", "Form a cluster from seeds"), ("serf.md", "Convert the configuration"),
                          ("security.md", "Give a host the current keyring"),
                          ("security.md", "Evict without invitations")):
        hosts.must("n1", "cp /etc/serf/keyring /root; ln -sfT /etc/private /var/lib/muster/keyring")
        hosts.must("n1", block(page, heading, "-m 600"))
        hosts.must("n1", "cmp /etc/serf/keyring /var/lib/muster/keyring; test ! -e /etc/private/keyring")


@scene("place 1 empty")
def the_way_back_to_serf_copies_no_file_of_root(hosts):
    hosts.must("n1", "mkdir /etc/serf; echo old >/etc/serf/keyring; (umask 077; echo private >/etc/private)")
    hosts.must("n1", "ln -s /etc/private /var/lib/muster/keyring; chmod 755 /var/lib/muster")
    check("Permission denied" in paste(hosts, "n1", block("serf.md", "Roll back"))[1], "the failure is not shown")
    check_equal(hosts.must("n1", "cat /etc/serf/keyring"), "old\n", "Serf's keyring")


@scene("place 1 invited")
def a_backup_fails_while_the_agent_is_down(hosts):
    backup = block("maintain.md", "Back up")
    hosts.must("n1", backup)
    hosts.must("n1", backup)  # The next day's backup replaces it.
    hosts.perform("kill n1")
    check_fails(hosts, "n1", backup)


@scene("place 1 invited")
def a_damaged_backup_does_not_start_the_agent(hosts):
    hosts.must("n1", block("maintain.md", "Back up"))
    hosts.must("n1", "systemctl stop musterd; rm -r /var/lib/muster/*; truncate -s 100 muster.backup")
    check_fails(hosts, "n1", block("maintain.md", "Restore one host"))
    check(hosts.run("n1", "systemctl is-active musterd")[0] != 0, "the agent started without its data")


@scene("place 1 invited")
def dead_letters_stay_until_the_hook_is_repaired(hosts):
    hook = '[[hook]]\nname = "page"\non = "user:alarm"\nretries = 0\nshell = "cat >> /root/pager/pages"\n'
    hosts.write("n1", "/etc/muster/conf.d/page.toml", hook)
    hosts.must("n1", "muster reload; muster event alarm smoke")
    hosts.until("n1", "muster hooks list --dead page | grep alarm")
    replay = block("troubleshoot.md", "A hook does not run", "replay")
    paste(hosts, "n1", replay)
    hosts.until("n1", "muster hooks status page --json | jq -e '.failed == 2 and .dead == 1'")
    hosts.must("n1", "mkdir pager")
    hosts.must("n1", replay)
    hosts.until("n1", "grep smoke pager/pages")
    hosts.until("n1", "muster hooks status page --json | jq -e '.done == 1 and .dead == 0'")
    hosts.must("n1", "test $(wc -l < pager/pages) = 1")


@scene("place 1 empty")
def curl_reports_an_agent_that_is_down(hosts):
    check_fails(hosts, "n1", block("clients.md", "Use any language"))
    check_fails(hosts, "n1", block("api.md", "API reference", "curl"))


def start_server(hosts, name):
    hosts.must(name, "setsid python3 -m http.server 8080 &> /dev/null & echo $! > /run/web.pid")


def start_backends(hosts):
    for name in hosts.names:
        start_server(hosts, name)
        hosts.write(name, "/etc/muster/conf.d/web.toml", block("proxies.md", "Use nginx", "[[provide]]"))
        hosts.must(name, "muster reload")
    hosts.must("n1", f"muster wait --service web --count {len(hosts.names)} --timeout 50s")


def is_drained(hosts, name):
    return "drained" in hosts.run(name, f"muster services web --member {name}")[1]


def deploy_step(word):
    return block("proxies.md", "Restart a backend without losing requests", word)


@scene("place 2 invited")
def a_deploy_does_not_drain_the_last_backend(hosts):
    start_backends(hosts)
    hosts.must("n2", "kill $(cat /run/web.pid)")
    hosts.until("n1", "muster services web | grep 'n2 .* down'")
    check("n2" in check_fails(hosts, "n1", deploy_step("drain on")), "the step does not name the broken backend")
    check(not is_drained(hosts, "n1"), "the last backend was drained")

    start_server(hosts, "n2")
    hosts.must("n1", deploy_step("drain on"))
    check(is_drained(hosts, "n1"), "the backend was not drained, although the other one has returned")


@scene("place 2 invited")
def a_deploy_ends_its_drain_if_the_other_backend_fails_meanwhile(hosts):
    start_backends(hosts)
    # The step's pause lasts until the other backend's failure is known.
    pause = "sleep() { touch /mnt/paused; until muster services web | grep 'n2 .* down'; do /bin/sleep 0.2; done; }\n"
    hosts.must("n2", "(until test -e /mnt/paused; do sleep 0.2; done; kill $(cat /run/web.pid)) &> /dev/null &")
    check_fails(hosts, "n1", pause + deploy_step("drain on"))
    check(not is_drained(hosts, "n1"), "the last backend stays drained")


@scene("place 1 invited")
def a_deploy_reports_a_server_that_starts_too_slowly(hosts):
    start_backends(hosts)
    hosts.must("n1", "muster drain on; kill -STOP $(cat /run/web.pid)")  # It accepts connections, but does not answer.
    check("drained" in check_fails(hosts, "n1", deploy_step("Still drained")), "the step does not mention the drain")
    check(is_drained(hosts, "n1"), "the drain ended before the server answered")

    hosts.must("n1", "kill -CONT $(cat /run/web.pid)")
    status, output = paste(hosts, "n1", deploy_step("Still drained"))
    check(status == 0 and "Still" not in output, f"the repeated step exited with {status}: {output}")
    check(not is_drained(hosts, "n1"), "the drain did not end")


@scene("place 3 invited voters")
def a_voter_that_is_cut_off_accepts_a_tag_but_does_not_lead(hosts) -> None:
    """Checks two rows of the table in limits.md, "Partitions"."""
    hosts.perform("cut n3")
    hosts.until("n3", "muster wait --member n1=failed --member n2=failed --timeout 1s")
    hosts.must("n3", "muster tags set a=b")
    check_equal(hosts.run("n3", "muster run --as-leader --wait 2s -- true")[0], 4, "the exit code of muster run")
    hosts.perform("heal")
    hosts.until("n1", "muster wait --member n3=alive --timeout 1s")
    hosts.until("n1", """muster members --tag a=b --format json | jq -e '.members[0].name == "n3"'""", 30)
