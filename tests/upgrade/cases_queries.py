"""Query outcomes in a cluster with the first release."""
from cases_upgrade import use
from harness.cases import case
from harness.waiting import check
from releases import FIRST


@case(budget=60)
def a_release_neither_sends_nor_receives_query_outcomes(run):
    cluster = run.cluster()
    old = use(cluster.add("muster"), FIRST).start()
    new = cluster.add("muster").start(old)
    cluster.converge()
    text = old.cli("query", "load").stdout
    check("2 acks, 0 responses" in text and "no answer" not in text, text)
    text = new.cli("query", "load").stdout
    check(f"no answer from {old.name}: only its ack" in text and f"no answer from {new.name}: no hook" in text, text)
