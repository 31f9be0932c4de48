"""The programs of the released versions, from the folders that build.sh printed."""
import os
from collections.abc import Callable
from typing import Any

from harness.cases import Run, case

Programs = dict[str, str]
ReleaseCase = Callable[[Run, Programs], None]

# By the first seven digits of the commit, in the order of releases.txt.
RELEASES = {os.path.basename(folder)[:7]: {name: os.path.join(folder, name) for name in ("musterd", "muster")}
            for folder in os.environ["PREVIOUS"].splitlines()}
# The second release added locks and services. The third added the annex, member data and registrations.
# The fourth added invitations, settings, backups and commands on other members. The fifth added standbys for hooks.
# The seventh made a leader without voters repeat its event after any outage.
# The twelfth added the guard against a lost key variable, and the reports of failing watches.
FIRST, SECOND, THIRD, FOURTH, FIFTH, _, SEVENTH, _, _, _, _, TWELFTH, *_ = RELEASES.values()


def since(oldest: Programs) -> tuple[Programs, ...]:
    """Returns this release and all later ones."""
    releases = tuple(RELEASES.values())
    return releases[releases.index(oldest):]


def case_for_each_release(among: tuple[Programs, ...] = tuple(RELEASES.values()),
                          **options: Any) -> Callable[[ReleaseCase], None]:
    """Like `case`, but adds one case per release, whose name ends with the commit."""
    def mark(function: ReleaseCase) -> None:
        for commit, programs in RELEASES.items():
            def with_release(run: Run, programs: Programs = programs) -> None:
                function(run, programs)
            with_release.__name__ = f"{function.__name__}_{commit}"
            if programs in among:
                case(**options)(with_release)
    return mark
