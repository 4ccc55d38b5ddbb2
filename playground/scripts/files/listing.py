"""The list of examples and of the other built-in scenarios. It parses no steps and loads no system."""

import json
import re
import tomllib
from collections.abc import Sequence
from typing import NamedTuple

from playground.io import BadInput, brief, nearest, visible
from playground.model.catalogue import (
    BUILT_IN,
    INTRODUCTIONS,
    SEVERAL,
    kind_called,
    other_names,
    system_called,
)
from playground.scripts.files.built_in import EXAMPLES, SCRIPTS, TOPICS, all_names, question_of, source_of

MULTI_SYSTEM = "multi-system"
"""The word that selects the scenarios with more than one system."""


class Entry(NamedTuple):
    """A scenario in the list, with the different systems that it runs."""

    name: str
    title: str
    systems: tuple[str, ...]
    story: str = ""

    def matches(self, word: str) -> bool:
        """Whether the word is in its name or title. A system must be one that it runs, or a word of its name."""
        if word.casefold() in ("example", "examples"):
            return self.name in EXAMPLES
        if word.casefold() == MULTI_SYSTEM:
            return len(self.systems) > 1
        if system := system_called(word):
            return system in self.systems or word.casefold() in self.name.split("-")
        return word.casefold() in f"{self.name} {self.title}".casefold()


def entries(words: Sequence[str] = ()) -> list[Entry]:
    """The scenarios that match all the words, sorted by name. Raises BadInput if there is none."""
    every = [entry_of(name) for name in sorted(all_names())]
    found = [entry for entry in every if all(map(entry.matches, words))]
    if not found:
        known = (*INTRODUCTIONS, *other_names(), *(part for entry in every for part in entry.name.split("-")))
        unknown = [word for word in words if not any(entry.matches(word) for entry in every)]
        hint = nearest(unknown[0].casefold(), known) if unknown else ""
        advice = hint or '; run "playground list --all" to see all scenarios'
        raise BadInput(f'no scenario matches "{visible(brief(" ".join(words)))}"{advice}')
    return found


def entry_of(name: str) -> Entry:
    """What the beginning of a built-in scenario or an example says."""
    source = source_of(name)
    if name in SCRIPTS:
        question, story = question_of(source)
        chosen = re.search(r"^set services=(\[.*\])", source, re.MULTILINE)
        assert chosen, "An example names its services."
        return Entry(name, question, tuple(map(kind_called, json.loads(chosen[1]))), story)
    scenario = tomllib.loads(source)
    cluster = scenario.get("cluster", {})
    kinds = (cluster.get(service, {}).get("kind", service) for service in cluster.get("services", BUILT_IN[:1]))
    return Entry(name, scenario["title"], tuple(dict.fromkeys(kinds)), scenario.get("story", ""))


def example_list() -> str:
    """What a bare `playground list` prints on a terminal."""
    width = max(map(len, EXAMPLES))
    lines = []
    for topic, names in TOPICS.items():
        lines.append(topic)
        lines += [f"  {name:<{width}}  {entry_of(name).title}" for name in names]
    lines += [
        "",
        f"{len(all_names()) - len(EXAMPLES)} more scenarios (playground list GROUP, or playground list --all)",
    ]
    groups = {**INTRODUCTIONS, MULTI_SYSTEM: SEVERAL}
    width = max(map(len, groups))
    lines += [f"  {name:<{width}}  {group.summary}" for name, group in groups.items()]
    return "\n".join((*lines, "", *_uses(EXAMPLES[0])))


def _uses(name: str) -> list[str]:
    return [
        f"Run one:        playground run {name}",
        f"Watch one:      playground play {name}",
        f"Copy one:       playground run {name} --show-script > mine.{'chaos' if name in SCRIPTS else 'toml'}",
    ]


def scenario_list(as_json: bool, words: Sequence[str] = ()) -> str:
    """What `playground list` prints. Raises BadInput if no scenario matches the words."""
    found = entries(() if list(words) in (["all"], ["scenarios"]) else words)
    if as_json:
        listed = [{"name": entry.name, "title": entry.title} for entry in found]
        return json.dumps(listed, ensure_ascii=False, separators=(",", ":"))
    width = max(len(entry.name) for entry in found)
    lines: list[str] = []
    titles = {entry.name: entry.title for entry in found}
    names = [name for name in EXAMPLES if name in titles]
    if names:
        lines += ["examples: chaos scripts to copy", *(f"  {name:<{width}}  {titles[name]}" for name in names), ""]
    others = [entry for entry in found if entry.name not in EXAMPLES]
    for system, about in (*INTRODUCTIONS.items(), ("", SEVERAL)):
        own = [entry for entry in others if (entry.systems == (system,) if system else len(entry.systems) > 1)]
        if own:
            lines.append(f"{system}: {about.summary}" if system else about.summary)
            for entry in sorted(own, key=lambda candidate: candidate.name != about.scenario):
                lines.append(
                    f"  {entry.name:<{width}}  {entry.title}{'  <- start here' if entry.name == about.scenario else ''}"
                )
                names.append(entry.name)
            lines.append("")
    lines += _uses(names[0])
    if not words:
        lines.append("Shorter lists:  playground list kafka, playground list snapshot")
    return "\n".join(lines)
