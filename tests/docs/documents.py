"""The commands of a document, in the order in which a reader meets them.

A document is a list of scenes: each begins with a `test: place ...` and ends before the next. A scene is a list of
steps. What is wrong with the marking itself is a Mistake, and fails the test.
"""
import dataclasses
import os
import re
import shlex

# What a line of a command begins with: where it stands in a block that is not marked, it was forgotten.
COMMAND = re.compile(
    r"^\s*(\$ |# (?=\w+ -))?(sudo )?([A-Z_]+=\S+ )*(muster|musterd|serf|systemctl|journalctl|apt|apt-get|bash|"
    r"cmake|ctest|sqlite3|dpkg|jq|curl|ip|nft|echo|printf|git|kill|chmod|install|cp|rm|while|for|man) "
    r"(?=[^\s=|])(?!.*[.;:]$)")
PLAIN = {"text", "output", "json", "ini", "python", "cron", "c"}      # fences that hold no commands for a shell


class Mistake(Exception):
    pass


@dataclasses.dataclass
class Step:
    line: int
    kind: str                       # "verb", "sh", "file", "toml", "not-run"
    text: str
    on: str = "n1"
    status: int = 0
    within: int = 0                 # tried again until it ends so, for so many seconds
    goes_on: bool = False           # it does not end by itself: ended with the scene
    output: str = None              # the shape of what it prints
    reason: str = None              # why it is not run
    path: str = None                # where a file is written


@dataclasses.dataclass
class Scene:
    name: str
    steps: list


def _attributes(words, line, name):
    """What stands behind the language of a fence."""
    found = {}
    rest = list(words)
    while rest:
        word = rest.pop(0)
        key, _, value = word.partition("=")
        if word == "not-run:":
            found["reason"] = " ".join(rest)
            if len(rest) < 2:
                raise Mistake(f"{name}:{line}: say why it is not run: not-run: REASON")
            break
        if word == "goes-on":
            found["goes_on"] = True
        elif key in ("on", "file") and value:
            found["path" if key == "file" else key] = value
        elif key in ("status", "within") and value.isdigit():
            found[key] = int(value)
        else:
            raise Mistake(f"{name}:{line}: {word} means nothing here: on=HOST, status=N, within=SECONDS, file=PATH, "
                          "goes-on, not-run: REASON")
    return found


def _console(step):
    """A transcript, `$ command` and what it prints, as steps."""
    steps = []
    for offset, text in enumerate(step.text.splitlines()):
        if text.startswith("$ "):
            steps.append(dataclasses.replace(step, line=step.line + offset, text=text[2:], status=0, output=None))
        elif text.startswith("> ") and steps and steps[-1].output is None:
            steps[-1].text += "\n" + text[2:]
        elif not steps:
            raise Mistake(f"line {step.line}: a console block begins with `$ COMMAND`")
        else:
            steps[-1].output = (steps[-1].output + "\n" if steps[-1].output is not None else "") + text
    steps[-1].status = step.status
    return steps


def markdown(name, text):
    """The steps of a page, and its Mistakes."""
    steps, mistakes, lines = [], [], text.splitlines()
    at, blocks = 0, 0
    deferred = dict(re.findall(r"(?m)^<!-- test block (\d+): (.*) -->$", text))
    while at < len(lines):
        line = lines[at]
        number = at + 1
        at += 1
        if line.startswith("<!-- test:"):
            body = [line[len("<!-- test:"):]]
            while "-->" not in body[-1]:
                body.append(lines[at])
                at += 1
            body[-1] = body[-1].split("-->")[0]
            steps += [Step(number + i, "verb", verb.strip()) for i, verb in enumerate(body) if verb.strip()]
        elif fence := re.match(r"^(\s*)```(.*)$", line):
            indent, body = len(fence[1]), []
            while at < len(lines) and lines[at].strip() != "```":
                body.append(lines[at][indent:])
                at += 1
            at += 1
            blocks += 1
            words = fence[2].split() + deferred.get(str(blocks), "").split()
            try:
                steps += _block(name, number + 1, words, "\n".join(body), steps)
            except Mistake as mistake:
                mistakes.append(str(mistake))
        elif line.startswith("    ") and COMMAND.match(line):
            mistakes.append(f"{name}:{number}: a command that is not marked: {line.strip()}")
    return steps, mistakes


