"""What goes wrong in a plain program is not silent, its progress must last, and SIGTERM is among its faults."""

from pathlib import Path

import pytest

from playground.checks.invariants import ProtocolInvariants
from playground.cli.main import _main
from playground.experiments.shrinking.edits import whole_faults
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario

TICKS = "while True:\n    print('tick')\n    time.sleep(0.5)\n"
IN_A_THREAD = "def work():\n    {}\nthreading.Thread(target=work).start()\n"


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def played(source, steps="wait 1s", settings="", services="'program'"):
    Path("app.py").write_text(f"import logging, os, signal, sys, threading, time\n{source}")
    cluster = f"[cluster]\nnodes = 1\nclients = ['admin', 'app']\nservices = [{services}]\n"
    text = f"title = 't'\nsteps = '''{steps}'''\n{cluster}[cluster.program]\nclient.app.program = 'app.py'\n{settings}"
    return Run.of(read_scenario(text, "s", "s.toml")).play()


def failures(*arguments, **options):
    checks = played(*arguments, **options).result().checks
    return {check.name.rpartition(":")[2]: check.violations[0] for check in checks if check.verdict == "fail"}


def test_an_exception_in_a_thread_fails_with_its_line_even_under_a_supervisor():
    finding = failures(IN_A_THREAD.format("{}['x']") + TICKS, settings="restart = '1s'")["no-crash"]
    assert (finding.which, finding.is_minor) == ("KeyError in app.py, line 3", False)


def test_a_lost_connection_in_a_thread_is_minor_and_a_supervisor_excuses_it():
    source = IN_A_THREAD.format("raise ConnectionResetError") + TICKS
    assert failures(source)["no-crash"].is_minor
    assert not failures(source, settings="restart = '1s'")


@pytest.mark.slow
def test_progress_must_last_and_a_failure_says_where_the_program_waits():
    source = "for _ in range(8):\n    print('tick')\n    time.sleep(1)\nthreading.Event().wait()\n"
    assert not failures(source, settings="progress = ['tick']")
    finding = failures(source, settings="progress = ['tick']\nlasting = '15s'")["progress"]
    assert (finding.cause, finding.leads[0].text) == ("app is waiting at app.py, line 5", 'printed "tick"')
    assert not failures(TICKS, settings="progress = ['tick']\nlasting = '15s'")


def test_a_logged_traceback_is_counted_and_shown_and_acknowledges_no_record():
    source = "try:\n    sent = {}['x']\nexcept KeyError:\n    logging.exception('again')\n"
    result = played(source + TICKS, settings=r"acknowledged = 'sent (\S+)'").result()
    (evidence,) = (check.seen for check in result.checks if check.seen and check.seen.remarks)
    assert result.verdict == "pass"
    assert ("logged tracebacks", 1) in [(seen.name, seen.times) for seen in evidence.seen]
    assert evidence.remarks[0].fact == "app logged a traceback: KeyError: 'x' (app.py, line 3)"


@pytest.mark.parametrize(("heir", "failed"), [("n2", []), ("nobody", ["no leader"])])
def test_a_dead_leader_must_be_replaced(heir, failed):
    Path("app.py").write_text(
        "import os, time\n"
        f"for term, leader in enumerate(('n1', '{heir}'), 1):\n"
        "    print('leads' if os.environ['PLAYGROUND_NODE'] == leader else 'follows', term)\n"
        "    time.sleep(2)\n"
        "time.sleep(1e6)\n"
    )
    settings = "program = 'app.py'\nleader = 'leads (.)'\npatience = '3s'"
    cluster = f"[cluster]\nnodes = 3\nservices = ['program']\n[cluster.program]\n{settings}"
    scenario = read_scenario(f"title = 't'\nsteps = '''at 1s kill n1\nwait 6s'''\n{cluster}", "s", "s.toml")
    checks = Run.of(scenario).play().result().checks
    assert [finding.which for check in checks for finding in check.violations] == failed


def test_a_holder_that_repeats_itself_does_not_clash_with_itself():
    assert not failures(TICKS, settings="acquired = '(tick)'\nreleased = '(tock)'")


@pytest.mark.parametrize("services", ["'program'", "'raft', 'program'"])
def test_a_client_gets_sigterm_and_may_answer_with_any_exit_code(services):
    source = "def stop(*_):\n    print('bye')\n    sys.exit(143)\nsignal.signal(signal.SIGTERM, stop)\n"
    steps, settings = "at 1s shut down app\nat 2s restart app\nwait 1s", "eventually = ['bye']"
    run = played(source + TICKS, steps, settings, services)
    assert run.result().verdict == "pass"
    assert whole_faults(run.recording_before_settling) == [(0, 1)]


@pytest.mark.slow
def test_random_faults_include_sigterm_only_in_the_new_profile(capsys):
    Path("app.py").write_text(f"import signal, time\nsignal.signal(signal.SIGTERM, lambda *_: print('bye'))\n{TICKS}")
    command = ["test", "app.py", "--never", "bye", "--jobs", "1", "--seeds", "20"]
    assert _main(command) == 1
    assert "shut down app, then restart after" in capsys.readouterr().out
    assert _main([*command, "--profile", "blackouts"]) == 0


def test_a_program_that_does_nothing_gets_no_tick(capsys):
    Path("app.py").write_text("import time\ntime.sleep(1e6)\n")
    assert _main(["test", "app.py", "--jobs", "1", "--seeds", "1"]) == 3
    assert "printed no normal output" in capsys.readouterr().out


@pytest.mark.slow
def test_a_broken_invariant_of_a_simulated_server_is_not_the_programs_failure(capsys, monkeypatch):
    monkeypatch.setattr(ProtocolInvariants, "look", lambda self, world: self.broken("n1", "is wrong", "a test"))
    Path("app.py").write_text(f"import time\n{TICKS}")
    assert _main(["test", "app.py", "--service", "redis", "--jobs", "1", "--seeds", "1"]) == 70
    assert "not a bug in your program" in capsys.readouterr().err
