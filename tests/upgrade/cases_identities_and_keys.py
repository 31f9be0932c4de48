"""Data directories with a key from the environment, or with stored user events, that change their version."""
from cases_upgrade import TODAY, use
from harness.cases import Run
from harness.enrolment import form_enrolled, succeeds
from harness.waiting import check, wait_until
from lockouts import Deployments, check_move, is_encrypted, new_key, refusal_beyond_loopback, with_variables
from releases import Programs, case_for_each_release


@case_for_each_release(budget=60)
def a_key_from_a_variable_survives_an_upgrade_and_a_downgrade(run: Run, previous: Programs) -> None:
    agent = with_variables(run.cluster().add("muster", data=True), MUSTER_ENCRYPT_KEY=new_key())
    for programs in (previous, TODAY, previous, TODAY):
        check(is_encrypted(use(agent, programs).start()), f"encryption with {programs}")
        agent.terminate()
    check("no encryption key" in refusal_beyond_loopback(with_variables(agent)), "the refusal without the variable")


@case_for_each_release(budget=120)
def an_upgraded_host_still_offers_the_events_that_a_peer_missed(run: Run, previous: Programs) -> None:
    deployments = Deployments(run)
    first, host = use(deployments.add(), previous), use(deployments.add(), previous)
    form_enrolled([first, host])
    first.terminate()
    deployments.send(host, "missed")
    host.terminate()
    use(host, TODAY).start()
    succeeds(first.start(), "join", host.ip)
    wait_until(lambda: deployments.of(first) == ["missed"], 60, f"the event on {first}")


@case_for_each_release(budget=120)
def a_host_that_is_upgraded_and_moved_at_once_exchanges_no_earlier_events(run: Run, previous: Programs) -> None:
    deployments = Deployments(run)
    host = use(deployments.add(), previous)
    form_enrolled([host])
    deployments.send(host, "former")
    host.terminate()
    check_move(deployments, use(host, TODAY))
