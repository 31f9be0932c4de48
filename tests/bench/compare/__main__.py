"""Runs the experiments, theirs and ours in turn (or at once, where both mostly wait), and makes the table, the JSON and the plot. See ../run.sh."""
import argparse
import dataclasses
import functools
import json
import multiprocessing
import os
import platform
import statistics
import sys
import time
from concurrent.futures import ProcessPoolExecutor

from . import change_cost, locks, member_cost, outages, services, stragglers  # noqa: F401 (they register their experiments)
from . import consul_api, settings, small_clusters  # noqa: F401
from . import traffic
from . import instances, large_catalog, member_data, sizing  # noqa: F401
from .experiments import EXPERIMENTS, Scale
from .plot import plot

BOUNDS = {"at_most": "at most {}", "at_least": "at least {}", "ours_at_most": "ours at most {}"}
FAR_OFF = 3         # in the short form only a ratio beyond its bound by this factor fails
MOST_STOLEN = 0.1   # with more, a hundred serfs were seen to take minutes for their join
MOST_TURNS = 5      # for one round of a short experiment on a whole machine


def machine() -> str:
    """What the absolute figures are about."""
    with open("/proc/cpuinfo") as file:
        cpu = {key.strip(): value.strip() for key, _, value in (line.partition(":") for line in file)}
    virtual = "virtual " if "hypervisor" in cpu.get("flags", "").split() else ""
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGESIZE") / 2**30
    return (f"{len(os.sched_getaffinity(0))} {virtual}processors ({cpu.get('model name', platform.machine())}), "
            f"{memory:.0f} GiB, Linux {platform.release().partition('-')[0]}")


def ticks() -> tuple:
    """(those in which the host of a virtual machine ran somebody else, all) of its processors, so far: proc(5)."""
    with open("/proc/stat") as file:
        spent = [int(word) for word in file.readline().split()[1:9]]
    return spent[-1], sum(spent)


def samples_of(value) -> list:
    return value if isinstance(value, list) else [value]


