"""docs/examples/http/worker.mjs on three hosts, through the faults that it must survive."""
import shutil
import signal

from cases_http_socket import EXAMPLES
from cases_leader import host_of, voters_of
from harness.background import Background
from harness.cases import case
from harness.enrolment import succeeds
from harness.waiting import check, check_equal, wait_until

QUEUES = [f"queue-{number}" for number in range(24)]
TIMEOUT = 90


class Worker(Background):
    def __init__(self, run, agent):
        super().__init__(run, shutil.which("node"), f"{EXAMPLES}/worker.mjs", *QUEUES,
                         environment={"SOCKET": agent.socket})
        self.agent = agent

    def lines(self, *verbs):
        """Returns the time, the verb and the last word of each whole line with one of these verbs."""
        rows = [line.split() for line in self.output().split("\n")[:-1]]
        return [(row[0], row[1], row[-1]) for row in rows if len(row) > 2 and row[1] in verbs]

    def queues(self):
        last = {queue: verb for _, verb, queue in self.lines("starting", "stopping")}
        return [queue for queue, verb in last.items() if verb == "starting"]

    def steps(self):
        return [(time, int(term)) for time, _, term in self.lines("compacting")]


def wait_for_job(workers):
    """Returns the worker that runs the job now."""
    before = {worker: len(worker.steps()) for worker in workers}
    return wait_until(lambda: [worker for worker in workers if len(worker.steps()) > before[worker] + 5], TIMEOUT,
                      lambda: f"the job: {[worker.output()[-300:] for worker in workers]}")[0]


def wait_until_settled(workers, rate):
    """Every queue has one worker, every worker has a share and the new setting, and the job runs."""
    def shares():
        return [worker.queues() for worker in workers]

    wait_until(lambda: all(now := shares()) and sorted(sum(now, [])) == sorted(QUEUES), TIMEOUT,
               lambda: f"one worker for each queue: {shares()}")
    succeeds(workers[0].agent, "kv", "put", "queue/rate", rate)
    wait_until(lambda: all(rate in [value for _, _, value in worker.lines("rate")[-1:]] for worker in workers), TIMEOUT,
               f"the rate {rate}")
    return wait_for_job(workers)


@case(needs="root", budget=480)
def the_node_worker_survives_a_crash_a_freeze_a_pulled_cable_and_a_restart(run):
    check(shutil.which("node"), "install Node.js")
    world, _, agents = voters_of(run, 3)
    workers = [Worker(run, agent) for agent in agents]

    def others(worker):
        return [each for each in workers if each is not worker]

    crashed = wait_until_settled(workers, "1")
    crashed.close()
    crashed.agent.kill()
    workers = others(crashed)
    wait_until_settled(workers, "2")
    workers.append(Worker(run, crashed.agent.start(workers[0].agent)))

    frozen = wait_until_settled(workers, "3")
    frozen.process.send_signal(signal.SIGSTOP)
    wait_for_job(others(frozen))
    frozen.process.send_signal(signal.SIGCONT)

    cut_off = wait_until_settled(workers, "4")
    world.cut([host_of(world, cut_off.agent)], [host_of(world, each.agent) for each in others(cut_off)])
    wait_until_settled(others(cut_off), "5")
    world.heal()

    restarted = wait_until_settled(workers, "6")
    restarted.agent.terminate(signal.SIGUSR1)
    wait_until(lambda: not restarted.queues(), TIMEOUT, "the worker without an agent to stop")
    restarted.agent.start(others(restarted)[0].agent)
    wait_until_settled(workers, "7")

    steps = sorted((time, term, worker.agent.name) for worker in [crashed, *workers] for time, term in worker.steps())
    terms = [term for _, term, _ in steps]
    check(terms == sorted(terms), "a step ran after a later term had begun")
    check_equal(len({(term, name) for _, term, name in steps}), len(set(terms)), "the number of leaders of all terms")
    check(len(set(terms)) >= 4, f"the faults moved the leadership: {set(terms)}")
