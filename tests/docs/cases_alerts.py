"""The pager and mail hooks of alerts.md report each crash once, and no healthy host."""
import email
import pathlib
import re
import shlex
import time
import tomllib

import documents
from harness.agents import ROOT
from harness.waiting import check, check_equal, wait_until
from recipes import alert_hook, scene

ALL_ALIVE = "muster wait --members 3 --timeout 1s"
QUEUES_EMPTY = "muster hooks status --json | jq -se 'all(.waiting == 0 and .running == 0)'"


def install_alerts(hosts):
    """The receivers accept alerts even from a host that is cut off, unless it has the file /run/unplugged."""
    needs_network = "test ! -e /run/unplugged || exit"
    hosts.must("n1", "touch /mnt/mail /mnt/pages")
    for name in hosts.names:
        hosts.begin(name, "python3 /mnt/mail_server.py /mnt/mail")
        hosts.write(name, "/usr/local/bin/page", f'#!/bin/sh\n{needs_network}\necho "$3" >> /mnt/pages\n')
        hosts.write(name, "/usr/local/bin/curl", f'#!/bin/sh\n{needs_network}\nexec /usr/bin/curl "$@"\n')
        hosts.write(name, "/etc/muster/conf.d/page.toml", alert_hook("page"))
        hosts.write(name, "/etc/muster/conf.d/mail.toml", alert_hook("mail"))
        hosts.must(name, "chmod +x /usr/local/bin/{page,curl}; muster reload")
        hosts.until(name, "ss -ltn | grep 127.0.0.1:25")


def check_alerts(hosts, survivors, failed):
    """Waits until the survivors have handled all events. Each failed host must have one page and one mail."""
    def reported():
        return sorted(re.findall(r"(?m)^(n\d) at ", hosts.must("n1", "cat /mnt/pages /mnt/mail")))

    wait_until(lambda: len(reported()) >= 2 * len(failed), 90, lambda: f"alerts about {failed}: {reported()}")
    for name in survivors:
        hosts.until(name, QUEUES_EMPTY, 90)
    check_equal(reported(), sorted(failed * 2), "the hosts in the alerts")


@scene("place 1")
def the_example_files_load_together(hosts):
    files = {path.name: path.read_text() for path in pathlib.Path(ROOT, "docs/examples/alerts").iterdir()}
    for name, text in files.items():
        hosts.write("n1", f"/etc/muster/conf.d/{name}", text)
    hosts.must("n1", "muster reload")
    names = hosts.must("n1", "muster hooks status --json | jq -r .name").split()
    check_equal(sorted(names), ["absent", "mail", "page"], "the hooks")


@scene("place 2 invited")
def a_crash_of_a_host_without_a_role_raises_an_alert(hosts):
    install_alerts(hosts)
    check_equal(hosts.must("n1", "muster members").count("role="), 0, "the number of hosts with a role")
    hosts.perform("kill n2")
    check_alerts(hosts, ["n1"], ["n2"])


@scene("place 3 invited")
def the_pagers_filter_selects_by_role_once_it_is_uncommented(hosts):
    install_alerts(hosts)
    for name in hosts.names:
        hosts.must(name, "sed -i 's/^# tags/tags/' /etc/muster/conf.d/page.toml; muster reload")
    hosts.must("n2", "muster tags set role=db")
    hosts.until("n1", "muster members | grep role=db")
    hosts.perform("kill n2")
    hosts.perform("kill n3")
    hosts.until("n1", "test $(grep -c '^n. at ' /mnt/mail) = 2", 90)
    hosts.until("n1", QUEUES_EMPTY)
    check_equal(hosts.must("n1", "cut -d' ' -f1 /mnt/pages"), "n2\n", "the hosts in the pages")


