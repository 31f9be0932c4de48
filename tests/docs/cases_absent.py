"""The hook "absent" of alerts.md reports each host that leaves and stays away once, and no host that returns."""
import json
import re
import time

from cases_alerts import ALL_ALIVE, QUEUES_EMPTY
from harness.waiting import check, check_equal, wait_until
from recipes import alert_hook, scene

WAIT_SECONDS = 30
IS_WAITING = "pgrep -f '^muster wait --member='"


def install(hosts, seconds=WAIT_SECONDS, edit=lambda recipe: recipe):
    recipe = alert_hook("absent").replace("--timeout 15m", f"--timeout {seconds}s")
    hosts.must("n1", "touch /mnt/mail")
    for name in hosts.names:
        hosts.begin(name, "python3 /mnt/mail_server.py /mnt/mail")
        hosts.write(name, "/etc/muster/conf.d/absent.toml", edit(recipe))
        hosts.must(name, "muster reload")
        hosts.until(name, "ss -ltn | grep 127.0.0.1:25")


def check_mails(hosts, survivors, absent):
    """Waits until the survivors have handled all events. Each absent host must have one mail."""
    def reported():
        return sorted(re.findall(r"(?m)^(n\d) at ", hosts.must("n1", "cat /mnt/mail")))

    wait_until(lambda: len(reported()) >= len(absent), 150, lambda: f"mails about {absent}: {reported()}")
    for name in survivors:
        hosts.until(name, QUEUES_EMPTY, 120)
    check_equal(reported(), absent, "the hosts in the mails")


def perform(hosts, *verbs):
    for verb in verbs:
        hosts.perform(verb)


@scene("place 3 invited voters")
def a_rolling_reboot_reports_only_the_leader_that_stays_away(hosts):
    install(hosts)
    for name in hosts.names:
        perform(hosts, f"stop {name}", f"start {name}")
        hosts.until(name, f"{ALL_ALIVE} --leader --voters 3")
    check_mails(hosts, hosts.names, [])
    perform(hosts, "lead n1", "stop n1")
    check_mails(hosts, ["n2", "n3"], ["n1"])


@scene("place 3 invited")
def a_follower_is_reported_once_although_the_others_reboot(hosts):
    install(hosts)
    hosts.perform("stop n3")
    hosts.until("n1", IS_WAITING)
    for name in "n1", "n2":
        perform(hosts, f"stop {name}", f"start {name}")
        hosts.until(name, "muster wait --members 2 --timeout 1s")
    check_mails(hosts, ["n1", "n2"], ["n3"])


@scene("place 3 invited")
def a_long_shutdown_of_all_reports_only_the_host_that_stays_off(hosts):
    install(hosts)
    perform(hosts, "stop n3", "stop n2", "stop n1")
    time.sleep(WAIT_SECONDS)
    perform(hosts, "start n1", "start n2")
    check_mails(hosts, ["n1", "n2"], ["n3"])


@scene("place 3 invited")
def a_leader_that_crashes_while_it_waits_loses_no_mail(hosts):
    """The crash itself is for the mail hook to report."""
    install(hosts)
    hosts.perform("stop n3")
    hosts.until("n1", IS_WAITING)
    hosts.perform("kill n1")
    check_mails(hosts, ["n2"], ["n3"])


@scene("place 3 invited")
def a_failed_command_is_retried_and_a_retired_host_is_reported(hosts):
    install(hosts, seconds=2)
    hosts.write("n1", "/usr/local/bin/muster", '#!/bin/sh\n[ "$1" != wait ] && exec /usr/bin/muster "$@"\n')
    hosts.write("n1", "/usr/local/bin/curl", "#!/bin/sh\nexit 7\n")
    hosts.must("n1", "chmod +x /usr/local/bin/{muster,curl}")
    hosts.perform("stop n3")
    for program, status in ("muster", 1), ("curl", 7):
        hosts.until("n1", f"muster hooks status --json | jq -e '.last_status == {status}'")
        hosts.must("n1", f"test ! -s /mnt/mail; rm /usr/local/bin/{program}")
    hosts.must("n1", "muster evict n3")
    check_mails(hosts, ["n1", "n2"], ["n3"])


@scene("place 3 invited")
def doctor_on_a_standby_allows_for_four_waits_but_not_for_an_endless_one(hosts):
    """One second stands for a minute of the hook's timeout. The script never ends, so the standby's event only ages."""
    four_waits, doctors_margin = 4 * 15, 60
    install(hosts, seconds=900, edit=lambda recipe: re.sub(r'(?m)^(timeout = "\d+)m"', r'\1s"', recipe))
    hosts.perform("stop n3")
    hosts.until("n1", IS_WAITING)
    ages = []

    def is_reported():
        report = hosts.run("n2", "muster doctor")[1]
        ages.append(json.loads(hosts.must("n2", "muster hooks status --json"))["oldest_ms"] / 1000)
        return "hook absent is falling behind" in report

    wait_until(is_reported, 200, lambda: f"the standby's finding; its event is {ages[-1]} s old", every=2)
    check(ages[-1] >= four_waits + doctors_margin, f"doctor reported an event that was only {ages[-1]} s old")
