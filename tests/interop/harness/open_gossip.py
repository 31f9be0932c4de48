"""An agent that a case starts without a key is open on purpose, and the harness says so to musterd."""
import os
import re
import socket
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

KEY_OPTIONS = "identity|keyring|keyring_file|encrypt_key|allow.unencrypted"
KEY_IN_WORD = re.compile(rf"(?i)(--|MUSTER_)({KEY_OPTIONS})\b|CREDENTIALS_DIRECTORY=")
KEY_IN_FILE = re.compile(rf"(?m)^({KEY_OPTIONS}) *=")


def last_value(words: list[str], flag: str) -> str:
    return next((word.partition("=")[2] for word in reversed(words) if word.startswith(f"{flag}=")), "")


def is_open(words: list[str]) -> bool:
    """Returns true if musterd would listen beyond loopback, and the case has said nothing about its keys."""
    if last_value(words, "--bind").startswith(("127.", "[::1]")) or any(map(KEY_IN_WORD.match, words)):
        return False
    config, data = last_value(words, "--config"), last_value(words, "--data-dir")
    if os.path.isfile(config) and KEY_IN_FILE.search(Path(config).read_text(errors="replace")):
        return False
    return not (data and Path(data, "keyring").exists())


def allow_open_gossip(agent: Any, command: list[Any]) -> list[Any]:
    """Returns the command with which to start the agent. Unlike the flag, the variable suits every release."""
    is_needed = agent.kind == "muster" and is_open([str(word) for word in command])
    return ["env", "MUSTER_ALLOW_UNENCRYPTED=true", *command] if is_needed else command


@contextmanager
def beyond_loopback(ip: str) -> Iterator[str]:
    """Yields a flag that binds all addresses, for a start that must be refused.

    The port is taken on the loopback address `ip`, so an agent that does not refuse fails with another exit code.
    """
    with socket.create_server((ip, 7946)), socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.bind((ip, 7946))
        yield "--bind=0.0.0.0:7946"
