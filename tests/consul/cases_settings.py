"""The shared settings under Consul's key/value routes, with the real `consul` and Traefik."""
import select
import subprocess

from cases_traefik import start_backends
from consul_support import TOKEN, Pending, form, output_of, program, read, write
from harness.background import Background
from harness.cases import case
from harness.proxies import get
from harness.waiting import check, check_equal, wait_until


def consul(agent, *arguments):
    return subprocess.run([program("consul"), *arguments], capture_output=True, text=True, timeout=60,
                          env={"CONSUL_HTTP_ADDR": f"{agent.ip}:8500", "CONSUL_HTTP_TOKEN": TOKEN,
                               "CHECKPOINT_DISABLE": "1"})


@case(budget=120, needs="muster")
def consul_kv_reads_writes_and_deletes_the_settings(run):
    writer, reader, closed = form(run, 'consul_kv = "write"\n', 'consul_kv = "read"\n', "")
    waiting = Pending(reader.ip, f"kv/app/b/c?index={read(reader.ip, 'kv/app/b/c').index}")
    check(not select.select([waiting], [], [], 0.5)[0], "a blocking query returned early")
    for key in ("app/b/c", "app/b/d", "app/a", "other"):
        output_of(consul(writer, "kv", "put", key, f"of {key}"))
        check_equal(output_of(consul(writer, "kv", "get", key)), f"of {key}\n", "the client's own write")
    check_equal(waiting.answer().json[0]["Key"], "app/b/c", "the blocking query")
    check_equal(output_of(consul(writer, "kv", "get", "-keys", "app/")), "app/a\napp/b/\n", "the keys")
    wait_until(lambda: read(reader.ip, "kv/other?raw").text == "of other", 20, "the value on another agent")
    check_equal((write(reader.ip, "kv/a", 1).status, read(writer.ip, "kv/a", method="PUT").status), (403, 403),
                "writes without the right")
    check_equal((read(closed.ip, "kv/other").status, write(closed.ip, "kv/a", 1).status), (404, 400), "the default")
    for arguments in (("kv", "put", "-cas", "-modify-index=1", "a", "b"), ("lock", "a", "true")):
        done = consul(writer, *arguments)
        check(done.returncode != 0 and "etcd" in done.stderr, done.stderr)
    output_of(consul(writer, "kv", "delete", "-recurse", "app/"))
    check_equal([each["key"] for each in writer.json("kv", "list")["entries"]], ["other"], "the remaining keys")


@case(budget=120, needs="muster")
def traefik_follows_its_configuration_in_the_settings(run):
    proxy, *hosts = form(run, 'consul_kv = "read"\n', "", "")
    start_backends(run, hosts)
    url = "traefik/http/services/web/loadbalancer/servers/0/url"
    router = "traefik/http/routers/web"
    for key, value in ((f"{router}/rule", "PathPrefix(`/`)"), (f"{router}/service", "web"),
                       (url, f"http://{hosts[0].ip}:8080")):
        output_of(hosts[0].cli("kv", "put", key, value, "--wait"))
    traefik = Background(run, program("traefik"), f"--entryPoints.web.address={proxy.ip}:8000",
                         "--global.checkNewVersion=false", f"--providers.consul.endpoints={proxy.ip}:8500")
    for host in hosts:
        output_of(host.cli("kv", "put", url, f"http://{host.ip}:8080"))
        wait_until(lambda: get(proxy.ip) == host.ip, 60, traefik.output, every=0.25)
