"""Parses the block `show`, which says what the screen draws on a page."""

import re
from collections.abc import Sequence
from typing import NamedTuple, get_args

from msgspec.structs import replace

from algorithms.machine import RECORD_KINDS, counted
from playground.debugger.sequence import CLOCKS
from playground.health import DETAILS, Detail
from playground.io import brief, nearest, read_duration
from playground.language import no_such, parse_step, write_command
from playground.model import Let, commands_in
from playground.system_api import KEY, Extra
from playground.teaching.lessons.blocks import Block
from playground.teaching.lessons.lesson import Demonstration, Drawn, Focus, Gauge, LowerPane, Page
from playground.teaching.lessons.tasks import Entry, Place, entries_of, first_word
from playground.teaching.lessons.vocabulary import SERVICE

PANES = ("tile", "map", "overview", "service", "events", "inspect", "time", "diagram")
IN_SEQUENCE = ("draw", "beside", "clocks")
SHOWABLE = (
    "service", "pane", "node", "key", "events", "moment", "diagram", "operations", "check", "value", "follow", "modulo",
    "hide", "case", "press", "sequence", *IN_SEQUENCE, "replicas", "below", "lanes",
)  # fmt: skip
NOTHING = "nothing"


class Pressable(NamedTuple):
    """A key of the dashboard that a page can ask for: its action, and how the commands that it gives begin."""

    action: str
    commands: tuple[str, ...]


PRESSABLE = {
    "x": Pressable("kill", ("kill", "restart")),
    "z": Pressable("freeze", ("pause", "resume")),
    "p": Pressable("partition", ("partition", "isolate")),
    "l": Pressable("links", ("cut", "slow", "lose", "duplicate")),
    "H": Pressable("heal", ("heal",)),
    "C": Pressable("calm", ("calm",)),
    "e": Pressable("elect", ("transfer",)),
    "n": Pressable("grow", ("add node",)),
    "N": Pressable("shrink", ("remove node",)),
    "m": Pressable("add_consumer", ("add consumer", "consume")),
    "M": Pressable("remove_consumer", ("remove consumer", "consume stop")),
    "f": Pressable("follow_write", ("put", "produce", "create", "set", "propose")),
}


def focus(block: Block, shown: Focus, place: Place) -> Focus:
    """Add the lines of a `show` to what is `shown` already."""
    for entry in entries_of(block, SHOWABLE):
        read = _in_sequence if entry.word in IN_SEQUENCE else _shown
        shown = replace(shown, **read(entry, shown, place))
    return shown


def _shown(entry: Entry, shown: Focus, place: Place) -> dict[str, object]:
    match entry.word:
        case "service":
            return {"service": place.known(entry, place.names.services)}
        case "pane" | "diagram":
            return {"pane": place.known(entry, PANES) if entry.word == "pane" else entry.word}
        case "follow":  # Stored lessons may have any words here, so only the check objects to them.
            return {"follows": True, "followed": entry.text}
        case "hide":
            return {"hidden": (*(shown.hidden or ()), *_details(entry, place))}
        case "modulo" | "case" | "sequence" | "replicas" | "below" | "lanes":
            return _sketch(entry, shown, place)
        case "press":
            return {"press": _key(entry, place)}
        case "key" | "events" | "operations":
            return {entry.word: entry.text}
        case "node":
            step = parse_step(f"let shown_node = {entry.text}", place.where, entry.number, place.names)
            assert isinstance(step, Let), "A line that begins with let is one."
            return {"node": step.who}
        case "moment":
            with place.at(entry.number):
                return {"moment": read_duration(entry.text)}
        case "check":
            return {"checks": (*shown.checks, place.known(entry, place.names.checks))}
        case "value":
            return {"gauges": (*shown.gauges, Gauge(place.braces(entry)[0], place.term(entry)))}
        case _:
            raise place.wrong(entry.number, no_such("thing to show", entry.text.split()[0], SHOWABLE, SHOWABLE))


def _details(entry: Entry, place: Place) -> list[Detail]:
    words = entry.text.replace(",", " ").split()
    if words == [NOTHING]:
        return []
    valid = f'hide takes "{NOTHING}" alone, or some of {", ".join(DETAILS)}'
    if not words:
        raise place.wrong(entry.number, valid)
    for word in words:
        if word not in DETAILS:
            raise place.wrong(entry.number, f'"{brief(word)}" cannot be hidden; {valid}')
    return [detail for detail in DETAILS if detail in words]


def _titles(entry: Entry, place: Place) -> tuple[str, ...]:
    titles = tuple(title.strip() for title in entry.text.split(","))
    if not all(titles):
        raise place.wrong(entry.number, 'lanes takes a title for each cluster, as in "lanes eager, cooperative"')
    return titles


def _lower_pane(entry: Entry, place: Place) -> LowerPane:
    match entry.text.split():
        case ["nothing"]:
            return LowerPane()
        case ["impact"]:
            return LowerPane("impact")
        case ["clients"]:
            return LowerPane("clients", KEY)
        case ["clients", key]:
            return LowerPane("clients", key.removeprefix("/"))
    raise place.wrong(entry.number, 'below takes "impact", "clients", "clients KEY" or "nothing"')


