"""The files of every release open, give what they stored, and run again under today's rules.

The files are in tests/released, and must never be changed. A new directory is found automatically. Every file is opened
in every run of the tests. Running them again takes minutes, so CI runs those in `IN_CI`, and the long tier the others.
The tests in tests/playground/teaching cover lesson records and hand-ins.
"""

import json
import lzma
import re
import shlex
import shutil
import sqlite3
import subprocess
import sys
import zlib
from base64 import b64decode
from collections import defaultdict
from contextlib import closing
from pathlib import Path
from types import NoneType
from xml.etree import ElementTree

import msgspec
import pytest
from helpers.releases import assert_same_marks, by_lesson, changed_practice_answers, playground
from helpers.tiers import cases

from playground.debugger.saved_runs.comparing import Divergence
from playground.debugger.saved_runs.telling import whole_account
from playground.debugger.sharing.sharing import read_stored
from playground.migrations import is_retired
from playground.migrations.pickles import read_pickled_result
from playground.scripts.files.scenario import load
from playground.teaching.lessons.library import Course
from playground.teaching.lessons.player import LessonPlayer
from playground.teaching.lessons.progress import LessonSession, ProgressStore

RELEASED = Path(__file__).parents[3] / "released"
RELEASES = sorted(readme.parent.name for readme in RELEASED.glob("*/README.md"))


def files(*patterns, starting=b""):
    """Return the names, as RELEASE/PATH, of the files that match a pattern and start with one of these prefixes."""
    paths = (path for release in RELEASES for pattern in patterns for path in (RELEASED / release).glob(pattern))
    chosen = (path for path in paths if not starting or re.sub(rb"\s", b"", head_of(path)).startswith(starting))
    return sorted(path.relative_to(RELEASED).as_posix() for path in chosen)


def head_of(path):
    with path.open("rb") as file:
        return file.read(40)


RECORDINGS = files("*.json", "diverging/*.json", starting=b'{"type":"Recording"')
SHARE_LINES = files("*.txt", starting=b"playground1:")
SOURCES = [name for name in files("*.chaos", "*.toml", "scenarios/*.toml") if "each-fault" not in name]

NO_LONGER_CONFIRMED = {
    **{name: "its seed gives other random numbers" for name in RECORDINGS if name.startswith("f575810/")},
    "0be8155/diverging/old-ring-cannot-open.json": "a node has already joined the ring when it is added",
    "0be8155/explored.json": "the file does not name its planted bug",
    "49eb6c43/recording-kafka-program.json": "clocks now advance, so aiokafka does not retry the expired batch",
    "c06ae8ac/early-gossip.json": "programs now get their topology only after all have replied to init",
}
"""The recordings whose replay exits with code 3, with the reason. All others keep their verdict and failed checks."""

FAILING = {
    *files("shrunk.toml", "*-failure.toml", "failure-*.toml", "leases.toml", "sinks.toml"),
    "8456c2d64/failed-step.chaos",
    "c06ae8ac/acks.chaos",  # Its configuration acks=1 loses writes, and it does not accept that.
    # These expect what happened with that release's random numbers.
    "f575810/scenarios/broker-unclean-election.toml",
    "f575810/scenarios/keeper-recipes.toml",
    "f575810/scenarios/paxos-log-holes.toml",
    "f575810/scenarios/raft-figure-8-counting-any-term.toml",
    "f575810/scenarios/raft-lying-disk-amnesia.toml",
} - {"49eb6c43/producer-failure.toml"}  # The source of recording-kafka-program.json.
"""The scripts and scenarios whose run fails."""

