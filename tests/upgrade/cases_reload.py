"""The unit's reload while a released agent is still running, as after an upgrade without a restart."""
import re
import subprocess
from pathlib import Path

from cases_upgrade import TODAY, use
from harness.agents import ENVIRONMENT, ROOT
from harness.waiting import check, check_equal, wait_until
from releases import case_for_each_release


@case_for_each_release(needs="muster")
def the_unit_reloads_a_released_agent_and_fails_on_a_typo(run, previous):
    agent = use(run.cluster().add("muster", config=""), previous).start()
    script = Path(ROOT, "systemd/libexec/reload").read_text()
    script = re.sub(r"\$bindir/(\w+)", lambda program: TODAY[program[1]], script)
    for written, meant in (("/etc/muster/musterd.toml", agent.config), ("/run/muster/muster.sock", agent.socket),
                           ("/run/muster/*", "")):
        script = script.replace(written, meant)

    def reload(text):
        Path(agent.config).write_text(text)
        return subprocess.run(script, shell=True, capture_output=True, text=True, timeout=30,
                              env=ENVIRONMENT | {"MAINPID": str(agent.process.pid)})

    done = reload('[tag]\nzone = "a"\n')
    check_equal(done.returncode, 0, f"the exit code of {done}")
    wait_until(lambda: "zone=a" in agent.cli("members").stdout, 20, "the new tag")
    done = reload('log_levl = "debug"\n')
    check(done.returncode != 0 and "log_levl" in done.stderr, f"the outcome of a typo: {done}")
    check("zone=a" in agent.cli("members").stdout, "the agent has lost its tag")
