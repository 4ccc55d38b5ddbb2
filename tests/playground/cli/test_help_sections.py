"""`-h` fits on one screen, `--help` lists every option in groups, and `list` gives an overview."""

import re

import click
import pytest
from helpers.releases import playground

from playground.cli.handlers.compare import USUAL_SEEDS
from playground.cli.main import app
from playground.cli.sections import option_description
from playground.experiments.own_nodes import USUAL_STEPS
from playground.experiments.placement.comparison import STRATEGIES
from playground.nemesis.profiles import PROFILES
from playground.scripts.files.listing import entries, example_list
from playground.usercode.testing.options import SEEDS, STEPS, SWEEP_TIME
from playground.usercode.testing.programs.setup import RECORD


def walk(command, path=""):
    yield path, command
    for name, subcommand in getattr(command, "commands", {}).items():
        yield from walk(subcommand, f"{path} {name}".strip())


COMMANDS = dict(walk(app))


@pytest.fixture(autouse=True)
def _small_terminal(monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")


def help_text(path, flag):
    ran = playground(*path.split(), flag)
    assert (ran.code, ran.err) == (0, "")
    assert max(map(len, ran.out.splitlines())) <= 80
    return ran.out


def flags_by_heading(text):
    parts = re.split(r"^(\w.*):\n", text, flags=re.MULTILINE)
    flags = [re.findall(r"^  (?:-\w, )?(--[\w-]+)", part, re.MULTILINE) for part in parts[2::2]]
    return dict(zip(parts[1::2], flags, strict=True))


def visible_options(path):
    options = [option for option in COMMANDS[path].params if isinstance(option, click.Option) and not option.hidden]
    return {max(option.opts, key=len): option for option in options}


@pytest.mark.parametrize("path", COMMANDS)
def test_brief_help_fits_between_two_prompts_and_shows_the_common_options(path):
    brief = help_text(path, "-h")
    full = help_text(path, "--help")
    assert len(brief.splitlines()) <= 22
    assert flags_by_heading(brief).get("Common options") == flags_by_heading(full).get("Common options")
    assert ("Example:" in brief) == ("Example:" in full)
    assert ("Specify a run" in brief) == ("Specify a run" in full)
    assert brief == full or f"{path} --help" in brief.splitlines()[-1]


@pytest.mark.parametrize("path", COMMANDS)
def test_full_help_lists_every_option_once_and_groups_long_lists(path):
    text = help_text(path, "--help")
    sections = flags_by_heading(text)
    listed = [flag for flags in sections.values() for flag in flags]
    assert sorted(listed) == sorted([*visible_options(path), "--help"])
    assert not re.search(r"\w-$", text, re.MULTILINE), "A name is split across lines."
    if len(visible_options(path)) > 6:
        assert next(iter(sections)) == "Common options"
        assert len(sections["Common options"]) <= 6
        assert sections["Other options"] == ["--help"]


def test_descriptions_are_sentences_with_one_format_for_defaults():
    for path in COMMANDS:
        for option in visible_options(path).values():
            text = option_description(option)
            assert re.fullmatch(r"[A-Z].*\.", text)
            assert "by default" not in text.lower()
            assert text.count("(default: ") <= 1


@pytest.mark.parametrize(
    ("path", "flag", "fact"),
    [
        ("web", "--port", "(default: 8000)"),
        ("maelstrom test", "--latency", "(default: 0)"),
        ("maelstrom test", "--bin", "Required."),
        ("trace", "--format", "Valid values: svg, shiviz, perfetto, text, mermaid."),
        ("run", "--set", "Can be repeated."),
        ("run", "--seeds", f"(default: {USUAL_SEEDS} "),
        ("explore", "--steps", f"(default: {USUAL_STEPS},"),
        ("test", "--seeds", f"(default: up to {SEEDS})"),
        ("test", "--steps", f"(default: up to {STEPS})"),
        ("test", "--time", f"(default: {SWEEP_TIME:g}s,"),
        ("test", "--record", f"(default: {RECORD})"),
        *(("placement", "--strategy", name) for name in STRATEGIES),
    ],
)
def test_a_description_agrees_with_the_code(path, flag, fact):
    assert fact in option_description(visible_options(path)[flag])


def test_full_help_describes_every_fault_profile():
    table = help_text("run", "--help").partition("Fault profiles:")[2]
    assert set(re.findall(r"^  (\w+)", table, re.MULTILINE)) == set(PROFILES)


def test_the_groups_in_the_overview_fit_on_one_line_and_cover_every_scenario():
    rows = example_list().split("\n\n")[1].splitlines()[1:]
    assert max(map(len, rows)) <= 80
    groups = [row.split()[0] for row in rows]
    scenarios = entries()
    for group in groups:
        assert any(scenario.matches(group) for scenario in scenarios), group
    assert [scenario.name for scenario in scenarios if not any(map(scenario.matches, groups))] == []


def test_the_help_of_run_fits_a_small_screen_up_to_its_last_common_option():
    lines = playground("run", "--help").out.splitlines()
    end = lines.index("", lines.index("Common options:"))
    assert end < 24
    assert max(map(len, lines[:end])) <= 80


@pytest.mark.slow
def test_the_script_in_the_help_of_run_passes(tmp_path):
    script = tmp_path / "help.chaos"
    script.write_text(app.commands["run"].help.partition("\b")[2], encoding="utf-8")
    assert playground("run", str(script)).code == 0
