"""`durable-output` finds whole ids in every format, and sees the same rows in a database as a restarted program."""

import pickle
import struct
from pathlib import Path

import msgspec
import pytest
from helpers.tiers import cases
from hypothesis import given
from hypothesis import strategies as st

from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.usercode.hosts.program.checks.record_ids import has_id
from playground.usercode.testing.programs.transcript import Transcript

RECORDS = [f"record-{number}" for number in range(1, 41)]
DELIMITED = {
    "lines": lambda name: f"{name}\n".encode(),
    "json": lambda name: msgspec.json.encode({"id": name}),
    "pickle": pickle.dumps,
    "msgpack": lambda name: msgspec.msgpack.encode([name, 7]),
    "padded": lambda name: struct.pack("16sq", name.encode(), 7),
}
UNDELIMITED = {
    "msgpack with a small integer": lambda name, byte: msgspec.msgpack.encode([name, byte]),
    "protobuf": lambda name, byte: b"\x0a%c%s%c\x01" % (len(name), name.encode(), byte),
    "header and checksum": lambda name, byte: struct.pack("<HH", len(name), 1) + name.encode() + bytes([byte]),
}


@pytest.mark.parametrize("encode", DELIMITED.values(), ids=DELIMITED)
@given(stored=st.sets(st.sampled_from(RECORDS)))
def test_exactly_the_stored_ids_are_found(encode, stored):
    data = b"".join(map(encode, sorted(stored)))
    assert {record for record in RECORDS if has_id(data, record, RECORDS)} == stored


@pytest.mark.parametrize("encode", UNDELIMITED.values(), ids=UNDELIMITED)
@given(following=st.lists(st.sampled_from(b"0123\x01"), min_size=len(RECORDS), max_size=len(RECORDS)))
def test_an_id_is_found_even_if_the_next_byte_is_a_digit(encode, following):
    data = b"".join(map(encode, RECORDS, following, strict=False))
    assert all(has_id(data, record, RECORDS) for record in RECORDS)


def test_an_id_is_not_found_inside_another_that_continues_with_letters():
    assert not has_id(b"job-ab\n", "job-a", ["job-a", "job-ab"])


# ---------------------------------------------------------------- in a run

SCENARIO = """
title = 't'
steps = '''
at 1s {fault} app
at 1.1s restart app
'''
[cluster]
nodes = 1
clients = ['app']
services = ['program']
[cluster.program]
processed = 'done (\\S+)'
patience = '1s'
output_files = ['out']
client.app.program = 'app.py'
"""
ONCE = """
import json, os, pickle, sqlite3, time
is_first = not os.path.exists("started")
os.fsync(os.open("started", os.O_CREAT | os.O_WRONLY))
{}
time.sleep(1e6)
"""
DATABASE = """
db = sqlite3.connect("out")
db.executescript("{pragmas}; CREATE TABLE IF NOT EXISTS other (x); CREATE TABLE IF NOT EXISTS t (x)")
def store(value):
    db.execute("INSERT INTO t VALUES (?)", (value,))
    db.commit()
if is_first:
    {work}
else:
    print("rows", db.execute("SELECT count(*) FROM t").fetchone()[0])
"""
DURABLE = "PRAGMA synchronous = EXTRA"
WAL = "PRAGMA journal_mode = WAL"


@pytest.fixture(autouse=True)
def _directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def play(source, fault="kill", seed=0):
    """Return whether a record was reported as lost, and the program's output."""
    Path("app.py").write_text(ONCE.format(source))
    transcript = Transcript()
    scenario = read_scenario(SCENARIO.format(fault=fault), "s", "s.toml")
    result = Run.of(scenario, seed, observers=(transcript.watch,)).play().result()
    failed = [check.name for check in result.checks if check.verdict != "pass"]
    assert failed in ([], ["durable-output"])
    return bool(failed), [line.text for line in transcript.lines]


@pytest.mark.parametrize(
    ("pragmas", "can_lose"),
    cases(
        slow=[("", True), (DURABLE, False), (WAL, False), (f"{WAL}; PRAGMA synchronous = NORMAL", True)],
        long=[("PRAGMA journal_mode = TRUNCATE", False), ("PRAGMA journal_mode = PERSIST", False)],
    ),
)
def test_a_row_is_lost_exactly_if_the_restarted_program_cannot_read_it(pragmas, can_lose):
    work = "store('record-12'); print('done record-12'); store('record-1'); print('done record-1')"
    losses = []
    for seed in range(4):
        is_lost, output = play(DATABASE.format(pragmas=pragmas, work=work), "power-loss", seed)
        assert is_lost == ("rows 2" not in output)
        losses.append(is_lost)
    assert any(losses) == can_lose  # As sqlite.org/pragma.html documents for `synchronous`.


DELETE = "db.execute('DELETE FROM t'); db.commit()"
COLLATED = (
    "db.create_collation('own', lambda a, b: 0); db.execute('CREATE TABLE c (x COLLATE own PRIMARY KEY) WITHOUT ROWID')"
)
KEPT = {
    "integer": (DURABLE, "store(70123)"),
    "blob": (DURABLE, "store(pickle.dumps('70123'))"),
    "json": (DURABLE, "store(json.dumps({'id': 70123}))"),
    "long text": (DURABLE, "store('x' * 9000 + ' 70123 ' + 'y' * 9000)"),
    "utf-16": ("PRAGMA encoding = 'UTF-16'", "store('70123')"),
    "only in the wal": (WAL, "store('70123')"),
    "deleted": ("PRAGMA secure_delete = ON", f"store('70123'); {DELETE}"),
    "deleted in the wal": (f"{WAL}; PRAGMA synchronous = OFF", f"store('70123'); {DELETE}"),
    "deleted without a journal": ("PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF", f"store('70123'); {DELETE}"),
    "database removed": (DURABLE, "store('70123'); db.close(); os.remove('out')"),
    "database moved away": (WAL, "store('70123'); db.close(); os.rename('out', 'sent')"),
    "own collation": (DURABLE, f"{COLLATED}; store('70123')"),
}


@pytest.mark.slow
@pytest.mark.parametrize(("pragmas", "work"), KEPT.values(), ids=KEPT)
def test_a_committed_row_is_not_reported_as_lost(pragmas, work):
    is_lost, _ = play(DATABASE.format(pragmas=pragmas, work=f"{work}; print('done 70123')"))
    assert not is_lost


@pytest.mark.slow
@pytest.mark.parametrize("pragmas", [DURABLE, WAL])
def test_a_row_that_reached_the_file_but_was_never_committed_is_lost(pragmas):
    spill = "db.executemany('INSERT INTO t VALUES (?)', [('record-1',), *[('x' * 4000,)] * 30])"
    source = DATABASE.format(pragmas=f"{pragmas}; PRAGMA cache_size = 1", work=f"{spill}; print('done record-1')")
    is_lost, output = play(source)
    assert (is_lost, "rows 0" in output) == (True, True)


@pytest.mark.slow
@pytest.mark.parametrize("header", [b"\0", b"SQLite format 3\0"])
@pytest.mark.parametrize(("stored", "is_lost"), [(b"record-12\0", True), (b"record-12\0record-1\0", False)])
def test_a_binary_file_that_is_not_a_database_is_searched_for_whole_ids(header, stored, is_lost):
    write = f"open('out', 'ab', buffering=0).write({header + stored!r})"
    assert play(f"if is_first: {write}; print('done record-12'); print('done record-1')")[0] == is_lost
