"""Generates the tables of the reference manual from the code, for the command `playground docs`.

In a page under docs/, a generated table sits between the comments `<!-- generated: NAME -->` and `<!-- end -->`.
`TABLES` maps each NAME to the function that returns its Markdown. The text around a table is written by hand.

`update_pages` is the entry point. A page is *stale* if one of its tables differs from what the code generates now. A
test fails on a stale page, and `playground docs --write` updates it.

A *system* is one of the simulated distributed systems, such as Raft. A *form* is the syntax of a command in the script
language, with placeholders in capitals. A *question* is a function of that language that queries the cluster. A
*preset* is a named cluster configuration, such as `production`.

To add a table, write a function that returns its Markdown with a final newline, add it to `TABLES`, put the two
comments into a page, and run `playground docs --write`.
"""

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
from playground.checks import GUARANTEE, INVARIANTS
from playground.cli.handlers.docs import clusters
from playground.cli.handlers.docs.api import describe_exports
from playground.cli.handlers.docs.command_line import command_line
from playground.cli.handlers.docs.lessons import course_tables
from playground.cli.handlers.docs.limits import limits
from playground.config import PRODUCTION, parts_of
from playground.io import COUNT, TIME, BadInput, Ranges, nearest, range_of, say, write_duration
from playground.language import COMMANDS, QUESTIONS, RESERVED, SELECTORS, STEPS
from playground.model import BY_QUESTION, Form, Question, service_of
from playground.model.catalogue import BUILT_IN, PROGRAM, module_of
from playground.nemesis import KINDS, LISTED, PROFILES
from playground.system_api import system_of
from playground.teaching.lessons import general_terms

BLOCK = re.compile(r"(<!-- generated: (.+?) -->\n).*?(<!-- end -->)", re.DOTALL)
"""The pattern of a generated block. Its groups are the opening comment, the table's name and the closing comment."""
REQUEST = "[SERVICE:] "
"""The prefix that marks a form as a client request."""
PLAIN_PLACEHOLDERS = frozenset(
    {"NODE", "NODES", "LINKS", "MESSAGE", "SERVICE", "CLIENT", "KEY", "VALUE", "OLD", "NEW", "TEXT", "NAME", "NUMBER"}
    | {"N", "R", "W", "ID", "GROUP", "TOPIC", "TOPICS", "OFFSET", "PATH", "DATA", "ITEM", "RESOURCE", "TIME"}
)
"""The placeholders that need no example, because they are names or numbers, or the page explains them."""
_SYSTEMS_WITH_SECTIONS = (*BUILT_IN, PROGRAM)
"""The systems on the pages of settings and checks: the built-in ones, and the host for users' Python programs."""
OWN_TABLE_FROM = 10
"""The number of limits with the same effect from which they get a separate table."""


def regenerate_stale_pages(folder: Path) -> dict[Path, str]:
    """Return the up-to-date text of each stale page in `folder`, by path.

    Raise BadInput if no page has a generated table, or if a page names an unknown one.
    """
    pages = {path: path.read_text(encoding="utf-8") for path in sorted(folder.rglob("*.md"))}
    if not any(BLOCK.search(text) for text in pages.values()):
        raise BadInput(f"{folder} has no page with a generated table; run this in the playground's source")

    updated = {path: BLOCK.sub(_regenerate_block, text) for path, text in pages.items()}
    return {path: text for path, text in updated.items() if text != pages[path]}


def _regenerate_block(block: re.Match[str]) -> str:
    """Return the current text of a block that `BLOCK` has matched. Raise BadInput if its name is unknown."""
    start, name, end = block.groups()
    if name not in TABLES:
        raise BadInput(f'unknown generated table "{name}"{nearest(name, TABLES)}')
    return f"{start}\n{TABLES[name]()}\n{end}"


def table(columns: Iterable[str], rows: Iterable[Iterable[str]]) -> str:
    """Format a Markdown table with these column headings and rows."""
    headings = tuple(columns)
    lines = [_format_row(headings), _format_row(["---"] * len(headings))]
    for row in rows:
        # On GitHub an unescaped `|` ends a cell, even inside a code span.
        escaped_cells = [cell.replace("|", r"\|") for cell in row]
        lines.append(_format_row(escaped_cells))
    return "".join(lines)


