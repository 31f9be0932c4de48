"""Bash completion, in an interactive shell on a terminal."""
import os
import pty
import subprocess
from pathlib import Path

from harness.agents import BINARIES, ENVIRONMENT, ROOT
from harness.cases import case
from harness.waiting import check, check_equal

# What is typed after `muster`, and the arguments that the program must get.
LINES = {"backup back\tn1": "[backup][backups/n1]",
         "init --data-dir back\tn1": "[init][--data-dir][backups/n1]",
         "render my\t": "[render][my hosts]",
         "render my\\ h\t": "[render][my hosts]",
         "render odd\t": "[render][odd$(touch ran)]",
         'render "$HERE/pl\t': "[render][./plain]",
         'init --data-dir "$HERE/back\tn1"': "[init][--data-dir][./backups/n1]",
         "memb\t--json": "[members][--json]"}


@case(needs="muster")
def bash_completes_folders_with_a_slash_and_quotes_file_names(run):
    home = Path(run.directory, "home")
    for folder in ("backups", "members"):
        (home / folder).mkdir(parents=True)
    for file in ("plain", "my hosts", "odd$(touch ran)"):
        (home / file).touch()
    subprocess.run(["bash", f"{ROOT}/cli/completions.sh", "muster", BINARIES["muster"], run.directory], check=True)
    startup = Path(run.directory, "bashrc")
    startup.write_text('source ../muster.bash; HERE=.; muster() { printf "[%s]" "$@"; echo; } >>../words\n')
    keyboard, terminal = pty.openpty()
    try:
        # Bash reads these keys only after it has switched the terminal to line editing.
        os.write(keyboard, "".join([*(f"muster {line}\n" for line in LINES), "exit\n"]).encode())
        subprocess.run(["bash", "--rcfile", startup, "-i"], stdin=terminal, capture_output=True, cwd=home, timeout=45,
                       env=ENVIRONMENT | {"HOME": str(home), "TERM": "dumb", "INPUTRC": os.devnull},
                       start_new_session=True, check=True)
    finally:
        os.close(keyboard)
        os.close(terminal)
    check_equal(Path(run.directory, "words").read_text().splitlines(), list(LINES.values()), "the arguments")
    check(not (home / "ran").exists(), "the command in a file's name ran")
