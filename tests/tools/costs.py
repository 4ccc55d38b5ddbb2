"""Measures the processor time of each test, of each fixture and of collecting, and says where it goes.

    make costs                                  # the tests of `make test-ci`
    python -m pytest -p tests.tools.costs tests/nodes # any others
    python -P tests/tools/costs.py [--top 40]         # the report on the last run, again

The time of a test includes the processes that it starts. A fixture that several tests share is charged to the fixture,
but a cache is charged to the first test that fills it. The report ends with the tests whose mark disagrees with their
cost. The variable COSTS names another folder than build/costs for the measurements.

It needs Linux, since it finds the processes that are still running in /proc.
"""

import argparse
import json
import os
import time
from collections import Counter, defaultdict
from contextlib import contextmanager
from functools import lru_cache
from pathlib import Path

import pytest

FOLDER = Path(os.environ.get("COSTS", Path(__file__).parents[2] / "build" / "costs"))
TIERS = ("quick", "slow", "long")
MOST_SECONDS = {"quick": 1.0, "slow": 20.0}
"""A test that costs more belongs to the next tier. Twice what CONTRIBUTING.md asks, since machines differ."""
LEAST_SECONDS = 0.1
"""A slow function whose cases together cost less might as well be quick."""

# ---------------------------------------------------------------- measuring


def processor_seconds():
    """Of this process and all its descendants so far, whether they have ended or not."""
    times = os.times()
    ended = times.children_user + times.children_system
    processes = (int(name) for name in os.listdir("/proc") if name.isdigit())
    running = sum(_seconds_of(process) for process in processes if _is_descendant(process))
    return time.process_time() + ended + running


@lru_cache(maxsize=1024)  # Small enough to forget a number before the kernel gives it to another process.
def _is_descendant(process):
    status = _status_of(process)
    parent = int(status[1]) if status else 0
    return parent == os.getpid() or (parent > 1 and _is_descendant(parent))


def _seconds_of(process):
    ticks = sum(map(int, _status_of(process)[11:15]))  # utime, stime, cutime and cstime
    return ticks / os.sysconf("SC_CLK_TCK")


def _status_of(process):
    """The fields of proc_pid_stat(5) after the program's name. None are left of a process that has ended."""
    try:
        return Path(f"/proc/{process}/stat").read_bytes().rpartition(b")")[2].split()
    except OSError:
        return []


class Account:
    """The costs that one process of pytest has seen."""

    def __init__(self):
        self.rows = []
        self.charged = 0.0

    @contextmanager
    def charge(self, kind, name, tier=""):
        """Charge the block's time to this name, except for what inner blocks charge to theirs."""
        charged_before = self.charged
        start = processor_seconds()
        try:
            yield
        finally:
            inner = self.charged - charged_before
            seconds = max(0.0, processor_seconds() - start - inner)
            self.charged += seconds
            self.rows.append({"kind": kind, "name": name, "tier": tier, "seconds": round(seconds, 4)})


ACCOUNT = Account()


def pytest_configure(config):
    if not hasattr(config, "workerinput"):
        for earlier in FOLDER.glob("costs-*.json"):
            earlier.unlink()


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_collection():
    with ACCOUNT.charge("collecting", "(pytest and its plugins)"):
        return (yield)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_make_collect_report(collector):
    with ACCOUNT.charge("collecting", collector.nodeid):
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(fixturedef):
    if fixturedef.scope == "function":
        return (yield)
    with ACCOUNT.charge("fixture", f"{fixturedef.baseid}::{fixturedef.argname}"):
        return (yield)


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_protocol(item):
    tier = next((each for each in ("long", "slow") if item.get_closest_marker(each)), "quick")
    with ACCOUNT.charge("test", item.nodeid, tier):
        return (yield)


def pytest_sessionfinish():
    FOLDER.mkdir(parents=True, exist_ok=True)
    (FOLDER / f"costs-{os.getpid()}.json").write_text(json.dumps(ACCOUNT.rows), encoding="utf-8")


# ---------------------------------------------------------------- the report


def function_of(row):
    return row["name"].partition("[")[0]


def file_of(row):
    return row["name"].partition("::")[0]


def print_largest(title, rows, group_of, top):
    seconds = Counter()
    counts = Counter()
    for row in rows:
        seconds[group_of(row)] += row["seconds"]
        counts[group_of(row)] += 1
    if rows:
        print(f"\n{title}: {seconds.total():.0f} s in {len(rows)}")
    for group, cost in seconds.most_common(top):
        print(f"{cost:8.1f} s {counts[group]:5} {group}")


def too_costly(tests):
    """The tests that cost more than their tier allows."""
    return [row for row in tests if row["seconds"] > MOST_SECONDS.get(row["tier"], float("inf"))]


def too_cheap(tests):
    """The slow cases of functions that have no quick case, although all their cases together cost next to nothing."""
    cases_of = defaultdict(list)
    for row in tests:
        cases_of[function_of(row)].append(row)
    cheap = []
    for cases in cases_of.values():
        is_slow = all(row["tier"] == "slow" for row in cases)
        if is_slow and sum(row["seconds"] for row in cases) < LEAST_SECONDS:
            cheap += cases
    return cheap


def report(rows, top):
    of_kind = defaultdict(list)
    for row in rows:
        of_kind[row["kind"]].append(row)
    print_largest("collecting, in all processes", of_kind["collecting"], file_of, top)
    print_largest("shared fixtures", of_kind["fixture"], function_of, top)
    for tier in TIERS:
        tests = [row for row in of_kind["test"] if row["tier"] == tier]
        print_largest(f"{tier} tests by file", tests, file_of, top)
        print_largest(f"{tier} tests by function", tests, function_of, top)
    print_largest("too costly for their mark", too_costly(of_kind["test"]), lambda row: row["name"], None)
    print_largest("too cheap for their mark", too_cheap(of_kind["test"]), function_of, None)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", nargs="?", type=Path, default=FOLDER, help="where a run has left its costs")
    parser.add_argument("--top", type=int, default=15, help="how many rows each list has")
    asked = parser.parse_args()
    rows = [row for path in asked.folder.glob("*.json") for row in json.loads(path.read_text(encoding="utf-8"))]
    if not rows:
        parser.error(f"{asked.folder} has no costs; run pytest with `-p tests.tools.costs` first")
    report(rows, asked.top)


if __name__ == "__main__":
    main()
