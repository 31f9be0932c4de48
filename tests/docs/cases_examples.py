"""Hooks, templates and programs that users copy, through a fault and the return to normal."""
import pathlib
import re
import shlex
import shutil
import subprocess
import time

from harness.agents import ROOT
from harness.machine import shimmed
from harness.waiting import check, check_equal, wait_until
from recipes import alert_hook, block, scene

EXAMPLES = "/usr/share/doc/muster/examples"


def example(path):
    return pathlib.Path(ROOT, "docs/examples", path).read_text()


@scene("place 2 invited")
def alerts_outlast_an_outage_of_their_receivers(hosts):
    """Each retry is made due by restarting the agent with a wall clock that is ten minutes later."""
    hosts.write("n1", "/etc/muster/conf.d/mail.toml", alert_hook("mail"))
    hosts.write("n1", "/etc/muster/conf.d/page.toml", alert_hook("page"))
    hosts.must("n2", "muster tags set role=web")
    hosts.until("n1", "muster members | grep role=web")
    hosts.must("n1", "muster reload")
    hosts.perform("kill n2")
    shimmed(hosts.shared, "CLOCK_SHIM", "")

    def restart_later(minutes):
        hosts.must("n1", f"echo {minutes * 60} > /run/clock; "
                         "LD_PRELOAD=/mnt/machine_shim.so CLOCK_SHIM=/run/clock systemctl restart musterd")

    def wait_for_failures(count):
        """The count starts again with the agent."""
        hosts.until("n1", f"muster hooks status --json | jq -se '[.. | .failed? | numbers] | min >= {count}'")

    wait_for_failures(3)
    for minutes in (10, 20, 30):  # The default allows six attempts.
        restart_later(minutes)
        wait_for_failures(1)
    check_equal(hosts.must("n1", "muster hooks list --dead mail; muster hooks list --dead page").count("n2"), 0,
                "the dead letters")

    hosts.begin("n1", "python3 /mnt/mail_server.py /mnt/mail")
    hosts.write("n1", "/usr/local/bin/page", '#!/bin/sh\necho "$*" >> /mnt/pages\n')
    hosts.until("n1", "chmod +x /usr/local/bin/page; ss -ltn | grep 127.0.0.1:25")
    restart_later(40)
    hosts.until("n1", "test -s /mnt/mail -a -s /mnt/pages")
    for file in ("/mnt/mail", "/mnt/pages"):
        times = re.findall(r"\d{4}-\d\d-\d\dT[\d:.]+Z", hosts.must("n1", f"cat {file}"))
        check_equal(len(times), 1, f"the number of alerts with a time in {file}")
        # The alert has the time of the failure. The time of sending is in the future.
        hosts.must("n1", f"test $(date +%s -d {times[0]}) -le $(date +%s)")


def install_wireguard(hosts, name):
    """wg-quick uses wireguard-go if the kernel has no WireGuard."""
    for package in ("wireguard-tools", "wireguard-go"):
        folder = subprocess.check_output([f"{ROOT}/tests/support/unpack.sh", package], text=True).strip()
        shutil.copytree(folder, f"{hosts.shared}/wireguard", dirs_exist_ok=True)
    hosts.must(name, "cp /mnt/wireguard/* /usr/local/bin; mkdir -p /etc/wireguard; "
                     f"cp {EXAMPLES}/templates/wireguard* /etc/wireguard")


