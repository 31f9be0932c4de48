"""Decides which steps run at the same time, and runs them."""
import time
from collections.abc import Mapping, Sequence

from .job import Job, JobOptions
from .report import Reporter
from .step import Load, Result, Status, Step

MAX_WAITING_STEPS = 2
POLL_SECONDS = 0.1
USES_ALL_CORES = (Load.BATCH, Load.BUSY)


def can_start(step: Step, running: Sequence[Step]) -> bool:
    """Returns whether `step` may run beside the steps that are running."""
    if running and any(each.load is Load.ALONE for each in (step, *running)):
        return False
    if step.builds and any(other.builds == step.builds for other in running):
        return False
    if step.load in USES_ALL_CORES:
        return not any(other.load in USES_ALL_CORES for other in running)
    return sum(other.load is Load.WAITING for other in running) < MAX_WAITING_STEPS


def _extend_starved(jobs: Sequence[Job], seconds: float) -> None:
    """A batch step gets only the CPU time that waiting steps leave, so its limit does not run while they do."""
    if any(job.step.load is Load.WAITING for job in jobs):
        for job in jobs:
            if job.step.load is Load.BATCH:
                job.extend_limit(seconds)


def _blocked_result(step: Step, results: Mapping[str, Result]) -> Result | None:
    """Returns the result of a step that cannot run because a step that it needs did not succeed."""
    for name in step.needs:
        needed = results.get(name)
        if needed and needed.status is not Status.PASSED:
            return Result.skip(step, f"{name} failed" if needed.status is Status.FAILED else needed.detail)
    return None


def run(steps: Sequence[Step], unavailable: Mapping[str, str], options: JobOptions, reporter: Reporter) -> list[Result]:
    """Runs the steps, earlier ones first where there is a choice, and returns a result for each.

    `steps` must include every step that one of them needs. `unavailable` maps the names of the steps that cannot
    run on this machine to the reason. If the caller is interrupted, all running steps are stopped.
    """
    results: dict[str, Result] = {}
    pending = list(steps)
    jobs: list[Job] = []

    def finish(result: Result) -> None:
        results[result.step.name] = result
        reporter.finished(result)

    try:
        while pending or jobs:
            for step in list(pending):
                if step.name in unavailable:
                    finish(Result.skip(step, unavailable[step.name]))
                elif blocked := _blocked_result(step, results):
                    finish(blocked)
                elif all(name in results for name in step.needs) and can_start(step, [job.step for job in jobs]):
                    jobs.append(Job(step, options))
                    reporter.started(step)
                else:
                    continue
                pending.remove(step)
            time.sleep(POLL_SECONDS)
            _extend_starved(jobs, POLL_SECONDS)
            for job in list(jobs):
                result = job.poll()
                reporter.follow(job)
                if result:
                    jobs.remove(job)
                    finish(result)
            reporter.show_progress(jobs)
    finally:
        for job in jobs:
            job.stop()
    return [results[step.name] for step in steps]
