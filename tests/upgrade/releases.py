"""The programs of the supported releases, from the folders that build.sh printed."""
import os
from collections.abc import Callable
from typing import Any

from harness.cases import Run, case

Programs = dict[str, str]
ReleaseCase = Callable[[Run, Programs], None]

# By the first seven digits of the commit, in the order of releases.txt.
RELEASES = {os.path.basename(folder)[:7]: {name: os.path.join(folder, name) for name in ("musterd", "muster")}
            for folder in os.environ["PREVIOUS"].splitlines()}


def case_for_each_release(**options: Any) -> Callable[[ReleaseCase], None]:
    """Like `case`, but adds one case per release, whose name ends with the commit."""
    def mark(function: ReleaseCase) -> None:
        for commit, programs in RELEASES.items():
            def with_release(run: Run, programs: Programs = programs) -> None:
                function(run, programs)
            with_release.__name__ = f"{function.__name__}_{commit}"
            case(**options)(with_release)
    return mark
