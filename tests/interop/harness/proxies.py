"""A backend on port 8080, and requests to a proxy on port 8000."""
import http.client
import threading

from .waiting import wait_until

# Answers each request with its own address. SIGTERM kills it at once, even in the middle of a request.
BACKEND = """
import socket, sys
listener = socket.create_server((sys.argv[1], 8080))
while True:
    with listener.accept()[0] as connection:
        if connection.recv(65536):
            connection.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\n" + sys.argv[1].encode())
"""


def get(address) -> str:
    """Returns the address of the backend that answered, or else a description of the failure."""
    connection = http.client.HTTPConnection(address, 8000, timeout=20)
    try:
        connection.request("GET", "/")
        response = connection.getresponse()
        return response.read().decode() if response.status == 200 else f"status {response.status}"
    except (OSError, http.client.HTTPException) as error:
        return repr(error)
    finally:
        connection.close()


class Load:
    """Sends one request after another, and records the results of get()."""

    def __init__(self, address):
        self.results, self._stop = [], threading.Event()
        self._thread = threading.Thread(target=self._run, args=(address,))
        self._thread.start()

    def _run(self, address):
        while not self._stop.wait(0.005):
            self.results.append(get(address))

    def sample(self) -> set:
        """Returns the results of the next 12 requests."""
        first = len(self.results) + 1
        wait_until(lambda: len(self.results) >= first + 12, 30, "12 more responses")
        return set(self.results[first:first + 12])

    def close(self):
        self._stop.set()
        self._thread.join()
