"""A usual guess at the command line works, or is answered with a line that does."""

import json
import shlex
import shutil
import sys
from pathlib import Path

import click
import pytest
from helpers.releases import playground
from helpers.tiers import cases

from playground.cli.contents import FIRST
from playground.cli.guesses import OTHER_TOOLS, example_of
from playground.cli.main import app

ROOT = Path(__file__).parents[3]
FILES = {
    "a.chaos": 'set services=["raft"]\nwait 400ms\n',
    "scripts/b.chaos": "wait 1s\n",
    "wrong.chaos": "kil n1\n",
    "plain.py": "print(1)\n",
    "history.edn": "{:process 0, :type :invoke, :f :read, :value nil}\n",
}


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    Path("scripts").mkdir()
    for name, text in FILES.items():
        Path(name).write_text(text, encoding="utf-8")
    shutil.copy(ROOT / "tests" / "released" / "c06ae8ac" / "real-timings.json", "saved.json")


def typed(line):
    return playground(*shlex.split(line))


@pytest.mark.parametrize(
    ("guess", "meant"),
    [
        ("help", "--help"),
        ("help run", "run --help"),
        ("--help run", "run --help"),
        ("-h run", "run -h"),
        ("help history show", "history show --help"),
        ("help all", "--help-all"),
        ("version", "--version"),
        ("run a.chaos --nodes 3", "run a.chaos --set nodes=3"),
        ("share a.chaos --seed 2 --nodes 3", "share a.chaos@2 --set nodes=3"),
    ],
)
def test_a_guess_does_what_was_meant(guess, meant):
    ran = typed(guess)
    assert (ran.code, ran.out) == (0, typed(meant).out)


@pytest.mark.parametrize(
    ("guess", "advice"),
    [
        *((f"{command} a.chaos", "playground run a.chaos") for command in ("", "test", "replay", "check")),
        *((f"{command} history.edn", "playground check history.edn") for command in ("", "run", "replay")),
        *((f"{command} saved.json", "playground open saved.json") for command in ("", "play", "check")),
        *((f"{command} acks", "playground run acks") for command in ("", "test", "replay")),
        *((f"{command} kill leader", "| playground run -") for command in ("", "run")),
        ("run 'kill leader for 2s'", "| playground run -"),
        ("plain.py", "playground test plain.py"),
        ("run first-look", "playground learn first-look"),
        ("run raft-lab", "playground lab raft-lab"),
        ("start", 'Run "playground" to watch'),
        ("init", "--show-script"),
        ("hlep", 'did you mean "help"?'),
        ("-V", "playground --version"),
        ("run", "playground run one-crash"),
        ("run a", 'did you mean "a.chaos"?'),
        ("run acks.chaos", 'did you mean "acks"?'),
        ("run kafka-acks", 'did you mean "acks"?'),
        ("run partition", 'did you mean "network-partition"?'),
        ("run hot key", "playground run hot-key"),
        ("run scripts", "b.chaos"),
        ("run a.chaos nodes=3", "--set nodes=3"),
        ("run a.chaos production", "--use production"),
        ("run a.chaos --production", "--use production"),
        ("run a.chaos --acks 1", "--set acks=1"),
        ("run a.chaos --latency=50ms", "--set network.latency=50ms"),
        ("run a.chaos --duration 9s", "wait"),
        ("run a.chaos --speed 2", "accepted only by play"),
        ("sweep a.chaos --runs 3", "--seeds"),
        ("list lessons", "playground learn"),
    ],
)
def test_a_wrong_guess_gets_one_line_of_advice(guess, advice):
    ran = typed(guess)
    assert (ran.code, ran.out, ran.err.count("\n")) == (2, "", 1)
    assert advice in ran.err


@pytest.mark.parametrize(
    ("line", "mistake"),
    [
        ("run wrong.chaos", "line 1"),
        ("run virtual-nodes --seeds 0", "--seeds"),
        ("learn virtual-nodes --text --check", "--text and --check"),
        ("run a.chaos --save history.edn --seed x", "--seed"),
    ],
)
def test_advice_does_not_hide_a_real_mistake(line, mistake):
    assert mistake in typed(line).err


@pytest.mark.parametrize("line", [line for line in OTHER_TOOLS.values() if "--help" not in line])
def test_the_lines_for_the_commands_of_other_tools_parse(line):
    name, *arguments = line.partition(">")[0].split()
    assert app.commands[name].make_context(name, arguments, click.Context(app)).args == []


@pytest.mark.parametrize("name", ["run", "play", "sweep", "why", "blame", "shrink", "open", "share"])
def test_sister_commands_choose_the_cluster_alike(name):
    assert {"--use", "--nodes", "--set", "--seed"} <= {flag for each in app.commands[name].params for flag in each.opts}


@pytest.mark.slow
def test_a_sweep_starts_from_the_cluster_that_is_named():
    ran = typed("sweep a.chaos --use production --seeds 1 --jobs 1 --json")
    assert "use=production" in json.loads(ran.out)["scenarios"][0]["scenario"]


# ---------------------------------------------------------------- the examples in the help

ON_SCREEN = {"play": "one crash", "open": "primary"}
"""What the screen shows."""
SHORTER = {
    "sweep": "--seeds 1 --jobs 1",
    "test": "--seeds 1 --jobs 1",
    "serve": "--port 0 --time 100ms",
    "learn": "--text",
    "practice": "--count 1",
}
"""Options that spare the test a search, a fixed port or a dialogue."""


@pytest.mark.parametrize("name", FIRST)
def test_the_help_of_a_main_command_begins_with_an_example(name):
    _usage, _summary, example, *_ = typed(f"{name} --help").out.split("\n\n")
    line = example_of(app.commands[name])[-1]
    assert line.startswith(f"playground {name} ")
    assert line in example


@pytest.mark.parametrize("name", cases(slow=[name for name in FIRST if name not in ON_SCREEN]))
def test_the_example_of_a_command_works(name):
    shutil.copytree(ROOT / "examples" / "programs", "examples/programs")
    for line in example_of(app.commands[name]):
        ran = typed(f"{line.removeprefix('playground ')} {SHORTER.get(name, '')}")
        assert ran.code == (3 if name == "serve" else 0), ran.both  # Without a client, a served run is undecided.


@pytest.mark.skipif(sys.platform == "win32", reason="It needs a pseudo-terminal.")
@pytest.mark.parametrize("name", cases(slow=ON_SCREEN))
def test_the_example_of_a_command_opens_the_screen(name, tmp_path):
    from helpers.screen.real_terminal import keys_in_a_terminal

    (line,) = example_of(app.commands[name])
    assert keys_in_a_terminal([sys.executable, "-m", *line.split()], [(ON_SCREEN[name], "\x11")], tmp_path) == 0
