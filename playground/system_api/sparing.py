"""A reaction for services in which many nodes, keys or partitions go through the same steps."""

from collections.abc import Iterable

from algorithms.machine import Record
from playground.system_api.followed import Tone
from playground.system_api.following import Reaction, Trail
from playground.text import lasting


class SparingReaction(Reaction):
    """Marks only the messages of the steps that it tells. `Trail.is_first` picks the step that stands for its kind."""

    def __init__(self, trail: Trail) -> None:
        super().__init__(trail)
        self._marked: dict[tuple[str, str], list[Record]] = {}
        """By source and target."""

    def tell(
        self,
        text: str,
        node: str,
        *others: str,
        sent: Iterable[tuple[str, Record]] = (),
        tone: Tone = "plain",
        rule: str = "",
    ) -> None:
        """Add a step in which `node` acts. `sent` has the target and the message of what it sends in that step."""
        targets = []
        for target, message in sent:
            self._marked.setdefault((node, target), []).append(message)
            targets.append(target)
        self.trail.tell(text, *dict.fromkeys((node, *others, *targets)), tone=tone, rule=rule)

    def carried(self, source: str, target: str, message: Record) -> str | None:
        return self.name_of(message) if message in self._marked.get((source, target), ()) else None

    def name_of(self, message: Record) -> str:
        """The standard name of a message."""
        return type(message).__name__

    def timeout(self, node: str, duration: int) -> str:
        """A time that this node has measured: `800 ms`, or `800 ms by its clock` if that is wrong."""
        return lasting(duration) + (" by its clock" if self.trail.world.node(node).clock.wrong else "")