def _key(entry: Entry, place: Place) -> str:
    if entry.text not in PRESSABLE:
        raise place.wrong(entry.number, f"press takes one of the keys {', '.join(PRESSABLE)}")
    return entry.text


def _sketch(entry: Entry, shown: Focus, place: Place) -> dict[str, object]:
    """What takes the place of the cluster's picture, or of its lowest rows."""
    if entry.word == "below":
        return {"below": _lower_pane(entry, place)}
    if entry.word == "lanes":
        return {"lanes": _titles(entry, place)}
    if entry.word == "sequence":
        return {"ends_sequence": True} if entry.text == "off" else {"sequence": _columns(entry, place)}
    if entry.word == "replicas":
        return _replicas(entry, place)
    if entry.word == "case":
        return {"case": (*shown.case, _row_of_case(entry, shown, place))}
    if not re.fullmatch(r"[2-6](\s+[2-6])?", entry.text):
        raise place.wrong(entry.number, 'modulo takes one or two numbers of nodes from 2 to 6, as in "modulo 3 4"')
    return {"modulo": tuple(map(int, entry.text.split()))}


def _replicas(entry: Entry, place: Place) -> dict[str, object]:
    key, *extras = entry.text.split() or [""]
    if not key or any(extra not in get_args(Extra) for extra in extras):
        raise place.wrong(entry.number, f'replicas takes "off", or a key and any of {", ".join(get_args(Extra))}')
    return {"replicas": "" if entry.text == "off" else key, "extras": tuple(extras)}


def _columns(entry: Entry, place: Place) -> tuple[str, ...]:
    columns = tuple(dict.fromkeys(entry.text.replace(",", " ").split()))
    known = (*place.names.nodes, *place.names.services)
    for column in columns:
        if column not in known:
            raise place.wrong(entry.number, no_such("node or service", column, known, known))
    if len(columns) == 1:
        raise place.wrong(entry.number, 'sequence takes at least two columns, as in "sequence c1 raft", or none')
    return columns


def _in_sequence(entry: Entry, shown: Focus, place: Place) -> dict[str, object]:
    """What a sequence diagram has in it."""
    if entry.word == "clocks":
        return {"clocks": place.known(entry, CLOCKS)}
    if entry.word == "beside":
        column, label = first_word(place.braces(entry)[0])
        known = (*place.names.nodes, *place.names.services)
        if column not in known:
            raise place.wrong(entry.number, no_such("node or service", column, known, known))
        return {"beside": (*shown.beside, (column, Gauge(label, place.term(entry))))}
    names, _, words = entry.text.partition(":")
    drawn = [Drawn(name, words.strip()) for name in names.replace(",", " ").split()]
    if not drawn:
        raise place.wrong(entry.number, 'draw takes types of message or rules, as in "draw RequestVote: Vote for me."')
    types = sorted({kind.__name__ for kind in RECORD_KINDS})
    for name in (arrow.name for arrow in drawn):
        if name[0].isupper() and name not in types:  # Rules and JSON messages are in lower case, and have no list.
            raise place.wrong(entry.number, f'unknown message type "{brief(name)}"{nearest(name, types)}')
    return {"drawn": (*shown.drawn, *drawn)}


def _row_of_case(entry: Entry, shown: Focus, place: Place) -> tuple[str, ...]:
    cells = tuple(cell.strip() for cell in entry.text.split("|"))
    if shown.case and len(cells) != len(shown.case[0]):
        raise place.wrong(entry.number, 'each line of a case has as many cells as the first, with "|" between them')
    return cells


def check_lanes(pages: Sequence[Page], place: Place) -> None:
    """Raise BadInput if a page's `lanes` have more titles than there have been clusters."""
    clusters = 0
    for page in pages:
        clusters += page.setup is not None
        if len(page.focus.lanes) > clusters:
            so_far = f"the lesson has had only {counted(clusters, 'cluster')} so far"
            raise place.wrong(page.line, f"lanes has {len(page.focus.lanes)} titles, but {so_far}")


def check_page(page: Page, place: Place) -> None:
    """Raise BadInput if the finished page lacks what its `show` refers to."""
    if page.focus.case and page.question is None:
        raise place.wrong(page.line, "a case needs a question on its page")
    if key := page.focus.press:
        commands = PRESSABLE[key].commands
        if not first_command(page).startswith(commands):
            verbs = " or ".join(f'"{command}"' for command in commands)
            raise place.wrong(page.line, f'"press {key}" needs a run on its page whose first command is {verbs}')


def first_command(page: Page) -> str:
    """The first command of the page's run, without its service; empty if there is none."""
    lines = page.task.lines if isinstance(page.task, Demonstration) else ()
    commands = (write_command(command) for line in lines for command in commands_in(line.step))
    return SERVICE.sub("", next(commands, ""))
