"""From a failure to its fix: the worst failure comes first, and the next test says whether it is gone."""

import json
import shutil
from pathlib import Path

import pytest
from helpers.programs import skip_shrinking
from helpers.tiers import cases

from playground.cli.main import _main
from playground.usercode.hosts.maelstrom import hosting
from playground.usercode.testing import options, retrial

STORE, COUNTER = ("store.py",), ("counter.py", "--workload", "g-counter", "--nodes", "2")
PEERS = ("election.py 0", "election.py 1", "election.py 2", *(f"--spare=election{number}" for number in range(3)))
LOADING = "self.values = {}", "self.values = self.load('values') or {}"
LOCKING = "with asyncio.Lock()", "with shared_lock"
MAJORITY = 'kind in ("vote", "silence")', 'kind == "vote"'
LATE_REPLY = """    def on_served(self, message):
        print("served")
        self.last = message
        self.set_timer("reply", 0.02)

    def on_timer(self, name):
        message = self.last
"""


@pytest.fixture(autouse=True)
def command(tmp_path, monkeypatch, capsys):
    """An amount of work ends each test, although it has no flag for that."""
    shutil.copytree(Path(__file__).with_name("bugs"), tmp_path, dirs_exist_ok=True)
    monkeypatch.chdir(tmp_path)
    limits = {"STEPS": 4_000, "SEEDS": 1, "SEARCH_TIME": 1e5, "SWEEP_TIME": 2e5, "SHORT_SHRINK_TIME": 1e5}
    for name, value in limits.items():
        monkeypatch.setattr(options, name, value)
    monkeypatch.setattr(retrial, "VARIANTS", 2)

    def run(*arguments):
        return _main(["test", "--jobs", "1", *arguments]), "".join(capsys.readouterr())

    yield run
    hosting.dismiss()


def edit(code, old, new):
    path = Path(code[0].split()[0])
    assert path.read_text().count(old) == 1
    path.write_text(path.read_text().replace(old, new))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "unrelated", "fix"),
    [
        (STORE, ("    def on_served(self, message):\n", LATE_REPLY), LOADING),
        pytest.param(
            COUNTER,
            ("    reply = {", "    print(1, file=sys.stderr)\n    await asyncio.sleep(0.02)\n    reply = {"),
            LOCKING,
            marks=pytest.mark.long,
        ),
        pytest.param(
            PEERS,
            ("while True:", "print('up', random.random())\ntime.sleep(0.3)\nwhile True:"),
            MAJORITY,
            marks=pytest.mark.long,
        ),
    ],
    ids=["class", "program", "cluster"],
)
def test_a_failure_recurs_until_it_is_fixed_and_when_the_fix_is_undone(command, monkeypatch, code, unrelated, fix):
    def outcome(*more):
        exit_code, said = command(*code, *more, "--json", "result.json")
        facts = json.loads(Path("result.json").read_text())
        assert ("no longer occurs" in said) == (facts["earlier_failure"] == "gone")
        has_recurred = "failure still occurs" in said or "failure has returned" in said
        assert has_recurred == (facts["earlier_failure"] == "still-fails")
        return exit_code, facts["earlier_failure"], "searched" if facts["steps"] or facts["seeds"] else "at once"

    skip_shrinking(monkeypatch)
    monkeypatch.setattr(options, "SEEDS", 4 if code == PEERS else 1)
    if code == COUNTER:
        monkeypatch.setattr(options, "STEPS", 1_000)
    assert outcome("--to", "bug.toml") == (1, None, "searched")
    assert outcome() == (1, "still-fails", "at once")
    edit(code, *unrelated)
    assert outcome("bug.toml") == (1, "still-fails", "at once")
    edit(code, *reversed(unrelated))
    edit(code, *fix)
    assert outcome() == (0, "gone", "searched")
    assert outcome("bug.toml") == (0, "gone", "at once")
    edit(code, *reversed(fix))
    assert outcome() == (1, "still-fails", "at once")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "reason"),
    [
        (('self.send("n0", "serve", request=dict(request))', "pass"), "is missing from the run"),
        (("self.values[key] =", "self.missing[key] ="), "they now fail no-crash"),
        (('"kill"', '"pause"'), "no longer includes the fault kill"),
    ],
)
def test_code_that_cannot_follow_the_steps_is_not_called_fixed(command, change, reason):
    edit(
        STORE,
        "    def on_read(self, request):\n",
        "    def on_read(self, request):\n        if self.name == 'n0': return\n",
    )
    command(*STORE, "--to", "bug.json")
    edit(STORE, *change)
    code, said = command(*STORE, "bug.json")
    assert code == 3
    assert "could not be replayed" in said
    assert reason in said


