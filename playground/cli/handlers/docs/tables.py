"""The reference's tables, generated from the code: the command language, settings, checks and kinds of faults.

A generated table is between two comments in a page under docs/, and only `playground docs --write` changes it. The text
around it is written by hand. A test fails if a table is stale.
"""

from __future__ import annotations

import ast
import inspect
import re
from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from importlib import import_module
from itertools import pairwise
from pathlib import Path
from typing import Any, Literal, get_args, get_origin, get_type_hints

import msgspec

from algorithms.machine import Microseconds, Record
from playground import PROVISIONAL, STABLE, SUPPORTING
from playground.checks.invariants import GUARANTEE, INVARIANTS
from playground.cli.handlers.docs import clusters
from playground.cli.handlers.docs.api import described
from playground.cli.handlers.docs.command_line import command_line
from playground.cli.handlers.docs.limits import limits
from playground.io.errors import BadInput, nearest
from playground.io.ranges import COUNT, TIME, Ranges, range_of
from playground.io.terminal import say
from playground.runs.chaos.fault_kinds import KINDS, LISTED
from playground.runs.chaos.profiles import PROFILES
from playground.session.default_cluster import PRODUCTION
from playground.session.language import COMMANDS, QUESTIONS, SELECTORS, STEPS, Form, Question, write_duration
from playground.session.language.figures import BY_QUESTION
from playground.session.language.keywords import RESERVED
from playground.session.plugin.catalogue import BUILT_IN, PROGRAM, module_of
from playground.session.plugin.registry import system_of
from playground.session.production import parts_of
from playground.session.spec import service_of
from playground.teaching.lessons.glossary import general_terms

BLOCK = re.compile(r"(<!-- generated: (.+?) -->\n).*?(<!-- end -->)", re.DOTALL)
REQUEST = "[SERVICE:] "
"""How the form of a client's request begins."""
PLAIN_PLACEHOLDERS = frozenset(
    {"NODE", "NODES", "LINKS", "MESSAGE", "SERVICE", "CLIENT", "KEY", "VALUE", "OLD", "NEW", "TEXT", "NAME", "NUMBER"}
    | {"N", "R", "W", "ID", "GROUP", "TOPIC", "TOPICS", "OFFSET", "PATH", "DATA", "ITEM", "RESOURCE", "TIME"}
)
"""A form that has no other placeholders needs no example: they are names and numbers, or the page explains them."""
OWN_TABLE_FROM = 10
"""So many limits with the same effect get a table of their own."""


def stale(folder: Path) -> dict[Path, str]:
    """The pages with a table that differs from the code, each with the text that it should have. Raises BadInput."""
    pages = {path: path.read_text(encoding="utf-8") for path in sorted(folder.rglob("*.md"))}
    if not any(BLOCK.search(text) for text in pages.values()):
        raise BadInput(f"{folder} has no page with a generated table; run this in the playground's source")
    updated = {path: BLOCK.sub(_block, text) for path, text in pages.items()}
    return {path: text for path, text in updated.items() if text != pages[path]}


def _block(found: re.Match[str]) -> str:
    begin, name, end = found.groups()
    if name not in TABLES:
        raise BadInput(f'unknown generated table "{name}"{nearest(name, TABLES)}')
    return f"{begin}\n{TABLES[name]()}\n{end}"


def table(columns: Iterable[str], rows: Iterable[Iterable[str]]) -> str:
    """A table in Markdown. For GitHub an unescaped `|` ends a cell, even in code."""
    heads = tuple(columns)
    cells = [[cell.replace("|", r"\|") for cell in row] for row in rows]
    return "".join(f"| {' | '.join(row)} |\n" for row in (heads, ["---"] * len(heads), *cells))


# ---------------------------------------------------------------- the command language


def language(what: str, forms: Iterable[Form | Question]) -> str:
    """The rows from which help and completion are made as well. The page says once what every request can have."""
    return table((what, "meaning"), map(_form_row, forms))


def _form_row(described_form: Form | Question) -> tuple[str, str]:
    form = described_form.form.removeprefix(REQUEST).replace(" [on CLIENT]", "")
    is_plain = PLAIN_PLACEHOLDERS.issuperset(re.findall(r"\b[A-Z]+\b", form))
    return f"`{form}`", described_form.help + ("" if is_plain else f": `{described_form.example}`")