@scene("place 3 invited")
def wireguard_keeps_its_peers_through_a_restart_and_a_malformed_key(hosts):
    install_wireguard(hosts, "n1")
    private, fixed, second, third = (hosts.must("n1", "wg genkey").strip() for _ in range(4))
    template = example("templates/wireguard.mustache")
    lines = "\n".join(re.findall(r"(?m)^    (\w+ = .*)", template))
    hosts.write("n1", "/etc/wireguard/wg0.conf", f"[Interface]\nPrivateKey = {private}\nAddress = 10.9.0.1/24\n"
                                                 f"{lines}\n[Peer]\nPublicKey = {fixed}\nAllowedIPs = 10.9.0.9/32\n")

    def wg_quick(verb):
        hosts.must("n1", f"wg-quick {verb} wg0 &> /run/wg-quick.log || {{ cat /run/wg-quick.log; false; }}")

    def peers():
        return sorted(hosts.must("n1", "wg show wg0 peers").split())

    def wait_for_peers(*keys):
        wait_until(lambda: peers() == sorted([fixed, *keys]), 60, lambda: f"the peers {keys}, but {peers()}")

    wg_quick("up")  # peers.conf does not exist yet.
    hosts.must("n2", f"muster tags set wg_key={second} wg_ip=10.9.0.2")
    hosts.begin("n1", re.search(r"(?m)^    (muster render .*)", template)[1])
    wait_for_peers(second)
    for malformed in (third[1:], third[:-2] + "B=", "A" + third):
        hosts.must("n3", f"muster tags set wg_key={malformed} wg_ip=10.9.0.3")
        hosts.until("n1", f"grep -F '= {malformed}' /etc/wireguard/peers.conf")
        wg_quick("down")
        hosts.until("n1", "! pgrep -x wireguard-go --runstates R,S")
        wg_quick("up")
        check_equal(peers(), sorted([fixed, second]), f"the peers beside the key {malformed}")
        hosts.must("n1", "grep 'malformed: # n3' /run/wg-quick.log")
    hosts.must("n3", f"muster tags set wg_key={third}")
    wait_for_peers(second, third)
    hosts.perform("stop n2")
    hosts.until("n1", "muster wait --member n2=left --timeout 1s")
    hosts.must("n3", "muster tags set wg_ip=10.9.0.4")
    hosts.until("n1", "wg show wg0 allowed-ips | grep -F 10.9.0.4")
    check_equal(peers(), sorted([fixed, second, third]), "the peers while n2 is stopped")
    hosts.must("n1", "muster evict n2")
    wait_for_peers(third)
    check_equal(hosts.must("n1", "wg show wg0 listen-port").strip(), "51820", "the port")


@scene("place 3 invited")
def wireguard_keeps_the_routes_of_a_fixed_member_with_an_edited_template(hosts) -> None:
    install_wireguard(hosts, "n1")
    private, gateway, other = (hosts.must("n1", "wg genkey").strip() for _ in range(3))
    hosts.write("n1", "/etc/wireguard/wg0.conf",
                f"[Interface]\nPrivateKey = {private}\nAddress = 10.9.0.1/24\n"
                f"[Peer]\nPublicKey = {gateway}\nAllowedIPs = 10.9.0.2/32, 192.168.50.0/24\n")
    hosts.must("n1", "wg-quick up wg0 &> /run/wg-quick.log")
    hosts.must("n2", f"muster tags set wg_key={gateway} wg_ip=10.9.0.2")
    hosts.must("n3", f"muster tags set wg_key={other} wg_ip=10.9.0.3")
    hosts.until("n1", "test $(muster members | grep -c wg_ip) = 2")

    def check_routes(when: str) -> None:
        rows = map(str.split, hosts.must("n1", "wg show wg0 allowed-ips").splitlines())
        check_equal({key: sorted(routes) for key, *routes in rows},
                    {gateway: ["10.9.0.2/32", "192.168.50.0/24"], other: ["10.9.0.3/32"]}, f"the routes {when}")

    template = example("templates/wireguard.mustache")
    key, endpoint = re.findall(r"(?m)^(?:PublicKey|Endpoint) .*\n", template)
    for edit, edited in {
        "no edit": template,
        "CRLF": template.replace("\n", "\r\n"),
        "trailing spaces": template.replace("\n", " \t\n"),
        "no spaces": template.replace(" = ", "="),
        "an indented key with a comment": template.replace(key, "\tpublickey  = {{tags.wg_key}} # {{name}}\n"),
        "the key last": template.replace(key, "").replace(endpoint, endpoint + key),
    }.items():
        hosts.write("n1", "/root/template", edited)
        hosts.must("n1", "muster render template --write /etc/wireguard/peers.conf")
        hosts.must("n1", "sh /etc/wireguard/wireguard-sync.sh")
        check_routes(f"with {edit}")
    hosts.must("n1", "rm /etc/wireguard/peers.conf; ! sh /etc/wireguard/wireguard-sync.sh")
    check_routes("after a failure")


