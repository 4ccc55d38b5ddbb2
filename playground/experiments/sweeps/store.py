"""The results of all sweeps, in one SQLite file that several sweeps can write at the same time.

A file that is damaged, belongs to another program or has a newer schema is never written. Every error is BadInput,
unless the store is optional: then a sweep goes on with a temporary one, and warns.
"""

import json
import os
import sqlite3
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing, contextmanager
from datetime import UTC, datetime
from itertools import starmap
from pathlib import Path
from typing import Any, NamedTuple

from playground.experiments.sweeps.batch import SeedResult, identity, version
from playground.experiments.sweeps.mix import profiles_to_mix
from playground.experiments.sweeps.outcomes import Outcomes
from playground.io import PRIVATE, BadInput, state_folder, visible, warn
from playground.nemesis import AT_THE_BUDGET
from playground.scripts.files import Scenario

APPLICATION = int.from_bytes(b"CPlg", "big")
VERSION = 1
SCHEMA = f"""
BEGIN IMMEDIATE;
CREATE TABLE IF NOT EXISTS sweeps (
    id INTEGER PRIMARY KEY, began TEXT NOT NULL, version TEXT NOT NULL, workers TEXT NOT NULL,
    state TEXT NOT NULL DEFAULT 'unfinished', wall_seconds REAL NOT NULL DEFAULT 0
);
CREATE TABLE IF NOT EXISTS runs (
    sweep INTEGER NOT NULL REFERENCES sweeps, identity TEXT NOT NULL, scenario TEXT NOT NULL, seed INTEGER NOT NULL,
    verdict TEXT NOT NULL, digest TEXT NOT NULL, checks TEXT NOT NULL, complaint TEXT NOT NULL,
    cpu_seconds REAL NOT NULL, python TEXT NOT NULL, host TEXT NOT NULL, missed TEXT NOT NULL,
    PRIMARY KEY (sweep, scenario, seed)
) WITHOUT ROWID;
PRAGMA application_id = {APPLICATION};
PRAGMA user_version = {VERSION};
COMMIT;
"""
PROFILES = """
CREATE TABLE IF NOT EXISTS profiles (
    sweep INTEGER NOT NULL REFERENCES sweeps, scenario TEXT NOT NULL, seed INTEGER NOT NULL, profile TEXT NOT NULL,
    PRIMARY KEY (sweep, scenario, seed)
) WITHOUT ROWID
"""
"""The runs that did not have their scenario's own profile. The first of them adds the table. A column of `runs` would
need a migration, after which earlier releases could not use the store."""
OUTCOMES = """
CREATE TABLE IF NOT EXISTS outcomes (
    sweep INTEGER NOT NULL REFERENCES sweeps, scenario TEXT NOT NULL, facts TEXT NOT NULL, notes TEXT NOT NULL,
    PRIMARY KEY (sweep, scenario)
) WITHOUT ROWID
"""
"""What a sweep that has ended has tried and found, as JSON and in words. It is added like `PROFILES`."""
STORED = SeedResult._fields[: SeedResult._fields.index("profile")]
COLUMNS = ", ".join(STORED)
EQUAL_RUNS = "FROM runs JOIN sweeps ON id = sweep WHERE digest != '' GROUP BY version, identity, seed"

LOCKED = 60.0
"""Seconds to wait for another sweep that is writing."""
FLUSH = 1.0
"""Seconds between two writes. A sweep that is killed loses the results of this long."""

BROKEN_OFF = "broken off"
"""The state of a sweep that an error has ended."""


class Total(NamedTuple):
    """The runs of one scenario in a sweep."""

    scenario: str
    runs: int
    passed: int
    errors: int
    first_seed: int
    last_seed: int
    cpu_seconds: float
    never: list[str]
    """The `sometimes` steps that held in none of them, and `AT_THE_BUDGET` if that held too seldom."""
    profiles: Mapping[str, int] = {}
    """If the sweep has mixed profiles: the number of runs of each. The scenario's own has an empty name."""
    outcomes: Mapping[str, Any] = {}
    """`Outcomes.facts`, if the sweep has come to its end."""
    notes: tuple[str, ...] = ()
    """The `outcomes` in words."""

    @property
    def emptiness(self) -> str:
        """Why the runs say nothing although none has failed; empty if they say something."""
        return str(self.outcomes.get("empty", ""))

    @property
    def is_undecided(self) -> bool:
        """Whether the sweep has ended without a failure, and without a pass."""
        return self.outcomes.get("verdict") == "undecided"

    @property
    def gaps(self) -> list[str]:
        """What was not tried, as sentences."""
        vacuous = "vacuous: fewer than 10% of the runs took down as many servers as the system tolerates"
        return [vacuous if step == AT_THE_BUDGET else f"never true with any seed: {step}" for step in self.never]


