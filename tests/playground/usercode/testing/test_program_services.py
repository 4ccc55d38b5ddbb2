"""`playground test` chooses its services, starts what people start, and refuses programs that do not work."""

import shutil
import sys
from pathlib import Path

import pytest
from helpers.programs import printed, skip_shrinking

from playground.cli.main import _main

REDIS = "import os, time, redis\nstore = redis.Redis.from_url(os.environ['REDIS_URL'])\n"
WORKER = (
    "while True:\n    try:\n        store.brpop('jobs', 1)\n    except redis.ResponseError:\n        time.sleep(1)\n"
)


@pytest.fixture(autouse=True)
def command(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)

    def run(*arguments, **scripts):
        for name, source in scripts.items():
            Path(f"{name}.py").write_text(source)
        return _main(["test", "--jobs", "1", *arguments]), "".join(capsys.readouterr())

    return run


@pytest.mark.slow
def test_a_request_that_raft_lacks_is_named_unless_the_test_may_move(command, monkeypatch):
    skip_shrinking(monkeypatch)
    code, report = command("app.py", "--service", "redis", "--restart", app=f"{REDIS}store.hset('k', 'f', 1)")
    assert (code, "fails after sending HSET" in report) == (2, True)
    code, report = command("worker.py", "--service", "raft", worker=REDIS + WORKER)
    assert (code, "keep sending BRPOP" in report) == (2, True)
    assert "uses redis-server because the programs need BRPOP" in command("worker.py", "--seeds", "1")[1]


@pytest.mark.slow
def test_a_crash_loop_is_no_pass(command):
    code, report = command("app.py", "--restart", app="raise OSError('no route')")
    assert (code, "crashes repeatedly" in report, "no route" in report) == (2, True, True)


@pytest.mark.slow
def test_a_lost_job_is_found_without_patterns_and_blamed_on_the_programs(command, monkeypatch):
    skip_shrinking(monkeypatch)
    sender = f"{REDIS}for n in range(20):\n    store.lpush('jobs', job := os.urandom(3).hex())\n"
    sender += "    print('sent', job)\n    time.sleep(0.1)\n"
    worker = f"{REDIS}while True:\n    if job := store.brpop('jobs', 1):\n"
    worker += "        time.sleep(0.09)\n        print('shipped', job[1].decode())\n"
    code, report = command("sender.py", "worker.py", sender=sender, worker=worker)
    assert (code, "failed the at-least-once check" in report) == (1, True)
    assert "redis-server service lost no acknowledged writes" in report


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "keeps_alive", "real", "expected"),
    [
        ("kill", False, True, ["ConnectionResetError"]),
        ("power-loss", False, True, []),
        ("power-loss", True, True, ["TimeoutError"]),
        ("kill", True, False, []),
    ],
)
def test_how_an_idle_connection_ends(fault, keeps_alive, real, expected):
    server = "import socket, time\nlistener = socket.create_server(('', 80))\nheld = listener.accept()\ntime.sleep(1e6)"
    client = f"""
    import socket, time
    time.sleep(0.1)
    wire = socket.create_connection(("n1", 80))
    wire.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, {keeps_alive})
    try:
        wire.recv(1)
    except OSError as error:
        print(type(error).__name__)
    """
    steps = f"wait 1s\n{fault} n1\nwait 9000s"
    assert printed(server, client, steps, f"real_connections = {str(real).lower()}") == expected


@pytest.mark.parametrize(("real", "waited"), [("true", "1001"), ("false", "21")])
def test_a_selector_waits_a_whole_millisecond(real, waited):
    server = """
    import selectors, time
    began = time.monotonic_ns()
    selectors.DefaultSelector().select(20e-6)
    print((time.monotonic_ns() - began) // 1000)
    """
    assert printed(server, steps="wait 1s", settings=f"real_connections = {real}") == [waited]