class RingWork:
    """Installs the hook of ring.md on two hosts. A file stands for the running work."""

    FILE = "/run/muster/report"

    def __init__(self, hosts) -> None:
        self.hosts = hosts
        heading = "Start and stop work from a hook"
        hosts.until("n1", "muster wait --ring-agreed --timeout 5s")
        for name in hosts.names:
            hosts.write(name, "/etc/muster/conf.d/report.toml", block("ring.md", heading))
            hosts.must(name, block("ring.md", heading, "reload"))
        self.owner = hosts.must("n1", "muster ring owners report").split()[-1]
        self.other, = set(hosts.names) - {self.owner}
        self.wait_for(self.owner)

    def wait_for(self, *names: str) -> None:
        def working() -> set[str]:
            return {name for name in self.hosts.names if self.hosts.run(name, f"test -e {self.FILE}")[0] == 0}
        wait_until(lambda: working() == set(names), 120, lambda: f"the work on {names}, but on {working()}", every=0.5)

    def cut_power(self, name: str) -> None:
        # An unfinished run would be repeated after the start, and hide a missing event.
        self.hosts.until(name, "muster hooks status --json | jq -e '.waiting == 0 and .running == 0'")
        self.hosts.perform(f"kill {name}")
        self.hosts.must(name, f"rm -f {self.FILE}")


@scene("place 2 invited")
def ring_work_returns_to_its_owner_after_a_power_cut(hosts) -> None:
    work = RingWork(hosts)
    for _ in range(2):
        work.cut_power(work.owner)
        work.wait_for(work.other)
        hosts.perform(f"start {work.owner}")
        work.wait_for(work.owner)
    for name in hosts.names:
        hosts.must(name, "muster hooks test report")
        hosts.must(name, "ln -s /bin/false /usr/local/bin/muster; ! /usr/bin/muster hooks test report")
    work.wait_for(work.owner)


@scene("place 2 invited")
def ring_work_resumes_when_the_hosts_boot_before_their_switch(hosts) -> None:
    work = RingWork(hosts)
    for is_long_outage in (False, True):
        for name in hosts.names:
            work.cut_power(name)
        hosts.perform("cut n1")
        for name in hosts.names:
            hosts.perform(f"start {name}")
        if is_long_outage:
            work.wait_for(*hosts.names)
        else:
            hosts.until(work.owner, "muster hooks status --json | jq -e '.done + .failed > 0'")
        hosts.perform("heal")
        work.wait_for(work.owner)


class Cache:
    """Runs cache.py on all hosts, and sends the requests to n1."""

    def __init__(self, hosts, is_declared=False):
        self.hosts = hosts
        for name in hosts.names:
            hosts.write(name, "/etc/muster/conf.d/ring.toml", block("clients.md", "Shard a cache", "[[ring]]"))
            if is_declared:
                hosts.write(name, "/etc/muster/conf.d/cache.toml", block("clients.md", "Shard a cache", "[[provide]]"))
            hosts.must(name, block("clients.md", "Shard a cache", "reload"))
            hosts.begin(name, "exec &> /run/cache.log\n" + block("clients.md", "Shard a cache", "service run"))
        self.wait_for_owners(len(hosts.names))
        owners = hosts.must("n1", "seq -f /key-%g 50 | muster ring owners --ring cache -")
        self.key_of = {owner: key for key, owner in re.findall(r"(\S+): (\w+)", owners)}

    def wait_for_owners(self, count):
        self.hosts.until("n1", f"muster ring owners key --ring cache -n 9 --json | jq -e '.owners | length == {count}'")
        self.hosts.until("n1", "muster wait --ring-agreed --ring cache --timeout 5s")

    def put(self, owner, value):
        self.hosts.must("n1", f"curl -fsS -X PUT -d {value} http://localhost:9000{self.key_of[owner]}")

    def get(self, owner):
        return self.hosts.must("n1", f"curl -sS http://localhost:9000{self.key_of[owner]}").strip()


def check_overwritten_key(hosts, take_out, bring_back):
    cache = Cache(hosts)
    # A value that arrives just before the cache has seen the new ring is dropped.
    wait_until(lambda: [cache.put(owner, "old") or cache.get(owner) for owner in hosts.names] == ["old"] * 2, 30,
               "both values")
    hosts.must("n2", take_out)
    cache.wait_for_owners(1)
    cache.put("n2", "new")
    hosts.must("n2", bring_back)
    cache.wait_for_owners(2)
    check_equal(cache.get("n2"), "no such key", "the key that was overwritten")
    check_equal(cache.get("n1"), "old", "the key that never moved")
    return cache


