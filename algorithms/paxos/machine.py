"""A Multi-Paxos server's machine: which rule each message and each timer goes to.

What is durable comes back with `Started`: the cells `acceptor` and `snapshot`, and the journal `log`, which has the
proposals in the order in which they were accepted. The timers are `election`, and a proposer's `prepare`, `heartbeat`,
`check_quorum`, `transfer` and `catch_up`.

Checks may read, at any time and cheaply: `state.promised`, `.accepted`, `.chosen(slot)`, `.commit_index`,
`.last_applied`, `.leader`, `.role`, `.ballot`, `.snapshot_index`, `.configuration_for(slot)` and `.quorums_for(slot)`.
"""

from __future__ import annotations

from typing import ClassVar

from algorithms.ballots import why_broken
from algorithms.machine import Answer, Failed, Record, Saved, Terminate, handlers
from algorithms.paxos import reconfiguration
from algorithms.paxos.acceptor import accept, heartbeat, pre_prepare, prepare
from algorithms.paxos.election import election_timeout, pre_promise, take_over
from algorithms.paxos.leader import (
    accepted,
    check_quorum,
    chosen,
    heartbeat_reply,
    heartbeat_timeout,
    install_snapshot,
    keep_alive,
    promise,
)
from algorithms.paxos.learner import catch_up
from algorithms.paxos.messages import Configuration, TakeOver
from algorithms.paxos.proposer import begin_round, confirmed_round, prepare_timeout, propose, refused
from algorithms.paxos.recovery import boot, force_acceptors
from algorithms.paxos.settings import PaxosSettings
from algorithms.paxos.state import LeaderState, State
from algorithms.paxos.view import PaxosView, view_of
from algorithms.replicated.messages import Carried, ChangeConfiguration, ClientCommand
from algorithms.replicated.requests import (
    abort_transfer,
    change_configuration,
    client_request,
    shut_down,
    transfer_leadership,
)
from algorithms.replicated.server import Caller, LogMachine
from algorithms.replicated.state_machine import StateMachine


class PaxosMachine(LogMachine):
    """One server. `configuration` is the first one, before the log says otherwise. A server that is not in it waits
    until it hears a leader. So does one that was wiped after the members had changed, by the slot `joins_at`."""

    on_message = handlers(
        heartbeat,
        heartbeat_reply,
        accept,
        accepted,
        client_request,
        keep_alive,
        pre_prepare,
        pre_promise,
        prepare,
        promise,
        refused,
        take_over,
        catch_up,
        chosen,
        install_snapshot,
        change_configuration,
        transfer_leadership,
    )
    on_timer: ClassVar = {
        "heartbeat": heartbeat_timeout,
        "election": election_timeout,
        "prepare": prepare_timeout,
        "check_quorum": check_quorum,
        "transfer": abort_transfer,
        "shut_down": State.terminate,
        "catch_up": reconfiguration.check_learners,
    }

    state: PaxosServer

    def __init__(
        self,
        name: str,
        configuration: Configuration,
        settings: PaxosSettings,
        state_machine: StateMachine | None = None,
        joins_at: int = 0,
    ) -> None:
        self.state = PaxosServer(name, configuration, settings, state_machine)
        self.state.joins_at = joins_at
        reason = why_broken(len(configuration.acceptors), self.state.quorums_among(configuration))
        assert settings.allow_broken_quorums or not reason, reason

    def boot(self, saved: Saved) -> None:
        """Restore what the last life saved."""
        boot(self.state, saved)

    def asked(self, request_id: int, command: Record) -> None:
        """Requests of the machine that carries this one, or of an operator. Clients send theirs as messages."""
        if isinstance(command, Carried):
            self.carry(request_id, command)
        elif isinstance(command, Terminate):
            shut_down(self.state, request_id)
        elif isinstance(command, ChangeConfiguration) and command.force:
            force_acceptors(self.state, request_id, command.voters)
        else:
            self.state.effects.append(Answer(request_id, Failed("a Paxos server takes requests as messages")))

    def view(self) -> PaxosView:
        """Acceptor, proposer and learner, and the end of the log."""
        return view_of(self.state)


class PaxosServer(State):
    """The state, with Multi-Paxos' part of the rules for clients (`algorithms/replicated/requests.py`)."""

    __slots__ = ()

    def propose(self, payload: ClientCommand | Carried) -> int:
        """Propose it for the next slot."""
        return propose(self, self._leadership, payload)

    def begin_round(self) -> None:
        """Send heartbeats."""
        begin_round(self, self._leadership)

    def confirmed_round(self) -> int:
        """The latest round that a quorum has answered."""
        return confirmed_round(self, self._leadership)

    def change_configuration(self, caller: Caller, request: ChangeConfiguration) -> None:
        """Change the acceptors."""
        reconfiguration.change_configuration(self, self._leadership, caller, request)

    def is_reconfiguring(self) -> bool:
        """Whether a change is in progress, this leader's or its predecessor's."""
        return self._leadership.change is not None or reconfiguration.is_changing(self, self._leadership)

    def why_no_transfer(self, target: str) -> str:
        """Only acceptors can lead."""
        acceptors = self.configuration_for(self.commit_index + 1).acceptors
        return "" if target in acceptors else f"{target} is not an acceptor"

    def successor(self) -> str | None:
        """The acceptor that is furthest along."""
        peers = self._leadership.peers
        acceptors = [
            (progress.round, progress.commit_index, name) for name, progress in peers if not self.why_no_transfer(name)
        ]
        return max(acceptors)[-1] if acceptors else None

    def bring_up_to_date(self, target: str) -> None:
        """Report to all what is chosen."""
        begin_round(self, self._leadership)

    def takeover_message(self, target: str) -> Record | None:
        """TakeOver, once nothing is undecided and the target knows all that is chosen."""
        leading = self._leadership
        undecided = leading.next_slot - 1 > self.commit_index
        if undecided or leading.progress[target].commit_index < self.commit_index:
            return None
        return TakeOver(self.ballot)

    @property
    def _leadership(self) -> LeaderState:
        assert self.leading is not None, f"{self.name} does not lead"
        return self.leading