def at(samples, where) -> float:
    if where == "median":
        return statistics.median(samples)
    if where == "max":
        return max(samples)
    ordered = sorted(samples)
    return ordered[min(len(ordered) - 1, len(ordered) * int(where.removeprefix("p")) // 100)]


def run(name, scale, kind) -> dict:
    """One kind's figures, and the share of the processors' time that was `stolen` meanwhile."""
    began, own, before = time.monotonic(), time.process_time(), ticks()
    figures = EXPERIMENTS[name].run(kind, scale)
    stolen, spent = (now - then for now, then in zip(ticks(), before))
    figures["stolen"] = stolen / max(spent, 1)
    print(f"    {name}, {kind}: {time.monotonic() - began:.0f} s, "
          f"the harness itself {100 * (time.process_time() - own) / (time.monotonic() - began):.0f}% of a core, "
          f"{figures['stolen']:.0%} of the machine stolen", file=sys.stderr)
    return figures


def run_undisturbed(experiment, scale, kind) -> dict:
    """A turn during which too much was stolen is taken again, whatever its figures are, unless that takes long."""
    for _ in range(scale(MOST_TURNS if experiment.rounds > 1 else 1, 1)):
        figures = run(experiment.name, scale, kind)
        if figures["stolen"] <= MOST_STOLEN:
            break
    return figures


def run_at_once(name, scale, kinds) -> list:
    """Each kind in a network of its own."""
    with ProcessPoolExecutor(len(kinds), multiprocessing.get_context("fork"), traffic.own_network) as processes:
        return list(processes.map(functools.partial(run, name, scale), kinds))


def measured(experiment, scale, rounds, known=()) -> dict:
    """{kind: {figure: [samples of each round]}}, but for the `known` kinds; who begins changes from round to round."""
    found = {kind: {} for kind in experiment.kinds if kind not in known}
    for number in range(rounds or scale(experiment.rounds, 1)):
        kinds = list(found)[::-1 if number % 2 else 1]
        each = run_at_once(experiment.name, scale, kinds) if experiment.waits else [run_undisturbed(experiment, scale, kind) for kind in kinds]
        for kind, figures in zip(kinds, each):
            for figure, value in figures.items():
                found[kind].setdefault(figure, []).append(samples_of(value))
    return found


def measure_all(chosen, scale, rounds):
    """Yields (experiment, what was measured): first those that need the machine for themselves, then those that wait."""
    done = {}

    def in_turn(experiments):
        for each in experiments:
            known = {"serf": done[each.theirs_as]["serf"]} if each.theirs_as in done else {}
            done[each.name] = measured(each, scale, rounds, known) | known
            yield each, done[each.name]

    yield from in_turn(each for each in chosen if not each.waits)
    with ProcessPoolExecutor(1, multiprocessing.get_context("fork")) as process:
        beside = [(each, process.submit(measured, each, scale, rounds)) for each in chosen if each.beside]
        yield from in_turn(each for each in chosen if each.waits and not each.beside)
        for each, running in beside:
            yield each, running.result()


def compared(experiment, row, found) -> dict:
    """One line of the table, as JSON has it."""
    result = {"experiment": f"{experiment.name}.{row.figure}" + ("" if row.at == "median" else f".{row.at}") + (".own" if row.own else ""),
              "title": row.title, "unit": row.unit}
    ours, *others = experiment.kinds
    columns = [("ours", ours, row.figure, row.at)]
    if row.own:
        columns.append(("theirs", ours, row.own, "median"))
    elif others:
        columns.append(("serf" if "serf" in others else "theirs", others[0], row.against or row.figure, row.at))
    for key, kind, figure, where in columns:
        every = [sample for samples in found[kind][figure] for sample in samples]
        result[key] = at(every, where)
        result[f"{key}_spread"] = [min(every), max(every)]
    theirs = result.get("serf", result.get("theirs"))
    result["ratio"] = round(result["ours"] / theirs, 3) if theirs else None
    if row.bound is not None:
        result["at_least" if row.more else "at_most"] = row.bound
    if row.most is not None:
        result["ours_at_most"] = row.most
    result["steady"] = row.steady
    result["stolen"] = round(max(share for kind in experiment.kinds for share, in found[kind]["stolen"]), 3)
    return result


def beyond(line, slack=1) -> bool:
    ratio = line["ratio"] if line["ratio"] is None else round(line["ratio"], 2)
    return (line["ours"] > line.get("ours_at_most", float("inf")) or
            ratio is not None and (ratio > line.get("at_most", float("inf")) * slack or ratio < line.get("at_least", 0) / slack))


def number(value) -> str:
    return "" if value is None else f"{value:.0f}" if abs(value) >= 100 else f"{value:.3g}"


def spread(line, key) -> str:
    if key not in line:
        return ""
    return f"{number(line[key])} ({number(line[key + '_spread'][0])} to {number(line[key + '_spread'][1])})"


def bound(line) -> str:
    return next((text.format(line[key]) for key, text in BOUNDS.items() if key in line), "")


def verdict(line) -> str:
    """What was measured on half a machine is neither within its bound nor beyond it."""
    return f"void, {line['stolen']:.0%} stolen" if line["stolen"] > MOST_STOLEN else "missed" if beyond(line) else ""


def shown(line) -> str:
    theirs = spread(line, "serf") or spread(line, "theirs")
    return (f"{line['title']:78} {spread(line, 'ours'):>28} {theirs:>28} {line['unit']:12} {number(line['ratio']):>7}  "
            f"{bound(line)}  {verdict(line).upper()}").rstrip()


def markdown(lines) -> str:
    rows = [("median (least to most)", "musterd", "serf, or etcd", "unit", "ratio", "bound"), ("---",) * 6]
    rows += [(line["title"], spread(line, "ours"), spread(line, "serf") or spread(line, "theirs"), line["unit"], number(line["ratio"]),
              bound(line) + (verdict(line) and f" **{verdict(line)}**")) for line in lines]
    return "".join(f"| {' | '.join(row)} |\n" for row in rows)


def mixed(experiment):
    """Half of them serfs, and no worse than serfs alone but for the noise between two runs."""
    rows = [row if row.bound is None else dataclasses.replace(row, bound=0.9 if row.more else 1.1)
            for row in experiment.rows if not row.against and not row.own]
    return dataclasses.replace(experiment, kinds=("mixed", "serf"), rows=rows)


def main() -> int:
    parser = argparse.ArgumentParser(prog="run.sh", description=__doc__)
    parser.add_argument("experiments", nargs="*", metavar="EXPERIMENT", help="only these (see --list)")
    parser.add_argument("--short", action="store_true", help="a small form, that fails only for what is far off")
    parser.add_argument("--rounds", type=int, help="of each experiment, instead of its own number")
    parser.add_argument("--json", metavar="FILE", help="a line for each figure")
    parser.add_argument("--plot", metavar="FILE", help="the ratios as a picture, SVG")
    parser.add_argument("--markdown", metavar="FILE", help="the results as a Markdown table")
    parser.add_argument("--mixed", action="store_true", help="in the place of the musterds a cluster of as many serfs as musterds")
    parser.add_argument("--list", action="store_true", help="print the experiments' names")
    options = parser.parse_args()
    unknown = [name for name in options.experiments if name not in EXPERIMENTS]
    if unknown or options.list:
        print("\n".join(EXPERIMENTS) if not unknown else f"there is no {', '.join(unknown)}; there are: {', '.join(EXPERIMENTS)}")
        return 2 if unknown else 0
    chosen = [EXPERIMENTS[name] for name in options.experiments] or [each for each in EXPERIMENTS.values() if not each.on_demand]
    if options.mixed:
        chosen = [mixed(each) for each in chosen if each.kinds == ("muster", "serf") and not each.theirs_as]
    scale, lines, where = Scale(options.short), [], machine()
    print(f"on {where}")
    print(f"{'median (least to most)':78} {'musterd':>28} {'serf or etcd':>28} {'':12} {'ratio':>7}  bound")
    for each, found in measure_all(chosen, scale, options.rounds):
        for row in each.rows:
            lines.append(compared(each, row, found) | {"machine": where})
            print(shown(lines[-1]), flush=True)
            if options.json:        # what is there is kept, whatever becomes of the rest
                with open(options.json, "w") as file:
                    file.writelines(json.dumps(line) + "\n" for line in lines)
    if options.plot:
        with open(options.plot, "w") as file:
            file.write(plot(lines, where, verdict))
    if options.markdown:
        with open(options.markdown, "w") as file:
            file.write(markdown(lines))
    counted = [line for line in lines if bound(line) and (line["steady"] or not options.short)]
    missed = [line for line in counted if (beyond(line, FAR_OFF) if options.short else verdict(line))]
    print(f"{len(counted) - len(missed)} passed, {len(missed)} failed")
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