def _block(name, line, words, body, before):
    if not words:
        raise Mistake(f"{name}:{line}: a block without a word that says what it is: sh, console, output, toml, ...")
    language, found = words[0], _attributes(words[1:], line, name)
    reason = found.get("reason")
    if language == "output":
        if not before or before[-1].kind not in ("sh", "not-run"):
            raise Mistake(f"{name}:{line}: output of what? It follows a sh block")
        before[-1].output = body
        return []
    step = Step(line, "sh", body, **found)
    if reason is not None:
        return [dataclasses.replace(step, kind="not-run")]
    if found.get("path"):
        return [dataclasses.replace(step, kind="file")]
    if language == "sh":
        return [step]
    if language == "console":
        return _console(step)
    if language == "toml":
        return [dataclasses.replace(step, kind="toml")]
    if language not in PLAIN:
        raise Mistake(f"{name}:{line}: {language} is no kind of block: sh, console, toml, {', '.join(sorted(PLAIN))}")
    forgotten = [text for text in body.splitlines() if COMMAND.match(text)]
    if forgotten and language in ("text", "json"):
        raise Mistake(f"{name}:{line}: a command in a block of {language}: {forgotten[0].strip()}")
    return []


def manual(name, text):
    """The steps of a page's EXAMPLES: commands, or in section 5 configurations.

    A comment `.\\" test: ...` is a verb, or the attributes of the next block.
    """
    steps, mistakes, attributes, inside, body, section = [], [], {}, 0, [], ""
    for number, line in enumerate(text.splitlines(), 1):
        if line.startswith(".Sh "):
            section = line[4:]
        elif line.startswith('.\\" test: '):
            words = line[len('.\\" test: '):].split()
            if words[0] in ("sh", "toml", "text"):
                attributes = {"kind": words[0], **_attributes(words[1:], number, name)}
            else:
                steps.append(Step(number, "verb", " ".join(words)))
        elif line.startswith(".Bd -literal") and section == "EXAMPLES":
            inside, body = number + 1, []
        elif line == ".Ed" and inside:
            attributes = {"kind": "toml" if name.endswith(".5") else "sh", **attributes}
            if attributes.get("reason"):
                attributes["kind"] = "not-run"
            if attributes.get("path"):
                attributes["kind"] = "file"
            if attributes["kind"] != "text":
                steps.append(Step(inside, text="\n".join(body).replace("\\e", "\\").replace("\\&", ""), **attributes))
            inside, attributes = 0, {}
        elif inside:
            body.append(line)
    return steps, mistakes


def scenes_of(root, path):
    """(scenes, steps that are not run, mistakes) of one document."""
    with open(os.path.join(root, path)) as file:
        text = file.read()
    steps, mistakes = (markdown if path.endswith(".md") else manual)(path, text)
    scenes, exceptions = [], [step for step in steps if step.kind == "not-run"]
    for step in steps:
        if step.kind == "verb" and step.text.split()[0] == "place":
            scenes.append(Scene(f"{path}:{step.line}", []))
        if step.kind == "not-run":
            continue
        if not scenes:
            if step.kind == "toml" or step.on == "tree":        # needs no hosts
                scenes.append(Scene(f"{path}:{step.line}", []))
            else:
                mistakes.append(f"{path}:{step.line}: say before it on which hosts: <!-- test: place N [voters] -->")
                break
        scenes[-1].steps.append(step)
    return scenes, exceptions, mistakes


# ---- commands in sentences ----

SPAN = re.compile(r"`((?:musterd?|muster) [^`]+)`")


def commands_in_sentences(path, text):
    """(line, words) of each `muster ...` between backticks, and of each in a unit's ExecStart."""
    inside = False
    for number, line in enumerate(text.splitlines(), 1):
        if line.lstrip().startswith("```"):
            inside = not inside
        if inside or line.startswith("    "):
            if start := re.match(r"\s*Exec\w+=[-+]?(?:/usr/bin/)?(musterd? .*)", line):
                yield number, start[1].split()
            continue
        for span in SPAN.findall(line):
            try:
                yield number, shlex.split(span)
            except ValueError:
                yield number, span.split()
