"""Computes the digest of every built-in scenario with its own seed and two others: `make digests`.

With the beginnings of names (`python -P tests/tools/digests.py raft paxos`) it compares only those scenarios and writes
nothing; with `--write` it also enters them into the table, as a new scenario needs.

A test compares the table, so no history changes unnoticed. A commit that changes a line of it says why.
"""

from __future__ import annotations

import argparse
import json
import sys
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from playground.runner.evidence import run_scenario as run
from playground.scripts.files.built_in import built_in_scenarios
from playground.scripts.files.scenario import load

TABLE = Path(__file__).parents[1] / "digests.json"
OTHER_SEEDS = (2001, 2002)
DIGITS = 16
"""The number of digits kept of a digest. Two histories in 2^64 have the same ones."""


def seeds_of(name: str) -> tuple[int, ...]:
    """The seeds with which the tests run a scenario."""
    return load(name).seed, *OTHER_SEEDS


def main() -> None:
    """Compare the digests with the table, or update it."""
    parser = argparse.ArgumentParser(
        description="Compares the histories of shipped scenarios with the table of digests."
    )
    parser.add_argument("names", nargs="*", help="how their names begin; without any, all are compared and written")
    parser.add_argument("--write", action="store_true", help="write those that are named, too")
    asked = parser.parse_args()
    before = json.loads(TABLE.read_text(encoding="utf-8")) if TABLE.exists() else {}
    chosen = tuple(asked.names)
    table = _computed([name for name in built_in_scenarios() if not chosen or name.startswith(chosen)])
    changed = [name for name in table if table[name] != before.get(name)]
    print(f"{len(changed)} of {len(table)} scenarios have another history", *changed, sep="\n  ")
    if chosen and not asked.write:
        sys.exit(bool(changed))
    if chosen:
        merged = before | table
        table = {name: merged[name] for name in built_in_scenarios() if name in merged}
    TABLE.write_text(json.dumps(table, indent=1) + "\n", encoding="utf-8", newline="\n")


def _computed(names: list[str]) -> dict[str, dict[str, str]]:
    runs = [(name, seed) for name in names for seed in seeds_of(name)]
    table: dict[str, dict[str, str]] = {name: {} for name in names}
    with ProcessPoolExecutor() as pool:
        for (name, seed), digest in zip(runs, pool.map(_digest, runs), strict=True):
            table[name][str(seed)] = digest
    return table


def _digest(of: tuple[str, int]) -> str:
    name, seed = of
    return run(load(name), seed).digest[:DIGITS]


if __name__ == "__main__":
    main()
