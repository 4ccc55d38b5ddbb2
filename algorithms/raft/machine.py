"""A Raft server's machine: which rule each message and each timer goes to.

What is durable comes back with `Started`: the cells `hard_state` and `snapshot`, and the journal `log`, where an
entry's number is its index. The timers are `election`, and a leader's `heartbeat`, `check_quorum`, `transfer`,
`catch_up` and `shut_down`.

Checks may read, at any time and cheaply: `state.current_term`, `.voted_for`, `.role`, `.leader`, `.commit_index`,
`.last_applied`, `.configuration`, `.snapshot_index`, `.snapshot`, and `.log` with `first_index`, `last_index`,
`last_term`, `term_at(index)`, `entry(index)`, `configuration_index`.
"""

from __future__ import annotations

from typing import ClassVar

from algorithms.machine import Answer, Failed, Record, Saved, Send, Terminate, handlers
from algorithms.raft import membership
from algorithms.raft.commitment import append_entries_response, install_snapshot_response, log_saved
from algorithms.raft.election import (
    check_quorum,
    election_timeout,
    heartbeat_timeout,
    keep_alive,
    request_vote,
    request_vote_response,
    timeout_now,
)
from algorithms.raft.log import agreed
from algorithms.raft.messages import AdmitLearner, Configuration, TimeoutNow
from algorithms.raft.recovery import boot, force_voters
from algorithms.raft.replication import append_entries, append_entry, begin_round, install_snapshot, replicate
from algorithms.raft.settings import RaftSettings
from algorithms.raft.state import LeaderState, State
from algorithms.raft.view import RaftView, view_of
from algorithms.replicated.messages import Carried, ChangeConfiguration, ClientCommand, TransferLeadership
from algorithms.replicated.requests import (
    abort_transfer,
    change_configuration,
    client_request,
    hand_over,
    shut_down,
    transfer_leadership,
)
from algorithms.replicated.server import Caller, LogMachine
from algorithms.replicated.state_machine import StateMachine


class RaftMachine(LogMachine):
    """One server. `configuration` is the first one, before the log says otherwise. A server that is not in it waits
    until it hears a leader. So does one that was wiped after the members had changed, by the index `joins_at`."""

    on_message = handlers(
        append_entries,
        append_entries_response,
        client_request,
        log_saved,
        keep_alive,
        request_vote,
        request_vote_response,
        install_snapshot,
        install_snapshot_response,
        timeout_now,
        change_configuration,
        transfer_leadership,
    )
    on_timer: ClassVar = {
        "heartbeat": heartbeat_timeout,
        "election": election_timeout,
        "check_quorum": check_quorum,
        "transfer": abort_transfer,
        "shut_down": State.terminate,
        "catch_up": membership.check_learners,
    }

    state: RaftServer

    def __init__(
        self,
        name: str,
        configuration: Configuration,
        settings: RaftSettings,
        state_machine: StateMachine | None = None,
        joins_at: int = 0,
    ) -> None:
        self.state = RaftServer(name, configuration, settings, state_machine)
        self.state.joins_at = joins_at

    def boot(self, saved: Saved) -> None:
        """Restore what the last life saved."""
        boot(self.state, saved)

    def asked(self, request_id: int, command: Record) -> None:
        """Requests of the machine that carries this one, or of an operator. Clients send theirs as messages."""
        state = self.state
        if isinstance(command, Carried):
            self.carry(request_id, command)
        elif isinstance(command, Terminate):
            shut_down(state, request_id)
        elif isinstance(command, ChangeConfiguration) and command.force:
            force_voters(state, request_id, command.voters)
        elif isinstance(command, AdmitLearner) and state.leading is not None:
            membership.admit_learner(state, state.leading, command.name)
        elif isinstance(command, TransferLeadership) and state.leading is not None:
            hand_over(state, state.leading, command.target)
        else:
            state.effects.append(Answer(request_id, Failed("a Raft server takes requests as messages")))

    def view(self) -> RaftView:
        """Figure 2, and the end of the log."""
        return view_of(self.state)


class RaftServer(State):
    """The state, with Raft's part of the rules for clients (`algorithms/replicated/requests.py`)."""

    __slots__ = ()

    def send_at_once(self, target: str, message: Record) -> None:
        """Send a leader's message without waiting for the disk, unless `sync_delays_heartbeats` is set."""
        self.effects.append(Send(target, message, not self.settings.sync_delays_heartbeats))

    def propose(self, payload: ClientCommand | Carried) -> int:
        """Append it to the log."""
        return append_entry(self, self._leadership, payload)

    def begin_round(self) -> None:
        """Send heartbeats."""
        begin_round(self, self._leadership)

    def confirmed_round(self) -> int:
        """The latest round that a majority has answered."""
        return agreed(self.configuration, self._leadership.rounds())

    def change_configuration(self, caller: Caller, request: ChangeConfiguration) -> None:
        """Change the voters."""
        membership.change_configuration(self, self._leadership, caller, request)

    def is_reconfiguring(self) -> bool:
        """Whether a change is in progress, this leader's or its predecessor's."""
        return self._leadership.change is not None or bool(self.configuration.old_voters)

    def why_no_transfer(self, target: str) -> str:
        """Only voters can lead."""
        return "" if target in self.configuration.voters else f"{target} is not a voter"

    def successor(self) -> str | None:
        """The voter that is furthest along."""
        peers = self._leadership.peers
        voters = [
            (progress.round, progress.match_index, name) for name, progress in peers if not self.why_no_transfer(name)
        ]
        return max(voters)[-1] if voters else None

    def bring_up_to_date(self, target: str) -> None:
        """Send the entries that it lacks."""
        replicate(self, self._leadership, target, self._leadership.progress[target])

    def takeover_message(self, target: str) -> Record | None:
        """TimeoutNow, once the target has the whole log."""
        has = self._leadership.progress[target].match_index
        return TimeoutNow(self.current_term) if has >= self.log.last_index else None

    @property
    def _leadership(self) -> LeaderState:
        assert self.leading is not None, f"{self.name} does not lead"
        return self.leading
