"""Configuration keys, their value types and enumerated values, and the MUSTER_* variables that musterd reads."""
import json
import os
import re
import shutil
from typing import Any

from harness.agents import BINARIES, ENVIRONMENT, run_in
from harness.cases import Run
from harness.waiting import wait_until

from .items import TYPES, Surface
from .programs import DEADLINE, KEY, Background, json_lines, write_file

Settings = dict[str, Any]

EVENTS = """member-join member-leave member-failed member-update member-reap member-suspect member-cleared conflict user
    user:name query query:name leader-acquired leader-lost new-leader quorum-lost quorum-regained members-missing
    members-back ring-changed start gap * all service-up service-down lock-acquired lock-released lock-lost lock-kept
    job-claimed job-skipped service-tags kv-changed unfenced-leader host-readmitted"""
# Keys that accept the same sample value.
GROUPS: list[tuple[str, Any, str]] = [
    ("", 3, "event_rate event_burst"),
    ("", "text", "node label rpc_auth http_files data_dir dns_domain datacenter discover prefer_tag"),
    ("", True, "serf_stats allow_unencrypted dns_single_address extra_instances consul_writes_without_token"),
    ("", True, "http_check_output connection_tests"),
    ("", "1s", "dns_ttl"),
    ("election.", "1h", "replace_after"),
    ("election.", 3, "priority"),
    ("service.", "1s", "ready_timeout"),
    ("service.", True, "leave_on_shutdown"),
    ("journal.", "1h", "keep"),
    ("journal.", 65536, "max_size"),
    ("swim.", "900ms", "probe_interval gossip_interval gossip_to_the_dead_time push_pull_interval tcp_timeout"),
    ("swim.", "100ms", "probe_timeout dead_node_reclaim_time"),
    ("swim.", 3, """indirect_checks suspicion_mult suspicion_max_timeout_mult awareness_max gossip_nodes
        retransmit_mult"""),
    ("swim.", 1024, "packet_budget max_members"),
    ("swim.", True, """stream_pings compression buddy_system confirm_suspicions broadcast_at_once exchange_floods
        accuse_first second_opinion notice_own_stall correct_stale probe_slots measured_timeout verify_incoming
        verify_outgoing repair slow_down sweep"""),
    ("cluster.", "10s", """broadcast_timeout leave_propagate_delay reap_interval reconnect_timeout tombstone_timeout
        leaving_timeout forget_after retry_first retry_max seed_retry_max recent_intent_timeout user_coalesce_period
        user_quiescent_period beacon_interval hold_time"""),
    ("cluster.", 1024, """max_intents_size event_buffer query_buffer queue_max user_event_size_limit query_size_limit
        query_response_size_limit query_timeout_mult max_queries max_members max_remembered"""),
    ("cluster.", 1048576, "max_data_size"),
    ("cluster.", True, "rejoin_after_leave name_conflict_resolution hold_out"),
    ("ring.", "text", "name zone_tag weight_tag service"),
    ("ring.", 3, "vnodes replicas"),
    ("ring.", "1s", "settle"),
    ("hook.", "text", "name shell member"),
    ("hook.", 3, "retries concurrency queue"),
    ("hook.", "1s", "timeout batch debounce"),
    ("provide.", "text", "name id tls_server_name consul_name consul_id"),
    ("provide.", True, "follow_redirects"),
    ("provide.", 3, "port weight rise fall check_port"),
    ("provide.", "1s", "interval timeout ttl"),
]
ENUMERATIONS = {
    "profile": "lan wan local fast", "log_level": "info trace debug warn error", "log_format": "text json",
    "election.mode": "quorum view off", "election.timing": "standard steady fast",
    "ring.algorithm": "vnodes rendezvous", "hook.whose": "anybody self others",
    "hook.only": "always leader quorum majority", "hook.json": "stdin fd3", "hook.on": EVENTS,
    "journal.keep": "1h 1000000000ns 1000000us 1000ms 1s 1m 1d", "provide.check": "tcp http https attached none",
    "remote_access": "change read none", "consul_kv": "off read write",
}
TOKEN = "a-token-for-the-tests-only"
VOTER = {"voter": True, "data_dir": "text"}
# Other keys that a key needs. None removes a key.
REQUIRES: dict[str, Settings] = {"voter": VOTER, "expect": VOTER, "election.voters": VOTER,
                                 "hook.run": {"hook.shell": None}, "provide.path": {"provide.check": "http"},
                                 "provide.run": {"provide.check": "command"}, "provide.ttl": {"provide.check": "ttl"},
                                 "hook.share_error_output": {"hook.on": "query"},
                                 "provide.user": {"provide.check": "attached"},
                                 "provide.follow_redirects": {"provide.check": "http"},
                                 **{f"provide.{key}": {"provide.check": "https"}
                                    for key in ("method", "headers", "ca_file", "tls_verify", "tls_server_name")},
                                 "provide.environment": {"provide.check": "command", "provide.run": ["true"]}}