def _questions() -> str:
    """The table of questions. Those for figures are only named, because their own page defines them."""
    figures = ", ".join(f"`{question.form}`" for question in QUESTIONS if question.name in BY_QUESTION)
    others = language("function", (question for question in QUESTIONS if question.name not in BY_QUESTION))
    return f"These functions give the [metrics](figures.md) of the run so far: {figures}.\n\n{others}"


def reserved_words() -> str:
    """The words that must be quoted where they could be read either way."""
    return ", ".join(f"`{word}`" for word in RESERVED) + "\n"


def terms() -> str:
    """The terms that lessons explain: the general ones, and a section for each system with terms of its own."""
    rows = {name: system_of(name).glossary.items() for name in BUILT_IN}
    sections = (f"## The {name}\n\n{table(('term', 'meaning'), own)}" for name, own in rows.items() if own)
    return "\n".join((general_terms(), *sections))


# ---------------------------------------------------------------- settings


def settings() -> str:
    """A section for each system, with the settings of its servers and of its clients."""
    first_table: dict[type[Record], str] = {}
    parts = []
    for system in (*BUILT_IN, PROGRAM):
        machines = system_of(system).machines
        parts.append(f"## {system}\n")
        for key, record, ranges in (
            (system, machines.settings, machines.ranges),
            (f"{system}.client", machines.client_settings, machines.client_ranges),
        ):
            where = f"`[cluster.{key}]`"
            if first_table.setdefault(record, where) != where:
                parts.append(f"{where} has the settings of {first_table[record]}.\n")
            else:
                parts.append(table((where, "default", "meaning"), _rows(record, ranges)))
    return "\n".join(parts)


def named_clusters() -> str:
    """A section for each service of production, with its settings in all named clusters."""
    parts = parts_of(clusters.with_imitations(PRODUCTION))
    return "\n".join(
        f"### {service.name}, after {part.product}\n\n{table(clusters.COLUMNS, clusters.rows(service.name))}"
        for service, part in parts
    )


def _rows(record: type[Record], ranges: Ranges) -> Iterable[tuple[str, str, str]]:
    kinds = get_type_hints(record, include_extras=True)
    texts = docstrings(record)
    for field in msgspec.structs.fields(record):
        kind = kinds[field.name]
        default = _default(field.default, kind)
        others = _values(ranges, field.name, kind, field.default)
        yield f"`{field.name}`", f"{default} ({others})" if others else default, texts[field.name]


def docstrings(record: type[Record]) -> Mapping[str, str]:
    """The docstring below each field. Python does not keep them, so they are read from the source."""
    (definition,) = ast.parse(inspect.getsource(record)).body
    assert isinstance(definition, ast.ClassDef), f"{record} is not a class."
    base = record.__bases__[0]
    return (dict(docstrings(base)) if issubclass(base, Record) and base.__struct_fields__ else {}) | {
        field.target.id: " ".join(text.value.value.split())
        for field, text in pairwise(definition.body)
        if isinstance(field, ast.AnnAssign) and isinstance(field.target, ast.Name)
        if isinstance(text, ast.Expr) and isinstance(text.value, ast.Constant) and isinstance(text.value.value, str)
    }


def _default(default: Any, kind: Any) -> str:
    """The default, as a scenario would write it."""
    if default in (None, ()):
        return "none"
    if kind == Microseconds and default:
        return f'`"{write_duration(default)}"`'
    return f"`{msgspec.json.encode(default).decode()}`"


def _values(ranges: Ranges, name: str, kind: Any, default: Any) -> str:
    """The other choices, or the bounds of the range if they are not the usual ones."""
    if get_origin(kind) is Literal:
        return "or " + ", ".join(_default(choice, kind) for choice in get_args(kind) if choice != default)
    if kind not in (int, float, Microseconds):
        return ""
    is_time = kind == Microseconds
    allowed = range_of(ranges, name, is_time)
    usual = TIME if is_time else COUNT
    to = "up to" if allowed.least == usual.least else "to"
    ends = (("from", allowed.least, usual.least), (to, allowed.most, usual.most))
    return " ".join(f"{word} {_amount(end, is_time)}" for word, end, expected in ends if end != expected)


def _amount(number: float, is_time: bool) -> str:
    return write_duration(int(number)) if number and is_time else str(number)


# ---------------------------------------------------------------- checks


