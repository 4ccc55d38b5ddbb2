"""Threads, clocks, signals and the end of a program, all in virtual time."""

from __future__ import annotations

from pathlib import Path

import pytest
from helpers.platforms import needs_unix
from helpers.programs import failures, played, printed, scenario

from playground.cluster import recording
from playground.cluster.digest import Digest
from playground.cluster.session import Session, replay
from playground.io.errors import BadInput

RACE = """
import threading, time
lock, order = threading.Lock(), []
def work(name):
    time.sleep(1)
    with lock:
        order.append(name)
threads = [threading.Thread(target=work, args=(name,)) for name in "abcd"]
[each.start() for each in threads], [each.join() for each in threads]
print(*order)
"""
TASKS = """
import asyncio
async def main():
    order = []
    async def work(name):
        order.append(name)
    await asyncio.gather(*map(work, "abcd"))
    print(*order)
asyncio.run(main())
"""
CHATTER = """
import datetime, os, random, secrets, socket, tempfile, threading, time, uuid
out = socket.socket(type=socket.SOCK_DGRAM)
def chat():
    while True:
        time.sleep(0.1)
        drawn = random.random(), random.Random().random(), uuid.uuid4(), uuid.uuid1(), secrets.token_hex()
        own = os.getpid(), threading.get_ident(), tempfile.mkdtemp(), datetime.datetime.now(), {"a", "b", "c"}
        out.sendto(repr((drawn, own)).encode(), ("c1", 9))
for _ in range(3):
    threading.Thread(target=chat).start()
"""


def orders(server, **options):
    return {tuple(printed(server, seed=seed, **options)) for seed in range(6)}


@pytest.mark.slow
def test_the_seed_chooses_the_next_thread():
    assert len(orders(RACE)) > 2
    assert printed(RACE, seed=4) == printed(RACE, seed=4)


@pytest.mark.slow
def test_tasks_keep_their_order_unless_the_seed_is_to_vary_it():
    assert orders(TASKS) == {("a b c d",)}
    assert len(orders(TASKS, settings="shuffle_tasks = true")) > 2


def test_queues_executors_and_logging_work_in_virtual_time():
    server = """
    import asyncio, concurrent.futures, logging, queue, time
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    began, results = time.monotonic(), queue.SimpleQueue()
    def work(number):
        time.sleep(1)
        results.put(number)
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        list(pool.map(work, range(4)))
    asyncio.run(asyncio.to_thread(work, 4))
    try:
        queue.Queue().get(timeout=2)
    except queue.Empty:
        logging.info("%s %.0f", sorted(results.get() for _ in range(5)), time.monotonic() - began)
    """
    assert printed(server) == ["[0, 1, 2, 3, 4] 5"]


def test_the_events_and_queues_of_multiprocessing_work_between_threads():
    server = """
    import multiprocessing, threading, time
    event, items, began = multiprocessing.Event(), multiprocessing.Queue(), time.time()
    threading.Timer(1, event.set).start(), threading.Timer(2, items.put, ("item",)).start()
    print(event.wait(5), items.get(), round(time.time() - began))
    """
    assert printed(server) == ["True item 2"]


@pytest.mark.slow
def test_a_thread_beside_trio_runs_in_virtual_time():
    server = """
    import threading, time, trio
    beats = []
    def beat():
        while True:
            time.sleep(0.4)
            beats.append(1)
    async def main():
        await trio.sleep(4)
        await trio.to_thread.run_sync(time.sleep, 1)
        print(len(beats))
    threading.Thread(target=beat, daemon=True).start()
    trio.run(main)
    """
    assert printed(server) == ["12"]


def test_a_program_ends_after_its_threads_and_exit_handlers_but_not_its_daemons():
    server = """
    import atexit, threading, time
    atexit.register(print, "exit", end="")
    threading.Thread(target=lambda: (time.sleep(1), print("worker"))).start()
    threading.Thread(target=lambda: (time.sleep(2), print("daemon")), daemon=True).start()
    """
    assert printed(server) == ["worker", "exit"]


# ---------------------------------------------------------------- clocks


def test_the_clocks_are_those_of_the_node():
    server = """
    import datetime, time
    time.sleep(100)
    print(time.monotonic() > 10_000, datetime.datetime.now(datetime.UTC).isoformat(timespec="seconds"))
    print(time.strftime("%H:%M:%S", time.gmtime()), type(datetime.datetime.now()) is datetime.datetime)
    """
    found = printed(server, steps="at 1s skew n1 7s\nwait 100s")
    assert found == ["True 2026-01-01T00:01:47+00:00", "00:01:47 True"]


@pytest.mark.slow
@pytest.mark.parametrize("step", ["pass", "time.sleep(0)", "asyncio.run(asyncio.sleep(0))"])
def test_time_passes_for_a_loop_that_polls(step):
    server = f"import asyncio, time\nend = time.time() + 0.01\nwhile time.time() < end: {step}\nprint('done')"
    assert printed(server, steps="wait 1s") == ["done"]


