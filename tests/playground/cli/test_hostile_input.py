"""Any file, console line or argument leads to a result or to a sentence for each mistake, in bounded time and memory.

`make test-long` tries more inputs, different ones each time.
"""

from __future__ import annotations

import gc
import os
import re
import signal
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from random import Random

import pytest
from helpers.hostile import mutated
from helpers.small_clusters import side_by_side
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

import playground
from playground.cli.check import check
from playground.cli.main import _main
from playground.cluster.session import Session
from playground.config.variation import MOST_EXAMINED
from playground.io.errors import BadInput
from playground.language import COMMANDS, parse, write_command

resource = pytest.importorskip("resource")
pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="watches time and memory by Linux's means")

FOLDER = Path(playground.__file__).parent
GOOD = (0, 1, 2, 3, 130)
SHORT = 0.4
"""The processor time in seconds after which Ctrl-C is pressed. Other load on the machine has no influence."""
LONG = 10.0
GIB = 1 << 30

USUAL = settings().max_examples
FEW = settings(max_examples=USUAL // 4, suppress_health_check=list(HealthCheck))
MANY = settings(FEW, max_examples=USUAL)
rng = st.integers(0, 2**64 - 1).map(Random)


class TooLong(BaseException):
    """Ctrl-C had no effect."""


@contextmanager
def bounds(ctrl_c: bool = True) -> Iterator[None]:
    """Press Ctrl-C after `SHORT` seconds, end the test after `LONG` seconds, and limit memory to a GiB.

    The garbage collector rests: one pass over all that the tests have loaded can take longer than `SHORT`, and Ctrl-C
    would then be lost in Hypothesis' callback for collections.
    """

    def ring(number: int, frame: object) -> None:
        if time.process_time() - began > LONG / 2:
            raise TooLong
        signal.setitimer(signal.ITIMER_PROF, LONG - SHORT)
        signal.raise_signal(signal.SIGINT)

    began, before = time.process_time(), resource.getrlimit(resource.RLIMIT_AS)
    size = int(Path("/proc/self/statm").read_text(encoding="ascii").split()[0]) * resource.getpagesize()
    resource.setrlimit(resource.RLIMIT_AS, (size + GIB, before[1]))
    usual = signal.signal(signal.SIGPROF, ring)
    gc.disable()
    signal.setitimer(signal.ITIMER_PROF, SHORT if ctrl_c else LONG)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_PROF, 0)
        gc.enable()
        signal.signal(signal.SIGPROF, usual)
        resource.setrlimit(resource.RLIMIT_AS, before)


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Write all files to a temporary folder."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    monkeypatch.setenv("PLAYGROUND_DEBUG", "1")


@pytest.fixture
def must_end_well(capsys: pytest.CaptureFixture[str]) -> Callable[[list[str]], None]:
    """Returns a function that runs a command line, which must end in one of the documented ways."""

    def run(arguments: list[str]) -> None:
        with bounds():
            code = _main(arguments)
        said = capsys.readouterr().err
        assert code in GOOD, said
        if code == 2:
            lines = said.removesuffix("\n").split("\n")
            if lines[0].startswith("playground: the closest lesson to"):  # A notice, which precedes any error.
                assert lines.pop(0).isprintable(), said
            assert 1 <= len(lines) <= sentences_due(arguments), said
            assert arguments[:1] == ["check"] or len(set(lines)) == len(lines), said
            assert all(each and each.isprintable() for each in lines), said

    return run


def sentences_due(arguments: list[str]) -> int:
    """The most sentences: `run` has one for each wrong setting or step, and `check` for each unreadable file."""
    if arguments[:1] == ["run"] and arguments[1:] and os.path.isfile(arguments[1]):
        return MOST_EXAMINED
    if arguments[:1] != ["check"]:
        return 1
    return max(1, len(check.make_context("check", arguments[1:], resilient_parsing=True).params["files"] or ()))


@cache
def shipped(pattern: str) -> list[str]:
    return [path.read_text(encoding="utf-8") for path in sorted(FOLDER.glob(pattern))]


@cache
def kept(option: str) -> list[str]:
    """Recordings or histories of some runs."""
    names = ("raft-leader-crash", "ring-crash-hinted-handoff", "broker-leader-crash", "keeper-leader-crash")
    for name in names:
        _main(["run", name, option, f"{name}{option}"])
    return [Path(f"{name}{option}").read_text(encoding="utf-8") for name in names]


def written(text: str, name: str) -> str:
    """Write the text to a file. Half characters become bytes that are not UTF-8."""
    Path(name).write_bytes(text.encode("utf-8", "surrogatepass"))
    return name


@pytest.mark.slow
@FEW
@given(rng)
def test_a_scenario(must_end_well: Callable[[list[str]], None], rng: Random) -> None:
    texts = shipped("scenarios/*.toml")
    must_end_well(["run", written(mutated(rng, rng.choice(texts), texts), "story.toml")])


def test_a_scenario_with_several_mistakes(must_end_well: Callable[[list[str]], None]) -> None:
    must_end_well(["run", written('title = "x"\n[cluster]\n"foo.ms" = 1\n"bar.ms" = 1', "story.toml")])