MINIMAL_TABLES: dict[str, Settings] = {"hook": {"hook.name": "text", "hook.on": "member-join", "hook.shell": "true"},
                                       "ring": {"ring.name": "text"},
                                       "provide": {"provide.name": "text", "provide.port": 80}}
# Keys that contradict other samples. Each is tested in an agent of its own.
EXCLUSIVE = ("ephemeral", "encrypt_key", "election.voters", "interface", "consul_token", "consul_token_file")
ALIASES = {"tags": "tag", "keyring_file": "keyring", "event_handlers": "event_handler"}


def samples(ip: str) -> Settings:
    """Returns a valid value for every key."""
    values: Settings = {prefix + key: value for prefix, value, keys in GROUPS for key in keys.split()}
    values |= {key: choices.split()[0] for key, choices in ENUMERATIONS.items()}
    values |= {
        "bind": ip, "advertise": ip, "join": [ip], "api": "config.sock", "rpc_addr": f"{ip}:7373",
        "http_addr": f"{ip}:7374", "http_names": ["name"], "ephemeral": True, "keyring": "keyring", "encrypt_key": KEY,
        "voter": True, "expect": 3, "event_handler": ["true"], "tag": {"a": "b"}, "election.voters": ["text"],
        "election.cluster": "0123456789abcdef", "ring.filter": {"a": "b"}, "hook.run": ["true"],
        "hook.tags": {"a": "b"}, "hook.environment": {"A": "b"}, "hook.directory": "/", "interface": "lo",
        "dns_addr": f"{ip}:8600", "provide.address": "10.0.0.1", "provide.path": "/", "provide.run": ["true"],
        "provide.user": "root", "lock_users": ["root"], "lock_groups": ["root"], "http_socket": "http.sock",
        "consul_addr": ip, "consul_token": TOKEN, "consul_token_file": "token",
        "consul_check_networks": ["127.0.0.0/8"],
        "provide.tags": ["a"], "provide.meta": {"a": "b"}, "provide.check_address": ip, "provide.method": "HEAD",
        "provide.headers": {"A": "b"}, "provide.ca_file": "/etc/passwd", "provide.tls_verify": False,
        "provide.environment": {"A": "b"}, "join_command": ["true"], "http_origins": ["https://ops.invalid"],
        "untested_ports": ["3306"], "app_users": ["root", "@root"], "hook.share_error_output": True}
    return values | {alias: values[key] for alias, key in ALIASES.items()}


def type_name(value: Any) -> str:
    return "duration" if re.fullmatch(r"\d+(ms|s|h)", str(value)) else TYPES[type(value)]


def as_toml(settings: Settings) -> str:
    tables: dict[str, str] = {"": ""}
    for name, value in settings.items():
        table, _, key = name.rpartition(".")
        header = f"[[{table}]]\n" if table in MINIMAL_TABLES else f"[{table}]\n"
        if value is not None:
            text = json.dumps(value, separators=(", ", " = "))
            tables[table] = f"{tables.get(table, header)}{key} = {text}\n"
    return "".join(tables.values())


def variable(key: str) -> str:
    return "MUSTER_" + key.upper().replace(".", "_")


def as_variable(value: Any) -> str:
    if isinstance(value, dict):
        value = [f"{key}={text}" for key, text in value.items()]
    if isinstance(value, list):
        return ",".join(value)
    return value if isinstance(value, str) else json.dumps(value)