@scene("place 2 invited")
def the_cache_forgets_a_key_that_was_overwritten_during_a_drain(hosts):
    cache = check_overwritten_key(hosts, "muster drain on", "muster drain off")
    cache.put("n2", "newest")
    hosts.must("n2", "muster drain on")
    cache.wait_for_owners(1)
    check_equal(cache.get("n2"), "no such key", "the key on the host that had it during the first drain")


@scene("place 2 invited")
def the_cache_forgets_a_key_that_was_overwritten_while_its_agent_was_dead(hosts):
    cache = check_overwritten_key(hosts, "systemctl kill --signal=KILL musterd", "systemctl start musterd")

    def survives_restart():
        cache.put("n2", "newest")
        hosts.must("n2", "systemctl restart musterd")
        cache.wait_for_owners(2)
        time.sleep(4)  # longer than cache.py waits for its agent
        return cache.get("n2") == "newest"

    # A miss is correct if the restart was slow, or if the value arrived before the cache had seen the new ring.
    wait_until(survives_restart, 90, "a key that outlasts a quick restart of the agent")


def wait_for_ring(hosts, ring, *names):
    """Waits until n1 has exactly these owners in the ring. With an empty name, the command names no ring."""
    option = f"--ring {ring}" if ring else ""
    hosts.until("n1", f"muster ring owners user:42 -n 9 {option} --json | jq -r '.owners | sort | join(\" \")' | "
                      f"grep -x '{' '.join(names)}'")


@scene("place 3 invited")
def a_hung_cache_loses_its_keys_while_another_host_is_absent(hosts):
    cache = Cache(hosts, is_declared=True)
    for absence in ("stop", "kill"):
        hosts.perform(f"{absence} n3")
        server = hosts.must("n2", "ss -Hltnp sport = 9000 | grep -oP 'pid=\\K[0-9]+'").strip()
        hosts.must("n2", f"kill -STOP {server}")
        wait_for_ring(hosts, "cache", "n1")
        for owner in hosts.names:
            # A value that arrives just before the cache has seen the new ring is dropped.
            wait_until(lambda: cache.put(owner, absence) or cache.get(owner) == absence, 30, f"the key of {owner}")
        hosts.must("n2", f"kill -CONT {server}")
        hosts.perform("start n3")
        wait_for_ring(hosts, "cache", *hosts.names)


@scene("place 4 invited")
def a_named_ring_keeps_the_default_ring_while_hosts_are_absent(hosts):
    rings = block("clients.md", "Shard a cache", "[[ring]]")
    check_equal(block("ring.md", "Named rings"), rings, "the file that both pages write")
    hosts.perform("stop n3")
    hosts.perform("kill n4")
    wait_for_ring(hosts, "", "n1", "n2")
    hosts.write("n1", "/root/worker.py", block("ring.md", "Process this host's keys").replace('"cache"', ""))
    hosts.begin("n1", "python3 worker.py > /run/worker.log")
    hosts.until("n1", "grep user: /run/worker.log")
    before = hosts.must("n1", "cat /run/worker.log")
    for name in hosts.names:
        hosts.write(name, "/etc/muster/conf.d/ring.toml", rings)
    for name in ("n1", "n2"):
        hosts.must(name, block("clients.md", "Shard a cache", "reload"))
        hosts.must(name, "muster ring owners user:42")
    hosts.begin("n2", block("ring.md", "Named rings", "service run"))
    wait_for_ring(hosts, "cache", "n2")
    check_equal(hosts.must("n1", "cat /run/worker.log"), before, "the keys of a program that uses the default ring")
    hosts.perform("start n3")
    hosts.perform("start n4")
    wait_for_ring(hosts, "", *hosts.names)
    hosts.until("n1", "muster wait --ring-agreed --ring cache --timeout 5s")


