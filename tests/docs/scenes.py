"""Runs the scenes of the documents; see run.sh."""
import argparse
import concurrent.futures
import ctypes
import glob
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
import traceback

import cases_absent  # noqa: F401 (registers its scenes)
import cases_alerts  # noqa: F401
import cases_examples  # noqa: F401
import cases_fencing  # noqa: F401
import cases_procedures  # noqa: F401
import cases_recovery  # noqa: F401
import cases_voters  # noqa: F401
import documents
import place
import recipes
import selftest
import shape
from harness.agents import BINARIES, ENVIRONMENT, ROOT
from harness.waiting import check, wait_until

NOT_DOCUMENTS = ("docs/protocol/",)     # other programs' wire, told by bytes


def paths():
    found = ["README.md", *glob.glob("docs/**/*.md", root_dir=ROOT, recursive=True),
             *glob.glob("docs/*.[1578]", root_dir=ROOT)]
    return sorted(path for path in found if not path.startswith(NOT_DOCUMENTS))


# ---- a scene ----

def play(scene):
    """None, or what went wrong."""
    here, going_on, step = None, [], None
    try:
        for step in scene.steps:
            words = step.text.split()
            if step.kind == "verb" and words[0] == "place":
                here = place.Place(int(words[1]), voters="voters" in words, empty="empty" in words,
                                   invited="invited" in words)
            elif step.kind == "verb":
                here.perform(step.text)
            elif step.kind == "call":
                step.function(here)
            elif step.kind == "file":
                for name in hosts(here, step):
                    here.write(name, step.path, step.text + "\n")
            elif step.kind == "toml" and here is not None:
                here.write("n1", "/root/checked.toml", step.text + "\n")
                here.must("n1", "musterd --config /root/checked.toml --validate")
            elif step.kind == "toml":
                validate(step.text)
            elif step.goes_on:
                for name in hosts(here, step):
                    process, output = here.begin(name, step.text)
                    going_on.append((step, process, output))
            else:
                for name in hosts(here, step):
                    run(here, name, step)
                for begun in going_on:
                    still_runs(*begun)
                going_on = [begun for begun in going_on if begun[0].output is not None]
        for begun in going_on:
            step = begun[0]
            printed(*begun)
            still_runs(*begun)
        return None
    except Exception as error:
        where = f"{scene.name.rsplit(':', 1)[0]}:{step.line}" if step else scene.name
        detail = str(error) if isinstance(error, AssertionError) else traceback.format_exc(limit=-4)
        return f"{where}: {step.text if step else ''}\n      {detail}"
    finally:
        if here is not None:
            here.close()


def timed(scene):
    started = time.monotonic()
    wrong = play(scene)
    return scene, time.monotonic() - started, wrong


def end_with_parent():
    """The calling process gets SIGTERM when the one that started it has ended, and cleans up then."""
    PR_SET_PDEATHSIG = 1
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGTERM)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(3))


def hosts(here, step):
    return here.names if step.on == "all" else step.on.split(",")


def run(here, name, step):
    if name == "tree":
        done = subprocess.run(["bash", "-e", "-c", step.text], cwd=ROOT, capture_output=True, text=True,
                              timeout=100, env=ENVIRONMENT)
        status, said = done.returncode, done.stdout + done.stderr
    else:
        deadline = time.monotonic() + step.within
        status, said = here.run(name, step.text)
        while status != step.status and time.monotonic() < deadline:
            status, said = here.run(name, step.text)
    check(status == step.status, f"ended with {status}, not {step.status}; it printed:\n{said}")
    if step.output is not None:
        difference = shape.difference(step.output, said)
        check(difference is None, lambda: f"{difference}\n      all that it printed:\n{said}")


def text_of(output):
    output.seek(0)
    return output.read().decode("utf-8", "backslashreplace")


def printed(step, process, output):
    """It prints what the document shows, in time."""
    if step.output is not None:
        wait_until(lambda: shape.difference(step.output, text_of(output)) is None, 30,
                   lambda: f"{shape.difference(step.output, text_of(output))}\n      it printed:\n{text_of(output)}")


def still_runs(step, process, output):
    check(process.poll() is None, lambda: f"`{step.text}` (line {step.line}) goes on, the document says; it ended with "
                                          f"{process.returncode}:\n{text_of(output)}")


def validate(text):
    with tempfile.NamedTemporaryFile("w", suffix=".toml") as file:
        file.write(text)
        file.flush()
        done = subprocess.run([BINARIES["musterd"], "--config", file.name, "--validate"], capture_output=True,
                              text=True, env=ENVIRONMENT)
    check(done.returncode == 0, f"musterd --validate: {done.stdout}{done.stderr}")


# ---- commands in sentences ----

