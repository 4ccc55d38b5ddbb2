"""`playground test` rests on what the code does, and a pass says what it covers."""

import json
import random
import sys
from pathlib import Path

import pytest
from helpers.tiers import cases

from playground.checks.decision import decide
from playground.checks.evidence import Evidence
from playground.cli.main import _main
from playground.io.errors import BadInput
from playground.usercode.hosts.maelstrom import hosting
from playground.usercode.testing.options import Options
from playground.usercode.testing.preparation import prepare
from playground.usercode.testing.search import Examination
from playground.usercode.testing.sources import kind_of

CLASS = "from playground import Node\nclass Server(Node):\n    value = 0\n"
ECHO = "    def on_echo(self, m): self.reply(m, echo=m['echo'])\n"
READ = "    def on_read(self, m): self.reply(m, value=self.value)\n"
STORE = f"{READ}    def on_write(self, m): m['key']; self.value = m['value']; self.reply(m)\n"
COUNTER = f"{READ}    def on_add(self, m): self.value += m['delta']; self.reply(m)\n"
IDS = "    def on_generate(self, m): self.value += 1; self.reply(m, id=f'{self.name}-{self.value}')\n"
WORDS = ("single", "3a", "datomic", "kafka", "echo", "pn_counter", "raft", "25", "stdin", "cas", "'n7'", "txn_ok")
FEW = ("--seeds", "2", "--jobs", "1")


@pytest.fixture(autouse=True)
def command(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)

    def run(source, *options, name="app.py"):
        Path(name).write_text(source)
        steps = ("--steps", "1500") if source.startswith(CLASS) else ()
        return _main(["test", name, *options, *FEW, *steps]), "".join(capsys.readouterr())

    yield run
    hosting.dismiss()


def planned(path, source):
    path.parent.mkdir(exist_ok=True)
    path.write_text(source)
    options = Options(programs=(str(path),))
    experiment = prepare(options, kind_of(options))
    return hosting.workload_of(experiment.scenario.spec), experiment.plan


@pytest.mark.parametrize("draws", cases(slow=[1], long=[3]))
@pytest.mark.parametrize("kind", ["ids", "store", "counter"])
def test_names_of_files_and_comments_change_no_plan(kind, draws):
    handlers = ECHO + {"store": STORE, "counter": COUNTER, "ids": IDS}[kind]
    rng, plain = random.Random(1), planned(Path("app.py"), CLASS + handlers)
    for _ in range(draws):
        lines = [f"{line}  # {' '.join(rng.sample(WORDS, 3))}" for line in (CLASS + handlers).splitlines()]
        folder, stem = rng.sample(WORDS[2:8], 2)
        source = "\n".join((f'"""{" ".join(rng.sample(WORDS, 6))}"""', *lines))
        assert planned(Path(folder, stem + rng.choice((".py", ".PY"))), source) == plain


@pytest.mark.slow
@pytest.mark.parametrize(("handlers", "workload"), [(ECHO + IDS, "unique-ids"), (ECHO + IDS + COUNTER, "g-counter")])
def test_the_most_demanding_workload_that_the_code_serves_is_chosen(handlers, workload):
    assert planned(Path("echo.py"), CLASS + handlers)[0] == workload


@pytest.mark.slow
def test_a_store_that_is_slow_to_start_is_not_taken_for_the_exercise_that_a_helper_is_named_after():
    slow = "    def on_message(self, m): self.now > 4 and 'key' in m and super().on_message(m)\n"
    assert planned(Path("app.py"), f"{CLASS}{STORE}{slow}    def broadcast(self, message): ...")[0] == "lin-kv"


@pytest.mark.slow
def test_a_failure_without_events_has_no_empty_heading(command):
    code, report = command(CLASS + "    def on_echo(self, m): pass\n")
    assert (code, "failed the availability check" in report) == (1, True)
    assert "what happened" not in report