COMMANDS = [
    ("f575810/history-raft-leader-crash.jsonl", "check FILE", 0, "Linearizable"),
    ("f575810/history-raft-deposed-leader-read.jsonl", "check FILE", 1, "Not linearizable"),
    ("f575810/history-ring-sloppy-quorum-stale-read.jsonl", "check FILE", 1, "Stale"),
    ("0be8155/explored.json", "replay FILE --plant late-accept-taken", 0, "cannot be verified"),
    ("0be8155/explored.json", "why FILE", 3, "add --plant BUG if the run had one"),
    ("0be8155/recording-broker.json", "why FILE", 0, "lost-write"),
    ("0be8155/history-ring.jsonl", "check FILE", 1, "Stale"),
    ("0be8155/course", "learn --course FILE --check --seeds 1", 0, "1 of 1 lessons passed"),
    ("49eb6c43/share-line.txt", "why FILE", 0, "1.465 s"),
    ("49eb6c43/recording-dashboard.json", "replay FILE --as-typed", 0, "verdict: undecided"),
    ("49eb6c43/history-raft.jsonl", "check FILE", 0, "Linearizable: 15 operations"),
    ("49eb6c43/history-broker.jsonl", "check FILE", 3, "Unknown: 4 operations"),
    ("6c4476b2/found.json", "test tickets.py FILE --jobs 1", 1, "still occurs"),
    ("6c4476b2/failure-machine.json", "test register.py FILE --jobs 1", 1, "still occurs"),
    ("6c4476b2/failure-node.json", "test ids.py FILE --jobs 1", 1, "still occurs"),
    ("6c4476b2/failure-plain.toml", "test tally.py FILE --jobs 1", 1, "still occurs"),
    (
        "6c4476b2/failure-cluster.toml",
        'test "elect.py 0 storm" "elect.py 1 storm" "elect.py 2 storm" FILE --jobs 1',
        1,
        "still occurs",
    ),
    ("cdfbf4b6/majority.md", "learn FILE --check --seeds 1", 0, "all of it is true"),
    ("f579b7b6/three-copies.md", "learn FILE --check --seeds 1", 0, "all of it is true"),
    ("f579b7b6/two-faults.json", "trace FILE --since 450ms --until 900ms --format mermaid", None, "sequenceDiagram"),
    ("2e3e60308/leases.toml", "test invoices.py invoices.py FILE", 1, "at-most-once"),
    ("2e3e60308/sinks.toml", "test ledger.py FILE", 1, "durable-output"),
    ("9145f9b33/seventh-etcd.json", "export FILE --html page.html", None, "Wrote page.html"),
    ("9145f9b33/link.txt", "run TEXT", 0, "Does a booking survive the leader?"),
    ("9145f9b33/link.txt", "replay TEXT", 0, "verdict: pass"),
    ("9145f9b33/session-link.txt", "learn TEXT --text", 0, "The write reached all three systems."),
    ("9145f9b33/session.chaos", "learn FILE --text", 0, "Five nodes run three systems."),
    ("8456c2d64/quiz.chaos", "learn FILE --text", 0, "What happened: Yes."),
    ("8456c2d64/quiz-link.txt", "learn TEXT --text", 0, "What happened: 2"),
    ("8456c2d64/quiz-link.txt", "replay TEXT", 0, "verdict: pass"),
    ("8456c2d64/session.chaos", "learn FILE --text", 0, "n3 is down. Next, it restarts, and a consumer joins."),
    ("8456c2d64/quiz-history.jsonl", "check FILE", 0, "Linearizable"),
    ("8456c2d64/lock-failure.json", "test lock.py FILE --jobs 1", 1, "still occurs"),
    ("8456c2d64/topics.txt", "run FILE", 1, "audit.log"),
]
"""A file, a command in which FILE is its name and TEXT its content, the exit code, and a part of the output.

None stands for 0 if the replay is the saved run, and for 3 if the command says that it is not.
"""

