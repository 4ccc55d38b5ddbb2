"""How the event log treats the notes of one service. A system's subclass also remembers what its picture needs."""

from collections.abc import Callable, Mapping
from typing import Any, ClassVar, NamedTuple

from algorithms.machine import Append, Invoke, Note, Received, Record, Rule, Save, Send, SetTimer, Words
from nodes.observation import Turn
from playground.model import Chapter, Sort

WAITS = "election"
"""A leader has no timer whose name ends so."""


class EarlierNote(NamedTuple):
    """A note of this rule that is about the same things as a later note."""

    rule: Rule
    shared: Mapping[str, str]
    """By the name of a value in this note: its name in the later one."""

    def fits(self, words: Words, later: Words) -> bool:
        is_alike = (words.values[ours] == later.values[theirs] for ours, theirs in self.shared.items())
        return words.rule == self.rule and all(is_alike)


class Reversal(NamedTuple):
    """How a periodic check comes to undo a decision. The `remark` states its rule."""

    undoes: EarlierNote
    waits_for: tuple[EarlierNote, ...]
    remark: str


class ServiceNotes:
    """Finds the sort of an event. It changes nothing and keeps a bounded amount.

    A subclass registers handlers in `on_send` and `on_save`. Other messages and values cost nothing.
    """

    requests: ClassVar[tuple[type[Record], ...]] = ()
    """Messages with which clients make requests."""
    responses: ClassVar[tuple[type[Record], ...]] = ()
    """Messages that answer clients."""
    notes: ClassVar[Mapping[Rule, Sort]] = {}
    """The sort of important notes, by the rule they cite."""
    steps_down: ClassVar[tuple[Rule, ...]] = ()
    """Rules that make a leader step down. For other servers, notes with these rules are not important."""
    chapters: ClassVar[tuple[Chapter, ...]] = ()
    """The rules whose sentences `playground events` lists."""
    reworded: ClassVar[Mapping[Rule, str]] = {}
    """Sentences that replace those of an inner machine's rules, because they mean something else here."""
    routine: ClassVar[tuple[Rule, ...]] = ()
    """Rules whose notes are shown only on request, as those of the sort `COMMIT` are."""
    routine_under_load: ClassVar[tuple[Rule, ...]] = ()
    """Sentences that a workload causes in a healthy cluster. The screen takes them for routine if there is one."""
    reversals: ClassVar[Mapping[Rule, Reversal]] = {}
    """For "why?": the sentences with which a timer undoes an earlier decision."""
    openings: ClassVar[Mapping[Rule, str]] = {}
    """For diagrams: how an exchange has begun that has a note only at its end. It takes that note's values."""
    retractions: ClassVar[Mapping[Rule, Rule]] = {}
    """For diagrams: the sentences that take back a node's note with the same values, each with that note's rule."""
    failures: ClassVar[tuple[Rule, ...]] = ()
    """For diagrams: the sentences in which a client's request goes wrong. The first of each is drawn."""
    leader_title: ClassVar[str] = "leader"
    """What diagrams call the node that `leader(SERVICE)` means."""
    journal: ClassVar[str] = ""
    """The journal whose records are passed to `appended`."""

    def __init__(self) -> None:
        self.announced: dict[str, None] = {}
        """Nodes with a note of the sort `LEADER`, and none of `steps_down` since."""
        self._sorts = {rule.id: sort for rule, sort in self.notes.items()}
        self._last_words = {rule.id for rule in self.steps_down}
        self.asked = ""
        """The item (such as a key) of the user's latest request."""
        self.times_asked = 0
        """The number of such requests."""
        self.on_send: dict[type[Record], Callable[[Turn, str, Any], object]] = {}
        """Handlers by the type of the message; they get the turn, the target and the message."""
        self.on_save: dict[type[Any], Callable[[Turn, Save], Sort | None]] = {}
        """Handlers by the type of the saved value. They return the sort of the turn's notes, or None."""

    def asks(self, command: Record) -> None:
        """The user makes a request through a client."""

    def appended(self, turn: Turn, append: Append) -> None:
        """Records are written to the journal `journal`."""

    def waits(self, turn: Turn, timer: SetTimer) -> None:
        """A node in `announced` sets a timer. After an election timer, stepping down is no news any more."""
        if timer.name.endswith(WAITS):
            self.end(turn.at, turn.node)

    def end(self, at: int, node: str) -> None:
        """The node has gone down, or waits for an election."""
        self.announced.pop(node, None)

    # ------------------------------------------------------------ sorts of events

    def sort_of(self, turn: Turn) -> Sort:
        """The sort of a turn, as its messages show it."""
        event = turn.event
        if type(event) is Received and type(event.message) in (*self.requests, *self.responses):
            return Sort.CLIENT
        for effect in turn.effects:
            if type(effect) is Invoke:
                return Sort.CLIENT
            if type(effect) is Send and (sort := self.sort_of_message(effect.message)) is not None:
                return sort
        return Sort.NOTE

    def sort_of_note(self, turn: Turn, note: Note, sort: Sort) -> Sort:
        if note.rule in self._last_words and turn.node in self.announced:
            del self.announced[turn.node]
            return Sort.ELECTION
        sort = self._sorts.get(note.rule, sort)
        if sort is Sort.LEADER and self._last_words:
            self.announced[turn.node] = None
        return sort

    def sort_of_message(self, message: Record) -> Sort | None:
        """The sort of a turn that sends this message; None if the message does not decide it."""
        return Sort.CLIENT if type(message) in self.requests else None
