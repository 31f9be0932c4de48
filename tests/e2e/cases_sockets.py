"""Socket trouble is visible in `muster info`, the metrics and `muster doctor`."""
import signal
import socket

from cases_http import get, serving
from harness.agents import PORT
from harness.cases import case
from harness.machine import debian_buffers
from harness.waiting import check, check_equal, wait_until
from harness.world import World


@case()
def packets_that_overflow_debians_receive_buffer_are_reported(run):
    agent = serving(run.cluster(), under=debian_buffers(run.directory)).start()
    packets = agent.json("info")["packets"]
    check(packets["receive_buffer_bytes"] <= 212992 < packets["receive_buffer_requested_bytes"], str(packets))
    check("buffer" not in agent.cli("doctor").stdout, "a small buffer alone is not a finding")

    agent.send_signal(signal.SIGSTOP)
    try:
        wait_until(lambda: is_stopped(agent.process.pid), 20, "the pause")
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
            for _ in range(1000):
                sender.sendto(bytes(1300), (agent.ip, PORT))
    finally:
        agent.send_signal(signal.SIGCONT)

    def dropped_of_all():
        counters = agent.json("info")["packets"]
        return counters["received"] + counters["receive_dropped"] == 1000 and counters["receive_dropped"]

    dropped = wait_until(dropped_of_all, 20, "every packet counted as received or dropped")
    warning = f"the kernel dropped {dropped} incoming packets"
    check(warning in agent.cli("info").stdout, "the warning in info")
    doctor = agent.cli("doctor")
    check_equal(doctor.returncode, 4, "the exit status of doctor")
    check(warning in doctor.stdout and "net.core.rmem_max=2097152" in doctor.stdout, doctor.stdout)
    sample = f"\nmuster_packets_dropped_total {dropped}\n".encode()
    wait_until(lambda: sample in get(agent, "/metrics").body, 20, "the metric")


@case(needs="root")
def a_firewall_that_blocks_outgoing_udp_is_named_as_the_cause(run):
    world = run.closing(World(2))
    first, second = run.cluster().form("muster", "muster", hosts=world.hosts)
    world.hosts[0].run("nft", "-f", "-", stdin="table ip blocked { chain out { type filter hook output priority 0; "
                                               "meta l4proto udp drop; }; }\n")
    evidence = f"sending to {second.ip}:{PORT} failed: operation not permitted"
    wait_until(lambda: evidence in first.cli("info").stdout, 30, "the warning in info")
    report = first.cli("doctor").stdout
    check(evidence in report and "this host's firewall" in report, report)


def is_stopped(pid):
    with open(f"/proc/{pid}/stat") as stat:
        return stat.read().rpartition(") ")[2].startswith("T")