REPORTS = {
    "f575810/report-raft-leader-crash.json": "run raft-leader-crash",
    "0be8155/run-report.json": "run raft-leader-crash",
    "49eb6c43/run-report.json": "run raft-leader-crash",
    "32cb93d9/test-class.json": "test gossip.py --steps 500 --seeds 1 --jobs 1",
    "32cb93d9/test-class-failure.json": "test tickets.py --steps 2000 --seeds 1 --to new.json --jobs 1",
    "32cb93d9/test-node.json": "test program.py --workload echo --steps 200 --seeds 1 --jobs 1",
    "32cb93d9/test-plain.json": "test tally.py --never nothing --seeds 5 --to new.toml --jobs 1",
    "32cb93d9/test-cluster.json": 'test "elect.py 0" "elect.py 1" "elect.py 2" --seeds 2 --jobs 1',
    "6c4476b2/run-report.json": "run overlap.chaos",
    "6c4476b2/sweep-report.json": "sweep overlap.chaos --seeds 2 --jobs 1",
    "c06ae8ac/comparison.json": "run acks.chaos --seeds 2 --jobs 1",
    "cdfbf4b6/each-fault-report.json": "run each-fault.chaos --each-fault --jobs 1",
    "f579b7b6/each-fault-report.json": "run each-fault.chaos --each-fault --jobs 1",
    "f579b7b6/run-report.json": "run two-faults.chaos",
    "131a1471/moves-report.json": "run moves.chaos",
    "0795f34c8/counts-report.json": "run counts.chaos",
    "0795f34c8/load-report.json": "run load.chaos",
    "0795f34c8/designs-report.json": "run designs.chaos --seeds 1 --jobs 1",
    "2e3e60308/phases-report.json": "run phases.chaos",
    "2e3e60308/sinks-report.json": "test ledger.py --seed 5 --patience 12s --to new.toml",
    "9145f9b33/topics-report.json": "run topics.chaos",
    "9145f9b33/sweep-report.json": "sweep plain-consumer.chaos topics.chaos --seeds 1 --jobs 1",
    "8456c2d64/quiz-report.json": "run quiz.chaos",
    "8456c2d64/sweep-report.json": "sweep quiz.chaos failed-step.chaos --seeds 1..2 --jobs 1",
    "8456c2d64/topics-report.json": "run topics.txt",
}
"""The JSON reports, each with the command that writes such a report."""
REMOVED_FIELDS = re.compile(r"\.stats\.(elections|operations_failed)\b")
"""The fields whose removal the changelog lists."""
DATA_KEYS = re.compile(r"\.(tried\.faults|errors|recovery|messages_by_type)\.")
"""The objects whose keys depend on what happened in the run."""

PICKLES = {
    "0795f34c8/every-system.pickle.xz": ("633ff99db13c1a85", {"ring": 30, "raft": 38, "broker": 30, "paxos": 11}),
    "2e3e60308/result.pickle": ("ac7cbef9d1fa231f", {"raft": 16}),
}
"""The pickled results without a report, each with its digest and the number of requests that services have served."""

CLASSES = [
    ("eb81e2bd/class.csv", "echo-lab"),
    ("32cb93d9/class.csv", "./bank-lab"),
    ("0795f34c8/class.csv", "first-look --edition 1.2.0"),
    ("2e3e60308/class.csv", "retry-storm --edition 1.3.0"),
]

IN_CI = {
    "f575810/recording-raft-leader-crash.json",
    "f575810/cut-off.toml",
    "f575810/history-raft-deposed-leader-read.jsonl",
    "0be8155/recording-broker.json",
    "0be8155/explored.json",
    "0be8155/shrunk.toml",
    "49eb6c43/recording-broker-group.json",
    "49eb6c43/share-line.txt",
    "49eb6c43/run-report.json",
    "49eb6c43/visits-failure.toml",
    "28f93e45/served-zookeeper.json",
    "eb81e2bd/served-redis.json",
    "eb81e2bd/served-kafka.json",
    "32cb93d9/plain-program.json",
    "32cb93d9/test-plain.json",
    "0795f34c8/class.csv",
    "6c4476b2/found.json",
    "6c4476b2/failure-plain.toml",
    "c06ae8ac/acks.json",
    "828a549d/production-raft.json",
    "cdfbf4b6/tcp-broker.json",
    "cdfbf4b6/session.chaos",
    "f579b7b6/share.txt",
    "f579b7b6/practice-sheet.txt",
    "131a1471/lifted-limit.json",
    "131a1471/watch.py",
    "0795f34c8/lifted-first.json",
    "0795f34c8/lifted-first.chaos",
    "2e3e60308/first-load.json",
    "2e3e60308/leases.toml",
    "9145f9b33/dashboard.json",
    "9145f9b33/session.toml",
    "9145f9b33/session-link.txt",
    "9145f9b33/topics-report.json",
    "9145f9b33/sweep-report.json",
    "9145f9b33/half-way/progress.csv",
    "8456c2d64/quiz.json",
    "8456c2d64/quiz-link.txt",
    "8456c2d64/quiz-report.json",
    "8456c2d64/failed-step.json",
    "8456c2d64/lock-failure.json",
}
"""The files that CI runs again: at least one of each release, and one of each kind."""


def in_tiers(rows):
    """Mark each row, which is a file's name or starts with one, as slow if CI runs that file, and otherwise as long."""
    slow = [row for row in rows if (row if isinstance(row, str) else row[0]) in IN_CI]
    return cases(slow=slow, long=[row for row in rows if row not in slow])


