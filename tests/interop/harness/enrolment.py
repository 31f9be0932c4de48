"""Forms a cluster with `muster init`, `muster invite` and `muster enrol`."""
from pathlib import Path

from .waiting import check_equal


def succeeds(agent, *arguments, code=0, **options):
    done = agent.cli(*arguments, timeout=90, **options)
    check_equal(done.returncode, code, f"the exit code of {arguments} on {agent}: {done.stdout}{done.stderr}")
    return done


def identity_of(agent) -> Path:
    return Path(agent.directory, f"{agent.name}.identity")


def data_of(agent) -> Path:
    return Path(agent.directory, f"{agent.name}.data")


class Admin:
    """The operator of one cluster. The agents that it enrols use their identity from their next start."""

    def __init__(self, first, *arguments):
        self.key = Path(first.directory, f"{first.name}.admin-key")
        self.warnings = succeeds(first, "init", f"--node={first.name}", f"--admin-key={self.key}",
                                 f"--identity={identity_of(first)}", f"--data-dir={data_of(first)}", *arguments).stderr
        self.use_identity(first)

    @staticmethod
    def use_identity(agent):
        agent.extra = [each for each in agent.extra if not each.startswith("--identity")]
        agent.extra.append(f"--identity={identity_of(agent)}")

    def run(self, via, *arguments, code=0):
        return succeeds(via, *arguments, f"--admin-key={self.key}", code=code, input="")

    def invite(self, via, name) -> str:
        """Readmits an evicted name by the error's advice. Older programs have no such option, and need none."""
        done = via.cli("invite", name, f"--admin-key={self.key}", timeout=90, input="")
        if "add --readmit" in done.stderr:
            return self.run(via, "invite", name, "--readmit").stdout
        check_equal(done.returncode, 0, f"the exit code of the invitation of {name} on {via}: {done.stderr}")
        return done.stdout

    def enrol(self, via, agent, *arguments):
        succeeds(agent, "enrol", f"--identity={identity_of(agent)}", *arguments, input=self.invite(via, agent.name))
        self.use_identity(agent)
        return agent


def form_enrolled(agents) -> Admin:
    """Starts the agents, which need data directories, and waits until they know each other."""
    first, *rest = agents
    admin = Admin(first)
    first.start()
    for agent in rest:
        admin.enrol(first, agent).start()
    for agent in agents:
        succeeds(agent, "wait", f"--members={len(agents)}", "--timeout=60s")
    return admin