@scene("place 2 invited")
def the_ring_examples_give_up_their_keys_while_their_agent_is_gone(hosts):
    Cache(hosts)
    host = hosts.must("n1", "muster ring owners report --ring cache --json | jq -r '.owners[0]'").strip()
    keys = " ".join(f"user:{number}" for number in range(10))
    hosts.write(host, "/root/worker.py", block("ring.md", "Process this host's keys"))
    hosts.must(host, f"c++ -std=c++17 {EXAMPLES}/clients/worker.cpp -o worker -lmuster-client")
    workers = {"page": "python3 worker.py",
               "cpp": f"./worker cpp.cursor {keys}",
               "py": f"python3 {EXAMPLES}/clients/worker.py py.cursor {keys}",
               "sh": f"bash {EXAMPLES}/clients/worker.sh sh.cursor {keys}"}
    for name, command in workers.items():
        hosts.begin(host, f"{command} > /run/{name}.log")

    def wait_for_keys(pattern):
        for name in workers:
            hosts.until(host, f"grep ^mine: /run/{name}.log | tail -n 1 | grep -x '{pattern}'")

    def reports():
        return hosts.must(host, "cat /run/cache.log").count("runs the report")

    wait_for_keys("mine: user:.*")
    for absence in ("kill", "stop"):
        hosts.perform(f"{absence} {host}")
        wait_for_keys("mine:")
        count = reports()
        time.sleep(6)  # longer than the interval of the report
        check_equal(reports(), count, f"the number of reports after `{absence}`")
        hosts.perform(f"start {host}")
        wait_for_keys("mine: user:.*")
        wait_until(lambda: reports() > count, 60, "the next report")


@scene("place 3 invited voters")
def the_leaders_command_runs_on_one_host_through_restarts_and_absences(hosts):
    """The hosts have no systemd, so a loop applies the unit's Restart= and RestartSec=."""
    unit = dict(re.findall(r"(?m)^(\w+)=(.*)", block("leader.md", "Run a command on the leader")))
    again = f"sleep {unit['RestartSec']}" if unit.get("Restart") == "always" else "break"
    for name in hosts.names:
        # All hosts share /mnt, so the lock fails if two of them run the command at once.
        hosts.write(name, "/usr/local/bin/scheduler", "#!/bin/sh\nexec 3> /mnt/scheduler\n"
                                                      "flock -n 3 || touch /mnt/overlap\nexec sleep 86400\n")
        hosts.must(name, "chmod +x /usr/local/bin/scheduler")
        hosts.begin(name, f"while :; do {unit['ExecStart']} || echo $? >> /mnt/exits; {again}; done")

    def wait_for_runner(*allowed):
        def runner():
            running = [name for name in hosts.names if hosts.run(name, "pgrep -fx 'sleep 86400'")[0] == 0]
            return len(running) == 1 and running[0] in allowed and running[0]
        return wait_until(runner, 60, f"the command on one of {allowed}")

    leader = wait_for_runner(*hosts.names)
    # There are more steps than hosts, so a host must run the command a second time.
    for absence in ("restart", "stop", "kill"):
        hosts.until(leader, "muster wait --leader --voters 3 --timeout 5s")
        former = leader
        hosts.perform(f"run {former} systemctl restart musterd" if absence == "restart" else f"{absence} {former}")
        leader = wait_for_runner(*set(hosts.names) - {former})
        hosts.perform(f"start {former}")
    hosts.until(leader, f"muster leader transfer {former} --forward")
    wait_for_runner(former)
    hosts.must(former, "muster leader --am-i && test ! -e /mnt/overlap")
    check_equal(hosts.must("n1", "sort -u /mnt/exits"), "4\n", "the exit codes of muster run")


@scene("place 1 invited voters")
def the_leader_examples_end_when_their_agent_is_gone(hosts):
    hosts.write("n1", "/root/app.py", block("clients.md", "Python", "muster.lead"))
    # The programs run side by side, so they need different names.
    hosts.write("n1", "/root/app.cpp", re.sub(r'"(web|backup|scheduler)"', r'"\1-cpp"', block("clients.md", "C++")))
    hosts.must("n1", block("clients.md", "C++", "pkg-config"))
    for absence in ("kill", "stop"):
        programs = [hosts.begin("n1", f"{command} >> /run/{absence}.log")[0] for command in ("python3 app.py", "./app")]
        hosts.until("n1", f"grep -c 'leading in term' /run/{absence}.log | grep -x 2")
        hosts.perform(f"{absence} n1")
        wait_until(lambda: all(each.poll() is not None for each in programs), 60, f"their end after `{absence}`")
        hosts.perform("start n1")