@pytest.fixture
def enter(tmp_path, monkeypatch):
    """Return a function that changes to a copy of a file's release, and returns the file's path in it."""

    def entered(name):
        release, _, path = name.partition("/")
        folder = shutil.copytree(RELEASED / release, tmp_path / release)
        monkeypatch.chdir(folder)
        monkeypatch.setenv("PLAYGROUND_RUN_PROGRAMS", "1")
        return Path(path)

    return entered


def test_the_tables_cover_every_release():
    assert len(RELEASES) >= 16
    assert {name.partition("/")[0] for name in IN_CI & {*RECORDINGS, *SHARE_LINES}} == set(RELEASES)
    assert [name for name in (*IN_CI, *NO_LONGER_CONFIRMED, *FAILING) if not (RELEASED / name).exists()] == []


# ---------------------------------------------------------------- recordings and share lines


def document_in(path):
    """Decode a recording or a share line without the playground."""
    content = path.read_bytes().strip()
    if content.startswith(b"playground1:"):
        content = zlib.decompress(b64decode(content.partition(b":")[2] + b"==", b"-_"))
    return json.loads(content)


def lines_in(packed):
    return [json.loads(line) for line in zlib.decompress(b64decode(packed["zlib"])).splitlines()]


def changed_settings(then, now, path=""):
    """Yield the keys of a stored spec that have another value in today's, although they are not retired."""
    if isinstance(then, dict) and isinstance(now, dict):
        for key, value in then.items():
            is_foreign = path.startswith(".workload") and key not in now  # A field of another system's workload.
            is_dropped = is_retired(f"{key}={value}") or is_retired(f"service.{key}={value}")
            if key != "type" and not is_foreign and not is_dropped:
                yield from changed_settings(value, now.get(key), f"{path}.{key}")
    elif isinstance(then, list) and isinstance(now, list) and len(then) == len(now):
        for stored, current in zip(then, now, strict=True):
            yield from changed_settings(stored, current, path)
    elif then != now:
        yield path


@pytest.mark.parametrize("release", RELEASES)
def test_each_recording_has_its_setup_its_commands_and_its_record(release, monkeypatch):
    monkeypatch.chdir(RELEASED / release)
    monkeypatch.setenv("PLAYGROUND_RUN_PROGRAMS", "1")
    for name in (name for name in (*RECORDINGS, *SHARE_LINES) if name.startswith(f"{release}/")):
        then = document_in(RELEASED / name)
        stored = read_stored(str(RELEASED / name))
        now = json.loads(msgspec.json.encode(stored.recording))

        imposed = {"strict_min_isr", "kill_resets_connections"} if then["spec"].get("gateways") else set()
        changed = {path.rpartition(".")[2] for path in changed_settings(then["spec"], now["spec"])}
        assert changed - imposed - {"program", "on"} == set(), name  # The paths of programs become absolute.
        assert (now["seed"], now["until"]) == (then["seed"], then["until"]), name
        assert [(it["at"], it["text"]) for it in now["interventions"]] == [
            (it["at"], it["text"]) for it in then["interventions"]
        ], name

        if checkpoints := then.get("origin", {}).get("checkpoints"):
            shown = "\n".join(whole_account(stored, Divergence(0, 0, "")))
            assert f"saved digest {checkpoints[-1][2]}" in shown, name
            assert all(check["name"] in shown for check in then["origin"].get("checks", ())), name
            was_mislabelled = release == "49eb6c43" and stored.origin.verdict == "undecided"
            assert f"verdict: {then['origin']['verdict']}" in shown or was_mislabelled, name


@pytest.mark.parametrize("name", in_tiers([*RECORDINGS, *SHARE_LINES]))
def test_a_replay_gives_the_saved_history_and_events_and_keeps_the_verdict(name, enter):
    if "real-time" in name and sys.platform == "win32":
        pytest.skip("The program is a shell script.")
    path = enter(name)
    origin = document_in(path).get("origin", {})
    ran = playground("replay", path, "--history", "history.out", "--events-to", "events.out")
    assert ran.code == (3 if name in NO_LONGER_CONFIRMED else 0), ran.both

    is_saved_run = ran.out.startswith("This is the saved run")
    if checkpoints := origin.get("checkpoints"):
        assert is_saved_run == ran.out.endswith(f"\ndigest {checkpoints[-1][2]}\n")
    else:
        assert not is_saved_run
    for part in ("history", "events"):
        if part in origin:
            now = [json.loads(line) for line in Path(f"{part}.out").read_bytes().splitlines()]
            then = lines_in(origin[part])
            assert len(now) == len(then)
            assert all(saved.items() <= given.items() for saved, given in zip(then, now, strict=True))


