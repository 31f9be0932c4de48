"""The web page that is embedded in musterd."""
import http.client
import os
import subprocess
from pathlib import Path

from harness.agents import BINARIES, ROOT
from harness.cases import case
from harness.waiting import check, check_equal

HTTP_PORT = 7374
PAGE = Path(ROOT, "agent/frontends/http/page")


def add_agent(cluster, **options):
    agent = cluster.add("muster", **options)
    agent.extra.append(f"--http-addr={agent.ip}:{HTTP_PORT}")
    return agent


def get(agent, path):
    """Returns the status and the body."""
    connection = http.client.HTTPConnection(agent.ip, HTTP_PORT, timeout=20)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read()
    finally:
        connection.close()


@case(budget=60)
def a_copied_musterd_serves_every_file_of_the_page_unless_http_files_overrides_it(run):
    cluster = run.cluster()
    agent = add_agent(cluster)
    copy = os.path.join(agent.directory, "musterd")
    subprocess.run(["cp", BINARIES["musterd"], copy], check=True, timeout=60)
    command = agent.command
    agent.command = lambda seeds: [copy if word == BINARIES["musterd"] else word for word in command(seeds)]
    agent.start()
    files = {f"/{file.name}": file for file in PAGE.iterdir() if not file.name.startswith(".")}
    files |= {"/": PAGE / "index.html", "/v1/openapi.yaml": PAGE / "openapi.yaml"}
    for path, file in files.items():
        check(get(agent, path) == (200, file.read_bytes()), f"{path} is {file}")
    check("web page is disabled" not in agent.log(), agent.log())

    own = Path(agent.directory, "own")
    own.mkdir()
    (own / "index.html").write_text("another page")
    overridden = add_agent(cluster, config=f'http_files = "{own}"\n').start()
    check_equal(get(overridden, "/"), (200, b"another page"), "the directory's page")
    check_equal(get(overridden, "/main.js")[0], 404, "a file that the directory lacks")
