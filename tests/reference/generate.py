"""generate.py MUSTER OPTION_TABLES [--check]: writes the reference for commands and options.

It replaces the lines between `BEGIN GENERATED name` and `END GENERATED` in each of PAGES. With --check,
it writes nothing and fails if a page is out of date. The build target `reference` runs it.
"""
import collections
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGES = ("docs/muster.1", "docs/musterd.8", "docs/muster.toml.5", "systemd/musterd.toml")
REGION = re.compile(r"(BEGIN GENERATED ([\w-]+)[^\n]*\n).*?^([^\n]*END GENERATED)", re.DOTALL | re.MULTILINE)
Entries = list[tuple[str, str]]


def output(*command: str) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def escaped(text: str) -> str:
    return re.sub(r"(?m)^(?=[.'])", r"\\&", text.replace("\\", r"\e")).replace("--", r"\-\-")


def paragraph(text: str) -> str:
    """Converts text to roff, with one sentence per line and `code` in bold."""
    text = re.sub(r"(?<=\.) (?=[A-Z`$-])", "\n", " ".join(text.split()))
    return re.sub(r"`([^`]+)`", r"\\fB\1\\fP", escaped(text))


def tagged_list(entries: Entries) -> list[str]:
    items = [f'.It Sy "{escaped(term)}"\n{paragraph(text)}' for term, text in entries]
    return [".Bl -tag -width Ds", *items, ".El"] if items else []


def read_help(*command: str) -> tuple[list[str], dict[str, Entries]]:
    """Returns the paragraphs of a command's help, and the entries of each section."""
    paragraphs, sections = [], {}
    for block in output(*command, "--help").split("\n\n")[:-1]:
        title, found, body = block.partition(":\n  ")
        if found:
            entries = (entry.replace("\n", "").partition("  ") for entry in re.split(r"\n  (?! )", body))
            sections[title] = [(term, text) for term, _, text in entries]
        else:
            paragraphs.append(block)
    return paragraphs, sections


def describe_command(*command: str) -> Iterator[str]:
    (usage, *paragraphs), sections = read_help(*command)
    yield f'.It Ic "{escaped(usage.splitlines()[0].removeprefix("Usage: muster "))}"'
    yield "\n.Pp\n".join(map(paragraph, paragraphs))
    yield from tagged_list(sections.get("Arguments", []) + sections.get("Options", []))
    subcommands = [name for name, _ in sections.get("Commands", [])]
    # An example adds nothing if it is only the command's name, or if its subcommand has an entry.
    examples = [escaped(line) for line, _ in sections["Examples"]
                if (words := line.split()[len(command):]) and words[0] not in subcommands]
    if examples:
        yield from (".Bd -literal", *examples, ".Ed")
    for name in subcommands:
        yield from describe_command(*command, name)


def command_regions(muster: str) -> dict[str, list[str]]:
    _, sections = read_help(muster)
    lines = []
    for topic, entries in sections.items():
        if topic not in ("Help", "Options", "Examples"):
            commands = (line for name, _ in entries for line in describe_command(muster, name))
            lines += [f".Ss {topic}", ".Bl -tag -width Ds", *commands, ".El"]
    return {"commands": lines, "global-options": tagged_list(sections["Options"])}


def option_regions(option_tables: str) -> dict[str, list[str]]:
    lists, examples = collections.defaultdict(list), collections.defaultdict(list)
    for row in output(option_tables).splitlines():
        section, key, default, flag, flag_help, description = row.split("\t")
        lists[f"keys-{section or 'top'}"].append((key, description))
        if flag:
            lists["flags"].append((flag.strip(), flag_help))
        if section in ("swim", "cluster"):
            value = default if re.fullmatch(r"\d+|true|false|\[.*", default) else f'"{default}"'
            examples[f"defaults-{section}"].append(f"#{key} = {value}")
    return {name: tagged_list(entries) for name, entries in lists.items()} | examples


def main(muster: str, option_tables: str, *flags: str) -> None:
    regions = command_regions(muster) | option_regions(option_tables)
    for page in PAGES:
        old = (ROOT / page).read_text()
        new = REGION.sub(lambda found: found[1] + "\n".join([*regions.pop(found[2]), found[3]]), old)
        if new != old:
            if "--check" in flags:
                sys.exit(f"{page} is out of date: build the target `reference`")
            (ROOT / page).write_text(new)
    if regions:
        sys.exit(f"add `BEGIN GENERATED` and `END GENERATED` lines to a page for: {', '.join(regions)}")


if __name__ == "__main__":
    main(*sys.argv[1:])
