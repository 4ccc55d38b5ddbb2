"""A program that runs away, or whose task dies in silence, fails with its line."""

from __future__ import annotations

import sys
from pathlib import Path

import pytest
from helpers.programs import failures, printed, scenario

from playground.io import run_limits
from playground.usercode.hosts.program import flood

SHORT = "compute_limit = '300ms'"


@pytest.mark.slow
def test_an_endless_loop_fails_with_its_line_and_is_not_restarted():
    (found,) = failures(scenario("def spin():\n    while True: pass\nspin()", settings=f"{SHORT}\nrestart = '1s'"))
    assert "EndlessTurn: it has run for 0.3 s without waiting (server.py, line 2)" in found


@pytest.mark.slow
def test_a_mended_program_gets_its_full_time_again():
    assert failures(scenario("while True: pass", settings=SHORT))
    assert printed("print(len([0 for _ in range(1_500_000)]))", settings=SHORT) == ["1500000"]


def test_endless_output_fails_with_its_line():
    (found,) = failures(scenario("\nwhile True: print('x' * 10_000)"))
    assert "TooMuchOutput: it printed more than 16 MB at once (server.py, line 2)" in found


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="Only Linux shows the memory of a child.")
def test_too_much_memory_fails_with_the_line_of_the_thread_that_runs(monkeypatch):
    monkeypatch.setattr(run_limits, "MEMORY", 80 * 2**20)
    hog = "import threading\ndef hog(kept=[]):\n    while True: kept = [*kept[-99:], b'x' * 10**6]\n"
    (found,) = failures(scenario(f"{hog}threading.Thread(target=hog).start()"))
    assert "TooMuchMemory: it uses more than 80 MiB" in found
    assert "(server.py, line 3)" in found


GOSSIP = """
import socket
udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("", 7))
peers = [name for name in ("n1", "n2", "n3") if name != socket.gethostname()]
for _ in range(300):
    for peer in peers[:{}]:
        udp.sendto(b"rumour", (peer, 7))
    udp.recv(100)
"""


@pytest.mark.slow
def test_messages_may_go_round_but_not_multiply(monkeypatch):
    monkeypatch.setattr(flood, "SURPLUS", 100)
    assert failures(scenario(GOSSIP.format(1), nodes=3)) == []
    assert "more than it got within a second, such as rumour" in failures(scenario(GOSSIP.format(2), nodes=3))[0]


@pytest.mark.slow
def test_a_server_may_pass_each_message_on_to_many_subscribers(monkeypatch):
    monkeypatch.setattr(flood, "SURPLUS", 100)
    udp = "import socket, time\nudp = socket.socket(type=socket.SOCK_DGRAM)\n"
    hub = f"{udp}udp.bind(('', 7))\nwhile udp.recv(9):\n  for port in range(10): udp.sendto(b'news', ('n2', 8 + port))"
    publisher = f"{udp}for _ in range(50): time.sleep(0.01); udp.sendto(b'news', ('n1', 7))"
    story = scenario(hub, publisher, nodes=2)
    assert failures(story) == []
    monkeypatch.setattr(flood, "ONE_WAY", 2)
    assert "TooManyMessages: it sent 200 more" in failures(story)[0]


KEPT = """
import asyncio, json
class Corrupt(Exception): pass
async def work(): {}
async def main():
    global task
    task = asyncio.create_task(work())
    {}
asyncio.run(main())
"""


@pytest.mark.parametrize("then", ["await asyncio.Event().wait()", "await asyncio.sleep(0.1)"])
@pytest.mark.parametrize("mistake", ["json.loads('oops')", "raise Corrupt", "{}['term']"])
def test_a_kept_task_that_dies_fails_even_if_nothing_else_happens(mistake, then):
    (found,) = failures(scenario(KEPT.format(mistake, then)))
    assert "a task crashed with" in found
    assert "(server.py, line 4)" in found


@pytest.mark.parametrize(
    "then",
    [
        "await asyncio.Event().wait(); task.cancel(); await asyncio.gather(task, return_exceptions=True)",
        "await asyncio.Event().wait()\n    try: await task\n    except asyncio.CancelledError: pass",
        "try: await asyncio.Event().wait()\n    except Exception: pass",
    ],
)
def test_a_handler_for_something_else_does_not_excuse_a_dead_task(then):
    assert "a task crashed with Corrupt" in failures(scenario(KEPT.format("raise Corrupt", then)))[0]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("work", "then"),
    [
        ("raise Corrupt", "await asyncio.sleep(1); task.exception()"),
        ("raise Corrupt from TimeoutError()", "await asyncio.sleep(5)"),
        ("json.loads(b'')", "await asyncio.sleep(5)"),
        ("raise Corrupt", "await asyncio.sleep(5)\n    try: await task\n    except Corrupt: pass"),
        ("json.loads('oops')", "await asyncio.sleep(5)\n    try: task.result()\n    except Exception: pass"),
        ("raise Corrupt", "await asyncio.sleep(5); await asyncio.gather(task, return_exceptions=True)"),
        ("raise Corrupt", "await asyncio.sleep(5); task.exception()"),
    ],
)
def test_a_task_may_die_if_it_is_asked_or_its_peer_is_gone(work, then):
    assert failures(scenario(KEPT.format(work, then))) == []


def test_a_plain_folder_of_the_program_comes_before_our_package_of_that_name():
    Path("algorithms").mkdir()
    Path("algorithms/machine.py").write_text("WHOSE = 'mine'")
    assert printed("from algorithms import machine\nprint(machine.WHOSE)") == ["mine"]
