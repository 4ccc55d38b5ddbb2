"""What the README and the pages under docs/ say is true.

Their commands run, their scenarios pass, their Python works, their generated tables are up to date.

- A ```console block is a transcript: lines after `$ ` are run, and `$ echo $?` is the exit code of the command before.
  Other lines are whole lines of the output, in this order. `...` stands for anything, and what `VARYING` matches may
  differ. Each `##` section runs in a fresh directory, because readers jump to a section.
- A ```steps block is typed into the console of the default cluster; those of one page follow each other.
- A block that follows "`NAME.EXTENSION`:" is a file, which the page's commands find.
- What needs a network or a terminal is a ```sh block, and is not run here; `test_install.py` runs the installs.
"""

from __future__ import annotations

import ast
import os
import re
from collections.abc import Mapping
from pathlib import Path

import click
import msgspec
import pytest
from helpers.manual import (
    ONLY_OUR_PLUGIN,
    anchor_of,
    anchors,
    blocks,
    dialogues,
    files_of,
    pages,
    run,
    sections,
    write_files,
)
from helpers.small_clusters import side_by_side
from helpers.tiers import cases

from algorithms.machine import Record
from nodes.injection import FaultInjector
from nodes.network import Link
from nodes.world import World
from playground.cli.handlers.docs.tables import BLOCK, TABLES, regenerate_stale_pages
from playground.cli.main import app
from playground.cluster.session import Session
from playground.io.amounts import write_duration
from playground.model.catalogue import BUILT_IN, PROGRAM
from playground.model.workload import WorkloadSpec
from playground.nemesis.profiles import Chaos
from playground.nemesis.subject import kinds_for
from playground.runner.evidence import run_scenario
from playground.scripts.files.built_in import built_in_scenarios
from playground.scripts.files.scenario import Expectations, load, read_scenario
from playground.system_api.registry import system_of
from playground.system_api.system import System
from playground.teaching.lessons.library import names as lessons
from tui.input.keys import KEYS

ROOT = Path(__file__).parent.parent
README = ROOT / "README.md"
PAGES = {
    path.relative_to(ROOT).as_posix(): path.read_text(encoding="utf-8")
    for path in (README, *sorted((ROOT / "docs").rglob("*.md")))
}
CONTRIBUTING = (ROOT / "CONTRIBUTING.md").read_text(encoding="utf-8")
ALL = {
    **PAGES,
    "CONTRIBUTING.md": CONTRIBUTING,
    "CHANGELOG.md": (ROOT / "CHANGELOG.md").read_text(encoding="utf-8"),
    "examples/README.md": (ROOT / "examples" / "README.md").read_text(encoding="utf-8"),
}


def pages_with(kind: str) -> list[str]:
    """The names of the pages that have such a block."""
    return [page for page, text in PAGES.items() if blocks(kind, text)]


# ---------------------------------------------------------------- commands


VARYING = re.compile(
    r"(?<=\d\+)[0-9a-f]{8}\b|\b(in|after|using) [\d.]+ ?s\b|on \d+ process(es)?|(?<=127\.0\.0\.1:)\d+|\d+ kB|show \d+$"
)
"""What depends on the computer or the commit: the code's hash, real time, cores, ports, a file's size, a sweep's id."""


def steady(line: str) -> str:
    return " ".join(VARYING.sub("#", line).split())


def assert_in_order(shown: list[str], output: str, command: str) -> None:
    """Each line that the page shows is a line of the output, after the one before."""
    rest = output.splitlines()
    for line in shown:
        pattern = re.compile(".*".join(map(re.escape, steady(line).split("..."))))
        places = [i for i, each in enumerate(rest) if pattern.fullmatch(steady(each))]
        assert places, f"{command!r} does not say {line!r} (any more), but:\n{output}"
        rest = rest[places[0] + 1 :]


def test_a_fragment_of_a_line_is_no_transcript() -> None:
    assert_in_order(["5 of 5 seeds passed in 0.2 s", "digest 6516..."], "5 of 5 seeds passed in 3 s\ndigest 6516a8", "")
    with pytest.raises(AssertionError):
        assert_in_order(["5 seeds"], "5 of 5 seeds passed", "")