def test_a_missing_extra_is_named_with_a_way_to_install_it(command, monkeypatch):
    monkeypatch.setitem(sys.modules, "fakeredis", None)
    monkeypatch.delitem(sys.modules, "playground.protocols.redis_server.gateway", raising=False)  # It looks on import.
    code, report = command("app.py", "--service", "redis-server", app=REDIS)
    assert (code, report.count("\n"), 'pip install ".[redis]" in a clone' in report) == (2, 1, True)


@pytest.mark.slow
def test_a_report_names_the_write_that_a_lossy_redis_has_lost(command, monkeypatch):
    skip_shrinking(monkeypatch)
    app = """
import time, redis
def again(request):
    while True:
        try:
            return request()
        except redis.RedisError:
            time.sleep(0.2)
store = redis.Redis(socket_timeout=1)
for order in range(30):
    again(lambda: store.sadd("orders", order)), time.sleep(0.1)
assert again(lambda: store.scard("orders")) == 30
"""
    code, report = command("app.py", "--lossy", "--spare", "app", app=app)
    assert (code, "lost acknowledged writes, which its settings allow" in report) == (1, True)
    assert '"SADD orders' in report


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["kill", "power-loss"])
@pytest.mark.parametrize("journal", ["delete", "wal"])
def test_sqlite_keeps_what_was_committed_and_nothing_else(fault, journal):
    server = f"""
    import sqlite3, time
    db = sqlite3.connect("own.db")
    db.execute("pragma journal_mode = {journal}"), db.execute("pragma synchronous = extra")
    db.execute("create table if not exists t (x)")
    print(db.execute("select x, date('now') from t").fetchall())
    db.execute("insert into t values (1)"), db.commit(), db.execute("insert into t values (2)")
    time.sleep(99)
    """
    assert printed(server, steps=f"wait 1s\n{fault} n1\nrestart n1\nwait 1s") == ["[]", "[(1, '2026-01-01')]"]
    assert not Path("own.db").exists()


@pytest.mark.long
@pytest.mark.outside
def test_celery_loses_a_job_by_default_and_is_told_not_to_fork(command, tmp_path):
    pytest.importorskip("celery")
    shutil.copytree(Path(__file__).parents[4] / "examples" / "task_queue", tmp_path, dirs_exist_ok=True)
    assert "--pool solo" in command("celery -A shop worker", "enqueue.py")[1]
    code, report = command("celery -A shop worker --pool solo", "enqueue.py")
    assert (code, "failed the at-least-once check" in report) == (1, True)


@pytest.mark.long
@pytest.mark.outside
@pytest.mark.parametrize(("setting", "code"), [("", 1), ("LATE_ACK=1", 0), ("OUTBOX=1", 0)])
def test_a_job_dies_with_its_celery_worker_only_if_it_was_acknowledged_early(tmp_path, capsys, setting, code):
    pytest.importorskip("celery")
    shutil.copytree(Path(__file__).parents[4] / "examples" / "task_queue", tmp_path, dirs_exist_ok=True)
    scenario = tmp_path / "kill-worker.toml"
    if setting:
        scenario.write_text(scenario.read_text().replace('# env = ["LATE_ACK=1"]', f'env = ["{setting}"]'))
    assert _main(["run", str(scenario)]) == code
    assert ("but not processed" in capsys.readouterr().out) == bool(code)


@pytest.mark.long
@pytest.mark.outside
def test_a_celery_package_in_src_is_found_and_its_prints_name_the_jobs(command):
    pytest.importorskip("celery")
    Path("src/shop").mkdir(parents=True)
    Path("src/shop/__init__.py").touch()
    app = "from celery import Celery\napp = Celery(broker='redis://localhost')\n"
    Path("src/shop/celery.py").write_text(f"{app}@app.task\ndef ship(job):\n    print('shipped', job)\n")
    sender = "from shop.celery import ship\nfor job in 'abc':\n    ship.delay(job)\n    print('sent', job)\n"
    report = command("celery -A shop worker --pool solo", "enqueue.py", "--seeds", "1", enqueue=sender)[1]
    assert "WARNING/MainProcess] shipped a" in report.partition("as completed after")[2]