def _format_row(cells: Iterable[str]) -> str:
    """Format one line of a Markdown table."""
    return "| " + " | ".join(cells) + " |\n"


def _format_names(names: Iterable[str]) -> str:
    """Format names as a comma-separated list of code spans."""
    return ", ".join(f"`{name}`" for name in names)


# ---------------------------------------------------------------- the command language


def forms_table(what: str, forms: Iterable[Form | Question]) -> str:
    """Return the table of these forms and their help texts. `what` is the heading of the first column."""
    return table((what, "meaning"), map(_form_row, forms))


def _form_row(entry: Form | Question) -> tuple[str, str]:
    """Return a form's syntax and meaning, with an example if its placeholders are not self-explanatory."""
    # Every request accepts a service and a client. The page explains that once, so the rows omit it.
    syntax = entry.form.removeprefix(REQUEST).replace(" [on CLIENT]", "")

    meaning = entry.help
    placeholders = re.findall(r"\b[A-Z]+\b", syntax)
    if not PLAIN_PLACEHOLDERS.issuperset(placeholders):
        meaning += f": `{entry.example}`"
    return f"`{syntax}`", meaning


def _commands_table() -> str:
    """Return the table of all commands other than client requests."""
    return forms_table("command", (command for command in COMMANDS if not command.form.startswith(REQUEST)))


def _requests_table() -> str:
    """Return the table of client requests."""
    return forms_table("request", (command for command in COMMANDS if command.form.startswith(REQUEST)))


def _questions_table() -> str:
    """Return the table of questions. Questions about metrics are only listed, because another page defines them."""
    metric_question_names = BY_QUESTION.keys()
    metrics = _format_names(question.form for question in QUESTIONS if question.name in metric_question_names)
    others = forms_table("function", (question for question in QUESTIONS if question.name not in metric_question_names))
    return f"These functions give the [metrics](metrics.md) of the run so far: {metrics}.\n\n{others}"


def reserved_words() -> str:
    """Return the list of words that a script must quote wherever they would be ambiguous."""
    return _format_names(RESERVED) + "\n"


def terms() -> str:
    """Return the lessons' glossary: the general terms, and a section for each system that has its own."""
    sections = [general_terms()]
    for system in BUILT_IN:
        glossary = system_of(system).glossary
        if glossary:
            glossary_table = table(("term", "meaning"), glossary.items())
            sections.append(f"## The {system}\n\n{glossary_table}")
    return "\n".join(sections)


# ---------------------------------------------------------------- settings


def settings() -> str:
    """Return a section for each system, with the settings of its servers and of its clients.

    If several systems share a settings class, the later ones refer to the first table instead of repeating it.
    """
    first_headings: dict[type[Record], str] = {}  # The heading under which each settings class first appeared.
    parts = []
    for system in _SYSTEMS_WITH_SECTIONS:
        machines = system_of(system).machines
        parts.append(f"## {system}\n")

        server_and_client = (
            (system, machines.settings, machines.ranges),
            (f"{system}.client", machines.client_settings, machines.client_ranges),
        )
        for toml_key, settings_class, ranges in server_and_client:
            heading = f"`[cluster.{toml_key}]`"
            first_heading = first_headings.setdefault(settings_class, heading)
            if first_heading == heading:
                parts.append(table((heading, "default", "meaning"), _setting_rows(settings_class, ranges)))
            else:
                parts.append(f"{heading} has the settings of {first_heading}.\n")
    return "\n".join(parts)


def named_clusters() -> str:
    """Return a section for each service of the production preset, with its settings in every preset."""
    sections = []
    # Include the services that the preset runs only on request. Each one imitates a real product, such as Kafka.
    production = clusters.with_imitations(PRODUCTION)
    for service, imitation in parts_of(production):
        settings_table = table(clusters.COLUMNS, clusters.rows(service.name))
        sections.append(f"### {service.name}, after {imitation.product}\n\n{settings_table}")
    return "\n".join(sections)


