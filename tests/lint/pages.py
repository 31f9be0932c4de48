"""Prints FILE:LINE:PROBLEM for each reference to a page or section that does not exist.

links.sh runs this at the top of the tree. It checks the anchors of links, and the names of pages in
every text file: comments, messages, man pages, units, alerts, tests and install rules.
"""

import functools
import re
from collections.abc import Iterator
from pathlib import Path

FOLDERS = ("swim", "agent", "daemon", "cli", "tests", "systemd", "docs", ".ci")
# These files contain deliberately bad examples.
EXAMPLES = (Path("tests/lint/selftest.sh"), Path("tests/lint/words.txt"))
INSTALLED = "share/doc/muster/"

FENCE = re.compile(r"^ *```.*?^ *```", re.M | re.S)
LINK = re.compile(r"\]\(([^)#\s]*)(?:#([^)\s]*))?\)")
# A page's name may be followed by an anchor, or by a comma and a heading in quotes.
PAGE = re.compile(r'(?<![\w./:\\-])([\w./-]*\w\.md)\b(?:#([\w-]+)|,\s+(?:// |# )?"([^"]+)")?')

Problem = tuple[int, str]  # an offset in the file, and a description


@functools.cache
def headings(page: Path) -> list[str]:
    return re.findall(r"(?m)^#+ (.*)", FENCE.sub("", page.read_text()))


def has_anchor(page: Path, anchor: str) -> bool:
    return any(anchor == re.sub(r"[^\w -]", "", each.lower()).replace(" ", "-") for each in headings(page))


def has_section(page: Path, title: str) -> bool:
    """Returns true if a heading starts with the title, or the page has it in bold."""
    return any(each.lstrip("`").startswith(title) for each in headings(page)) or f"**{title}**" in page.read_text()


def find_page(name: str, source: Path) -> Path | None:
    if INSTALLED in name:
        name = name.partition(INSTALLED)[2]
        folders = [Path("docs")]
    else:
        folders = [source.parent, Path(), Path("docs"), Path("docs/protocol")]
    return next((folder / name for folder in folders if (folder / name).is_file()), None)


def check_anchors(source: Path, text: str) -> Iterator[Problem]:
    for link in LINK.finditer(text):
        page = source.parent / link[1] if link[1] else source
        if link[2] and page.is_file() and not has_anchor(page, link[2]):
            yield link.start(), f"{link[1] or source} has no anchor #{link[2]}"


def check_names(source: Path, text: str) -> Iterator[Problem]:
    for found in PAGE.finditer(text):
        name, anchor, title = found.groups(default="")
        title = re.sub(r"\s*\n\s*(// |# )?", " ", title)
        page = find_page(name, source)
        if page is None:
            yield found.start(), f"{name} does not exist"
        elif anchor and not has_anchor(page, anchor):
            yield found.start(), f"{name} has no anchor #{anchor}"
        elif title and not has_section(page, title):
            yield found.start(), f'{name} has no section "{title}"'


def blank(found: re.Match[str]) -> str:
    return " " * len(found[0])


def check(source: Path, text: str) -> Iterator[Problem]:
    if source.suffix == ".md":
        yield from check_anchors(source, text)
        # links.sh checks the targets of links, and a code block may name files that it creates.
        text = LINK.sub(blank, FENCE.sub(blank, text))
    yield from check_names(source, text)


def main() -> None:
    files = [Path("README.md"), Path("CMakeLists.txt")]
    files += sorted(path for folder in FOLDERS for path in Path(folder).rglob("*"))
    for source in files:
        if not source.is_file() or source in EXAMPLES or "node_modules" in source.parts:
            continue
        text = source.read_text(errors="replace")
        if "\0" in text or (source.suffix != ".md" and ".md" not in text):
            continue
        for offset, problem in check(source, text):
            line = text.count("\n", 0, offset) + 1
            print(f"{source}:{line}:{problem}")


if __name__ == "__main__":
    main()