class Summary(NamedTuple):
    """A sweep. `began` is in ISO 8601; `state` says how it ended, or is `unfinished`."""

    id: int
    began: str
    version: str
    workers: str
    state: str
    wall_seconds: float
    totals: tuple[Total, ...]


class Flake(NamedTuple):
    """Equal runs with different digests. Each of `runs` names a digest with its sweep, Python and host."""

    scenario: str
    seed: int
    runs: list[str]


class Store:
    """An open store; see `open_store`. `path` is None if its results will not be kept."""

    def __init__(self, connection: sqlite3.Connection, path: str | None = None, is_optional: bool = False) -> None:
        self._connection = connection
        self.path = path
        self._is_optional = is_optional
        self._sweep = 0
        self._identities: dict[tuple[str, str], str] = {}
        """By scenario and profile."""
        self._unwritten: list[SeedResult] = []
        self._written_at = self._began = time.monotonic()

    # ------------------------------------------------------------ writing

    def begin(self, scenarios: Sequence[Scenario], workers: str) -> None:
        self._identities = {
            (scenario.typed, profile): identity(scenario.with_profile(profile or None))
            for scenario in scenarios
            for profile in profiles_to_mix(scenario)
        }
        row = datetime.now(UTC).isoformat(timespec="seconds"), version(), workers
        statement = "INSERT INTO sweeps (began, version, workers) VALUES (?, ?, ?)"
        added = self._commit(lambda writing: writing.execute(statement, row))
        self._sweep = added.lastrowid or 0
        self._began = time.monotonic()

    def add(self, results: Sequence[SeedResult]) -> None:
        self._unwritten += results
        if self._unwritten and time.monotonic() >= self._written_at + FLUSH:
            self._write("unfinished")

    def end(self, state: str, outcomes: Mapping[str, Outcomes] | None = None) -> Summary:
        """End that sweep, with the `outcomes` of each scenario."""
        self._write(state)
        rows = [
            (
                self._sweep,
                name,
                json.dumps(tally.facts()),
                "\n".join(tally.lines()),
            )
            for name, tally in (outcomes or {}).items()
        ]

        def write(writing: sqlite3.Connection) -> sqlite3.Cursor:
            writing.execute(OUTCOMES)
            return writing.executemany("INSERT OR REPLACE INTO outcomes VALUES (?, ?, ?, ?)", rows)

        self._commit(write)
        return self.summary(self._sweep)

    def _write(self, state: str) -> None:
        results = self._unwritten
        rows = [
            (self._sweep, self._identities[result.scenario, result.profile], *result[: len(STORED)])
            for result in results
        ]
        profiles = [(self._sweep, result.scenario, result.seed, result.profile) for result in results if result.profile]
        progress = state, round(time.monotonic() - self._began, 3), self._sweep

        def write(writing: sqlite3.Connection) -> sqlite3.Cursor:
            # Ctrl-C may come between the commit and the end of this method, and then the rows are written again.
            writing.executemany(f"INSERT OR IGNORE INTO runs VALUES (?, ?{', ?' * len(STORED)})", rows)
            if profiles:
                writing.execute(PROFILES)
                writing.executemany("INSERT OR IGNORE INTO profiles VALUES (?, ?, ?, ?)", profiles)
            return writing.execute("UPDATE sweeps SET state = ?, wall_seconds = ? WHERE id = ?", progress)

        self._commit(write)
        self._unwritten = []
        self._written_at = time.monotonic()

    def _commit(self, write: Callable[[sqlite3.Connection], sqlite3.Cursor]) -> sqlite3.Cursor:
        """One transaction. An optional store that is read-only, locked or on a full disk is left for a copy."""
        try:
            with self._connection as writing:
                return write(writing)
        except sqlite3.OperationalError as error:
            if self.path is None or not self._is_optional:
                raise
            _warn(self.path, error)
        with closing(self._connection) as file:
            self._connection = _connect(None)
            self.path = None
            self._copy_this_sweep(file)
        return self._commit(write)

    def _copy_this_sweep(self, file: sqlite3.Connection) -> None:
        if not self._sweep:
            return
        self._connection.execute(PROFILES)
        for table, column in (
            ("sweeps", "id"),
            ("runs", "sweep"),
            *([("profiles", "sweep")] if _has_table(file, "profiles") else []),
        ):
            rows = file.execute(f"SELECT * FROM {table} WHERE {column} = ?", (self._sweep,))
            self._connection.executemany(f"INSERT INTO {table} VALUES ({', '.join('?' * len(rows.description))})", rows)

    def close(self) -> None:
        """A temporary store vanishes."""
        self._connection.close()

    # ------------------------------------------------------------ reading

    def latest(self, limit: int) -> list[Summary]:
        """The last `limit` sweeps, the newest first."""
        found = self._connection.execute("SELECT id FROM sweeps ORDER BY id DESC LIMIT ?", (limit,)).fetchall()
        return list(starmap(self.summary, found))

    def summary(self, sweep: int) -> Summary:
        row = self._connection.execute("SELECT * FROM sweeps WHERE id = ?", (sweep,)).fetchone()
        if row is None:
            raise BadInput(f'unknown sweep {sweep}; run "playground history" to list the sweeps')
        totals = self._connection.execute(
            """SELECT scenario, count(*), sum(verdict = 'pass'), sum(verdict = 'error'), min(seed), max(seed),
            round(sum(cpu_seconds), 3) FROM runs WHERE sweep = ? GROUP BY scenario""",
            (sweep,),
        )
        rows = (
            (*total, self._never(sweep, total[0]), self._profiles(sweep, total[0]), *self._outcomes(sweep, total[0]))
            for total in totals
        )
        return Summary._make((*row, tuple(map(Total._make, rows))))

    def _runs(self) -> str:
        """The table `runs` with the column `profile`, for a query."""
        if not _has_table(self._connection, "profiles"):
            return "(SELECT *, '' AS profile FROM runs)"
        joined = "runs LEFT JOIN profiles USING (sweep, scenario, seed)"
        return f"(SELECT runs.*, coalesce(profile, '') AS profile FROM {joined})"

    def _profiles(self, sweep: int, scenario: str) -> dict[str, int]:
        query = f"SELECT profile, count(*) FROM {self._runs()} WHERE sweep = ? AND scenario = ? GROUP BY 1 ORDER BY 1"
        found = dict(self._connection.execute(query, (sweep, scenario)))
        return found if any(found) else {}

    def _outcomes(self, sweep: int, scenario: str) -> tuple[Mapping[str, Any], tuple[str, ...]]:
        query = "SELECT facts, notes FROM outcomes WHERE sweep = ? AND scenario = ?"
        is_there = _has_table(self._connection, "outcomes")
        row = self._connection.execute(query, (sweep, scenario)).fetchone() if is_there else None
        return ({}, ()) if row is None else (json.loads(row[0]), tuple(row[1].splitlines()))

    def _never(self, sweep: int, scenario: str) -> list[str]:
        """Only the scenario's own profile can be vacuous. Nobody has asked the others to use up the budget."""
        chosen = "sweep = ? AND scenario = ? AND verdict != 'error'"
        query = f"SELECT missed, profile = '', count(*) FROM {self._runs()} WHERE {chosen} GROUP BY 1, 2"
        runs = own = used = 0
        missed = Counter[str]()
        for steps, is_own, count in self._connection.execute(query, (sweep, scenario)):
            runs = runs + count
            own = own + (count if is_own else 0)
            if is_own and AT_THE_BUDGET not in steps.splitlines():
                used += count
            missed.update(dict.fromkeys(steps.splitlines(), count))
        del missed[AT_THE_BUDGET]
        return [step for step in sorted(missed) if missed[step] == runs] + ([AT_THE_BUDGET] if used < own // 10 else [])

    def runs(self, sweep: int, scenario: str | None = None, failed: bool = False) -> Iterator[SeedResult]:
        """The runs of a sweep by scenario and seed; all, or those of one `scenario`, or those that `failed`."""
        chosen = (
            f"{' AND scenario = :scenario' if scenario is not None else ''}{' AND verdict != :good' if failed else ''}"
        )
        query = f"SELECT {COLUMNS}, profile FROM {self._runs()} WHERE sweep = :sweep{chosen} ORDER BY scenario, seed"
        rows = self._connection.execute(query, {"sweep": sweep, "scenario": scenario, "good": "pass"})
        return starmap(SeedResult, rows)

    def repeated(self) -> tuple[int, int]:
        """How many runs were made more than once, and how many of them under more than one version of Python."""
        groups = f"SELECT count(DISTINCT python) AS pythons {EQUAL_RUNS} HAVING count(*) > 1"
        runs, across = self._connection.execute(f"SELECT count(*), total(pythons > 1) FROM ({groups})").fetchone()
        return runs, int(across)

    def flakes(self) -> Iterator[Flake]:
        """Runs of the same scenario, seed and version of the playground whose digests differ."""
        run = "printf('%.16s in sweep %d, Python %s on %s', digest, sweep, python, host)"
        query = f"SELECT scenario, seed, group_concat({run}, char(10)) {EQUAL_RUNS} HAVING count(DISTINCT digest) > 1"
        return (Flake(name, seed, sorted(runs.split("\n"))) for name, seed, runs in self._connection.execute(query))


def usual_path() -> str:
    """Where the store is unless an option names another one."""
    return str(state_folder() / "sweeps.sqlite")


@contextmanager
def open_store(path: str | None, is_optional: bool = False) -> Iterator[Store]:
    """The store in this file, which is made if it is missing. For None, one that vanishes at the end of the block."""
    try:
        try:
            connection = _connect(path)
        except sqlite3.Error as error:
            if path is None or not is_optional:
                raise
            _warn(path, error)
            connection = _connect(None)
            path = None
        with closing(Store(connection, path, is_optional)) as store:
            yield store
    except sqlite3.Error as error:
        raise _unusable(path, error) from None


def _connect(path: str | None) -> sqlite3.Connection:
    """Raises sqlite3.Error for every reason why the file cannot be a store."""
    try:
        if path == usual_path():
            state_folder().mkdir(parents=True, exist_ok=True)
            Path(path).touch(PRIVATE)
    except OSError as error:
        raise sqlite3.OperationalError(error.strerror) from None
    if path is not None and os.path.exists(path or ".") and not os.path.isfile(path):
        raise sqlite3.OperationalError("it is not a file")
    if path is not None and os.path.isfile(path) and os.path.getsize(path) == 1:  # SQLite takes it for an empty file.
        raise sqlite3.DatabaseError("file is not a database")
    connection = sqlite3.connect("" if path is None else os.path.abspath(path), timeout=LOCKED)
    try:
        _prepare(connection)
    except sqlite3.Error:
        connection.close()
        raise
    return connection


def _prepare(connection: sqlite3.Connection) -> None:
    """Create the tables in an empty file, or make sure that the file is a sound store."""
    query = "SELECT *, (SELECT count(*) FROM sqlite_master) FROM pragma_application_id, pragma_user_version"
    application, schema, tables = connection.execute(query).fetchone()
    if not (application or schema or tables):
        connection.executescript(SCHEMA)
    elif application != APPLICATION:
        raise sqlite3.DatabaseError("it is the database of another program")
    elif schema > VERSION:
        raise sqlite3.DatabaseError(f"a newer playground wrote it, with version {schema} of the schema")
    elif connection.execute("PRAGMA quick_check(1)").fetchone() != ("ok",):
        raise sqlite3.DatabaseError("it is damaged")


def _has_table(connection: sqlite3.Connection, name: str) -> bool:
    return connection.execute("SELECT 1 FROM sqlite_master WHERE name = ?", (name,)).fetchone() is not None


def _unusable(path: str | None, reason: object) -> BadInput:
    name = "a temporary file" if path is None else f'"{visible(path)}"'
    advice = "use --store to choose another file"
    return BadInput(f"{name} cannot be used as the store ({reason}), and was not modified; {advice}")


def _warn(path: str, reason: object) -> None:
    advice = "use --store to choose another file"
    warn(f'the results are not stored, because "{visible(path)}" cannot be used ({reason}); {advice}')
