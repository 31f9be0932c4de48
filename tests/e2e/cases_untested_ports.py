"""The default check of a port in `untested_ports`, whose server must see no connection."""
import socket

from harness.cases import Run, case
from harness.services import provide, wait_for_states
from harness.waiting import check, check_equal, wait_until


def has_connection(server: socket.socket) -> bool:
    server.setblocking(False)
    try:
        server.accept()[0].close()
    except BlockingIOError:
        return False
    return True


@case(needs="muster", budget=120)
def the_default_check_of_an_untested_port_follows_its_server_without_a_connection(run: Run) -> None:
    config = ("untested_ports = [3306, 3307]\n" + provide("default", 3306, interval="200ms")
              + provide("explicit", 3307, check="tcp") + provide("other", 3308))
    agent = run.cluster().add("muster", config=config)

    def listen(port: int) -> socket.socket:
        return socket.create_server((agent.ip, port), backlog=512)

    def expect(state: str) -> None:
        wait_for_states(agent, {f"default@{agent.name}": state, f"explicit@{agent.name}": "healthy",
                                f"other@{agent.name}": "healthy"})

    with listen(3307) as explicit, listen(3308) as other:
        with listen(3306) as server:
            agent.start()
            expect("healthy")
            for connected in explicit, other, explicit, other:  # The second round leaves time for a late handshake.
                wait_until(lambda: has_connection(connected), 30, "the connection of a full check")
            check(not has_connection(server), "the default check has opened a connection")
        expect("down")
        with listen(3306) as server:
            expect("healthy")
            check_equal(has_connection(server), False, "a connection after the server's restart")