TRANSCRIPTS = {
    f"{page}#{anchor_of(heading)}": transcripts
    for page in pages()
    for heading, text in sections(ALL[page]).items()
    if (transcripts := blocks("console", text))
}
"""The transcripts of each section, by the section's address."""
COSTLY = (
    "docs/guide/what-if.md#find-single-points-of-failure",
    "docs/guide/what-if.md#load-and-capacity",
    "docs/guide/what-if.md#throttle-a-rebalance",
    "docs/guide/what-if.md#retries-and-load-shedding",
    "docs/guide/your-own-code.md#a-python-client-of-kafka-zookeeper-or-redis",
    "docs/guide/your-own-code.md#a-cluster-of-python-servers",
    *(section for section in TRANSCRIPTS if section.startswith("examples/")),
)
"""The commands of these sections make many runs."""
QUICK = ("docs/guide/rare-failures.md#inject-random-faults",)


@pytest.mark.parametrize(
    ("section", "warm"),
    cases(
        quick=[(section, True) for section in QUICK],
        slow=[(section, True) for section in TRANSCRIPTS if section not in (*QUICK, *COSTLY)],
        long=[
            *((section, True) for section in COSTLY),
            # One page also starts a fresh interpreter for each command, as a user's shell does.
            *((section, False) for section in TRANSCRIPTS if section.startswith("README.md")),
        ],
    ),
)
def test_every_transcript_is_true(section: str, warm: bool, tmp_path: Path) -> None:
    files = files_of(ROOT / section.partition("#")[0])
    write_files(files, tmp_path)
    codes = []
    for command, shown in dialogues("".join(TRANSCRIPTS[section])):
        if command == "echo $?":
            assert shown == [str(codes[-1])]
            continue
        # Hypothesis parses every loaded module in its first draw, and a warm process has far more than a user's.
        has_property = any("hypothesis" in files.get(word, "") for word in command.split())
        ran = run(command, tmp_path, warm and not has_property, **ONLY_OUR_PLUGIN)
        codes.append(ran.returncode)
        assert "Traceback" not in ran.stderr, ran.stderr
        assert shown or ran.returncode == 0, ran.stdout + ran.stderr
        assert_in_order(shown, ran.stdout + ran.stderr, command)


@pytest.mark.slow
@pytest.mark.parametrize("page", pages_with("steps"))
def test_what_is_typed_into_the_console_does_what_the_page_says(page: str) -> None:
    steps = "".join(blocks("steps", PAGES[page]))
    services = [each.name for each in side_by_side().services]
    cluster = f"nodes = {len(side_by_side().nodes)}\nclients = {len(side_by_side().clients)}\nservices = {services}"
    story = f"title = 'A page'\nsteps = '''\nwait until leader(raft) within 2s\n{steps}'''\n[cluster]\n{cluster}\n"
    result = run_scenario(read_scenario(story, "page", page))
    assert {each.name: each.detail for each in result.checks if each.verdict != "pass"} == {}


@pytest.mark.slow
@pytest.mark.parametrize("command", re.findall(r"`(playground (?:run|list)[^`]*)`", PAGES["README.md"]))
def test_a_command_in_a_sentence_of_the_readme_works(command: str, tmp_path: Path) -> None:
    ran = run(command, tmp_path)
    assert ran.returncode == 0, ran.stdout + ran.stderr


def test_there_are_transcripts_for_the_commands_that_need_no_screen() -> None:
    commands = [each for text in PAGES.values() for block in blocks("console", text) for each, _ in dialogues(block)]
    for word in ("run", "list", "sweep", "learn", "check", "replay", "placement"):
        assert any(command.startswith(f"playground {word}") for command in commands), word


# ---------------------------------------------------------------- the reference


def test_the_generated_tables_are_up_to_date() -> None:
    with click.Context(app):
        names = [str(path.relative_to(ROOT)) for path in regenerate_stale_pages(ROOT / "docs")]
    assert names == [], "run: playground docs --write"


