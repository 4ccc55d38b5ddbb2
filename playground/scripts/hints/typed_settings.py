"""Tells a setting from a write in the console, where `set acks=1` is the former and `set x=1` the latter."""

import re
from collections.abc import Iterator
from typing import NamedTuple

from playground.config import KEYS as LOAD_KEYS
from playground.config import (
    NICKNAMES,
    ProductNames,
    active_settings,
    is_other_name_of_setting,
    is_setting,
    our_meaning,
    plain,
    real_names_of,
    why_unmodelled,
)
from playground.io import as_argument, ascii_setting, brief
from playground.language import typo_of
from playground.model import Form, Spec
from playground.scripts.hints.situation import Situation
from playground.system_api import system_of

SET_FORM = Form("set", "set SETTING=VALUE ...", "replay your actions with these settings, and compare", "set acks=1")
LONGEST_LINE = 2_000
"""A longer line is not searched for settings."""

_OF_A_SCRIPT = "expect."
"""The prefix of the settings that belong to a script, and not to its cluster."""
_NAME = r"[\w.-]+"
_VALUE = r'(?:"[^"]*"|\[[^\]]*\]|[^"\[])*?'
_SETTING = re.compile(rf"({_NAME})\s*=\s*({_VALUE}|.*)(?:[\s,]+(?={_NAME}\s*=)|$)")
_WRITE = re.compile(rf"(?i:set)\s+({_NAME})(?:\s*=\s*|\s+)(.+)")


class NamedSetting(NamedTuple):
    """A setting under its full name, with its current value if it has one, and its other names."""

    key: str
    value: str = ""
    aliases: tuple[str, ...] = ()


def all_settings(spec: Spec) -> Iterator[NamedSetting]:
    """Yield the settings that a cluster accepts, including shorthands and those that are off."""
    aliases: dict[str, list[str]] = {}
    further = ["zones", "real_timings", *LOAD_KEYS]
    for service in spec.services:
        further += (f"{service.name}.members", *system_of(service.kind).machines.shorthands)
        for real_name, path in real_names_of(service.kind).items():
            aliases.setdefault(f"{service.name}.{path}", []).append(real_name)

    values = {setting.key: setting.value for setting in active_settings(spec)}
    for key in dict.fromkeys((*values, *aliases, *further)):
        yield NamedSetting(key, values.get(key, ""), tuple(aliases.get(key, ())))


def settings_in(line: str, spec: Spec) -> list[str]:
    """Return each `NAME=VALUE` of a line that starts with `set`, unless none of the names is a setting's."""
    verb, _, rest = line.strip().partition(" ")
    if verb.lower() != "set" or len(line) > LONGEST_LINE:
        return []

    pairs = []
    rest = ascii_setting(rest.strip())
    while rest and (found := _SETTING.match(rest)):
        pairs.append((found[1], found[2]))
        rest = rest[found.end() :]
    if not any(is_known(spec, name, value) for name, value in pairs):
        return []
    return [f"{name}={value}" for name, value in pairs]


def is_known(spec: Spec, name: str, value: str) -> bool:
    """Return whether a script's `set` takes this name for a setting. The value need not be valid."""
    own_name = ProductNames(spec, {}).key(name)
    if name.startswith(_OF_A_SCRIPT) or our_meaning(own_name, spec) or is_other_name_of_setting(spec, name):
        return True
    return is_setting(spec, own_name, value) or any(setting.key == own_name for setting in all_settings(spec))


def way_to_set(situation: Situation, setting: str) -> str:
    """Return a sentence on how to try a setting from this screen."""
    if can_replay(situation):
        return f'To replay your actions with that setting, type "set {brief(setting, LONGEST_LINE)}".'
    return f"A setting applies to the whole run. Start one with: playground play --set {as_argument(setting)}"


def can_replay(situation: Situation) -> bool:
    """Return whether the screen can replay its run with other settings. A lesson cannot."""
    return any(form.verb == "setting" for form in situation.forms)


def remark_on_name(situation: Situation, line: str) -> str:
    """Return a remark if the key of a line `set KEY VALUE` is or resembles a setting's name, and otherwise ""."""
    found = _WRITE.fullmatch(line.strip()) if len(line) <= LONGEST_LINE else None
    if found is None:
        return ""
    name, value = found.groups()
    spec = situation.session.spec
    if is_known(spec, name, value):
        return f'"{brief(name)}" is also a setting. {way_to_set(situation, f"{name}={value}")}'
    if reason := why_unmodelled(name, spec):
        return f"{reason[0].upper()}{reason[1:]}"
    if meant := _similar_setting(spec, name):
        return f'"{brief(name)}" is not a setting, but "{meant}" is. {way_to_set(situation, f"{meant}={value}")}'

    table, dot, _ = ProductNames(spec, {}).key(name).partition(".")
    if dot and any(setting.key.startswith(f"{table}.") for setting in all_settings(spec)):
        return f'Unknown setting "{brief(name)}".'
    return ""


def _similar_setting(spec: Spec, name: str) -> str:
    """Return the setting that this name misspells, or puts into the wrong table; "" if there is none."""
    settings = list(all_settings(spec))
    by_spelling: dict[str, str] = {}
    by_field: dict[str, str] = {}
    for setting in settings:
        by_spelling |= {plain(alias): alias for alias in (setting.key, *setting.aliases)}
        by_field.setdefault(setting.key.rpartition(".")[2], setting.key)
    names = by_field | by_spelling

    wanted = NICKNAMES.get(name, plain(name))
    # A workload's fields are everyday words, and a key such as `key` is no slip for `keys`.
    distinctive = [spelling for spelling, key in by_field.items() if not key.startswith("workload.")]
    meant = names.get(wanted) or names.get(typo_of(wanted, (*distinctive, *by_spelling)), "")
    table, _, field = name.rpartition(".")
    if meant or not any(setting.key.startswith(f"{table}.") for setting in settings):
        return meant
    return names.get(field) or names.get(typo_of(field, names), "")