@scene("place 3 invited")
def a_late_switch_raises_no_alert_and_a_crash_raises_one(hosts):
    install_alerts(hosts)
    for verb in "kill", "cut", "start":
        for name in hosts.names:
            hosts.perform(f"{verb} {name}")
    time.sleep(20)
    hosts.until("n1", "muster history --json | grep member-failed")
    hosts.perform("heal")
    for name in hosts.names:
        hosts.until(name, ALL_ALIVE)
    hosts.perform("kill n3")
    check_alerts(hosts, ["n1", "n2"], ["n3"])


@scene("place 3 invited")
def a_host_whose_cable_is_pulled_reports_no_healthy_peer(hosts):
    install_alerts(hosts)
    hosts.must("n3", "touch /run/unplugged")
    hosts.perform("cut n3")
    hosts.until("n3", "muster hooks status --json | jq -se 'all(.failed >= 1 and .waiting == 2)'", 90)
    hosts.until("n1", "test -s /mnt/pages -a -s /mnt/mail")
    hosts.must("n3", "rm /run/unplugged")
    hosts.perform("heal")
    for name in hosts.names:
        hosts.until(name, ALL_ALIVE)
    check_alerts(hosts, hosts.names, ["n3"])


@scene("place 3 invited")
def a_leader_that_crashes_during_the_debounce_loses_no_alert(hosts):
    install_alerts(hosts)
    hosts.perform("kill n3")
    hosts.until("n1", "muster wait --member n3=failed --timeout 1s && muster leader --am-i --unfenced")
    hosts.perform("kill n1")
    check_alerts(hosts, ["n2"], ["n1", "n3"])


@scene("place 3 invited")
def a_clean_stop_raises_no_alert(hosts):
    install_alerts(hosts)
    hosts.perform("stop n3")
    hosts.until("n1", "muster hooks status --json | jq -se 'all(.done >= 1)'")
    check_alerts(hosts, ["n1", "n2"], [])


@scene("place 2 invited")
def a_silent_relay_ends_the_attempt_and_the_retry_delivers(hosts):
    """Uses the real curl. Without a timeout of its own, it would keep connecting until the agent kills the hook."""
    hosts.begin("n1", "python3 /mnt/mail_server.py /mnt/mail")
    hosts.until("n1", "ss -ltn | grep 127.0.0.1:25")
    hosts.must("n1", "nft 'add table ip relay; add chain ip relay input { type filter hook input priority 0; }; "
                     "add rule ip relay input tcp dport 25 drop'")
    hosts.write("n1", "/etc/muster/conf.d/mail.toml", alert_hook("mail"))
    hosts.must("n1", "muster reload")
    hosts.perform("kill n2")
    hosts.until("n1", "muster hooks status --json | jq -e '.failed >= 1'", 150)
    check_equal(hosts.must("n1", "muster hooks status --json | jq .last_status"), "28\n", "curl's code for a timeout")
    hosts.must("n1", "test ! -e /mnt/mail; nft delete table ip relay")
    hosts.until("n1", QUEUES_EMPTY, 90)
    check_equal(hosts.must("n1", "grep -E '^(n. at|Reported by)' /mnt/mail"),
                "n2 at 10.0.0.2:7946\nReported by: n1\n", "the mail")


@scene("place 3 invited voters")
def the_man_pages_pager_reports_a_test_and_a_crash_but_no_clean_stop(hosts):
    example = documents.scenes_of(ROOT, "docs/muster.toml.5")[0][0].steps[0].text
    for name in hosts.names:
        hosts.write(name, "/etc/muster/conf.d/page.toml", example[example.index("[[hook]]"):].replace("30s", "3s"))
        hosts.write(name, "/usr/local/bin/page", '#!/bin/sh\necho "$1" >> /mnt/pages\n')
        hosts.must(name, "chmod +x /usr/local/bin/page; muster reload")
    hosts.perform("lead n1")
    hosts.must("n1", "muster hooks test page; grep n1 /mnt/pages")
    for verb, status in ("stop", "left"), ("start", "alive"):
        hosts.perform(f"{verb} n2")
        hosts.until("n1", f"muster wait --member n2={status} --timeout 1s && sleep 1 && {QUEUES_EMPTY}")
    hosts.perform("kill n3")
    hosts.until("n1", f"grep n3 /mnt/pages && {QUEUES_EMPTY}")
    check_equal(hosts.must("n1", "cat /mnt/pages"), "n1\nn3\n", "the pages")
    hosts.must("n1", "ln -sf /bin/false /usr/local/bin/page; ! muster hooks test page")