def test_every_generated_table_has_its_page() -> None:
    there = [name for text in PAGES.values() for _, name, _ in BLOCK.findall(text)]
    assert sorted(there) == sorted(TABLES)


def test_a_stale_table_is_found_and_written_anew(tmp_path: Path) -> None:
    page = tmp_path / "steps.md"
    page.write_text("By hand.\n<!-- generated: steps -->\nOutdated.\n<!-- end -->\nBy hand.\n", encoding="utf-8")
    assert run("playground docs .", tmp_path).returncode == 1
    assert run("playground docs . --write", tmp_path).returncode == 0
    assert regenerate_stale_pages(tmp_path) == {}
    text = page.read_text(encoding="utf-8")
    assert "Outdated." not in text
    assert "wait until CONDITION" in text
    assert text.count("By hand.") == 2


def rows(page: str, head: str) -> Mapping[str, str]:
    """The first two columns of the tables whose first heading is `head`."""
    found = re.findall(rf"^\| {re.escape(head)} \|.*?\n\n", PAGES[page] + "\n", re.DOTALL | re.MULTILINE)
    return dict(re.findall(r"^\| `(\w+)` \| (.*?) \|", "".join(found), re.MULTILINE))


def words_for(default: object) -> set[str]:
    """How a default is written in a table that a person wrote: with its unit, if it has one."""
    if default in (None, ()):
        return {"none", "all"}
    words = {f"`{str(default).lower()}`", f'`"{default}"`', "the first" if default == "" else "", "the client's"}
    return words | {f'`"{write_duration(default)}"`', "`0`"} if isinstance(default, int | float) else words


@pytest.mark.parametrize(
    ("table", "record", "elsewhere"),
    [
        ("[workload]", WorkloadSpec, ("n", "r", "w")),
        ("[chaos]", Chaos, ("kinds", "like", "nemesis", "stated", "varied", "fitted", "is_served", "ends_in_disorder")),
        ("[expect]", Expectations, ("conditions", "needs_property")),
    ],
)
def test_the_settings_of_runs_are_listed_with_their_defaults(
    table: str, record: type[Record], elsewhere: tuple[str, ...]
) -> None:
    page = "docs/reference/settings.md"
    told = rows(page, f"`{table}`")
    fields = {each.name: each.default for each in msgspec.structs.fields(record) if each.name not in elsewhere}
    assert {name: told[name] for name in fields if name in told and told[name] not in words_for(fields[name])} == {}
    assert [name for name in fields if f"`{name}`" not in PAGES[page]] == []


@pytest.mark.parametrize("system", [*BUILT_IN, PROGRAM])
def test_every_setting_of_a_server_has_its_row(system: str) -> None:
    listed = rows("docs/reference/settings.md", f"`[cluster.{system}]`")
    assert tuple(listed) == system_of(system).machines.settings.__struct_fields__


def test_every_kind_of_fault_in_a_fault_schedule_is_listed() -> None:
    kinds = kinds_for(side_by_side())
    assert [kind for kind in kinds if f"`{kind}`" not in PAGES["docs/reference/settings.md"]] == []


def test_the_keys_are_those_of_the_screen() -> None:
    told = re.findall(r"^\| `(\S+)` \|", PAGES["docs/guide/dashboard.md"], re.MULTILINE)
    assert told
    assert set(told) <= {key.shown for key in KEYS}


# ---------------------------------------------------------------- the chapters of the systems


def switches() -> list[tuple[str, str, str, str]]:
    """Page, setting, scenario and the checks that fail, of each row that says what a setting switches off."""
    row = re.compile(r"^\| `(\w+ = [^`]+)` \|.*\| `([\w-]+)` \| (.*?) \|$", re.MULTILINE)
    return [(page, *found) for page, text in PAGES.items() for found in row.findall(text)]


@pytest.mark.parametrize(("page", "setting", "scenario", "checks"), switches(), ids=lambda each: str(each)[:40])
def test_a_rule_that_is_switched_off_fails_in_the_scenario_that_is_named(
    page: str, setting: str, scenario: str, checks: str
) -> None:
    text = (ROOT / "playground" / "scenarios" / f"{scenario}.toml").read_text(encoding="utf-8")
    assert re.search(rf"^{re.escape(setting)}$", text, re.MULTILINE), f"{scenario} does not set {setting}"
    named = set(re.findall(r"`([\w-]+)`", checks))
    assert named == set(load(scenario).expect.fails)


