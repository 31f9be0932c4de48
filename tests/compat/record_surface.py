"""Records the public surface of the newest release in released/COMMIT/*.txt.

    MUSTERD=BUILD/daemon/musterd MUSTER=BUILD/cli/muster PYTHONPATH=tests/interop \\
        python3 tests/compat/record_surface.py [AREA...]

First add the commit to tests/upgrade/releases.txt, and probes for its new features to the areas.
BUILD is a release build of that commit. The client libraries' sources are read from the current tree, so
record the area `clients` only while they equal the release. Each area is collected several times, and nothing is
written for an area whose results differ.
"""
import sys

from harness.cases import Run, working_directory
from harness.runner import reserve_block
from surface.areas import AREAS, collect
from surface.items import write_released

ROUNDS = 3


def collect_once(area: str, block: str) -> dict[str, str]:
    directory, remove = working_directory()
    run = Run(block, 0, directory)
    try:
        return collect(area, run)
    finally:
        run.close()
        remove()


def main() -> int:
    block, _lock = reserve_block()
    status = 0
    for area in sys.argv[1:] or AREAS:
        rounds = [set(collect_once(area, block).items()) for _ in range(ROUNDS)]
        unstable = {item for items in rounds for item in items if not all(item in other for other in rounds)}
        if unstable:
            print(f"{area}: not written, because these items differ between runs:")
            print("\n".join(f"    {name}\t{kind}" for name, kind in sorted(unstable)))
            status = 1
        else:
            write_released(area, dict(rounds[0]))
            print(f"{area}: {len(rounds[0])} items")
    return status


if __name__ == "__main__":
    sys.exit(main())