@scene("place 3 invited")
def a_test_raises_one_page_and_one_mail(hosts):
    install_alerts(hosts)
    hosts.must("n2", "muster hooks test page; muster hooks test mail")
    check_alerts(hosts, ["n2"], ["n2"])


def check_headers(text):
    """Returns the mail's Message-ID."""
    mail = email.message_from_string(text)
    check_equal(mail.keys(), ["From", "To", "Date", "Message-ID", "Subject"], "the headers")
    check(re.fullmatch(r"<[0-9a-f]{32}@example\.com>", mail["Message-ID"]), f"an invalid Message-ID in: {text}")
    return mail["Message-ID"]


@scene("place 2 invited")
def each_mail_has_its_own_message_id_whatever_the_time_and_the_names(hosts):
    """The clock stands still, and both hosts use the same names, so neither can make the IDs differ.

    The hooks see only the processes in /proc, as under a unit with ProcSubset=pid.
    """
    names = ["two words", "a>b@c", "$(touch /mnt/ran)`touch /mnt/ran`", "a\nBcc: b@example.com\r\n.\nQUIT\nEND"]
    recipes = {"mail": alert_hook("mail"), "absent": alert_hook("absent")}
    ids = []

    def send(host, command):
        text = hosts.must(host, f"rm -f /mnt/mail; {command} > /dev/null; cat /mnt/mail")
        ids.append(check_headers(text))
        return text

    for host in hosts.names:
        hosts.begin(host, "python3 /mnt/mail_server.py /mnt/mail")
        hosts.write(host, "/usr/local/bin/date", '#!/bin/sh\nexec /bin/date -d @1800000000 "$@"\n')
        hosts.until(host, "chmod +x /usr/local/bin/date; ss -ltn | grep 127.0.0.1:25")
        hosts.must(host, "mount -t proc -o subset=pid proc /proc")
        for hook, recipe in recipes.items():
            hosts.write(host, f"/etc/muster/conf.d/{hook}.toml", recipe)
            hosts.must(host, "muster reload")
            send(host, f"muster hooks test {hook}")
            script = shlex.quote(tomllib.loads(recipe)["hook"][0]["shell"])
            for name in names:
                quoted = shlex.quote(name)
                text = send(host, f"MUSTER_CAUSE=test MUSTER_MEMBER={quoted} MUSTER_SELF={quoted} sh -c {script}")
                # The mock server does not remove the dot that SMTP adds to a line that begins with one.
                check(f"Reported by: {name}".split() == text[text.index("Reported by"):].replace("..", ".").split(),
                      f"the name {name!r} is not text in: {text}")
    hosts.must("n1", "test ! -e /mnt/ran")
    check_equal(len(set(ids)), len(ids), "the number of different IDs")


@scene("place 2 invited")
def the_man_pages_greeting_is_not_held_up_by_a_join_at_an_old_address(hosts):
    steps = documents.scenes_of(ROOT, "docs/muster-hooks.7")[0][0].steps
    hosts.write("n1", "/etc/muster/conf.d/greet.toml", next(step.text for step in steps if "greet" in step.text))
    hosts.write("n1", "/usr/local/bin/greet", '#!/bin/sh\n[ "$1" = 10.0.0.22:7946 ] && touch /mnt/greeted\n')
    hosts.must("n1", "chmod +x /usr/local/bin/greet; muster reload")
    hosts.perform("kill n2")
    hosts.until("n1", "muster wait --member n2=failed --timeout 1s")
    hosts.must("n2", "ip addr del 10.0.0.2/24 dev eth0; ip addr add 10.0.0.22/24 dev eth0")
    hosts.perform("start n2")
    hosts.until("n1", "test -e /mnt/greeted")
