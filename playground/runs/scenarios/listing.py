"""The list of built-in scenarios, grouped by system. It parses no steps and loads no system."""

from __future__ import annotations

import json
import tomllib
from collections.abc import Sequence
from typing import Any, NamedTuple

from playground.io.errors import BadInput, nearest
from playground.io.escaping import brief, visible
from playground.runs.scenarios.built_in import built_in, source_of
from playground.session.plugin.catalogue import BUILT_IN, INTRODUCTIONS, SEVERAL, other_names, system_called


class Entry(NamedTuple):
    """A scenario in the list, with the different systems that it runs."""

    name: str
    title: str
    systems: tuple[str, ...]

    def matches(self, word: str) -> bool:
        """Whether the word is in its name or title. A system must be one that it runs, or a word of its name."""
        if system := system_called(word):
            return system in self.systems or word.casefold() in self.name.split("-")
        return word.casefold() in f"{self.name} {self.title}".casefold()


def entries(words: Sequence[str] = ()) -> list[Entry]:
    """The scenarios that match all the words, sorted by name. Raises BadInput if there is none."""
    every = [_entry(name, tomllib.loads(source_of(name))) for name in built_in()]
    found = [each for each in every if all(map(each.matches, words))]
    if not found:
        known = (*INTRODUCTIONS, *other_names(), *(part for each in every for part in each.name.split("-")))
        unknown = [word for word in words if not any(each.matches(word) for each in every)]
        hint = nearest(unknown[0].casefold(), known) if unknown else ""
        advice = hint or '; "playground list" shows all of them'
        raise BadInput(f'no scenario matches "{visible(brief(" ".join(words)))}"{advice}')
    return found


def _entry(name: str, scenario: dict[str, Any]) -> Entry:
    cluster = scenario.get("cluster", {})
    kinds = (cluster.get(each, {}).get("kind", each) for each in cluster.get("services", BUILT_IN[:1]))
    return Entry(name, scenario["title"], tuple(dict.fromkeys(kinds)))


def scenario_list(as_json: bool, words: Sequence[str] = ()) -> str:
    """What `playground list` prints. Raises BadInput if no scenario matches the words."""
    found = entries(words)
    if as_json:
        listed = [{"name": each.name, "title": each.title} for each in found]
        return json.dumps(listed, ensure_ascii=False, separators=(",", ":"))
    width = max(len(each.name) for each in found)
    lines: list[str] = []
    names: list[str] = []
    for system, about in (*INTRODUCTIONS.items(), ("", SEVERAL)):
        own = [each for each in found if (each.systems == (system,) if system else len(each.systems) > 1)]
        if own:
            lines.append(f"{system}: {about.summary}" if system else about.summary)
            for each in sorted(own, key=lambda each: each.name != about.scenario):
                lines.append(
                    f"  {each.name:<{width}}  {each.title}{'  <- start here' if each.name == about.scenario else ''}"
                )
                names.append(each.name)
            lines.append("")
    lines.append(f"Watch one:      playground play {names[0]}")
    lines.append(f"Check one:      playground run {names[0]}")
    if not words:
        lines.append("Shorter lists:  playground list kafka, playground list snapshot")
    return "\n".join(lines)
