"""Counts false failures so that the result does not grow with the number of agents that report them."""
from collections import Counter
from collections.abc import Iterable


def count_incidents(reports: Iterable[tuple[str, str]]) -> int:
    """Returns the number of distinct failures in `reports`, which are pairs of an observer and a member.

    An observer reports a member again only after that member has returned. So each member has failed as often as the
    observer with the most reports says. Two failures of one member count as one if no observer saw both.
    """
    incidents: Counter[str] = Counter()
    for (_, member), count in Counter(reports).items():
        incidents[member] = max(incidents[member], count)
    return incidents.total()