def _setting_rows(record: type[Record], ranges: Ranges) -> Iterable[tuple[str, str, str]]:
    """Yield the name, the default with any other allowed values, and the meaning of each field of a settings class."""
    field_types = get_type_hints(record, include_extras=True)
    meanings = docstrings(record)
    for field in msgspec.structs.fields(record):
        annotation = field_types[field.name]
        values = _format_value(field.default, annotation)
        allowed_values = _format_allowed_values(ranges, field.name, annotation, field.default)
        if allowed_values:
            values += f" ({allowed_values})"
        yield f"`{field.name}`", values, meanings[field.name]


def docstrings(record: type[Record]) -> Mapping[str, str]:
    """Return the docstring of each field, including inherited fields, as one line of text.

    Python discards the docstrings of fields, so they are read from the source. Only the first base class is followed.
    A field without a docstring is omitted, which makes `_setting_rows` raise KeyError.
    """
    (definition,) = ast.parse(inspect.getsource(record)).body
    assert isinstance(definition, ast.ClassDef), f"{record} is not a class."

    texts: dict[str, str] = {}
    base = record.__bases__[0]
    if issubclass(base, Record) and base.__struct_fields__:
        texts.update(docstrings(base))

    # A field's docstring is a string literal that directly follows its annotated assignment.
    for statement, next_statement in pairwise(definition.body):
        match statement, next_statement:
            case ast.AnnAssign(target=ast.Name(id=field_name)), ast.Expr(value=ast.Constant(value=str(text))):
                texts[field_name] = " ".join(text.split())
    return texts


def _format_value(value: Any, annotation: Any) -> str:
    """Format a setting's value as it would be written in a scenario."""
    if value in (None, ()):
        return "none"
    if annotation == Microseconds and value:
        return f'`"{write_duration(value)}"`'
    return f"`{msgspec.json.encode(value).decode()}`"


def _format_allowed_values(ranges: Ranges, name: str, annotation: Any, default: Any) -> str:
    """Format a setting's other choices, or those bounds of its range that are unusual. Return "" if it has neither."""
    if get_origin(annotation) is Literal:
        other_choices = [choice for choice in get_args(annotation) if choice != default]
        return "or " + ", ".join(_format_value(choice, annotation) for choice in other_choices)
    if annotation not in (int, float, Microseconds):
        return ""

    is_time = annotation == Microseconds
    allowed = range_of(ranges, name, is_time)
    usual = TIME if is_time else COUNT  # The default ranges for durations and for plain numbers.

    bounds = []
    if allowed.least != usual.least:
        bounds.append(f"from {_format_bound(allowed.least, is_time)}")
    if allowed.most != usual.most:
        preposition = "to" if bounds else "up to"
        bounds.append(f"{preposition} {_format_bound(allowed.most, is_time)}")
    return " ".join(bounds)


def _format_bound(bound: float, is_time: bool) -> str:
    """Format one end of a range. A time other than zero gets a unit."""
    if is_time and bound:
        return write_duration(int(bound))
    return str(bound)


# ---------------------------------------------------------------- checks


def checks() -> str:
    """Return a section for each system, with its checks and what they guarantee.

    A check that an earlier section lists with the same guarantee is linked instead of repeated.
    """
    first_systems: dict[tuple[str, str], str] = {}  # The system that first listed each (check, guarantee) pair.
    parts = []
    for system in _SYSTEMS_WITH_SECTIONS:
        rows = []
        links = []
        for check, guarantee in _guarantee_rows(system):
            first_system = first_systems.setdefault((check, guarantee), system)
            if first_system == system:
                rows.append((check, guarantee))
            else:
                links.append(f"[{check}](#{first_system})")

        parts.append(f"## {system}\n")
        parts.append(table(("check", "holds if"), rows))
        if links:
            shared_checks = ", ".join(links)
            parts.append(f"It also has {shared_checks}.\n")
    return "\n".join(parts)


def _guarantee_rows(system: str) -> list[tuple[str, str]]:
    """List the name and the guarantee of each of a system's checks."""
    checks_module = import_module(module_of(system, "checks"))
    guarantees: dict[str, str] = dict(checks_module.GUARANTEES)
    # The check of protocol invariants is shared between systems, and so is the text of its guarantee.
    if INVARIANTS in system_of(system).checking.names:
        guarantees[INVARIANTS] = GUARANTEE
    return [(f"`{name}`", guarantee) for name, guarantee in guarantees.items()]


# ---------------------------------------------------------------- random faults