# ---------------------------------------------------------------- signals


@pytest.mark.parametrize(
    "server",
    [
        "signal.signal(signal.SIGTERM, lambda *_: (print('bye'), sys.exit()))\ntime.sleep(99)",
        "async def main():\n asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, (e := asyncio.Event()).set)"
        "\n await e.wait()\n print('bye')\nasyncio.run(main())",
    ],
)
def test_shutting_down_sends_sigterm(server):
    story = scenario(f"import asyncio, signal, sys, time\n{server}", steps="at 1s shut down n1\nwait 1s")
    assert played(story)[1][:2] == [("n1", "bye"), ("n1", "the program has ended")]


@needs_unix
def test_an_alarm_interrupts_a_wait():
    server = """
    import signal, time
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    began = time.time()
    signal.alarm(2)
    try:
        time.sleep(9)
    except KeyboardInterrupt:
        print(round(time.time() - began))
    """
    assert printed(server) == ["2"]


# ---------------------------------------------------------------- failures


@pytest.mark.parametrize(
    ("server", "failure"),
    [
        ("\n{}['key']", "KeyError: 'key' (server.py, line 2)"),
        ("raise SystemExit(3)", "SystemExit: 3 (server.py, line 1)"),
        ("import os\nos._exit(3)", "os._exit(3) (server.py, line 2)"),
        (
            "import threading\ndef f(): assert 0\nthreading.Thread(target=f).start()",
            "AssertionError (server.py, line 2)",
        ),
        (
            "import asyncio\nasync def f(): assert 0\n"
            "async def main():\n asyncio.create_task(f())\n await asyncio.sleep(9)\nasyncio.run(main())",
            "AssertionError (server.py, line 2)",
        ),
    ],
)
def test_a_failure_is_reported_with_its_line(server, failure):
    opening = "server.py has failed:" if "os._exit" in server else "the program crashed with"
    assert failures(scenario(server, steps="wait 1s")) == [f"0.001 s, n1: {opening} {failure}"]


def test_a_kill_runs_no_cleanup():
    server = "import time\nprint('boot')\ntry: time.sleep(99)\nfinally: print('cleanup')"
    assert printed(server, steps="at 1s restart n1\nwait 1s") == ["boot", "boot"]


def test_a_supervisor_starts_a_program_again_with_its_files():
    server = "import os, time\nif not os.path.exists('ran'): open('ran', 'w'), 1 / 0\nprint(round(time.time()) % 100)"
    result, notes = played(scenario(server, settings="start = '2s'\nrestart = '1s'"))
    assert (notes[-2], {each.verdict for each in result.checks}) == (("n1", "3"), {"pass"})


# ---------------------------------------------------------------- command lines


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("python tool.py {node} $WHO", "__main__ ['n1', 'n1 and me']"),
        ("-m tool x", "__main__ ['x']"),
        ("tool.py::later", "tool []"),
    ],
)
def test_a_program_is_a_script_a_module_or_a_function(line, expected):
    tool = "import sys\nasync def later(): print(__name__, sys.argv[1:])\n"
    Path("tool.py").write_text(f"{tool}if __name__ == '__main__': print(__name__, sys.argv[1:])", encoding="utf-8")
    assert printed(settings=f"program = '{line}'\nenv = ['WHO=$PLAYGROUND_NODE and me']") == [expected]


@pytest.mark.parametrize(
    ("settings", "sentence"),
    [
        ("program = '-m'", "the name of a module must follow -m"),
        ("program = 'tool.py::missing'", 'tool.py has no function "missing"'),
        ("env = ['GROUP billing']", 'like "GROUP=billing", not "GROUP billing"'),
        ("hosts = ['db: n9']", 'a name and its node, like "db: n1", not "db: n9"'),
    ],
)
def test_a_setting_that_makes_no_sense_is_bad_input(settings, sentence):
    Path("tool.py").touch()
    with pytest.raises(BadInput, match=sentence):
        scenario(settings=settings)


# ---------------------------------------------------------------- repeating


def test_the_seed_decides_all_that_differs_between_real_processes():
    first, again, other = (played(scenario(CHATTER, steps="wait 1s"), seed)[0].digest for seed in (1, 1, 2))
    assert first == again != other


def test_a_fork_and_a_recording_continue_like_their_original():
    session, digests = Session(scenario(CHATTER).spec, 1), []
    session.run_until(450_000)
    for each in (session.fork(), replay(recording.load(recording.save(session.recording()), "run.json")), session):
        digests.append(Digest())
        each.world.add_observer(digests[-1].observe)
        each.run_until(1_000_000)
    assert len({each.hexdigest() for each in digests} - {Digest().hexdigest()}) == 1