@pytest.mark.slow
def test_a_failure_on_several_servers_gives_the_flag_for_one(command):
    code, report = command(CLASS + COUNTER, name="single_leader.py")
    assert (code, "To change this, use --nodes 1" in report) == (1, True)
    assert command(CLASS + COUNTER, "--nodes", "1")[0] == 0


@pytest.mark.slow
@pytest.mark.parametrize("name", ["single.py", "counter_3a.py"])
def test_a_solution_of_an_exercise_for_one_server_passes_and_says_so(command, name):
    code, report = command(CLASS + COUNTER, name=name)
    assert (code, "so it is tested on one server. To change this, use --nodes 3" in report) == (0, True)


@pytest.mark.slow
def test_a_save_after_the_dry_run_widens_the_plan(command):
    late = (
        "    def on_start(self): self.set_timer('t', 40)\n    def on_timer(self, _): self.save('value', self.value)\n"
    )
    code, report = command(CLASS + IDS + late)
    assert (code, "A later run showed that the code saves state" in report, "RESTARTS" in report) == (1, True, True)
    assert command(CLASS + IDS + late, "--with", "faults=partition")[0] == 0


@pytest.mark.slow
def test_a_pass_names_what_was_checked_and_what_narrowed_the_test(command):
    code, report = command(CLASS + IDS, "--json", "facts.json", "--seeds", "100")
    assert code == 0
    assert "passed: progress, unique ids and no crashes.\n  The code must stay available, so only partitions" in report
    assert "Never injected" not in report
    facts = json.loads(Path("facts.json").read_text())
    assert (facts["seeds"], facts["checked"]) == (2, ["no-crash", "liveness", "unique-ids"])


@pytest.mark.slow
def test_a_program_may_talk_to_itself(command):
    source = (
        "import socket\nport = socket.create_server(('', 8123))\nprint(socket.create_connection(('localhost', {})))"
    )
    code, report = command(source.format(8123))
    assert (code, "passed: termination and no crashes; no data was checked." in report) == (0, True)
    assert command(source.format(8124).replace("create_connection", "socket().connect_ex"))[0] == 3


@pytest.mark.slow
def test_a_failure_is_saved_in_the_format_that_its_file_name_asks_for(command, capsys):
    assert command("1 / 0", "--to", "found.json")[0] == 1
    assert json.loads(Path("found.json").read_text())
    _main(["replay", "found.json"])
    assert "ZeroDivisionError" in "".join(capsys.readouterr())


@pytest.mark.slow
def test_ctrl_c_earns_no_tick(command, monkeypatch):
    def interrupt(self):
        raise KeyboardInterrupt

    monkeypatch.setattr(Examination, "_sweep", interrupt)
    code, report = command(CLASS + ECHO)
    assert (code, "✓" in report, "undecided: the test was interrupted by Ctrl-C" in report) == (130, False, True)


def test_a_folder_is_refused_with_the_files_that_no_other_imports():
    Path("main.py").write_text("import helper")
    Path("helper.py").touch()
    with pytest.raises(BadInput, match=r"is a directory; specify the file to test, such as main\.py$"):
        kind_of(Options(programs=(".",)))


@pytest.mark.skipif(sys.platform == "win32", reason="It needs a shell script.")
def test_a_client_in_another_language_is_told_by_its_code_unless_a_flag_says_otherwise():
    def kind(text, **flags):
        Path("start.sh").write_text(f"#!/bin/sh\n{text}")
        Path("start.sh").chmod(0o755)
        return kind_of(Options(programs=("./start.sh",), **flags))

    assert kind("redistribute  # No redis.") == kind("redis-cli", kind="node") == "other-program"
    with pytest.raises(BadInput, match="playground serve redis"):
        kind("redis-cli")


@pytest.mark.parametrize(("broken_off", "exit_code"), [(0, 0), (5, 0), (6, 3), (10, 3)])
def test_runs_that_were_mostly_broken_off_are_no_pass(broken_off, exit_code):
    assert decide(["pass"], Evidence(runs=10, broken_off=broken_off)).exit_code == exit_code
