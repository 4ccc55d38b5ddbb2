"""How long `playground check` takes, in CPU seconds and with its start, on histories shaped like the published ones.

Run alone: python tests/bench/history_checker.py [--operations 1000000] [--rows WORD ...]
"""

from __future__ import annotations

import argparse
import json
import os
import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any

from figures import Figure

sys.path += [str(Path(__file__).parents[2]), str(Path(__file__).parents[1])]  # Or tests/playground hides the package.

from helpers.histories import Workload, as_edn, as_log, simulated, transactions


def register(rng: Random, fresh: int) -> tuple[Any, ...]:
    return rng.choice((("get", None), ("put", rng.randrange(5)), ("cas", [rng.randrange(5), rng.randrange(5)])))


def strings(rng: Random, fresh: int) -> tuple[Any, ...]:
    f = rng.choices(("get", "append", "put"), (9, 10, 1))[0]
    return f, None if f == "get" else f"x {fresh % 50} {fresh % 17} y", str(rng.randrange(10))


def events(workload: Workload, count: int, processes: int, faulty: float, unknown: float, seed: int = 1) -> list[Any]:
    return simulated(Random(seed), workload, count, processes, faulty, unknown)[1]


def many_keys(operations: int, edn: bool) -> Iterator[str]:
    """1,000 operations on each key; ten different histories take turns, because making them takes longest."""
    lines = [
        [(as_edn if edn else json.dumps)(each)[:-1] for each in events(register, 1_000, 5, 0, 0.01, seed)]
        for seed in range(10)
    ]
    rest = ", :key {}, :time {}}}" if edn else ', "key": {}, "time": {}}}'
    for key in range(operations // 1_000):
        yield from (line + rest.format(key, 10**9 * key + 10**5 * at) for at, line in enumerate(lines[key % 10]))


def independent(operations: int) -> Iterator[str]:
    """The same as Jepsen writes it: with an index, reads and writes, and the key in each value."""
    for index, line in enumerate(many_keys(operations, edn=True)):
        head, _, rest = line.replace(":get", ":read").replace(":put", ":write").partition(":value ")
        value, key, time = rest.split(", ")
        yield f"{head}:value [{key.removeprefix(':key ')} {value}], :index {index}, {time}"


def lists(operations: int) -> Iterator[str]:
    """Keys retire after a while, as in Elle's generator."""
    for batch in range(operations // 100):
        yield from map(
            as_edn, events(transactions("append", [f"{key}{batch}" for key in "xyz"]), 100, 10, 0.002, 0.01, batch)
        )


def measure(files: Iterable[Iterable[str]]) -> tuple[float, float, str]:
    """CPU seconds, MiB and the verdict of one process that checks these files."""
    with TemporaryDirectory() as folder:
        for number, lines in enumerate(files):
            with open(f"{folder}/{number}", "w", encoding="utf-8") as file:
                file.writelines(f"{line}\n" for line in lines)
        paths = sorted(Path(folder).iterdir())
        with subprocess.Popen([sys.executable, "-m", "playground", "check", *paths], stdout=subprocess.PIPE) as child:
            printed, usage = child.stdout.read().decode().splitlines(), os.wait4(child.pid, 0)[2]
    mebibyte = 2**20 if sys.platform == "darwin" else 2**10
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss / mebibyte, printed[-1 if paths[1:] else 0]


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument("--operations", type=int, default=1_000_000)
    arguments.add_argument("--rows", nargs="+", default=[""], help="only the rows with one of these words")
    chosen = arguments.parse_args()
    rows = {
        "the start alone": (1, [["[]"]]),
        "102 logs like etcd's": (3, (map(as_log, events(register, 85, 5, 0.1, 0.15, seed)) for seed in range(102))),
        "50 clients, stale reads": (1, [map(as_edn, events(strings, 2_000, 50, 0.05, 0))]),
        "20 of those, 0.1 s each": (2, (map(as_edn, events(strings, 2_000, 50, 0.05, 0, seed)) for seed in range(20))),
        "many keys, JSON": (30, [many_keys(chosen.operations, edn=False)]),
        "many keys, EDN": (30, [many_keys(chosen.operations, edn=True)]),
        "many keys in tuples": (30, [independent(chosen.operations)]),
        "list-append": (30, [lists(chosen.operations // 20)]),
    }
    missed = False
    for name, (wanted, files) in rows.items():
        if any(word in name for word in chosen.rows):
            seconds, memory, verdict = measure(files)
            missed |= not Figure(name, seconds, "s", at_most=wanted).record()
            missed |= not Figure(f"{name}, memory", memory, "MiB", at_most=400).record()
            print(f"{name:24}{seconds:6.2f} s (wanted {wanted:2}){memory:5.0f} MiB (wanted 400)  {verdict}", flush=True)
    return int(missed)


if __name__ == "__main__":
    raise SystemExit(main())