class Commands:
    """What muster and musterd know, by their --help."""

    def __init__(self):
        self._known = {}

    def known(self, words):
        if words not in self._known:
            done = subprocess.run([BINARIES[words[0]], *words[1:], "--help"], capture_output=True, text=True,
                                  env=ENVIRONMENT)
            commands, options, inside = set(), set(), False
            for line in done.stdout.splitlines():
                if line and not line.startswith(" "):
                    inside = line.endswith(":") and line not in ("Arguments:", "Positionals:", "Examples:")
                elif inside and (found := re.match(r"  ([a-z][a-z-]*)\b", line)):
                    commands.add(found[1])
                elif inside and (found := re.match(r"  (?:(-[a-z]), ?)?(--?[a-z][a-z-]*)", line)):
                    options.update(filter(None, found.groups()))
            self._known[words] = (commands, options)
        return self._known[words]

    def complaint(self, words):
        """None, or what of these words there is not."""
        path, options = (words[0],), set(self.known((words[0],))[1])
        for before, word in zip(words, words[1:]):
            if word in ("--", "|", ";", "&&", ">"):
                break
            commands, _ = self.known(path)
            if word.startswith("-") and len(word) > 1:
                option = word.split("=")[0]
                if option not in options:
                    return f"{' '.join(path)} has no option {option}"
            elif word in commands:
                path += (word,)
                options |= self.known(path)[1]
            elif before.startswith("--") and "=" not in before:
                pass            # its value
            elif commands and re.fullmatch(r"[a-z][a-z-]*", word):
                return f"{' '.join(path)} has no command {word}"
        return None


def sentences(path, commands):
    """(how many commands are between backticks, complaints)."""
    with open(os.path.join(ROOT, path)) as file:
        found = list(documents.commands_in_sentences(path, file.read())) if path.endswith(".md") else []
    complaints = [f"{path}:{line}: `{' '.join(words)}`: {complaint}" for line, words in found
                  if (complaint := commands.complaint(words))]
    return len(found), complaints


# ---- all of them ----

def main():
    parser = argparse.ArgumentParser(prog="run.sh", description=__doc__)
    parser.add_argument("patterns", nargs="*")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--exceptions", action="store_true")
    parser.add_argument("--jobs", type=int, default=int(os.environ.get("JOBS", 5)))
    options = parser.parse_args()
    counts = {"passed": 0, "failed": 0, "skipped": 0}
    scenes, exceptions, commands = list(recipes.SCENES), [], Commands()
    if not options.patterns:
        counts["passed"], wrong = selftest.complaints()
        counts["failed"] = len(wrong)
        print(f"{'failed' if wrong else 'passed'}  this test itself, on {counts['passed']} examples" +
              "".join(f"\n    {line}" for line in wrong))
    for path in paths():
        found, left_out, mistakes = documents.scenes_of(ROOT, path)
        scenes += found
        exceptions += [(path, step) for step in left_out]
        named, complaints = sentences(path, commands)
        if options.patterns and not any(path in p or p in path for p in options.patterns):
            continue
        if mistakes or complaints:
            counts["failed"] += 1
            print(f"failed  {path}: how its commands are marked and spelled\n    " +
                  "\n    ".join(mistakes + complaints))
        else:
            counts["passed"] += 1
            print(f"passed  {path}: {sum(len(scene.steps) for scene in found)} steps, {named} commands in sentences, "
                  f"{len(left_out)} exceptions")
    scenes = [scene for scene in scenes if not options.patterns or any(p in scene.name for p in options.patterns)]
    if options.exceptions:
        for path, step in exceptions:
            print(f"{path}:{step.line}: {step.reason}\n    " + step.text.replace("\n", "\n    "))
        return 0
    if options.list:
        print("\n".join(scene.name for scene in scenes))
        return 0
    reason = place.can_run()
    if reason:
        counts["skipped"] += len(scenes)
        print(f"skipped all scenes: {reason}")
        scenes = []
    # A process for each: a World's names are of its process.
    with concurrent.futures.ProcessPoolExecutor(options.jobs, initializer=end_with_parent) as pool:
        for done in concurrent.futures.as_completed([pool.submit(timed, scene) for scene in scenes]):
            scene, seconds, wrong = done.result()
            print(f"{'failed' if wrong else 'passed':8}{seconds:6.1f} s  {scene.name}" +
                  (f"\n    {wrong}" if wrong else ""), flush=True)
            counts["failed" if wrong else "passed"] += 1
    print(f"{counts['passed']} passed, {counts['failed']} failed" +
          (f", {counts['skipped']} skipped" if counts["skipped"] else ""))
    return 1 if counts["failed"] or not counts["passed"] else 0


if __name__ == "__main__":
    sys.exit(main())
