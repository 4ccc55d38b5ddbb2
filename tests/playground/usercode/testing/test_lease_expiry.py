"""A lock holder is paused until its lease expires, which breaks a lock without fencing and no other."""

from pathlib import Path

import pytest
from helpers.tiers import cases

from playground.protocols.redis.leases import LockRecipes
from playground.runner.run import Run
from playground.serve.leases import Leases
from playground.usercode.testing.options import Options
from playground.usercode.testing.plan import Plan
from playground.usercode.testing.preparation import prepare
from playground.usercode.testing.programs.observations import ProgramObservations
from playground.usercode.testing.programs.plan import pausing_lock_holders

SECOND = 1_000_000
UNIX_TIME = 1_800_000_000
OK = b"+OK\r\n"
ONE = b":1\r\n"
NIL = b"$-1\r\n"


@pytest.mark.parametrize(
    ("commands", "seconds"),
    [
        ([("SET k t NX PX 2500", OK)], 2.5),
        ([("set k t ex 7 nx", OK)], 7),
        ([("SETNX k t", ONE), ("EXPIRE k 3", ONE)], 3),
        ([(f"SETNX k {UNIX_TIME + 4}", ONE)], 4),
        ([("EVALSHA sha 1 k t 8000", NIL)], 8),
        ([("EVAL redis.call('set',KEYS[1],ARGV[1],'PX',1500) 1 k t", ONE)], 1.5),
        ([("SET k t NX PX 2500", NIL)], None),
        ([("SET k t NX", OK)], None),
        ([("SET k t EX 7", OK)], None),
        ([("INCR k", ONE), ("EXPIRE k 3", ONE)], None),
        ([("SET k t NX EX 7", OK), ("DEL k", ONE)], None),
        ([("SET k t NX EX 7", OK), ("EVALSHA sha 1 k t", ONE)], None),
        ([("EVAL script 9 k", NIL), ("SET k t NX EX", OK)], None),
    ],
)
def test_a_redis_lease_is_held_from_its_grant_to_its_release(commands, seconds):
    leases = Leases()
    recipes = LockRecipes(leases)
    for command, reply in commands:
        recipes.observe(command.encode().split(), reply, 0, UNIX_TIME * SECOND, has_written=True)
    assert [leases.requested[name] / SECOND for name in leases.held] == ([seconds] if seconds else [])


@pytest.mark.parametrize(("programs", "seconds", "is_tested"), [(2, 10, True), (1, 10, False), (2, 3600, False)])
def test_a_pass_reports_a_lease_whose_expiry_was_not_tested(programs, seconds, is_tested):
    tables = tuple(Leases() for _ in range(programs))
    for table in tables:
        table.acquire("lock", seconds * SECOND, 0)
        table.release("lock")
    plan = pausing_lock_holders(Plan(), ProgramObservations((), leases=tables))
    assert plan.setup.has_leases == is_tested
    assert any(choice.narrows for choice in plan.choices) != is_tested


SELLER = """
import time, redis
db = redis.Redis(socket_timeout=1)

def sell(is_held=lambda: True):
    seat = int(db.get("seat") or 0) + 1
    time.sleep({work})
    if not is_held():
        return
    is_mine = not {is_fenced} or db.set(f"seat:{{seat}}", 1, nx=True)
    db.set("seat", seat)
    if is_mine:
        print("sold", seat)
"""
ZOOKEEPER = """
from kazoo.client import KazooClient
from kazoo.exceptions import NodeExistsError
zk = KazooClient(timeout=3)
zk.start()
"""
LOCKS = {
    "set-nx": """
for _ in range(20):
    if db.set("lock", 1, nx=True, px=2000):
        sell()
        db.delete("lock")
    time.sleep(0.5)
""",
    "rarely": """
for _ in range(8):
    with db.lock("lock", timeout=2):
        sell()
    time.sleep(12)
""",
    "redis-lock": """
for _ in range(20):
    with db.lock("lock", timeout=2) as lock:
        sell(lock.owned)
    time.sleep(0.5)
""",
    "sequential-znode": f"""{ZOOKEEPER}
for _ in range(20):
    with zk.Lock("/lock"):
        sell()
    time.sleep(0.5)
""",
    "ephemeral-znode": f"""{ZOOKEEPER}
for _ in range(20):
    try:
        zk.create("/lock", ephemeral=True)
        sell()
        zk.delete("/lock")
    except NodeExistsError:
        pass
    time.sleep(0.5)
""",
}


@pytest.mark.parametrize(
    ("lock", "work", "is_fenced"),
    cases(
        slow=[*((lock, 0.02, False) for lock in LOCKS), ("redis-lock", 0, False), ("redis-lock", 0.02, True)],
        long=[("set-nx", 0.02, True), ("sequential-znode", 0.02, True), ("ephemeral-znode", 0.02, True)],
    ),
)
def test_a_paused_holder_sells_a_seat_twice_unless_its_write_is_fenced(tmp_path, monkeypatch, lock, work, is_fenced):
    monkeypatch.chdir(tmp_path)
    Path("app.py").write_text(SELLER.format(work=work, is_fenced=is_fenced) + LOCKS[lock])
    nodes = 3 if "znode" in lock else 1  # A Redis lease expires in the same way on one server.
    options = Options(
        programs=("app.py", "app.py"), processed=r"sold (\d+)", exactly_once=True, restart=True, nodes=nodes
    )
    scenario = prepare(options, "programs").scenario

    def has_duplicate(seed):
        result = Run.of(scenario, seed).play().result()
        assert any(fault.text.startswith("pause app") for fault in result.faults)
        return any(check.name == "at-most-once" and check.verdict == "fail" for check in result.checks)

    assert any(map(has_duplicate, (3, 6, 9))) != is_fenced
