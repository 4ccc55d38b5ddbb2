"""What the walks through Paxos and Zab share: one step for all servers that do the same, and a limit on attempts."""

from collections.abc import Callable, Collection, Hashable, Iterable, Sequence

from algorithms.machine import Note, Send
from nodes.observation import Turn
from playground.system_api import WRITES, Reaction, Tone, Trail, said
from playground.text import are_needed


class QuorumReaction(Reaction):
    """A reaction whose steps are messages to a quorum, and the quorum's answers."""

    most_attempts = 4
    """How many ballots or elections are told after one action. Under some faults they never end."""

    def __init__(self, trail: Trail) -> None:
        super().__init__(trail)
        self.attempts = 0
        """The ballots or elections since the last action."""
        self._actors: dict[Hashable, list[str]] = {}
        """The nodes that have taken each step since the last action."""

    def notice_action(self) -> None:
        self.attempts = 0
        self._actors = {}

    @property
    def is_repeating(self) -> bool:
        """Whether there have been so many attempts that the later ones are left out."""
        return self.attempts > self.most_attempts

    def count_attempt(self, plural: str) -> None:
        """Count a ballot or an election, and say so when it is one too many."""
        self.attempts += 1
        if self.attempts == self.most_attempts + 1:
            self.trail.tell(f"There have been {self.most_attempts} {plural}; later ones are omitted.", tone="waiting")

    def actors(self, subject: Hashable) -> Sequence[str]:
        """The nodes that have taken this step since the last action."""
        return self._actors.get(subject, ())

    def merge(
        self,
        turn: Turn,
        subject: Hashable,
        sentence: Callable[[Sequence[str]], str],
        *,
        actor: str = "",
        awaits: Callable[[], bool] = lambda: False,
        tone: Tone = "plain",
        rule: str = "",
    ) -> None:
        """Add the turn's node, or `actor`, to the step on `subject`, unless it has taken that since the last action.

        The step is told once it `awaits` no further node and its messages have left, so that the picture has them.
        """
        actor = actor or turn.node
        actors = self._actors.setdefault(subject, [])
        if actor in actors:
            return
        actors.append(actor)
        if blocked := self._blocked(turn):
            text = f"{turn.node} cannot write to its disk, which it must do before it sends {blocked}."
            self.trail.tell_once(("disk", turn.node), text, turn.node, tone="waiting")
            return

        def is_complete() -> bool:
            return not awaits() and all(self.trail.has_sent(actor) for actor in actors if self.trail.is_working(actor))

        def about_actors(nodes: Sequence[str]) -> str:
            return sentence([node for node in nodes if node in actors])

        for node in (turn.node, actor):  # The picture marks both.
            self.trail.gather(subject, node, about_actors, is_complete, tone, rule)

    def merge_note(
        self, turn: Turn, note: Note, awaits: Callable[[], bool] = lambda: False, tone: Tone = "plain"
    ) -> None:
        """`merge` in the algorithm's own words."""
        self.merge(turn, note.words, lambda nodes: said(note, nodes), awaits=awaits, tone=tone, rule=note.rule)

    def _blocked(self, turn: Turn) -> str:
        """The name of a message of this turn that waits for a full or broken disk; empty if there is none."""
        trail = self.trail
        node = turn.node
        writes = any(isinstance(effect, WRITES) for effect in turn.effects)
        if trail.can_write(node) or not (writes or trail.world.node(node).waiting.get(trail.service)):
            return ""
        waiting = (effect for effect in turn.effects if type(effect) is Send and not effect.at_once)
        return next(filter(None, (self.carried(node, send.target, send.message) for send in waiting)), "")

    def within_reach(self, node: str, others: Iterable[str]) -> list[str]:
        """The `others` with which the node can exchange messages. It reaches itself."""
        return [name for name in others if self.trail.can_talk(node, name)]


def why_no_leader(reached: int, voters: Collection[str], noun: str, needed: int) -> str:
    """Why no server can lead, given the most `voters` that any server reaches."""
    count = f"no server reaches more than {reached} of the {len(voters)} {noun}, itself included"
    return f"No leader can be elected: {count}, and {are_needed(needed)}."