@scene("place 2 invited voters")
def the_application_user_can_run_the_examples(hosts):
    hosts.must("n1", "grep -q ^muster: /etc/group || groupadd -g 990 muster")
    hosts.must("n1", "chgrp muster /run/muster; chmod g+s /run/muster")  # The real unit runs the agent with this group.
    hosts.must("n1", block("clients.md", "Give the program's user access"))
    hosts.until("n1", "muster wait --leader --voters 2 --timeout 5s")

    def as_app(text):
        return f"runuser -l app -c {shlex.quote(f'set -e; {text}')}"

    printed = hosts.must("n1", as_app(block("clients.md", "Use any language")))
    check("n1" in printed.splitlines(), f"the host's name is missing from {printed}")
    hosts.perform("lead n1")
    hosts.must("n1", as_app(block("clients.md", "Shell", "muster_lock")))
    hosts.begin("n1", as_app(block("clients.md", "Shell", "muster_watch")))
    hosts.until("n1", "test -s ~app/events.cursor")

    hosts.write("n1", "/tmp/follow.py", block("clients.md", "Follow the members"))
    hosts.begin("n1", as_app("python3 /tmp/follow.py > /tmp/follow.log"))
    for step, alive in (("start n2", "n1 n2"), ("stop n2", "n1"), ("run n1 systemctl restart musterd", "n1"),
                        ("start n2", "n1 n2"), ("kill n2", "n1")):
        hosts.perform(step)
        hosts.until("n1", f"tail -n 1 /tmp/follow.log | grep -x 'alive: {alive}'")


def kubernetes_pod():
    import yaml  # Listing the scenes must not need this package.

    _, stateful_set = yaml.safe_load_all(example("kubernetes/muster.yaml"))
    return stateful_set["spec"]["template"]["spec"]


@scene("place 3 empty")
def the_kubernetes_probe_reaches_ipv4_and_ipv6_pods(hosts):
    container, = kubernetes_pod()["containers"]
    secret, = (each["name"] for each in container["env"] if "secretKeyRef" in each["valueFrom"])
    probe = container["readinessProbe"]["httpGet"]
    hosts.must("n2", "echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6")
    hosts.must("n3", "ip -4 address flush dev eth0; ip -6 route add default via fd77::254")
    for name, address in (("n2", "10.0.0.2"), ("n3", "fd77::3")):
        hosts.must(name, f"echo {address} muster-seeds >> /etc/hosts")
        arguments = shlex.join(container["args"])
        hosts.begin(name, f"{secret}=$(muster keygen) musterd --data-dir /var/lib/muster {arguments}")
        host = f"[{address}]" if ":" in address else address
        hosts.until("n1", f"curl -fsSg http://{host}:{probe['port']}{probe['path']}", 30)


@scene("place 1 empty")
def the_kubernetes_pod_has_the_fields_that_the_restricted_level_requires(_):
    pod = kubernetes_pod()
    container, = pod["containers"]
    context = pod["securityContext"] | container.get("securityContext", {})
    required = {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}, "allowPrivilegeEscalation": False,
                "capabilities": {"drop": ["ALL"]}}
    check(required.items() <= context.items(), f"the security context is {context}")


@scene("place 3 invited voters")
def a_rebooted_backend_is_in_use_before_it_releases_its_slot(hosts):
    """Runs the unit's commands in order, with a health check in the place that the unit suggests."""
    commands = "\n".join(re.findall(r"(?m)^#?ExecStart(?:Pre)?=(.*)", example("locks/rolling-reboot-unlock.service")))
    health_check = "curl -fsS -o /dev/null 10.0.0.2:8080"
    commands = commands.replace("/usr/bin/systemctl is-active nginx.service", health_check)
    hosts.write("n2", "/etc/muster/conf.d/web.toml", '[[provide]]\nname = "web"\nport = 8080\n')
    hosts.must("n2", "muster lock reboot --keep -- true; systemctl restart musterd")
    hosts.until("n1", "muster services web | grep 'n2 .* down'")
    check_equal(hosts.run("n2", commands)[0], 7, "the exit code while the server is down")
    hosts.until("n1", "muster locks reboot | grep n2")

    hosts.begin("n2", "python3 -m http.server --bind 10.0.0.2 8080")
    hosts.until("n2", health_check)
    hosts.must("n2", commands)
    hosts.must("n1", "muster wait --service web --member n2 --timeout 0s")
    hosts.must("n3", "muster lock reboot --keep --wait 50s -- true")