def checks() -> str:
    """A section for each system. A check that an earlier section has with the same words is only named."""
    first_system: dict[tuple[str, str], str] = {}
    sections = []
    for system in (*BUILT_IN, PROGRAM):
        homes = {row: first_system.setdefault(row, system) for row in _guarantees(system)}
        own = [row for row, home in homes.items() if home == system]
        shared = [f"[{check}](#{home})" for (check, _), home in homes.items() if home != system]
        sections += [f"## {system}\n", table(("check", "holds if"), own)]
        sections += [f"It also has {', '.join(shared)}.\n"] if shared else []
    return "\n".join(sections)


def _guarantees(system: str) -> Iterable[tuple[str, str]]:
    guarantees: dict[str, str] = import_module(module_of(system, "checks")).GUARANTEES
    guarantees = guarantees | ({INVARIANTS: GUARANTEE} if INVARIANTS in system_of(system).checking.names else {})
    return ((f"`{name}`", guarantee) for name, guarantee in guarantees.items())


# ---------------------------------------------------------------- random faults


def fault_kinds() -> str:
    """The kinds of random faults that a scenario can list."""
    own: dict[tuple[str, ...], list[str]] = {}
    for name in BUILT_IN:
        faults = system_of(name).fault_model.faults(service_of(name), (), ("c1",))
        own.setdefault(faults.kinds if faults is not None else (), []).append(name)
    rows = [(f"`{kind}`", KINDS[kind].summary) for kind in LISTED]
    for kinds, systems in own.items():
        rows += [(", ".join(f"`{kind}`" for kind in kinds), f"only for {', '.join(systems)}")] if kinds else []
    return table(("kind of fault", "effect"), rows)


def limits_table() -> str:
    """The limits. What happens beyond one follows its amount, or stands above the table of all that share it."""
    counts = Counter(beyond for _, _, beyond in limits())
    shared: dict[str, list[tuple[str, str]]] = {}
    rows = []
    for what, most, beyond in limits():
        if beyond and counts[beyond] >= OWN_TABLE_FROM:
            shared.setdefault(beyond, []).append((what, most))
        else:
            rows.append((what, f"{most}. {beyond}" if beyond else most))
    parts = [table(("what", "at most, and what happens beyond it"), rows)]
    for beyond, alike in shared.items():
        parts += [f"The following limits all have the same effect. {beyond}\n", table(("what", "at most"), alike)]
    return "\n".join(parts)


def served(path: str) -> str:
    """The table of this module below `playground.extras`."""
    module = import_module(f"playground.extras.{path}")
    return table(module.COLUMNS, module.rows())


TABLES: Mapping[str, Callable[[], str]] = {
    "command line": lambda: command_line(table),
    "commands": lambda: language("command", (command for command in COMMANDS if not command.form.startswith(REQUEST))),
    "requests": lambda: language("request", (command for command in COMMANDS if command.form.startswith(REQUEST))),
    "selectors": lambda: language("selector", SELECTORS),
    "steps": lambda: language("step", STEPS),
    "questions": _questions,
    "reserved words": reserved_words,
    "settings": settings,
    "clusters": named_clusters,
    "terms": terms,
    "checks": checks,
    "kinds of faults": fault_kinds,
    "profiles": lambda: table(
        ("profile", "faults"), ((f"`{name}`", profile.summary) for name, profile in PROFILES.items())
    ),
    "limits": limits_table,
    "Kafka requests": lambda: served("protocols.kafka.served"),
    "Kafka settings without effect": lambda: served("protocols.kafka.without_effect"),
    "Redis server's settings": lambda: served("protocols.redis_server.served"),
    "differences from Linux": lambda: served("hosts.program.differences"),
    "names of variables": lambda: served("hosts.variables.names"),
    "Redis commands": lambda: served("protocols.redis.served"),
    "ZooKeeper requests": lambda: served("protocols.zookeeper.served"),
    "stable API": lambda: described(STABLE),
    "provisional API": lambda: described(PROVISIONAL),
    "supporting types": lambda: ", ".join(f"`{name}`" for name in SUPPORTING) + "\n",
}
"""By the name in the comment above the table."""


def update_pages(folder: Path, write: bool) -> int:
    """Name the stale pages, and `write` them if asked to. Returns 1 if any remain stale."""
    found = stale(folder)
    for path, text in found.items():
        if write:
            path.write_text(text, encoding="utf-8")
        say(f"{path} {'is up to date again' if write else 'is stale'}")
    return int(bool(found) and not write)
