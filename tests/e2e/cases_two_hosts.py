"""What the traffic of a cluster of two hosts sees when one of them stops."""
import pathlib
import signal
import socket

from cases_http import get
from harness.agents import BINARIES
from harness.cases import case
from harness.enrolment import form_enrolled, succeeds
from harness.recorder import hook
from harness.services import provide
from harness.waiting import check_equal, wait_until


@case(budget=120, needs="muster")
def a_hook_that_lists_a_service_ends_with_the_final_list(run):
    cluster = run.cluster()
    file = pathlib.Path(run.directory, "web.conf")
    command = [BINARIES["muster"], "services", "web", "--healthy", "--format=nginx", f"--write={file}"]
    proxy = cluster.add("muster", data=True, config=hook("upstream", "service-up,service-down", run=command))
    backend = cluster.add("muster", data=True, config=provide("web", 8080, check="none"))
    server = run.closing(socket.create_server((backend.ip, 8080)))

    def wait_for_file(lists_backend):
        wait_until(lambda: file.exists() and (f"{backend.ip}:8080 weight" in file.read_text()) == lists_backend, 40,
                   f"a file {'with' if lists_backend else 'without'} the backend")

    form_enrolled([proxy, backend])
    wait_for_file(True)
    for restarts_proxy in (False, True):
        backend.terminate()
        if restarts_proxy:
            proxy.terminate(signal.SIGUSR1)
            proxy.start()
        wait_for_file(False)
        backend.start()
        wait_for_file(True)
    backend.kill()
    succeeds(proxy, "wait", f"--member={backend.name}=failed", "--timeout=40s")
    wait_until(lambda: "by connection test" in proxy.cli("services").stdout, 20, "a connection test")
    wait_for_file(True)
    server.close()
    wait_for_file(False)


@case(budget=120, needs="muster")
def the_last_host_stays_ready_and_serves_what_it_knew_after_a_restart(run):
    cluster = run.cluster()
    peer, last = (cluster.add("muster", data=True) for _ in range(2))
    last.extra.append(f"--http-addr={last.ip}")
    last.start(peer)
    check_equal(get(last, "/healthz/ready").status, 503, "a new host that has met nobody")
    for stop, status in ((peer.terminate, "left"), (peer.kill, "failed")):
        peer.start(last)
        succeeds(last, "wait", "--members=2", "--timeout=20s")
        succeeds(last, "kv", "get", "key", "--default=none")
        stop()
        succeeds(last, "wait", f"--member={peer.name}={status}", "--timeout=40s")
        check_equal(get(last, "/healthz/ready").status, 200, f"readiness after the peer has {status}")
    last.terminate()
    last.start(peer)
    check_equal(succeeds(last, "render", "-", input="<{{kv.key}}>").stdout, "<>", "a template")
    check_equal(get(last, "/healthz/ready").status, 200, "readiness after a restart")
