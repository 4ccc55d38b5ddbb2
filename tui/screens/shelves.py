"""The built-in lessons and scenarios, grouped by system for the library."""

from __future__ import annotations

import tomllib
from collections.abc import Mapping
from functools import cache
from itertools import chain
from pathlib import Path
from typing import Any, NamedTuple

from playground.io import IN_BROWSER
from playground.model.catalogue import BUILT_IN, PRACTICE
from playground.scripts.files import EXAMPLES, SUFFIX, all_names, entry_of, load
from playground.teaching import FIRST_STEPS, SECOND_HOUR, WORD, Document, TopicIndex, keywords
from playground.teaching.lessons import ENGLISH, Block, Course, Phrases, front_matter, split_into_blocks
from tui.systems.registry import HEADINGS, Heading

COURSE = Path("/course")
"""Where a web page has the teacher's own lessons and scenarios."""

OWN = Heading("This course", "from your teacher")
FIRST = Heading("First lessons", "what a distributed system is")
QUESTIONS = Heading("Examples", "short chaos scripts, one question each")
EXAM = Heading("Test yourself", "exam-style questions")
TOGETHER = Heading("Side by side", "several systems, one fault")
GOES_WRONG = Heading("The second hour", "what goes wrong")
SYSTEMS = {**HEADINGS, "two_phase": Heading("Two-phase commit", "all or nothing")}

EXAMPLE = "example"
SORTS = ("lesson", "practice", "scenario", EXAMPLE)
"""The words that ask for a sort of item, also in the plural, and are no topic."""
SORT_SYNONYMS = {"tutorial": "lesson"}


class Item(NamedTuple):
    """A lesson, with its `number` in the course, or else practice or a scenario. `systems` are those that it runs."""

    name: str
    title: str
    about: str
    systems: tuple[Heading, ...]
    number: int = 0
    minutes: int = 0
    folder: str | None = None
    """The folder of a teacher's own lesson or scenario."""
    line: str = ""
    """What the short list shows in place of the title."""
    topics: tuple[str, ...] = ()
    """What practice asks about; empty for a lesson or a scenario."""

    @property
    def sort(self) -> str:
        """`lesson`, `practice` or `scenario`."""
        if self.topics:
            return "practice"
        return "lesson" if self.number else "scenario"

    @property
    def command(self) -> str:
        """The command that opens it."""
        if self.topics:
            return f"playground practice {self.name}".rstrip()
        return f"playground {'learn' if self.number else 'play'} {self.name}"

    @property
    def scenario(self) -> str:
        """The argument with which `load` finds it."""
        return f"{self.folder}/{self.name}{SUFFIX}" if self.folder else self.name


ABOUT_PRACTICE = "Exam-style questions with a new case each time. Answers come from the real algorithm."
ALL_PRACTICE = Item(
    name="",
    title="Practise all the rules on fresh cases",
    about=ABOUT_PRACTICE,
    systems=tuple(HEADINGS[topic.systems[0]] for topic in PRACTICE.values()),
    line="Practise the rules on fresh cases",
    topics=tuple(PRACTICE),
)

Shelves = Mapping[Heading, tuple[Item, ...]]


@cache
def shelves() -> Shelves:
    """Everything, with the lessons first on each shelf."""
    order = (OWN, FIRST, GOES_WRONG, QUESTIONS, TOGETHER, *HEADINGS.values())
    found: dict[Heading, list[Item]] = {heading: [] for heading in order}
    if IN_BROWSER:
        found[OWN] = own_items(COURSE)
    course = Course()
    for number, cover in course.listed.items():
        cluster = _last_cluster(course.path(cover.name))
        item = Item(cover.name, cover.title, cover.about, _systems(cluster), number, cover.minutes)
        if cover.name in SECOND_HOUR:  # Its cluster may be only a prop, as a balancer is for causality.
            found[GOES_WRONG].append(item)
        else:
            found[FIRST if cover.part == course.covers[0].part else _shelf(item)].append(item)
    found[TOGETHER].append(ALL_PRACTICE)
    for name, topic in PRACTICE.items():
        system = HEADINGS[topic.systems[0]]
        found[system].append(Item(name, topic.summary, ABOUT_PRACTICE, (system,), topics=(name,)))
    for entry in map(entry_of, all_names()):
        systems = tuple(dict.fromkeys(SYSTEMS[kind] for kind in entry.systems if kind in SYSTEMS))
        item = Item(entry.name, entry.title, " ".join(entry.story.split()), systems)
        found[QUESTIONS if entry.name in EXAMPLES else _shelf(item)].append(item)
    return {heading: tuple(items) for heading, items in found.items() if items}


