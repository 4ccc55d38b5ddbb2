"""A newcomer finds commands, scenarios and lessons by the words that they know."""

import json
import re
from pathlib import Path

import click
import pytest

from playground.cli.contents import GROUPS, summary
from playground.cli.main import _main, app
from playground.model.catalogue import BUILT_IN, INTRODUCTIONS, other_names
from playground.scripts.files.listing import entries
from playground.scripts.files.scenario import load
from playground.serve.cluster import served_scenario
from playground.teaching.lessons.library import load as load_lesson

PRODUCTS = {"etcd": "raft", "kafka": "broker", "zookeeper": "keeper", "dynamo": "ring", "cassandra": "ring"}
PRIVATE = re.compile(r"\b(storms?|judg\w+|lemmas?|dice|rooms?|seams?|stor(y|ies)|the museum)\b", re.IGNORECASE)


def every_command(group: click.Group = app) -> list[click.Command]:
    below = [
        each
        for command in group.commands.values()
        if isinstance(command, click.Group)
        for each in every_command(command)
    ]
    return [*group.commands.values(), *below]


def test_every_command_is_in_one_group_of_the_help() -> None:
    grouped = [name for names in GROUPS.values() for name in names if name in app.commands]
    assert sorted(grouped) == sorted(name for name, each in app.commands.items() if not each.hidden)


def test_the_help_begins_with_watching_scripting_and_learning(capsys) -> None:
    assert _main(["--help"]) == 0
    text = capsys.readouterr().out
    assert re.findall(r"^    playground (\w*)", text, re.MULTILINE) == ["", "run", "learn"]
    first_of_each_group = re.findall(r"^\w.*:\n  (\w+)", text, re.MULTILINE)
    assert first_of_each_group[:3] == ["play", "run", "learn"]


def test_the_help_shows_the_main_commands_and_says_how_to_see_the_rest(capsys) -> None:
    def commands(option):
        assert _main([option]) == 0
        text = capsys.readouterr().out
        return re.findall(r"^  (\w+)  ", text, re.MULTILINE), text

    few, text = commands("--help")
    assert few == [
        "play",
        "list",
        "run",
        "sweep",
        "learn",
        "practice",
        "lab",
        "test",
        "serve",
        "check",
        "open",
        "share",
    ]
    assert "--help-all" in text
    assert commands("--help-all")[0] == [name for names in GROUPS.values() for name in names]


def test_every_summary_is_a_sentence_that_fits_a_line_of_80_columns() -> None:
    summaries = [summary(each) for each in app.commands.values()]
    assert [each for each in summaries if len(each) > 64 or not each.endswith(".") or each.endswith("...")] == []


def test_every_option_has_help_and_no_help_uses_a_private_word() -> None:
    options = [each for command in every_command() for each in command.params if isinstance(each, click.Option)]
    assert [each.opts for each in options if not each.help and not each.hidden] == []
    texts = [*(each.help for each in options), *(f"{each.help} {each.epilog}" for each in every_command())]
    assert [text for text in texts if PRIVATE.search(text or "")] == []


def test_the_reference_has_a_section_for_every_command() -> None:
    page = (Path(__file__).parents[3] / "docs" / "reference" / "command-line.md").read_text(encoding="utf-8")
    shown = [name for name, each in app.commands.items() if not each.hidden]
    assert [name for name in shown if f"### playground {name}\n" not in page] == []
    assert [name for name in other_names() if f"`{name}`" not in page] == []


@pytest.mark.slow
@pytest.mark.parametrize("system", BUILT_IN)
def test_each_system_has_a_first_scenario_and_a_first_lesson_that_run_it(system: str) -> None:
    assert {each.kind for each in load(system).spec.services} == {system}
    lesson = load_lesson(INTRODUCTIONS[system].lesson)
    if system == "redis_server":  # No lesson may need an extra, so it begins with the design that it has.
        system = "primary_backup"
    assert system in {each.kind for page in lesson.pages if page.setup for each in page.setup.spec.services}


@pytest.mark.slow
def test_the_list_has_a_heading_for_each_system_and_marks_where_to_begin(capsys) -> None:
    assert _main(["list"]) == 0
    _examples, *groups, _ = capsys.readouterr().out.split("\n\n")
    assert [each.partition(":")[0] for each in groups[:-1]] == list(INTRODUCTIONS)
    assert all(each.split("\n")[1].endswith("<- start here") and each.count("<-") == 1 for each in groups)


@pytest.mark.slow
def test_the_list_is_narrowed_by_all_of_its_words(capsys) -> None:
    assert _main(["list", "Kafka", "zombie", "commit", "--json"]) == 0
    assert json.loads(capsys.readouterr().out) == [
        {"name": "broker-zombie-commit", "title": "A late commit is refused"},
        {"name": "broker-zombie-commit-unfenced", "title": "A late commit is accepted"},
    ]


@pytest.mark.slow
def test_a_scenario_is_listed_under_the_systems_that_it_runs_whatever_its_name() -> None:
    names = [each.name for each in entries(["ring"])]
    assert {"file-on-three-nodes", "one-cut-five-reactions", "two-designs-ring-and-modulo"} <= {*names}
    assert "paxos-happy-path" in [each.name for each in entries(["synod"])]


@pytest.mark.slow
@pytest.mark.parametrize(("product", "system"), PRODUCTS.items())
def test_a_product_leads_to_its_system(product: str, system: str, capsys) -> None:
    first = INTRODUCTIONS[system]
    assert load(product.title()).typed == first.scenario
    assert [each.kind for each in served_scenario([product], None, (), print).spec.services] == [system]
    assert _main(["learn", product, "--text"]) == 0
    assert f"# {load_lesson(first.lesson).cover.title}" in capsys.readouterr().out


@pytest.mark.slow
@pytest.mark.parametrize(("product", "notice"), [("etcd", "only the protocol of Redis"), ("redis", "primary_backup")])
def test_serve_says_so_if_it_offers_something_else_than_the_product(product: str, notice: str) -> None:
    notices: list[str] = []
    assert served_scenario([product], None, (), notices.append).spec.services[0].kind == "raft"
    assert notice in notices[0]


def test_a_file_wins_over_a_product_of_its_name_and_a_folder_does_not(tmp_path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "kafka").write_text('title = "Mine"\nsteps = "wait 1s"\n')
    (tmp_path / "etcd").mkdir()
    assert (load("kafka").title, load("etcd").name) == ("Mine", "raft-leader-crash")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("typed", "hint"),
    [
        ("kafka", 'try "playground play kafka"'),
        ("run kafka-leader-crash", 'did you mean "broker-leader-crash"?'),
        ("run zookeper", 'did you mean "zookeeper"?'),
        ("list kafak", 'did you mean "kafka"?'),
        ("list kafka figure", 'run "playground list --all" to see all scenarios'),
        ("run raft --seed 9223372036854775808", "out of range for a 64-bit seed"),
    ],
)
def test_a_mistake_leads_to_what_was_meant(typed: str, hint: str, capsys) -> None:
    assert _main(typed.split()) == 2
    assert hint in capsys.readouterr().err