@pytest.mark.parametrize(("page", "setting", "scenario", "checks"), switches(), ids=lambda each: str(each)[:40])
def test_a_row_names_every_rule_that_its_scenario_switches_off(
    page: str, setting: str, scenario: str, checks: str
) -> None:
    spec = load(scenario).spec
    settings = [(each.settings, *map(each.client_settings, spec.clients)) for each in spec.services]
    off = {
        name
        for record in (each for service in settings for each in service)
        for name in record.__struct_fields__
        if getattr(record, name) is False and getattr(type(record)(), name) is True
    }
    row = next(line for line in PAGES[page].splitlines() if f"`{setting}`" in line and f"`{scenario}`" in line)
    assert {name for name in off if f"`{name}" not in row} == set()


def chapters() -> dict[str, str]:
    """The text about each system: its own page, or its section of the page that the smaller systems share."""
    shared = sections(PAGES["docs/systems/other-systems.md"])
    found = {}
    for system in sorted({*BUILT_IN} - {"maelstrom"}):  # That system only runs users' nodes.
        texts = [text for heading, text in shared.items() if all(word in heading.lower() for word in system.split("_"))]
        found[system] = texts[0] if texts else PAGES[f"docs/systems/{system}.md"]
    return found


def settings_named() -> list[tuple[str, str, str]]:
    """System, setting and value of each `setting = value` in the systems' chapters; the value is empty for a name."""
    found = re.compile(r"`(?:([a-z]\w*) = ([^`]+)|([a-z]+(?:_[a-z0-9]+)+))`")
    return [(system, a or b, value) for system, text in chapters().items() for a, value, b in found.findall(text)]


def test_every_setting_that_a_chapter_names_exists_and_takes_the_value() -> None:
    for system, setting, value in settings_named():
        servers, clients = system_of(system).machines.settings, system_of(system).machines.client_settings
        known = (*servers.__struct_fields__, *clients.__struct_fields__, *system_of(system).machines.shorthands)
        assert setting in (*known, system), f"{system}: {setting}"
        if value:
            table = system if setting in servers.__struct_fields__ else f"{system}.client"
            cluster = f"[cluster]\nservices = ['{system}']\n[cluster.{table}]\n{setting} = {value}\n"
            read_scenario(f"title = 'A setting'\nsteps = 'wait 1s'\n{cluster}", "page", system)


def test_every_scenario_that_a_chapter_names_is_shipped() -> None:
    texts = {page: text for page, text in PAGES.items() if page.startswith("docs/systems/")}
    prefixes = {name.partition("-")[0] for name in built_in_scenarios()}
    named = [(page, word) for page, text in texts.items() for word in re.findall(r"`([a-z]+-[a-z0-9-]+)`", text)]
    checks = re.findall(r"^\| `([\w-]+)` \|", PAGES["docs/reference/checks.md"], re.MULTILINE)
    shipped = [*built_in_scenarios(), *lessons(), *checks, *(each.replace("_", "-") for each in BUILT_IN)]
    assert [(page, word) for page, word in named if word.partition("-")[0] in prefixes and word not in shipped] == []


# ---------------------------------------------------------------- words and links


def test_the_glossary_gives_the_terms_that_people_search_for() -> None:
    others = re.findall(r"\| ([^|]+) \|$", PAGES["docs/reference/glossary.md"], re.MULTILINE)
    assert {"nemesis (Jepsen)", "fault injection", "mutation testing"} <= {*", ".join(others).split(", ")}


def links(page: str) -> list[str]:
    """The files that a page leads to, from the repository's root."""
    targets = re.findall(r"\]\(([^)#:]+)(?:#[^)]*)?\)", ALL[page])
    return [os.path.normpath(Path(page).parent / target) for target in targets]


def test_every_link_leads_to_a_file() -> None:
    assert "docs/tour.svg" in links("README.md")
    assert [(page, target) for page in ALL for target in links(page) if not (ROOT / target).is_file()] == []


