"""A pool of workers does not hang, at whichever moment a worker is terminated or killed."""

import multiprocessing
import subprocess
import sys
import time

import pytest
from helpers.tiers import cases

from playground.io.processes import local_workers

HALF_A_RESULT = '''
import sys
import threading
from concurrent.futures import wait
from multiprocessing.connection import Connection
from pathlib import Path

from playground.io.processes import local_workers


def stop_while_sending(flag):
    """Stand for a worker that is terminated while the pipe takes its large result piece by piece."""
    send = Connection._send

    def send_half(connection, data):
        send(connection, data[: len(data) // 2])
        flag.touch()
        threading.Event().wait()

    Connection._send = send_half


if __name__ == "__main__":
    flag = Path(sys.argv[1])
    with local_workers(2) as workers:
        future = workers.submit(stop_while_sending, flag)
        while not flag.exists():
            wait([future], 0.01)
    workers.shutdown()
    print("ended")
'''


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "win32", reason="pipes on Windows carry whole messages")
def test_a_pool_shuts_down_although_a_worker_has_sent_only_part_of_its_result(tmp_path):
    script = tmp_path / "half.py"
    script.write_text(HALF_A_RESULT, encoding="utf-8")
    ran = subprocess.run([sys.executable, script, tmp_path / "flag"], capture_output=True, text=True, timeout=60)
    assert (ran.returncode, ran.stdout, ran.stderr) == (0, "ended\n", "")


KILLED_WORKER = '''
import multiprocessing
import os
import signal
import sys
from multiprocessing.connection import Connection
from pathlib import Path

from playground.io.errors import BadInput
from playground.io.processes import local_workers, spread
from playground.scripts.files.scenario import load
from playground.experiments.sweeps.batch import run_seed
from playground.experiments.sweeps.sweep import Sweep


def die_while_sending(_=None):
    """Make this worker die as if the kernel killed it while the pipe took its result piece by piece."""
    send = Connection._send

    def send_half(connection, data):
        send(connection, data[: len(data) // 2])
        os.kill(os.getpid(), signal.SIGKILL)

    Connection._send = send_half


def fatal_second_seed(scenario, seed, *arguments):
    if seed == 2:
        die_while_sending()
    return run_seed(scenario, seed, *arguments)


def in_a_map():
    try:
        list(spread(die_while_sending, range(4), 2))
    except BadInput as error:
        print(error)


def with_large_tasks_waiting():
    """Each task is larger than a pipe, so the pool is still sending one when the workers end."""
    try:
        list(spread(die_while_sending, [bytes(1_000_000)] * 8, 2))
    except BadInput as error:
        print(error)


def in_a_sweep():
    Path("short.chaos").write_text('set services=["raft"]\\nwait 1s', encoding="utf-8")
    with local_workers(2) as workers:
        sweep = Sweep([load("short.chaos")], range(1, 4), workers, runner=fatal_second_seed)
        print(*(result.verdict for result in sweep.in_order()), *set(workers.losses()))


if __name__ == "__main__":
    multiprocessing.set_start_method(sys.argv[2])
    globals()[sys.argv[1]]()
    assert not multiprocessing.active_children()
'''
OUTPUTS = {
    "in_a_map": "a sweep worker was killed",
    "with_large_tasks_waiting": "a sweep worker was killed",
    "in_a_sweep": "pass error pass a sweep worker died",
}
IN_CI = [("in_a_map", "spawn"), ("with_large_tasks_waiting", "fork"), ("in_a_sweep", "fork")]
OTHERS = [(use, method) for use in OUTPUTS for method in ("fork", "forkserver", "spawn") if (use, method) not in IN_CI]


@pytest.mark.skipif(sys.platform == "win32", reason="pipes on Windows carry whole messages")
@pytest.mark.parametrize(("use", "start_method"), cases(slow=IN_CI, long=OTHERS))
def test_a_worker_that_is_killed_while_it_sends_its_result_is_reported(use, start_method, tmp_path):
    script = tmp_path / "killed.py"
    script.write_text(KILLED_WORKER, encoding="utf-8")
    command = [sys.executable, script, use, start_method]
    ran = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=60)
    assert (ran.returncode, ran.stderr) == (0, "")
    assert ran.stdout.startswith(OUTPUTS[use])


@pytest.mark.slow
def test_a_pool_leaves_other_child_processes_alone():
    with local_workers(2):
        child = multiprocessing.get_context("spawn").Process(target=time.sleep, args=(600,), daemon=True)
        child.start()
    child.join(0.1)
    assert child.is_alive()
    child.terminate()
    child.join()