def fault_kinds() -> str:
    """Return the table of the kinds of random faults that a scenario can list, with system-specific kinds last."""
    systems_by_kinds: dict[tuple[str, ...], list[str]] = {}
    for system in BUILT_IN:
        # Ask for the faults of a minimal cluster: default settings, no scripted requests, and one client.
        service = service_of(system)
        faults = system_of(system).fault_model.faults(service, (), ("c1",))
        if faults is not None and faults.kinds:
            systems_by_kinds.setdefault(faults.kinds, []).append(system)

    rows = [(f"`{kind}`", KINDS[kind].summary) for kind in LISTED]
    for kinds, systems in systems_by_kinds.items():
        system_names = ", ".join(systems)
        rows.append((_format_names(kinds), f"only for {system_names}"))
    return table(("kind of fault", "effect"), rows)


def _profiles_table() -> str:
    """Return the table of profiles, which are named selections of random faults."""
    rows = [(f"`{name}`", profile.summary) for name, profile in PROFILES.items()]
    return table(("profile", "faults"), rows)


# ---------------------------------------------------------------- other tables


def limits_table() -> str:
    """Return the tables of the playground's limits, and of what happens when each is exceeded.

    A limit's *effect* is the sentence that says what happens beyond it, and may be empty. Limits that share their
    effect with many others get a separate table, which states the effect once.
    """
    effect_counts = Counter(effect for _, _, effect in limits())
    main_rows = []
    rows_by_effect: dict[str, list[tuple[str, str]]] = {}
    for subject, maximum, effect in limits():
        if not effect:
            main_rows.append((subject, maximum))
        elif effect_counts[effect] >= OWN_TABLE_FROM:
            rows_by_effect.setdefault(effect, []).append((subject, maximum))
        else:
            main_rows.append((subject, f"{maximum}. {effect}"))

    parts = [table(("what", "at most, and what happens beyond it"), main_rows)]
    for effect, rows in rows_by_effect.items():
        parts.append(f"The following limits all have the same effect. {effect}\n")
        parts.append(table(("what", "at most"), rows))
    return "\n".join(parts)


def table_from_module(path: str) -> str:
    """Return the table that a module defines with `COLUMNS` and `rows()`. `path` is relative to `playground`."""
    module = import_module(f"playground.{path}")
    return table(module.COLUMNS, module.rows())


TABLES: Mapping[str, Callable[[], str]] = {
    "command line": lambda: command_line(table),
    "commands": _commands_table,
    "requests": _requests_table,
    "selectors": lambda: forms_table("selector", SELECTORS),
    "steps": lambda: forms_table("step", STEPS),
    "questions": _questions_table,
    "reserved words": reserved_words,
    "settings": settings,
    "clusters": named_clusters,
    "terms": terms,
    "lessons": lambda: course_tables(table),
    "checks": checks,
    "kinds of faults": fault_kinds,
    "profiles": _profiles_table,
    "limits": limits_table,
    "Kafka requests": lambda: table_from_module("protocols.kafka.served"),
    "Kafka settings without effect": lambda: table_from_module("protocols.kafka.without_effect"),
    "Redis server's settings": lambda: table_from_module("protocols.redis_server.served"),
    "differences from Linux": lambda: table_from_module("usercode.hosts.program.differences"),
    "names of variables": lambda: table_from_module("usercode.hosts.variables.names"),
    "Redis commands": lambda: table_from_module("protocols.redis.served"),
    "ZooKeeper requests": lambda: table_from_module("protocols.zookeeper.served"),
    "stable API": lambda: describe_exports(STABLE),
    "provisional API": lambda: describe_exports(PROVISIONAL),
    "supporting types": lambda: _format_names(SUPPORTING) + "\n",
}
"""The function that generates each table, by the name in the table's opening comment."""


def update_pages(folder: Path, write: bool) -> int:
    """List the stale pages in `folder`, and update them if `write` is set.

    Return the exit code: 1 if any page is still stale, and otherwise 0.
    """
    stale_pages = regenerate_stale_pages(folder)
    for path, text in stale_pages.items():
        if write:
            path.write_text(text, encoding="utf-8")
            say(f"{path} is up to date again")
        else:
            say(f"{path} is stale")
    return 1 if stale_pages and not write else 0