# ---------------------------------------------------------------- scripts, scenarios and other inputs


@pytest.mark.parametrize("release", cases(slow=RELEASES))
def test_each_script_and_scenario_loads(release, monkeypatch):
    monkeypatch.chdir(RELEASED / release)
    monkeypatch.setenv("PLAYGROUND_RUN_PROGRAMS", "1")
    for name in (name for name in SOURCES if name.startswith(f"{release}/")):
        assert load(name.partition("/")[2]).spec.services, name


@pytest.mark.parametrize("name", in_tiers(SOURCES))
def test_a_script_or_scenario_keeps_its_verdict(name, enter):
    path = enter(name)
    options = ("--seeds", 1, "--jobs", 1) if b"\ncompare " in path.read_bytes() else ()
    ran = playground("run", path, *options)
    assert ran.code == (1 if name in FAILING else 0), ran.both


@pytest.mark.parametrize(("name", "command", "code", "words"), in_tiers(COMMANDS))
def test_a_command_accepts_the_file(name, command, code, words, enter):
    path = enter(name)
    values = {"FILE": path, "TEXT": path.read_text("utf-8").strip() if "TEXT" in command else ""}
    ran = playground(*(values.get(word, word) for word in shlex.split(command)))
    if code is None:
        code = 3 if "This is not the saved run" in ran.err else 0
    assert (ran.code, words in ran.both) == (code, True), ran.both


@pytest.mark.parametrize("name", in_tiers(files("watch.py", "overload.py", "report_api.py")))
def test_a_program_that_uses_the_api_still_runs(name, enter):
    path = enter(name)
    ran = subprocess.run([sys.executable, "-X", "utf8", path], capture_output=True, encoding="utf-8", check=True)
    assert len(ran.stdout.splitlines()) == len(path.with_suffix(".txt").read_text("utf-8").splitlines())


# ---------------------------------------------------------------- results


def fields_of(value, path=""):
    """Yield the path of each field in a JSON value, with the type of each value that it holds."""
    yield path, float if type(value) is int else type(value)
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from fields_of(inner, f"{path}.{'*' if key[:1].isupper() else key}")  # Message types are data.
    elif isinstance(value, list):
        for inner in value:
            yield from (field for field in fields_of(inner, path) if field[0] != path)


def types_in(file):
    types = defaultdict(set)
    for path, kind in fields_of(json.loads(file.read_bytes())):
        types[path] |= {kind} - {NoneType}  # Whether a field is null depends on the run.
    return types


def missing_fields(then, now):
    """Return the fields of the first JSON file that the second lacks, or in which it has another type."""
    today = types_in(now)
    missing = []
    for path, types in types_in(then).items():
        if REMOVED_FIELDS.search(path) or DATA_KEYS.search(path):
            continue
        if path not in today or (types and today[path] and types.isdisjoint(today[path])):
            missing.append(path)
    return missing


@pytest.mark.parametrize("name", in_tiers([*REPORTS]))
def test_a_json_report_keeps_its_fields(name, enter):
    path = enter(name)
    ran = playground(*shlex.split(REPORTS[name]), "--json", "now.json")
    assert ran.code in (0, 1), ran.both
    assert missing_fields(path, Path("now.json")) == []


@pytest.mark.slow
def test_the_reports_of_a_lab_keep_their_fields_and_the_mark(enter):
    enter("28f93e45")
    ran = playground("grade", "echo-lab", "echo-lab", "--json", "--junit", "junit.xml", "--gradescope", "scope.json")
    Path("report.json").write_text(ran.out, encoding="utf-8")
    assert (ran.code, json.loads(ran.out)["score"]) == (0, 100)
    assert missing_fields(Path("lab-report.json"), Path("report.json")) == []
    assert missing_fields(Path("lab-gradescope.json"), Path("scope.json")) == []

    def attributes(file):
        return {(element.tag, key) for element in ElementTree.parse(file).iter() for key in element.attrib}

    assert attributes("lab-junit.xml") <= attributes("junit.xml")


