"""What the runtime tells a machine of a program that lives on: exceptions, timeouts, and where it waits."""

from __future__ import annotations

from pathlib import Path
from textwrap import dedent

import pytest

from playground.usercode.hosts.program.calls import EPOCH, Files, Launch, PassedOver, Print, Raised, Timeout
from playground.usercode.hosts.program.process import Process
from playground.usercode.hosts.program.tracebacks import Tracebacks

IMPORTS = "import asyncio, concurrent.futures as futures, logging, socket, threading, time\n"


@pytest.fixture
def started(tmp_path: Path):
    """Runs a program for five virtual seconds. Its text starts in line 2. Gives the process and all its calls."""

    def start(text: str):
        (tmp_path / "a.py").write_text(IMPORTS + dedent(text).strip(), encoding="utf-8")
        process = Process(Launch("n1", (str(tmp_path / "a.py"),), addresses={"n1": "10.0.0.1"}), "1", Files({}, {}))
        due, calls = 0, []
        while due is not None and due < 5_000_000:
            due, made = process.ask((due, EPOCH + due, []))
            calls += made
        return process, calls

    return start


def of_type(kind: type, calls: list) -> list:
    return [call for call in calls if type(call) is kind]


def in_a_loop(failing: str, statements: str) -> str:
    return (
        f"async def fail(): {failing}\nasync def main():\n    {statements}\n"
        "    while True: await asyncio.sleep(1)\nasyncio.run(main())"
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "what"),
    [
        ("threading.Thread(target=lambda: {}['x']).start()", "thread"),
        (in_a_loop("{}['x']", "asyncio.create_task(fail())"), "task"),
        (in_a_loop("{}['x']", "kept = asyncio.create_task(fail())"), "task"),
        ("kept = futures.ThreadPoolExecutor().submit(lambda: {}['x'])\nfor _ in range(9): time.sleep(1)", "task"),
    ],
)
def test_an_exception_that_nobody_reads_is_told_once_with_its_line(started, text: str, what: str) -> None:
    (raised,) = of_type(Raised, started(text)[1])
    assert raised == Raised(what, "KeyError: 'x' (a.py, line 2)", True, False, raised.own_frames)
    assert raised.own_frames[-1][1] == 2


@pytest.mark.parametrize(
    "text",
    [
        in_a_loop("{}['x']", "task = asyncio.create_task(fail()); await asyncio.sleep(1); task.exception()"),
        in_a_loop("raise TimeoutError", "kept = asyncio.create_task(fail())"),
        "try: futures.ThreadPoolExecutor().submit(lambda: 1 / 0).result()\nexcept ArithmeticError: time.sleep(3)",
        "try: asyncio.run(asyncio.to_thread(lambda: 1 / 0))\nexcept ArithmeticError: time.sleep(3)",
        "futures.ThreadPoolExecutor().submit(lambda: socket.create_connection(('localhost', 1))); time.sleep(3)",
        "threading.Thread(target=lambda: __import__('sys').exit(1)).start()",
    ],
)
def test_an_exception_that_is_read_or_expected_is_not_told(started, text: str) -> None:
    assert of_type(Raised, started(text)[1]) == []


def test_a_librarys_thread_and_a_lost_peer_are_marked(started) -> None:
    _, calls = started("threading.Thread(target=socket.create_connection, args=[('localhost', 1)]).start()")
    assert [(call.is_own, call.is_network) for call in of_type(Raised, calls)] == [(False, True)]


def test_a_logged_traceback_has_no_frame_of_the_runtime_and_a_chain_counts_once(started) -> None:
    _, calls = started("""
        for _ in range(2):
            try:
                try: socket.create_connection(("localhost", 1))
                except OSError: {}["x"]
            except KeyError: logging.exception("oh")
        """)
    lines, tracebacks = [call.line for call in of_type(Print, calls)], Tracebacks()
    assert [line for line in lines if not tracebacks.take(line)] == ["ERROR:root:oh"] * 2
    assert not [line for line in lines if "runtime" in line]
    assert tracebacks.count == 2
    assert tracebacks.first.startswith("ConnectionRefusedError")
    assert tracebacks.first.endswith("(a.py, line 4)")


def test_timeouts_and_the_places_of_waiting_are_told(started) -> None:
    process, calls = started("""
        threading.Thread(target=lambda: threading.Event().wait(40)).start()
        async def inner():
            await asyncio.wait_for(asyncio.Event().wait(), 300)
        async def main():
            await asyncio.create_task(inner())
        asyncio.run(main())
        """)
    timeouts = {(call.duration, call.place, call.is_own) for call in of_type(Timeout, calls)}
    assert timeouts == {(40_000_000, " (a.py, line 2)", True), (300_000_000, " (a.py, line 4)", True)}
    assert sorted(process.waiting().places) == [f"a.py, line {number}" for number in (2, 4, 6, 7)]


def test_a_thread_or_task_that_waits_for_its_own_lock_is_told_apart(started) -> None:
    process, _ = started("""
        threading.Thread(target=lambda lock: lock.acquire() and lock.acquire(), args=[threading.Lock()]).start()
        threading.Thread(target=lambda: threading.Event().wait()).start()
        threading.Thread(target=lambda lock: lock.acquire() and lock.acquire(True, 9), args=[threading.Lock()]).start()
        async def take(lock):
            await lock.acquire()
        async def main(lock):
            async with lock:
                other = asyncio.create_task(take(lock))
                await lock.acquire()
        asyncio.run(main(asyncio.Lock()))
        """)
    assert sorted(process.waiting().deadlocks) == ["a.py, line 10", "a.py, line 2"]


@pytest.mark.parametrize("call", ["breakpoint()", "import pdb; pdb.set_trace()"])
def test_a_breakpoint_is_passed_over_where_nobody_can_answer(started, call: str) -> None:
    _, calls = started(f"for _ in range(2): {call}\nprint('after')")
    assert of_type(PassedOver, calls) == [PassedOver(" (a.py, line 2)")]
    assert [line.line for line in of_type(Print, calls)] == ["after"]
