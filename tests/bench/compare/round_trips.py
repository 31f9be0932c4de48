"""What ../round_trips.cpp measures: an agent's answers, and the floor: a program that moves the same bytes and does nothing else."""
import contextlib
import os
import socket
import subprocess
import time

from harness import packing
from harness.agents import ROOT
from harness.rpc import Rpc
from idle import cpu_seconds

ROUND_TRIPS = os.path.join(ROOT, "build/release/tests/bench/round_trips")
QUESTION = packing.encode({"Command": "members", "Seq": 1})


def answer_size(agent, question=QUESTION) -> int:
    """Bytes of its header and body."""
    with contextlib.closing(Rpc(agent.connect)) as rpc:
        rpc.socket.sendall(question)
        answer = b""
        while True:
            answer += rpc.socket.recv(1 << 20)
            with contextlib.suppress(packing.Incomplete):
                return packing.decode(answer, packing.decode(answer)[1])[1]


def ask(sockets, size, seconds, pid, question=QUESTION) -> tuple:
    """(answers a second, microseconds of CPU that process `pid` spends on one). Each socket has one question under way."""
    descriptors, cpu = [each.fileno() for each in sockets], cpu_seconds(pid)
    done = subprocess.run([ROUND_TRIPS, "ask", str(size), str(seconds), *map(str, descriptors)], input=question,
                          stdout=subprocess.PIPE, pass_fds=descriptors, check=True)
    answers = int(done.stdout)
    return answers / seconds, (cpu_seconds(pid) - cpu) / answers * 1e6


def of_agent(agent, clients, seconds) -> tuple:
    with contextlib.ExitStack() as stack:
        sockets = [stack.enter_context(Rpc(agent.connect).socket) for _ in range(clients)]
        return ask(sockets, answer_size(agent), seconds, agent.process.pid)


def running(stack, *words, descriptors) -> int:
    """The process id of round_trips, which ends with `stack`."""
    process = stack.enter_context(subprocess.Popen([ROUND_TRIPS, *map(str, (*words, *descriptors))], pass_fds=descriptors))
    stack.callback(process.kill)
    return process.pid


def of_floor(size, clients, seconds) -> tuple:
    with contextlib.ExitStack() as stack:
        listener = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        sockets = [stack.enter_context(socket.create_connection(listener.getsockname())) for _ in range(clients)]
        theirs = [stack.enter_context(listener.accept()[0]).fileno() for _ in sockets]
        return ask(sockets, size, seconds, running(stack, "answer", size, descriptors=theirs))


def idle_floor(count, seconds) -> float:
    """The share of a core that one of so many takes, who probe each other once a second, spread over it as agents are."""
    with contextlib.ExitStack() as stack:
        sockets, pids = [stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)) for _ in range(count)], []
        for each in sockets:
            each.bind(("127.0.0.1", 0))
        for number, each in enumerate(sockets):
            pids.append(running(stack, "probe", sockets[number - count // 2].getsockname()[1], descriptors=[each.fileno()]))
            time.sleep(1 / count)
        cpu = sum(map(cpu_seconds, pids))
        time.sleep(seconds)
        return (sum(map(cpu_seconds, pids)) - cpu) / seconds / count
