"""The members' versions in `muster hosts` and `muster doctor --all` during an upgrade."""
from cases_invited_hosts import InvitedCluster
from cases_upgrade import TODAY, use
from harness.enrolment import succeeds
from harness.waiting import check, check_equal, wait_until
from releases import case_for_each_release


@case_for_each_release(budget=120, needs="muster")
def versions_are_shown_only_while_they_differ(run, release):
    new, old = InvitedCluster(run, TODAY, release).agents
    wait_until(lambda: "versions" in new.json("hosts"), 30, "the versions")
    versions = new.json("hosts")["versions"]
    check_equal(set(versions), {new.name, old.name}, "the members with a version")
    check("VERSION" in new.cli("hosts").stdout, "the column")
    check(f"{versions[old.name]} on {old.name}" in new.cli("doctor", "--all").stdout, "the note")
    old.kill()
    use(old, TODAY).start()
    succeeds(new, "wait", "--members=2", "--timeout=30s")
    check("VERSION" not in new.cli("hosts").stdout, "the column after the upgrade")
    check("versions" not in new.cli("doctor", "--all").stdout, "the note after the upgrade")
