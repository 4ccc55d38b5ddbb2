"""What single-decree Paxos looks like now, and when it counts as settled.

Active proposers are left alone. Only when all are idle is a server asked to learn the value, and only if no value was
ever accepted is one proposed.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from functools import cached_property
from typing import TYPE_CHECKING, Any

from algorithms.ballots import Ballot, Quorums
from algorithms.machine import Ok
from algorithms.synod.machine import CELL
from algorithms.synod.messages import AcceptorState
from algorithms.synod.settings import SynodSettings
from algorithms.synod.view import SynodView
from playground.health import Health, ServiceState, Status
from playground.io import brief
from playground.systems.synod.lookup import views
from playground.text import they

if TYPE_CHECKING:
    from playground.system_api import Running


LONGEST_VALUE = 16
"""The most characters of a value in a sentence."""
LOOK = 50_000
"""Virtual time between two checks (us)."""
LEARN_TIMEOUT = 700_000
"""How long learners may take before one of them is asked to learn the value (us)."""


class SynodState(ServiceState):
    """Any proposer may get a value chosen, so nobody leads."""

    @classmethod
    def tries_of(cls, client: Any) -> Iterable[int]:
        return [request.tries for request in getattr(client.view(), "waiting", ())]

    @cached_property
    def views(self) -> dict[str, SynodView]:
        """The views of the servers that are up."""
        return views(self.world, self.service)

    @cached_property
    def voters(self) -> tuple[str, ...]:
        return next((view.acceptors for view in self.views.values()), ())

    @cached_property
    def acceptors(self) -> dict[str, AcceptorState]:
        """What each server has promised and accepted. One that is down still has that on its disk."""
        found = {}
        for name in self.servers.names:
            if view := self.views.get(name):
                found[name] = AcceptorState(view.promised, view.accepted, view.accepted_value)
            else:
                cells = (cell.value for cell in self.world.node(name).disk.saved(self.service).cells)
                found[name] = next((cell for cell in cells if isinstance(cell, AcceptorState)), AcceptorState())
        return found

    @cached_property
    def votes(self) -> dict[tuple[Ballot, str], list[str]]:
        """The acceptors that have each ballot and its value safely on disk, the highest ballot first."""
        cells = {name: self.world.node(name).disk.durable.cells.get((self.service, CELL)) for name in self.servers}
        durable = {name: cell for name, cell in cells.items() if isinstance(cell, AcceptorState)}
        found: dict[tuple[Ballot, str], list[str]] = {}
        for name, own in sorted(durable.items(), key=lambda pair: pair[1].accepted, reverse=True):
            if own.value is not None:
                found.setdefault((own.accepted, own.value), []).append(name)
        return found

    @cached_property
    def quorums(self) -> Quorums:
        """The sizes of the quorums, even if no server is up."""
        count = len(self.voters or self.timeline.spec.members or self.servers.names)
        settings: SynodSettings = self.settings
        return settings.quorums(count)

    @cached_property
    def chosen(self) -> tuple[str, ...]:
        """The values that a server has learned, or that a quorum has accepted in one ballot. Two are a violation.

        A value stays chosen when its learners go down, so the narrator keeps it in the timeline's memory.
        """
        learned = (view.chosen for view in self.views.values() if view.chosen is not None)
        accepted = (value for (_, value), names in self.votes.items() if len(names) >= self.quorums.phase_2)
        return tuple(dict.fromkeys((*(self.timeline.memory or ()), *learned, *accepted)))

    @property
    def is_forgotten(self) -> bool:
        """Whether a value was chosen, and every server has lost it with its disk."""
        known = (
            *(acceptor.value for acceptor in self.acceptors.values()),
            *(view.chosen for view in self.views.values()),
        )
        return bool(self.chosen) and self.chosen[0] not in known

    def has_quorum(self, names: Collection[str]) -> bool:
        running = sum(name in names and self.servers.runs(name) for name in self.voters)
        return running >= max(self.quorums.phase_1, self.quorums.phase_2)

    @property
    def status(self) -> Status:
        """Servers that have learned the value need no quorum to tell it."""
        usual = super().status
        missing = self.servers.missing(self.voters)
        if usual.health is Health.DOWN:
            return usual
        present = [name for name in self.voters if name not in missing]
        full = self.servers.full(self.voters)
        if len(self.chosen) > 1:
            many = "several" if self.chosen[2:] else "two"
            return Status(Health.DEGRADED, f"{many} values chosen", f"Agreement is broken: {many} values are chosen.")
        if self.is_forgotten:
            return Status(Health.DEGRADED, "value lost", "A value was chosen, but no server has it any more.")
        if not self.chosen and not self.has_quorum(present):
            needed = max(self.quorums.phase_1, self.quorums.phase_2)
            available = f"{len(present)} of {len(self.voters)} acceptors available"
            need = f"phase 1 needs {needed}" if len(present) >= self.quorums.phase_2 else f"{needed} required"
            return Status(Health.DOWN, "no quorum", f"Quorum is lost ({available}, {need}).")
        if full:
            can_choose = self.chosen or self.has_quorum([name for name in present if name not in full])
            usual = Status(Health.DEGRADED if can_choose else Health.DOWN, "disk full", self.servers.full_disks(full))
        trouble = "" if usual.health is Health.OK else f"; {usual.sentence.removesuffix('.')}"
        if not trouble and not self.chosen and self._proposers[1:]:
            usual = Status(Health.DEGRADED, "proposers compete", "")
        return Status(usual.health, usual.headline, f"{self._progress}{trouble}.")

    @property
    def _proposers(self) -> list[str]:
        return [name for name, view in self.views.items() if view.phase != "idle" and self.servers.runs(name)]

    @property
    def _progress(self) -> str:
        if self.chosen:
            return f"The value {brief(self.chosen[0], LONGEST_VALUE)} is chosen"
        if proposers := self._proposers:
            return f"{they(proposers, 'tries', 'try', 3)} to get a value chosen"
        return "No value has a quorum" if self.votes else "No value is chosen yet"


class SynodSettling:
    """Waits until a value is chosen and every acceptor's server has learned it."""

    def __init__(self, session: Running, service: str) -> None:
        self._session = session
        self._service = service
        self._looked_at = -LOOK
        self._ask_at = session.world.now + LEARN_TIMEOUT
        self._request_id: int | None = None
        self._why = "nobody has looked"

    def look(self) -> str | None:
        now = self._session.world.now
        if now < self._looked_at + LOOK:
            return None
        self._looked_at = now
        there = {
            name: view for name, view in views(self._session.world, self._service).items() if name in view.acceptors
        }
        learned = dict.fromkeys(view.chosen for view in there.values() if view.chosen is not None)
        lacking = [name for name, view in there.items() if view.chosen is None]
        if there and not lacking:
            return f"every server had learned {' or '.join(learned)}"
        trying = [name for name, view in there.items() if view.phase != "idle"]
        self._why = _why(lacking, trying, max((view.ballot.round for view in there.values()), default=0))
        if lacking and not trying and now >= self._ask_at:
            self._ask(lacking[0])
        return None

    def _ask(self, server: str) -> None:
        """Ask this server to learn the value; if it found that no value was accepted anywhere, ask it to propose
        one."""
        outcome = self._session.outcome(self._request_id) if self._request_id is not None else None
        if self._request_id is not None and outcome is None:
            return
        words = 'propose "settled"' if outcome == Ok(None) else "learn"
        done = self._session.do(f"{self._service}: {words} at {server}", "the settle phase")
        self._request_id = done.request_id

    def why_not(self) -> str:
        return self._why


def _why(lacking: list[str], trying: list[str], round: int) -> str:
    if len(trying) > 1:
        return f"{' and '.join(trying)} still outbid each other, in ballots up to round {round:,}"
    if trying:
        return f"{trying[0]} still proposes, in ballots up to round {round:,}"
    return f"{', '.join(lacking)} had not learned the value"
