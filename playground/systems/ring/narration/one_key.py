"""One key of the ring, for a lesson's picture of its replicas. A server that is down shows what its disk has."""

from collections.abc import Iterator
from functools import cached_property

from algorithms.machine import Note, Record, Send
from algorithms.ring import rules
from algorithms.ring.commands import Found, Read, Write
from algorithms.ring.hints import Hint
from algorithms.ring.messages import RingResponse, WriteRequest
from algorithms.ring.settings import RingSettings
from algorithms.ring.versions import NOTHING, Dot, Version, Versions, covers, join
from nodes.observation import Turn
from playground.system_api import DELETED, Fact, KeyObserver, time_of_day, unquoted_value
from playground.systems.ring.checks.translator import plain
from playground.systems.ring.lookup import newest, store_of


class RingKey(KeyObserver):
    @cached_property
    def _writes(self) -> dict[Dot, tuple[str, WriteRequest]]:
        """The writes of the key in their true order, each with its client."""
        return {}

    @property
    def _last_write_wins(self) -> bool:
        return isinstance(self.spec.settings, RingSettings) and self.spec.settings.conflicts == "last_write_wins"

    def concerns(self, message: Record) -> bool:
        return getattr(message, "key", None) == self.key

    def written(self, command: Record) -> str | None:
        if isinstance(command, Read):
            return None
        return unquoted_value(plain(command.value)) if isinstance(command, Write) else DELETED

    def found(self, outcome: Record) -> str:
        assert isinstance(outcome, Found), "A successful read of the ring has found values."
        return " and ".join(unquoted_value(plain(value)) for value in outcome.values or (None,))

    def take_send(self, turn: Turn, send: Send) -> None:
        super().take_send(turn, send)
        if isinstance(send.message, WriteRequest) and self.concerns(send.message):
            self._writes[send.message.version.dot] = turn.node, send.message

    def quorum(self, turn: Turn, send: Send) -> tuple[str, ...]:
        """The coordinator names them in the note that follows its response."""
        if isinstance(send.message, RingResponse) and send.message.status == "ok":
            for effect in turn.effects[turn.effects.index(send) :]:
                if (
                    isinstance(effect, Note)
                    and effect.words is not None
                    and effect.rule in (rules.READ.id, rules.WRITE.id)
                ):
                    return tuple(effect.words.values["owners"])
        return ()

    def holdings(self, server: str) -> list[Fact]:
        held = self._held(server)
        winners = self._all_versions().siblings
        facts = []
        for version in held.siblings:
            text = f"{unquoted_value(self.key)}={_value(version)}"
            facts.append(Fact(text, "good" if version in winners else "plain", is_value=True))
            facts += map(Fact, self._details(version))
        if not facts:
            state = newest(self.world, self.spec.name)
            facts.append(Fact("no value" if state is None or server in state.homes(self.key) else "not a replica"))
        for hint in self._hints(server):
            facts += [
                Fact(f"{_value(version)} for {hint.target}", "waiting", True) for version in hint.versions.siblings
            ]
        return [*facts, *self._dropped(held)]

    def _held(self, server: str) -> Versions:
        return store_of(self.world, self.spec.name, server).keys.get(self.key, NOTHING)

    def _hints(self, server: str) -> list[Hint]:
        values = (cell.value for cell in self.world.node(server).disk.saved(self.spec.name).cells)
        return [value for value in values if isinstance(value, Hint) and value.key == self.key]

    def _all_versions(self) -> Versions:
        together = NOTHING
        for name in self.world.names:
            for versions in (self._held(name), *(hint.versions for hint in self._hints(name))):
                together = join(together, versions, self._last_write_wins)
        return together

    def _details(self, version: Version) -> Iterator[str]:
        if "clocks" in self.extras and self._last_write_wins:
            yield f"stamped {time_of_day(version.written_at)}"
        if version.dot not in self._writes:  # It was on the disk before the run began.
            return
        client, write = self._writes[version.dot]
        if "versions" in self.extras:  # Each client counts its own writes.
            has_rivals = any(dot.actor != version.dot.actor for dot in self._writes)
            yield f"version {version.dot.counter}" + (f" by {client}" if has_rivals else "")
        if "replaces" in self.extras and not self._last_write_wins:
            yield from (f"replaces {value}" for value in self._replaced_by(write) or ["nothing"])

    def _replaced_by(self, write: WriteRequest) -> list[str]:
        """The newest values that its client had seen."""
        seen = [older_write for dot, (_, older_write) in self._writes.items() if covers(write.context, dot)]
        return [_value(it.version) for it in seen if not any(covers(other.context, it.version.dot) for other in seen)]

    def _dropped(self, held: Versions) -> Iterator[Fact]:
        """The latest write, if it has arrived here and lost by its timestamp."""
        if "clocks" in self.extras and self._last_write_wins and self._writes:
            _, latest = next(reversed(self._writes.values()))
            if covers(held.clock, latest.version.dot) and latest.version not in held.siblings:
                yield Fact(f"{_value(latest.version)} looks older", "bad")


def _value(version: Version) -> str:
    return DELETED if version.deleted else unquoted_value(plain(version.value))


KEY_OBSERVER = RingKey