@cache
def short_list() -> Shelves:
    """What the library opens on: a teacher's own items, the first steps with the examples, and practice."""
    built = (item for shelf in shelves().values() for item in shelf if not item.folder and not item.topics)
    items = {(item.number > 0, item.name): item for item in built}
    steps: dict[Heading, tuple[Item, ...]] = {}
    for heading, some in FIRST_STEPS.items():
        if not some[0].is_lesson:  # The examples are the first scenarios.
            steps.setdefault(QUESTIONS, tuple(item._replace(line=item.title) for item in shelves()[QUESTIONS]))
        steps[Heading(*heading)] = tuple(items[step.is_lesson, step.name]._replace(line=step.line) for step in some)
    steps[EXAM] = (ALL_PRACTICE,)
    return {OWN: shelves()[OWN], **steps} if OWN in shelves() else steps


def in_language(found: Shelves, course: Course) -> Shelves:
    """The shelves with the built-in lessons in the language of `course`, as far as they are translated."""
    if course.language == ENGLISH:
        return found
    label = Phrases(course.language).label
    covers = {cover.name: cover for cover in course.covers}

    def translated(item: Item) -> Item:
        if not item.number or item.folder:
            return item
        cover = covers[item.name]
        return item._replace(title=cover.title, about=cover.about, line=label(item.line))

    return {Heading(*map(label, heading)): tuple(map(translated, items)) for heading, items in found.items()}


def own_items(folder: Path) -> list[Item]:
    """The lessons and scenarios in a teacher's folder."""
    covers = Course(str(folder)).covers if any(folder.glob("*.md")) else ()
    items = [
        Item(cover.name, cover.title, cover.about, (), number, cover.minutes, str(folder))
        for number, cover in enumerate(covers, 1)
    ]
    for path in sorted(folder.glob(f"*{SUFFIX}")):
        scenario = load(str(path))
        items.append(Item(path.stem, scenario.title, " ".join(scenario.story.split()), (), folder=str(folder)))
    return items


def _last_cluster(lesson: Path) -> Mapping[str, Any]:
    """The first may be there for contrast, as a primary and its backup are in the lessons on Raft."""
    text = lesson.read_text(encoding="utf-8")
    later = [
        part for part in split_into_blocks(text, lesson.name) if isinstance(part, Block) and part.kind == "cluster"
    ]
    return tomllib.loads(later[-1].source) if later else front_matter(text, lesson.name).values


def _systems(table: Mapping[str, Any]) -> tuple[Heading, ...]:
    cluster = table.get("cluster", {})
    kinds = (cluster.get(name, {}).get("kind", name) for name in cluster.get("services", BUILT_IN[:1]))
    return tuple(dict.fromkeys(SYSTEMS[kind] for kind in kinds if kind in SYSTEMS))


def _shelf(item: Item) -> Heading:
    return item.systems[0] if len(item.systems) == 1 else TOGETHER


def search(words: str, language: str = ENGLISH) -> Shelves:
    """The items on a topic, with the best match first on the first shelf; everything if the words name no topic.

    A word such as "lesson" or "practice" keeps only the items of that sort.
    """
    topic, sorts = _topic_and_sorts(words)
    everything: list[tuple[Heading, Item]] = []
    for heading, items in shelves().items():
        everything += [(heading, item) for item in items]
    ranked = [hit.key for hit in _index(language).search(topic)] if topic else everything
    # Practice has the name of its system, and whoever types only that is better served by a lesson.
    named = [(heading, item) for heading, item in everything if item.name == words and not item.topics]

    found: dict[Heading, list[Item]] = {}
    for heading, item in dict.fromkeys((*named, *ranked)):
        is_wanted = not sorts or item.sort in sorts or (EXAMPLE in sorts and heading == QUESTIONS)
        if is_wanted or (heading, item) in named:
            found.setdefault(heading, []).append(item)
    return {heading: tuple(items) for heading, items in found.items()}


def is_covered(words: str, language: str = ENGLISH) -> bool:
    """Return whether some item of any sort covers the topic, as opposed to merely mentioning its words."""
    topic, _ = _topic_and_sorts(words)
    return not topic or any(hit.is_on_topic for hit in _index(language).search(topic))


def _topic_and_sorts(words: str) -> tuple[str, set[str]]:
    topic = []
    sorts = set()
    for word in WORD.findall(words.casefold()):  # The search needs the fillers too, since they separate terms.
        singular = word.removesuffix("s")
        singular = SORT_SYNONYMS.get(singular, singular)
        if singular in SORTS:
            sorts.add(singular)
        else:
            topic.append(word)
    text = " ".join(topic)
    return (text if keywords(text) else ""), sorts


@cache
def _index(language: str) -> TopicIndex[tuple[Heading, Item]]:
    """An item is also found by its line in the short list, its sort, its shelf and its systems."""
    built_in = Course(language=language)
    lines = {item.command: item.line for items in short_list().values() for item in items}
    documents = {}
    for heading, items in shelves().items():
        for item in items:
            if item.number:
                course = Course(item.folder) if item.folder else built_in
                document = course.document(course.listed[item.number])
            else:
                document = Document(f"{item.name} {item.title}", "", body=item.about)
            labels = chain((lines.get(item.command, ""), item.sort), heading, *item.systems)
            documents[heading, item] = document._replace(body=" ".join((document.body, *labels)))
    return TopicIndex(documents)