@pytest.mark.slow
def test_an_exact_amount_of_work_and_other_flags_ignore_what_is_stored(command):
    assert command(*STORE, "--steps", "2000") == command(*STORE, "--steps", "2000")
    assert "earlier consistency failure" not in command(*STORE, "--nodes", "2")[1]
    assert "earlier consistency failure" in command("./store.py")[1]


@pytest.mark.slow
@pytest.mark.parametrize("file", ["bug.json", "bug.toml"])
def test_a_file_keeps_the_flags_of_its_test_and_run_takes_it_after_a_fix(command, capsys, file):
    edit(STORE, '"kill"', '"pause"')
    command(*STORE, "--with", "faults=kill", "--to", file)
    assert command(*STORE, file)[0] == 1
    edit(STORE, *LOADING)
    assert _main(["run", file, "--node", "store.py"]) == 0
    assert "no longer occurs" in capsys.readouterr().out


@pytest.mark.parametrize(("content", "complaint"), [("{}", "is not a failure"), ('{"recipe": "eJw"}', "is damaged")])
def test_another_file_is_refused(command, content, complaint):
    Path("other.json").write_text(content)
    code, said = command(*STORE, "other.json")
    assert code == 2
    assert complaint in said


def test_run_without_code_names_the_commands_for_a_recording(capsys):
    Path("bug.json").write_text('{"format": "cluster-playground recording"}')
    assert _main(["run", "bug.json"]) == 2
    assert "playground test CODE bug.json" in capsys.readouterr().err


DYING_THREAD = "import sys, threading\nthreading.Timer(0, lambda: 1 / 0).start()\n"


@pytest.mark.parametrize(("code", "check"), cases(slow=[(PEERS, "one-leader")], long=[(COUNTER, "consistency")]))
def test_a_crash_in_the_background_does_not_hide_a_worse_failure(command, monkeypatch, code, check):
    skip_shrinking(monkeypatch)
    edit(code, "import sys\n", DYING_THREAD)
    exit_code, said = command(*code, "--seeds", "20")
    assert exit_code == 1
    headlines = [line for line in said.splitlines() if line.startswith("✗")]
    assert check in headlines[-1]
    assert any("no-crash" in line for line in said.splitlines() if line.startswith("✗") or "check also failed" in line)
    assert "ZeroDivisionError" in said


@pytest.mark.slow
def test_a_crash_is_reported_if_nothing_is_worse_and_is_the_same_on_another_line(command, monkeypatch):
    monkeypatch.setattr(options, "STEPS", 200)
    edit(COUNTER, *LOCKING)
    edit(COUNTER, "import sys\n", DYING_THREAD)
    assert "✗ counter.py failed the no-crash check" in command(*COUNTER)[1]
    edit(COUNTER, "import json\n", "import json\n\n\n")
    assert "failure still occurs" in command(*COUNTER)[1]


@pytest.mark.parametrize("is_fresh", cases(slow=[False], long=[True]))
def test_code_does_not_pass_if_maelstrom_would_fail_its_stale_final_read(command, is_fresh):
    edit(COUNTER, *LOCKING)
    edit(COUNTER, "lin-kv", "seq-kv")
    if is_fresh:
        edit(COUNTER, 'reply["value"]', 'await store(type="write", key="sync", value=next(numbers)); reply["value"]')
    code, said = command(*COUNTER, "--steps", "100")
    assert code == (0 if is_fresh else 3), said
    assert ("Maelstrom would fail this code" in said) != is_fresh


@pytest.mark.slow
def test_runs_in_real_time_have_overlapping_requests_and_outlast_the_time_limit(command, monkeypatch):
    skip_shrinking(monkeypatch)
    monkeypatch.setattr(options, "SHORT_SHRINK_TIME", 1)
    code, said = command(*COUNTER, "--real-time", "--jobs", "2", "--time", "8s")
    assert code == 1
    assert "Also running without faults" not in said  # That run would not end in time.
    assert "failed the consistency check:" in said


@pytest.mark.slow
def test_a_failure_that_recurs_suggests_the_same_milder_faults(command):
    first, again = (command(*STORE)[1].partition("To test without the faults")[2].splitlines()[0] for _ in range(2))
    assert first == again
