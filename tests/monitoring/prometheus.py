"""Debian's prometheus as a process, and promtool; what HTTP of an agent has for them."""
import json
import os
import re
import subprocess
import urllib.error
import urllib.parse
import urllib.request

import yaml
from harness.agents import ROOT, command_in, run_in
from harness.waiting import check, wait_until

HTTP_PORT = 7374
SHIPPED = os.path.join(ROOT, "docs", "monitoring")
PROGRAMS = os.environ["PROMETHEUS"]


def shipped(name) -> str:
    with open(os.path.join(SHIPPED, name)) as file:
        return file.read()


def promtool(*arguments, **options):
    return run_in(None, os.path.join(PROGRAMS, "promtool"), *arguments, **options)


def rules(text=None) -> list:
    return [rule for group in yaml.safe_load(text or shipped("alerts.yaml"))["groups"] for rule in group["rules"]]


def get(url) -> str:
    with urllib.request.urlopen(url, timeout=20) as reply:
        return reply.read().decode()


def metrics_of(agent) -> str:
    return get(f"http://{agent.ip}:{HTTP_PORT}/metrics")


class Family:
    """One metric: its kind, its help, and the labels that its samples have."""

    def __init__(self, name, text):
        self.name, self.help, self.kind, self.labels = name, text, None, []


def families(text) -> dict:
    found, current = {}, None
    for line in text.splitlines():
        if line.startswith("# HELP "):
            _, _, name, about = line.split(" ", 3)
            current = found[name] = Family(name, about)
        elif line.startswith("# TYPE "):
            current.kind = line.split(" ")[3]
        else:
            labels = re.match(r"[a-z_]+(?:\{(.*)\})?", line)[1] or ""
            current.labels += [label for label in re.findall(r'([a-z_]+)="', labels) if label not in current.labels]
    return found


class Prometheus:
    """Scrapes each second; `address` is free for it. The shipped rules wait for two seconds at most."""

    def __init__(self, directory, address, agents, more_jobs=()):
        os.makedirs(directory)
        self.url = f"http://{address}:9090"
        self.log_path = os.path.join(directory, "prometheus.log")
        config = {"global": {"scrape_interval": "1s", "scrape_timeout": "1s", "evaluation_interval": "1s"},
                  "rule_files": ["alerts.yaml"],
                  "scrape_configs": [{"job_name": "muster", "static_configs":
                                      [{"targets": [f"{agent.ip}:{HTTP_PORT}" for agent in agents]}]}, *more_jobs]}
        with open(os.path.join(directory, "prometheus.yml"), "w") as file:
            yaml.safe_dump(config, file)
        hurried, count = re.subn(r"^( +for:) \d+[smh]$", r"\1 2s", shipped("alerts.yaml"), flags=re.MULTILINE)
        check(count == sum("for" in rule for rule in rules()) > 5, f"{count} waiting times were found in the rules")
        with open(os.path.join(directory, "alerts.yaml"), "w") as file:
            file.write(hurried)
        with open(self.log_path, "wb") as log:
            self.process = subprocess.Popen(
                command_in(None, os.path.join(PROGRAMS, "prometheus"), f"--config.file={directory}/prometheus.yml",
                           f"--storage.tsdb.path={directory}/data", f"--web.listen-address={address}:9090",
                           "--log.level=warn"),
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=directory)
        wait_until(self.is_ready, 60, lambda: f"prometheus ready; its log:\n{self.log()}")

    def is_ready(self) -> bool:
        check(self.process.poll() is None, lambda: f"prometheus ended with {self.process.returncode}:\n{self.log()}")
        try:
            get(f"{self.url}/-/ready")
            return True
        except OSError:
            return False

    def log(self) -> str:
        with open(self.log_path) as log:
            return log.read()

    def api(self, path, **parameters):
        try:
            return json.loads(get(f"{self.url}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"))["data"]
        except urllib.error.HTTPError as refusal:
            raise AssertionError(f"{path} {parameters}: {refusal.read().decode()}") from None

    def query(self, expression) -> list:
        return self.api("query", query=expression)["result"]

    def value(self, expression):
        """The one value of an expression; None: it has none, or several."""
        found = self.query(expression)
        return float(found[0]["value"][1]) if len(found) == 1 else None

    def firing(self) -> set:
        return {alert["labels"]["alertname"] for alert in self.api("alerts")["alerts"] if alert["state"] == "firing"}

    def close(self):
        self.process.kill()
        self.process.wait()
