"""What the page shows, and where the keyboard focus is, after its data or its URL has changed."""
from browser import Browser, serving
from harness.cases import case
from harness.waiting import check_equal

# Replaces the history with the given events. Returns the summary's leader in the past view after each of them.
PAST_LEADERS = """
const [events, done] = arguments;
Promise.all([import('/state.js'), import('/cluster.js')]).then(([{state}, cluster]) => {
    const time = new Date().toISOString();
    state.changes = events.map((event, i) => ({seq: i + 1, time, event, leader: 'n2', term: 7}));
    const tile = [...document.querySelectorAll('.tile')].find((each) => each.firstChild.textContent === 'Leader');
    done(state.changes.map((change) => {
        state.past = {seq: change.seq, time: Date.parse(time), members: [], change};
        cluster.draw_summary();
        return tile.lastChild.textContent;
    }));
});
"""


@case(budget=90)
def a_past_view_shows_the_leader_again_after_the_quorum_is_regained(run):
    browser = run.closing(Browser()).open(serving(run.cluster()).start(), members=1)
    events = ["quorum-lost", "new-leader", "quorum-lost", "quorum-regained", "quorum-lost"]
    check_equal(browser.driver.execute_async_script(PAST_LEADERS, events),
                ["unknown", "n2, term 7", "unknown", "n2, term 7", "unknown"], "the leader after each event")
