"""What `muster render` shows of hosts that are down."""
from cases_hosts import names, new_agents
from harness.cases import case
from harness.enrolment import form_enrolled, succeeds
from harness.waiting import check_equal, wait_until


@case(budget=120, needs="muster")
def render_keeps_a_stopped_host_until_it_is_evicted(run):
    first, stopped = new_agents(run.cluster(), 2, rpc=False)
    admin = form_enrolled([first, stopped])

    def rendered(entry="{{name}} "):
        return succeeds(first, "render", "-", input="{{#members}}" + entry + "{{/members}}").stdout.split()

    stopped.terminate()
    wait_until(lambda: names(first, "left") == [stopped.name], 30, "the leave")
    check_equal(rendered(), [first.name, stopped.name], "the members")
    check_equal(rendered("{{#alive}}{{name}} {{/alive}}"), [first.name], "the live members")
    admin.run(first, "evict", stopped.name, "--yes")
    wait_until(lambda: rendered() == [first.name], 30, "the removal of the evicted host")