@pytest.mark.parametrize("name", files("sweeps.sqlite"))
def test_a_sweep_store_lists_its_runs_as_those_of_its_release(name, tmp_path):
    store = shutil.copy(RELEASED / name, tmp_path)
    with closing(sqlite3.connect(store)) as database:
        digests = [digest for (digest,) in database.execute("SELECT digest FROM runs WHERE sweep = 1")]
    listed = playground("history", "show", 1, "--store", store).out
    assert digests
    assert all(digest[:16] in listed for digest in digests)
    assert "the same seeds may give different runs" in listed


@pytest.mark.parametrize("name", PICKLES)
def test_a_pickled_world_gives_its_verdict_digest_and_metrics(name, tmp_path):
    content = (RELEASED / name).read_bytes()
    (tmp_path / "result").write_bytes(lzma.decompress(content) if name.endswith(".xz") else content)
    result = read_pickled_result(tmp_path / "result")
    digest, served = PICKLES[name]
    assert (result["verdict"], result["digest"][:16]) == ("pass", digest)
    assert {service: result["figures"][service]["served"] for service in served} == served


def test_a_pickled_result_has_the_values_of_the_json_report_of_its_run():
    result = read_pickled_result(RELEASED / "9145f9b33" / "result.pickle")
    report = json.loads((RELEASED / "9145f9b33" / "topics-report.json").read_bytes())
    assert result.pop("stats").items() <= report["stats"].items()
    assert result.pop("checks") == [{key: it[key] for key in ("name", "verdict", "detail")} for it in report["checks"]]
    assert result == {key: report[key] for key in result}


# ---------------------------------------------------------------- students' data


def use_progress_beside(table, tmp_path, monkeypatch):
    """Make a copy of the store that this progress.csv lists the user's own."""
    folder = (RELEASED / table).parent
    places = (folder, folder / "cluster-playground", folder / "data" / "cluster-playground")
    store = next(place / "progress.sqlite" for place in places if (place / "progress.sqlite").exists())
    (tmp_path / "home" / "cluster-playground").mkdir(parents=True)
    shutil.copy(store, tmp_path / "home" / "cluster-playground")
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "home"))
    return {name: row for name, row in by_lesson((RELEASED / table).read_text("utf-8")).items() if row["page"] != "0"}


@pytest.mark.parametrize("name", cases(slow=files("progress.csv", "*/progress.csv")))
def test_the_progress_of_lessons_is_listed_as_it_was(name, tmp_path, monkeypatch):
    then = use_progress_beside(name, tmp_path, monkeypatch)
    now = by_lesson(playground("learn", "--progress", "--csv").out)
    assert then
    assert {lesson: now[lesson] for lesson in then} == then


@pytest.mark.parametrize("name", in_tiers(files("half-way/progress.csv")))
def test_an_unfinished_lesson_continues_on_its_page_with_its_points(name, tmp_path, monkeypatch):
    then = use_progress_beside(name, tmp_path, monkeypatch)
    for lesson in [*then][:: 10 if name in IN_CI else 1]:
        session = LessonSession(Course(), lesson, ProgressStore())
        with closing(LessonPlayer(session.lesson, session.attempt)) as player:
            now = (player.number + 1, len(session.lesson.pages), player.attempt.score(session.lesson).points)
        assert now == tuple(int(then[lesson][column]) for column in ("page", "pages", "points")), lesson


@pytest.mark.parametrize("name", files("practice-list.txt"))
def test_the_progress_of_practice_is_listed_as_it_was(name, tmp_path, monkeypatch):
    (tmp_path / "cluster-playground").mkdir(exist_ok=True)
    shutil.copy((RELEASED / name).with_name("practice.json"), tmp_path / "cluster-playground")
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path))
    assert playground("practice", "--list").out == (RELEASED / name).read_text("utf-8")


@pytest.mark.parametrize("name", in_tiers(files("practice-sheet.txt")))
def test_a_case_of_a_practice_sheet_keeps_its_answer(name):
    assert changed_practice_answers((RELEASED / name).parent) == []


@pytest.mark.parametrize(("name", "arguments"), in_tiers(CLASSES))
def test_a_class_keeps_its_columns_and_marks(name, arguments, enter):
    enter(name)
    assert_same_marks(*arguments.split())
