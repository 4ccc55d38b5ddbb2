"""The grammar of the command language, and the parser's tables, which are made from it in advance.

`language.lark` has what is common; the faults (`faults`) and the systems (`forms.py`) add their sentences. Making the
tables takes a fifth of a second, so they are shipped as text, and nothing is ever read from a folder that others may
write to. Tables of another grammar, or of another version of Lark, are not used. `make tables` writes them.
"""

import json
import re
from hashlib import sha256
from pathlib import Path
from typing import Any

import lark
import msgspec
from lark import Lark
from lark.exceptions import GrammarError, LexError
from lark.grammar import Rule
from lark.lexer import TerminalDef

from playground.io import BadInput
from playground.language.faults import BY_RULE
from playground.language.namesakes import set_apart
from playground.model import Forms
from playground.model.catalogue import (
    all_forms,
    cached_per_language,
    forget_plugins,
    forms,
    package_of,
    plugins_in_use,
)

GRAMMAR = Path(__file__).with_name("language.lark")
TABLES = Path(__file__).with_name("language.json")


@cached_per_language
def _grammars() -> dict[str, Forms]:
    """`all_forms`, with the plug-ins' grammars set apart from the built-in one."""
    found = all_forms()
    for plugin in plugins_in_use():
        taken = {*_rules(_common()), *(rule for system_forms in forms().values() for rule in _rules_of(system_forms))}
        found[package_of(plugin)] = set_apart(plugin, found[package_of(plugin)], taken)
    return found


@cached_per_language
def grammar() -> str:
    """The whole grammar, in Lark's notation."""
    systems = _grammars().values()
    requests = "\n     | ".join(form.grammar for system in systems for form in system.commands if form.grammar)
    rules = "\n".join(system.rules for system in systems if system.rules)
    return f"{_common().replace('%REQUESTS%', requests)}\n{rules}"


@cached_per_language
def packages_by_rule() -> dict[str, str]:
    """The package that builds each rule which the common grammar does not have, by the rule's name or alias."""
    return {rule: name for name, own in _grammars().items() for rule in _rules_of(own)}


def _rules_of(own: Forms) -> list[str]:
    return _rules("\n".join((own.rules, *(form.grammar for form in own.commands))))


def _rules(source: str) -> list[str]:
    return [alias or name for alias, name in re.findall(r"->\s*(\w+)|^[?!]?([a-z_]+):", source, re.MULTILINE)]


def _common() -> str:
    source = GRAMMAR.read_text(encoding="utf-8")
    for subject in dict.fromkeys(description.subject for description in BY_RULE.values()):
        alternatives = (
            f"{description.grammar} -> {rule}"
            for rule, description in BY_RULE.items()
            if description.subject == subject
        )
        source = source.replace(f"%{subject}%", "\n     | ".join(alternatives))
    return source


def load_parser() -> Lark:
    """The parser, made from the grammar if its tables are not there. Raises BadInput if a plug-in does not fit in."""
    source = grammar()
    found = _shipped()
    plugins = [name for name in all_forms() if name not in forms()]
    try:
        if sentence := next(filter(None, map(_misfit, plugins)), ""):
            raise GrammarError(sentence)
        return _restored(found) if found.get("of") == fingerprint(source) else make_parser(source)
    except (GrammarError, LexError) as error:
        if not plugins:
            raise
        forget_plugins()  # The other clusters of this process still have a language.
        reason = " ".join(str(error).split())
        raise BadInput(f"the commands of {' and '.join(plugins)} cannot be added to the grammar: {reason}") from None


def _misfit(plugin: str) -> str:
    """What Lark would not notice: a name that another plug-in has, or a form that nothing implements."""
    own = all_forms()[plugin]
    others = [plugin_forms for name, plugin_forms in all_forms().items() if name != plugin and name not in forms()]
    rules = {rule for other in others for rule in _rules_of(other)}
    functions = {question.name for other in others for question in other.questions}
    functions |= {name for other in others for name in (*other.places, *other.roles)}
    if taken := next((rule for rule in _rules_of(own) if rule in rules), ""):
        return f'the rule or alias "{taken}" already exists; choose another name'
    if taken := next(
        (name for name in (*(question.name for question in own.questions), *own.places) if name in functions), ""
    ):
        return f'the function or selector "{taken}" already exists; choose another name'
    if _rules_of(own) and not own.verbs:
        return "its forms have a grammar, but name no module as `verbs`"
    return "its forms have questions, but name no module as `answers`" if own.questions and not own.answers else ""


def _shipped() -> dict[str, Any]:
    found: dict[str, Any] = msgspec.json.decode(TABLES.read_bytes()) if TABLES.is_file() else {}
    return found


def make_parser(source: str) -> Lark:
    """The lexer marks a keyword wherever it stands; `keywords.read` finds those that are meant as names."""
    return Lark(
        source,
        parser="lalr",
        lexer="basic",
        start=["command", "step", "condition"],
        maybe_placeholders=True,
        propagate_positions=True,
        g_regex_flags=re.ASCII,
    )


def fingerprint(source: str) -> str:
    """Which grammar and which Lark the tables are of."""
    return sha256(f"{lark.__version__}\n{source}".encode()).hexdigest()


def _restored(found: dict[str, Any]) -> Lark:
    """JSON has turned the numbers of states and of what they share into texts."""
    automaton = found["data"]["parser"]["parser"]
    automaton["states"] = {int(number): state for number, state in automaton["states"].items()}
    memo = {int(number): entry for number, entry in found["memo"].items()}
    return Lark.load({"data": found["data"], "memo": memo})


def write_tables() -> None:
    """Write them beside the grammar, if it has changed."""
    if _shipped().get("of") == fingerprint(grammar()):
        return
    data, memo = make_parser(grammar()).memo_serialize([TerminalDef, Rule])
    tables = json.dumps({"of": fingerprint(grammar()), "data": data, "memo": memo}, separators=(",", ":"))
    TABLES.write_text(f"{tables}\n", encoding="utf-8")