FRONT = '+++\ntitle = "x"\nabout = "x"\norder = 1\nseed = 1\n+++\n'
LARGE = {
    "unknown.chaos": ("", "set foo{}=1\n", 3_000, "heal"),
    "workloads.chaos": ("use production\n", "set workload.foo{}=1\n", 3_000, "heal"),
    "last-is-wrong.chaos": ("", "set broker.retention_bytes=1000{}\n", 3_000, "set foo=1\nheal"),
    "spaces.chaos": ("kill", " ", 200_000, "x"),
    "unknown.toml": ('title = "x"\n[cluster]\n', '"foo{}.ms" = 1\n', 3_000, ""),
    "tables.toml": ('title = "x"\n', "[cluster.t{}]\na_b = 1\n", 3_000, ""),
    "paragraph.md": (FRONT, "This is sentence {}. ", 9_000, ""),
    "brackets.md": (FRONT, "[a. B", 40_000, ""),
    "fences.md": (FRONT, "~~~a{}\n", 8_000, ""),
}
"""By the file's name: its start, a part and how often it is repeated, and its end."""


@pytest.mark.slow
@pytest.mark.parametrize("name", LARGE)
def test_a_very_large_file_is_answered_without_ctrl_c(name: str) -> None:
    start, part, count, end = LARGE[name]
    written(start + "".join(map(part.format, range(count))) + end, name)
    with bounds(ctrl_c=False):
        if name.endswith(".md"):
            assert _main(["learn", name, "--check", "--seeds", "1"]) == 0
        else:
            assert _main(["run", name]) == 2


@pytest.mark.slow
@FEW
@given(rng)
def test_a_lesson(must_end_well: Callable[[list[str]], None], rng: Random) -> None:
    texts = shipped("teaching/lessons/*.md")
    must_end_well(["learn", written(mutated(rng, rng.choice(texts), texts), "lesson.md"), "--text"])
    small = shipped("teaching/lessons/en/skeleton.md")[0]
    must_end_well(["learn", written(mutated(rng, small, texts), "lesson.md"), "--check", "--seeds", "1"])


@pytest.mark.slow
@FEW
@given(rng)
def test_a_recording(must_end_well: Callable[[list[str]], None], rng: Random) -> None:
    texts = kept("--save")
    must_end_well(["replay", written(mutated(rng, rng.choice(texts), texts), "run.json")])


@pytest.mark.slow
@MANY
@given(rng)
def test_a_history(must_end_well: Callable[[list[str]], None], rng: Random) -> None:
    texts = kept("--history")
    must_end_well(["check", written(mutated(rng, rng.choice(texts), texts), "history.jsonl")])


LINES = (
    "run raft-leader-crash --seed 3 --json report.json --history h.jsonl --save run.json --force",
    "run ring-join paxos-flexible-quorums --verify-determinism",
    "run file-on-three-nodes --input story.toml --json -",
    "sweep raft-leader-crash --seeds 2 --from 7 --jobs 1 --time 2s",
    "replay run.json --until 12.5s",
    "check h.jsonl --model kv --time 5s --json",
    "placement --nodes 10 --add 1 --remove 2 --keys 1000 --strategy ring --virtual-nodes 8 --hash md5",
    "placement --strategy bounded-ring --load-bound 1.25 --keys 1000 --json report.json --plot",
    "learn first-look --text",
    "play raft-leader-crash --speed 0.5 --glyphs ascii --seed 1",
    "list --json",
)


@FEW
@given(rng)
def test_a_command_line(must_end_well: Callable[[list[str]], None], rng: Random) -> None:
    line = mutated(rng, rng.choice(LINES), list(LINES))
    must_end_well([each for each in line.replace("\0", "").split(" ") if each])


def test_ctrl_c_while_a_refusal_is_worded_ends_quietly(monkeypatch, capsys):
    def interrupted(*arguments):
        raise KeyboardInterrupt

    monkeypatch.setattr("playground.cli.guesses.on_refusal", interrupted)
    assert _main(["run", "no-such-scenario"]) == 128 + signal.SIGINT
    assert capsys.readouterr().err == ""


@cache
def playing() -> Session:
    """A session with all systems, ready and with some data in each."""
    session = Session(side_by_side(), 1)
    session.run_until(1_500_000)
    for line in ("topic create orders --partitions 3 --replicas 3", "create /a 1", "put x 1", "ring: put x 1"):
        session.do(line)
        session.run_until(session.world.now + 100_000)
    return session


@cache
def commands() -> list[str]:
    """The examples in the help, and the commands of scenarios."""
    steps = (line for text in shipped("scenarios/*.toml") for line in re.findall(r"(?m)^at \S+ ([^\n#]*)", text))
    return [
        *(each.example for each in COMMANDS),
        *dict.fromkeys(each for line in steps for each in line.split(" then ")),
    ]


@pytest.mark.slow
@FEW
@given(rng)
def test_lines_in_the_console(rng: Random) -> None:
    """An accepted line is recorded, so it must be read back unchanged."""
    with bounds(ctrl_c=False):  # A bare session has no handler for it.
        session = playing().fork()
        for _ in range(8):
            line = rng.choice(commands())
            try:
                done = session.do(mutated(rng, line, commands()) if rng.random() < 0.5 else line)
            except BadInput:
                continue
            assert write_command(parse(done.text)) == done.text
            session.run_until(session.world.now + rng.choice((0, 1_000, 20_000)))
        session.run_until(session.world.now + 100_000)
