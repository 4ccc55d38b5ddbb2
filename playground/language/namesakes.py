"""Lets a plug-in keep a name that the built-in language has too, perhaps only since a later release.

The plug-in's meaning wins for its own services, and the built-in one stays for the others. Inside the playground, the
plug-in's question, rule or keyword gets a longer name, so no table of built-in names takes it for one of its own.
"""

import re
from collections.abc import Collection, Mapping, Sequence
from importlib import import_module

from msgspec.structs import replace

from algorithms.machine import Record
from playground.language.table import BUILT_IN, STEPS
from playground.model import Forms, catalogue, verb_of

Kinds = Mapping[str, str]
"""The system of each service of a cluster. It is empty if a line is read without its cluster."""

OWN_RULE = "of_plugin__"
"""Begins the name that a plug-in's rule gets if the built-in grammar has a rule of its name."""

_FIRST_KEYWORDS = re.compile(r'((?:\A|->\s*\w+\s*\|)\s*)("[\w-]+")((?:\s+"[\w-]+")*)')
"""In a form's grammar: what precedes an alternative, its first keyword, and the keywords that follow at once."""

_LITERAL = r'"(?:\\.|[^"\\])*"|/(?:\\.|[^/\\\n])+/'


# ---------------------------------------------------------------- questions and selectors


def question_meant(name: str, words: Sequence[str], kinds: Kinds) -> str:
    """`PLUGIN:NAME` if these arguments ask a plug-in's question in place of a built-in one; otherwise `name`."""
    plugins = catalogue.plugins_in_use()
    if not plugins or not BUILT_IN.has_function(name):
        return name
    named = [word for word in words if word in kinds]
    for service in named[-1:] or kinds:
        if kinds[service] in plugins and _answers(plugins[kinds[service]], name, words, service):
            return f"{kinds[service]}:{name}"
    return name


def _answers(plugin: catalogue.Installed, name: str, words: Sequence[str], service: str) -> bool:
    names_service = bool(words) and words[-1] == service
    forms: Forms = plugin.requests.forms
    for question in forms.questions:
        if question.name == name:
            most = question.most + 1 if names_service else question.most
            return question.least <= len(words) <= most
    is_own_role = _has_role(plugin, name) and name not in BUILT_IN.roles
    return names_service and len(words) == 1 and (is_own_role or name in plugin.inspection.questions)


def is_role_of(service: str, name: str, kinds: Kinds) -> bool:
    """Whether `name(service)` selects by role, although some system has a selector of that name for keys."""
    kind = (kinds or {service: service}).get(service, "")
    if plugin := catalogue.plugins_in_use().get(kind):
        return _has_role(plugin, name) and name not in plugin.inspection.selectors
    return name in BUILT_IN.roles and kind in catalogue.BUILT_IN


def _has_role(plugin: catalogue.Installed, name: str) -> bool:
    return name in (*plugin.inspection.roles, *plugin.inspection.stand_ins)


# ---------------------------------------------------------------- commands


def set_apart(plugin: str, forms: Forms, taken_rules: Collection[str]) -> Forms:
    """A plug-in's forms, with a grammar that shares no rule and no command's first keywords with the built-in one."""
    defined = re.findall(r"^[?!]?([a-z_]+):", forms.rules, re.MULTILINE)

    def with_own_name(found: re.Match[str]) -> str:
        arrow, name = found.groups("")
        is_namesake = name in taken_rules and (arrow or name in defined)
        return f"{arrow}{OWN_RULE}{name}" if is_namesake else found[0]

    def with_own_keyword(found: re.Match[str]) -> str:
        if _keywords_in(found) not in _built_in_verbs():
            return found[0]
        return found[1] + _terminal(plugin, found[2].strip('"')) + found[3]

    def rewritten(source: str) -> str:
        return re.sub(rf"{_LITERAL}|(->\s*)?(\w+)", with_own_name, source)

    commands = tuple(
        replace(form, grammar=_FIRST_KEYWORDS.sub(with_own_keyword, rewritten(form.grammar))) for form in forms.commands
    )
    declared = "".join(f"\n%declare {_terminal(plugin, word)}" for word in _shared_keywords(plugin))
    return replace(forms, commands=commands, rules=rewritten(forms.rules) + declared)


def terminals_of_verb(word: str, usual: str, service: str, kinds: Kinds) -> list[str]:
    """The terminals as which the first word of a command is tried, in order.

    `usual` is the lexer's terminal, and `service` the name before the word, if any. Without that name, a fault or a
    step keeps its built-in meaning, since the playground writes such lines itself.
    """
    terminals = [usual]
    for name, plugin in catalogue.plugins_in_use().items():
        if word in _shared_keywords(name):
            own = _terminal(name, word)
        elif service and word in plugin.requests.commands:
            own = "NAME"
        else:
            continue
        if service:
            is_addressed = kinds.get(service, service) == name
        else:
            is_addressed = name in kinds.values() and _begins_only_requests(word)
        if is_addressed and word not in plugin.requests.verbs:
            return [own] if service else [own, usual]
        terminals.append(own)
    return terminals


def is_namesake_for(system: str, request: Record) -> bool:
    """Whether the request only shares its verb with a command of this system, and belongs to another."""
    for name, plugin in catalogue.plugins_in_use().items():
        verb = verb_of(request)
        if verb in _built_in_verbs() and verb.split()[0] in _shared_keywords(name):
            is_the_plugins = type(request) in import_module(plugin.requests.forms.verbs).REQUESTS
            if is_the_plugins:
                return system != name
            if system == name and verb not in plugin.requests.verbs:
                return True
    return False


@catalogue.cached_per_language
def verbs_of_plugins() -> frozenset[str]:
    """The words for which `terminals_of_verb` can have more than the usual terminal."""
    plugins = catalogue.plugins_in_use().items()
    return frozenset(word for name, plugin in plugins for word in (*_shared_keywords(name), *plugin.requests.commands))


@catalogue.cached_per_language
def _shared_keywords(plugin: str) -> list[str]:
    """The first words of the plug-in's commands that begin as a built-in one does."""
    commands = catalogue.plugins_in_use()[plugin].requests.forms.commands
    verbs = (_keywords_in(found) for form in commands for found in _FIRST_KEYWORDS.finditer(form.grammar))
    return sorted({verb.split()[0] for verb in verbs if verb in _built_in_verbs()})


@catalogue.cached_per_language
def _built_in_verbs() -> frozenset[str]:
    forms = (*BUILT_IN.commands, *STEPS)
    spelt = (_keywords_in(found) for form in forms for found in _FIRST_KEYWORDS.finditer(form.grammar))
    return frozenset((*spelt, *(form.verb for form in forms if not form.form.startswith("SERVICE:"))))


def _begins_only_requests(word: str) -> bool:
    requests = [form for own in catalogue.forms().values() for form in own.commands]
    return all(form in requests for form in (*BUILT_IN.commands, *STEPS) if form.verb.split()[0] == word)


def _keywords_in(found: re.Match[str]) -> str:
    return " ".join((found[2] + found[3]).replace('"', "").split())


def _terminal(plugin: str, word: str) -> str:
    """The underscore makes Lark leave it out of the tree, like the keyword that it stands for."""
    return re.sub(r"\W", "_", f"_VERB_{plugin}_{word}", flags=re.ASCII).upper()
