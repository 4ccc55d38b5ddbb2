"""A pool of workers shuts down whatever its workers are doing."""

import subprocess
import sys

import pytest

HALF_A_RESULT = '''
import sys
import threading
from concurrent.futures import wait
from multiprocessing.connection import Connection
from pathlib import Path

from playground.io.processes import processes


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
    with processes(2) as workers:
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
