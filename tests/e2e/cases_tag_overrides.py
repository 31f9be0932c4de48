"""Configured tags that were changed at run time."""
import json
from pathlib import Path

from harness.cases import case
from harness.enrolment import succeeds
from harness.waiting import check, check_equal
from lockouts import restart

CONFIG = '[tag]\nrole = "web"\nzone = "a"\nrack = "1"\n'


def overrides(agent):
    entries = map(json.loads, succeeds(agent, "config", "--format=json").stdout.splitlines())
    return {entry["key"]: (entry["value"], entry["at_run_time"]) for entry in entries if "at_run_time" in entry}


@case(budget=90, needs="muster")
def config_and_reload_name_an_overridden_tag_until_it_is_reset(run):
    agent = run.cluster().add("muster", data=True, config=CONFIG).start()
    succeeds(agent, "tags", "set", "role=canary", "rack=1", "extra=x")
    succeeds(agent, "tags", "remove", "zone")
    check_equal(overrides(restart(agent)), {"tag.role": ("web", 'changed to "canary"'), "tag.zone": ("a", "removed")},
                "the overrides")
    check('changed to "canary" at run time' in succeeds(agent, "config").stdout, "the text")
    warnings = succeeds(agent, "reload").stderr.splitlines()
    check(len(warnings) == 2 and "muster tags reset role" in warnings[0], f"the warnings: {warnings}")
    check("role" not in agent.cli("doctor").stdout, "doctor reports the tag")

    succeeds(agent, "tags", "reset", "zone", "extra")
    check_equal(succeeds(restart(agent), "tags").stdout.split(), ["rack=1", "role=canary", "zone=a"], "the tags")
    Path(agent.config).write_text(CONFIG.replace("web", "db"))
    check_equal((succeeds(agent, "reload").stderr, overrides(agent)), ("", {}), "after an edit of the tag")
