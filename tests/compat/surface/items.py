"""A set of `name -> type` items: how it is collected, stored and compared with the release."""
import collections
import pathlib
from typing import Any

from harness.release_list import read_releases

RELEASED = pathlib.Path(__file__).resolve().parent.parent / "released"
# Oldest first. The folder of each has the items that it added, or whose type it showed for the first time.
RELEASES = [release.folder for release in read_releases()]

# The type of a field that was present but always null. Any type is compatible with it.
ANY = "any"
TYPES = {type(None): ANY, bool: "boolean", int: "integer", float: "number", str: "string", bytes: "binary",
         list: "list", dict: "object"}

# Maps whose keys are data, not field names. Their entries are recorded as `.*`.
MAPS = {"tags", "tags_base64", "tags_before", "tags_before_base64", "keys", "primary_keys", "errors", "Tags",
        "TagsBase64", "TagsBefore", "TagsBeforeBase64", "Keys", "PrimaryKeys", "Messages", "event_handlers",
        "ring_changes", "ring_fingerprints", "ring_members"}
# Fields that select the variant of a record. Each variant is recorded separately, as `<value>`.
VARIANTS = ("event", "Event", "type", "Type", "step")
# Fields that are present only if gossip happens to pass through the member whose name is not UTF-8.
BY_CHANCE = ("from_base64", "by_base64", "FromBase64", "ByBase64")
# The endings of items that are null or absent unless the programs were built from a git checkout.
BY_BUILD = ("version: .commit", ".agent.commit")
# The beginnings of recorded items that the changelog has withdrawn.
WITHDRAWN = ("content of the file key-variable", "muster voters disable-annex", "exit code of voters disable-annex",
             "voters disable-annex: ", "exit code of once job --every=365d -- false (already claimed)")


class Surface:
    """The items of one area. An item that is observed several times keeps every type it had."""

    def __init__(self) -> None:
        self._types: dict[str, set[str]] = collections.defaultdict(set)

    def add(self, name: str, kind: object) -> None:
        self._types[name].add(str(kind))

    def add_value(self, name: str, value: Any) -> None:
        """Adds a decoded JSON or msgpack value and, recursively, its fields and list elements."""
        self.add(name, TYPES[type(value)])
        if isinstance(value, list):
            for element in value:
                self.add_value(f"{name}[]", element)
        elif isinstance(value, dict):
            is_map = name.rpartition(".")[2] in MAPS
            variant = "".join(f"<{value[key]}>" for key in VARIANTS if isinstance(value.get(key), str))
            if "Subject" in value and variant:
                # A history record of the RPC has the same fields for every event.
                self.add(name + variant, "variant")
                variant = ""
            for key, field in value.items():
                if key not in BY_CHANCE:
                    self.add_value(f"{name}.*" if is_map else f"{name}{variant}.{key}", field)

    def items(self) -> dict[str, str]:
        result = {}
        for name, types in self._types.items():
            known = types - {ANY} - ({"integer"} if "number" in types else set())
            result[name] = " | ".join(sorted(known)) or ANY
        return result


def read_released(release: str, area: str) -> dict[str, str]:
    path = RELEASED / release / f"{area}.txt"
    lines = path.read_text(encoding="utf-8").splitlines() if path.exists() else []
    return dict(line.split("\t") for line in lines if not line.startswith(("#", *WITHDRAWN)))


def write_released(area: str, items: dict[str, str]) -> None:
    """Records those items of the newest release that no earlier one has."""
    earlier = {item for release in RELEASES[:-1] for item in read_released(release, area).items()}
    items = {name: kind for name, kind in items.items() if not name.endswith(BY_BUILD)}
    if items.items() <= earlier:
        return
    lines = ["# Recorded from the release by record_surface.py. Each line is NAME, a tab, and TYPE."]
    lines += [f"{name}\t{kind}" for name, kind in sorted(items.items() - earlier)]
    (RELEASED / RELEASES[-1]).mkdir(exist_ok=True)
    (RELEASED / RELEASES[-1] / f"{area}.txt").write_text("\n".join(lines) + "\n", encoding="utf-8")


def incompatibilities(released: dict[str, str], current: dict[str, str]) -> list[str]:
    """Returns one line for each released item that is missing or has another type. Additions are ignored."""
    found = []
    for name, kind in released.items():
        now = current.get(name)
        if now is None:
            found.append(f"missing: {name} ({kind})")
        elif kind not in (now, ANY) and (kind, now) != ("number", "integer"):
            found.append(f"changed: {name} was {kind}, is now {'always null' if now == ANY else now}")
    return found
