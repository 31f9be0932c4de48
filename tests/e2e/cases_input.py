"""Ordinary input that needs a real agent: encoded HTTP parameters, drained members and a mounted keyring."""
import os
from urllib.parse import urlencode

from cases_http import answer, error, get, serving
from harness.cases import case
from harness.waiting import check, check_equal, wait_until


@case(budget=40)
def http_and_cli_filters_accept_encoded_names_time_ranges_and_drains(run):
    agent = serving(run.cluster(), tags={"k8s.io/zone": "a b", "rack id": "7"})
    agent.start()

    def names(query):
        return [member["name"] for member in answer(agent, f"/v1/members?{query}").json["members"]]

    check_equal(names(urlencode({"tag.k8s.io/zone": "a b", "tag.rack id": 7}) + "&"), [agent.name], "encoded names")
    check_equal(names(f"name={agent.name}%00x"), [], "a value with a NUL byte")
    check("more than once" in error(agent, "/v1/members?name=a&n%61me=b", 400), "a repeated, encoded name")
    check_equal(get(agent, "/v1/members", method="POST").headers["Allow"], "GET, HEAD", "Allow")
    check_equal(get(agent, "/v1/watch", method="HEAD").headers["Allow"], "GET", "Allow for a stream")

    wait_until(lambda: answer(agent, "/v1/history?since=2020-01-01&until=now").json["changes"], 10, "a first change")
    check_equal(answer(agent, "/v1/history?until=2020-01-01").json["changes"], [], "changes before the start")

    check_equal(len(agent.json("members", "--exclude-drained")["members"]), 1, "members before the drain")
    agent.json("drain", "on")
    wait_until(lambda: names("drained=yes") == [agent.name], 10, "the drain")
    check_equal(agent.json("members", "--exclude-drained")["members"], [], "members after the drain")


@case(budget=40, needs="root")
def a_group_readable_keyring_is_accepted_on_a_read_only_mount(run):
    path = os.path.join(run.directory, "keyring")
    mount = 'mount --bind "$0" "$0" && mount -o remount,bind,ro "$0" && exec "$@"'
    agent = run.cluster().add("muster", extra=[f"--keyring={path}"], under=["unshare", "-m", "sh", "-c", mount, path])
    with open(path, "w") as file:
        file.write(agent.cli("keygen").stdout)
    os.chmod(path, 0o444)
    agent.start(wait=False)
    check_equal(agent.wait_ended(20), 1, "the exit code for a world-readable keyring")
    check("read-only mount" in agent.log() and "chmod" not in agent.log(), agent.log())
    os.chmod(path, 0o440)
    agent.start()
    check_equal(agent.cli("keys", "list").returncode, 0, "the exit code of `muster keys list`")