def test_every_link_to_a_section_leads_to_a_heading() -> None:
    found = [
        (page, os.path.normpath(Path(page).parent / target) if target else page, anchor)
        for page, text in ALL.items()
        for target, anchor in re.findall(r"\]\(([^)#:]*)#([^)]+)\)", text)
    ]
    headings = {page: anchors(text) for page, text in ALL.items()}
    assert found
    assert [(page, target, anchor) for page, target, anchor in found if anchor not in headings[target]] == []
    assert [anchor for _, _, anchor in found if "--" in anchor] == [], "MkDocs merges hyphens, and GitHub does not."


@pytest.mark.parametrize(("page", "heading"), [("README.md", "The manual"), ("docs/index.md", "Find your page")])
def test_a_table_of_contents_has_the_pages_of_the_navigation(page: str, heading: str) -> None:
    navigation = (ROOT / "mkdocs.yml").read_text(encoding="utf-8").partition("\nnav:\n")[2]
    wanted = re.findall(r"^ {6}- (\S+\.md)$", navigation, re.MULTILINE)
    table = sections(PAGES[page])[heading].partition("\n|")[2].partition("\n\n")[0]
    assert re.findall(r"\]\((?:docs/)?(.+?)\)", table) == wanted
    assert sorted(["README.md", "docs/index.md", *(f"docs/{page}" for page in wanted)]) == sorted(PAGES)


def test_every_file_that_is_named_exists() -> None:
    paths = re.compile(r"`((?:algorithms|nodes|playground|tests|tui|docs)/[\w/.-]+)`")
    sources = paths.findall(sections(PAGES["docs/contributing/recipes.md"])["Recipes in docstrings"])
    recipes = {source: ast.get_docstring(ast.parse((ROOT / source).read_bytes())) or "" for source in sources}
    named = [(page, path) for page, text in (ALL | recipes).items() for path in paths.findall(text)]
    assert ("docs/contributing/architecture.md", "nodes/faults.py") in named
    assert ("playground/systems/__init__.py", "algorithms/embedding.py") in named
    assert [(page, path) for page, path in named if "NAME" not in path and not (ROOT / path).exists()] == []


def test_everything_in_the_overview_of_the_folders_exists() -> None:
    folder, named = "", []
    for line in blocks("text", CONTRIBUTING)[0].splitlines():
        first = line.split()[0]
        if line.startswith(" "):
            named += [f"{folder}/{name}" for name in line.split() if name.endswith("/") or name == first]
        else:
            folder = first
            named.append(first)
    assert "playground/cluster/" in named
    assert [path for path in named if not (ROOT / path).exists()] == []


def test_every_member_of_a_class_that_is_named_exists() -> None:
    classes = {each.__name__: each for each in (World, FaultInjector, Link, Session, System)}
    named = re.findall(rf"`({'|'.join(classes)})\.(\w+)(?:\(\))?`", "".join(ALL.values()))
    assert ("FaultInjector", "inject") in named
    of_a_world = dir(World(0))  # Some are set when it is made.
    missing = [(name, member) for name, member in named if not hasattr(classes[name], member)]
    assert [each for each in missing if each[0] != "World" or each[1] not in of_a_world] == []


def test_the_two_commands_are_the_first_that_one_sees() -> None:
    first = blocks("sh", PAGES["README.md"])[0]
    assert "make play" in first
    assert "make test" in first


def test_a_page_is_named_by_words_of_its_title() -> None:
    titles = {Path(page).stem: text.partition("\n")[0].lower() for page, text in PAGES.items()}
    misnamed = [name for name, title in titles.items() if any(word not in title for word in name.split("-"))]
    assert sorted(misnamed) == ["README", "index"]


@pytest.mark.parametrize("page", [page for page in PAGES if Path(page).stem not in ("README", "glossary")])
def test_a_page_starts_with_an_example_that_runs(page: str) -> None:
    introduction, first_section, *_ = *sections(PAGES[page]).values(), ""
    assert any(blocks(kind, introduction + first_section) for kind in ("console", "steps"))