class Prober:
    def __init__(self, run: Run) -> None:
        self.run, self.ip = run, run.cluster().address()
        self.api = f"--api={os.path.join(run.directory, 'agent.sock')}"
        self.musterd = [BINARIES["musterd"], self.api, f"--bind={self.ip}"]
        write_file(run, "keyring", json.dumps([KEY]))
        write_file(run, "token", TOKEN)

    def validates(self, *flags: str, variables: dict[str, str] | None = None) -> bool:
        done = run_in(None, *self.musterd, "--validate", *flags, cwd=self.run.directory,
                      env=ENVIRONMENT | (variables or {}))
        return bool(done.returncode == 0)

    def accepts(self, key: str, value: Any) -> bool:
        settings = MINIMAL_TABLES.get(key.partition(".")[0], {}) | REQUIRES.get(key, {}) | {key: value}
        if key == "rpc_auth":
            settings["rpc_addr"] = self.ip
        if key.startswith("consul_"):
            settings["consul_addr"] = self.ip
        return self.validates(f"--config={write_file(self.run, 'probe.toml', as_toml(settings))}")

    def keys_from_environment(self, settings: Settings) -> set[str]:
        """Starts an agent with `settings` as variables. Returns the keys that it reports as set by a variable."""
        fallback = write_file(self.run, "fallback.toml", 'data_dir = "fallback"\n')
        agent = Background(self.run, *self.musterd, f"--config={fallback}",
                           variables={variable(key): as_variable(value) for key, value in settings.items()})

        def entries() -> list[Any]:
            return json_lines(run_in(None, BINARIES["muster"], self.api, "config", "--format=json").stdout)
        wait_until(lambda: agent.process.poll() is not None or entries(), DEADLINE, "the agent start")
        keys = {entry["key"] for entry in entries() if entry["source"] == "environment"}
        agent.close()
        # Each probe is a first start.
        shutil.rmtree(os.path.join(self.run.directory, settings.get("data_dir", "fallback")), ignore_errors=True)
        return keys | ({"tag"} if "tag.a" in keys else set())


def collect_keys(surface: Surface, prober: Prober, values: Settings) -> None:
    other_forms = {"hook.on": ["user"], "tag": ["a=b"], "ring.filter": ["a=b"], "hook.tags": ["a=b"],
                   "hook.environment": ["A=b"]}
    for key, value in values.items():
        if prober.accepts(key, value):
            surface.add(f"key {key}", type_name(value))
    for key, value in other_forms.items():
        if prober.accepts(key, value):
            surface.add(f"key {key} as a list", "list")
    for key, choices in ENUMERATIONS.items():
        for choice in choices.split():
            if prober.accepts(key, choice):
                surface.add(f"key {key} = {choice}", "accepted value")
    # Without these, an agent that ignores unknown keys would pass every probe.
    for key in ("unknown", "swim.unknown", "hook.unknown", "ring.unknown", "provide.unknown"):
        surface.add(f"key {key}", "accepted" if prober.accepts(key, 1) else "rejected")


def collect_variables(surface: Surface, prober: Prober, values: Settings) -> None:
    values = {key: value for key, value in values.items() if key.partition(".")[0] not in MINIMAL_TABLES}
    del values["discover"]  # An agent with this key would send multicast.
    consul = {"consul_addr": prober.ip}
    groups = [{key: value for key, value in values.items() if key not in (*EXCLUSIVE, *ALIASES, "api", "bind")},
              {key: values[key] for key in ALIASES},
              *(consul | REQUIRES.get(key, {}) | {key: values[key]} for key in EXCLUSIVE)]
    for group in groups:
        used = prober.keys_from_environment(group)
        for key, value in group.items():
            if ALIASES.get(key, key) in used:
                surface.add(f"variable {variable(key)}", type_name(value))
    # Flags override these in every agent above, so check that an invalid value is noticed instead.
    for key, valid, invalid in (("api", values["api"], "x" * 200), ("bind", prober.ip, "[invalid"),
                                ("config", "fallback.toml", "missing.toml")):
        if [prober.validates(variables={variable(key): value}) for value in (valid, invalid)] == [True, False]:
            surface.add(f"variable {variable(key)}", "string")


def collect(run: Run, surface: Surface) -> None:
    prober = Prober(run)
    values = samples(prober.ip)
    collect_keys(surface, prober, values)
    collect_variables(surface, prober, values)
