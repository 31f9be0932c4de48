"""A step is one command that the runner executes: a build, a download or a test suite."""
import enum
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class Load(enum.Enum):
    """How a step uses the machine. The scheduler decides from this which steps run side by side."""

    BATCH = enum.auto()    # Uses every core and does not depend on timing. Runs at the lowest priority.
    BUSY = enum.auto()     # Uses every core and has real timeouts, so it must not be starved.
    WAITING = enum.auto()  # Mostly waits for agents and timers.
    ALONE = enum.auto()    # Takes measurements or needs whole cores, so nothing else may run.


@dataclass(frozen=True)
class Step:
    name: str
    summary: str
    command: tuple[str, ...]
    load: Load
    # The step fails if it runs for longer. The limit catches hangs; it is not a performance target.
    limit_minutes: float
    # Steps that must succeed first.
    needs: tuple[str, ...] = ()
    # Package sets from tests/support/packages.sh.
    packages: tuple[str, ...] = ()
    # The command's last line is "N passed, N failed". Otherwise only its exit code counts.
    counts_cases: bool = False
    # A build or download. It adds nothing to the number of passed tests.
    is_setup: bool = False
    needs_root: bool = False
    # Downloads packages. Every other step gets its own network namespace when the runner is root.
    online: bool = False
    # The preset in whose folder the step runs CMake or Ninja, which only one process may do at a time.
    builds: str = ""
    # The preset whose musterd and muster the harness runs. Empty for its default, which is `release`.
    programs: str = ""
    # What a PATTERN on the command line selects. Empty if the step takes none.
    pattern: str = ""
    # Globs of the files that select this step under --changed. "*" also matches "/".
    paths: tuple[str, ...] = ()


class Status(enum.Enum):
    PASSED = "ok"
    FAILED = "FAILED"
    SKIPPED = "skipped"


@dataclass(frozen=True)
class Result:
    step: Step
    status: Status
    detail: str = ""
    seconds: float = 0
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    # The log lines in which the step named a case that it skipped.
    skipped_cases: list[str] = field(default_factory=list)
    log: Path | None = None

    @classmethod
    def skip(cls, step: Step, reason: str) -> "Result":
        return cls(step, Status.SKIPPED, reason, skipped=0 if step.is_setup else 1)

    @classmethod
    def failure(cls, step: Step, reason: str) -> "Result":
        return cls(step, Status.FAILED, reason, failed=1)
