"""One key of Raft's store, for a lesson's picture of its replicas."""

from functools import cached_property

from algorithms import kv
from algorithms.machine import Ok, Received, Record, Send
from algorithms.raft.messages import AppendEntries
from algorithms.raft.state import State
from algorithms.replicated.messages import ClientCommand, ClientRequest, ClientResponse
from nodes.observation import Turn
from playground.system_api import Fact, KeyObserver, unquoted_value
from playground.systems.replicated import log_state, log_states


class RaftKey(KeyObserver):
    @cached_property
    def _commands(self) -> dict[tuple[str, int], kv.Command]:
        """The commands for the key, by client id and sequence."""
        return {}

    def concerns(self, message: Record) -> bool:
        match message:
            case ClientCommand(command=command) | ClientRequest(ClientCommand(command=command)):
                return command.key == self.key
            case AppendEntries(entries=entries):
                return any(self.concerns(entry.payload) for entry in entries)
            case _:
                return False

    def written(self, command: Record) -> str | None:
        match command:
            case kv.Put(value=value) | kv.CompareAndSet(new=value):
                return unquoted_value(value)
            case kv.Append(value=ending):
                return f"…{unquoted_value(ending)}"
            case _:
                return None

    def found(self, outcome: Record) -> str:
        assert isinstance(outcome, Ok), "A successful read of Raft is ok."
        return unquoted_value(outcome.value)

    def take_send(self, turn: Turn, send: Send) -> None:
        super().take_send(turn, send)
        if isinstance(send.message, ClientRequest) and self.concerns(send.message):
            request = send.message.request
            self._commands[request.client_id, request.sequence] = request.command

    def quorum(self, turn: Turn, send: Send) -> tuple[str, ...]:
        """The servers with the entry, or for a read without one, those that answered its round of heartbeats."""
        response = send.message
        if not isinstance(response, ClientResponse) or response.status != "ok":
            return ()
        if isinstance(turn.event, Received) and isinstance(turn.event.message, ClientRequest):
            return (turn.node,)  # It has asked nobody: a local read, or one under a lease.
        state = log_state(self.world, self.spec.name, turn.node)
        if not isinstance(state, State) or state.leading is None:
            return ()
        command = self._commands.get((response.client_id, response.sequence))
        if isinstance(command, kv.Get) and state.settings.reads != "log":
            return tuple(name for name, number in state.leading.rounds().items() if number >= state.confirmed_round())
        return tuple(name for name, index in state.leading.match_indexes().items() if index >= state.commit_index)

    def holdings(self, server: str) -> list[Fact]:
        """The value in its store, and the last write that waits in its log. A server that is down has no store."""
        states = log_states(self.world, self.spec.name)
        state = states.get(server)
        if not isinstance(state, State):
            return []
        value = state.store.apply(kv.Get(self.key))
        furthest = max(states.values(), key=lambda state: state.commit_index)
        is_newest = kv.same(value, furthest.store.apply(kv.Get(self.key)))
        stored = Fact(
            f"{unquoted_value(self.key)}={unquoted_value(value)}", "good" if is_newest else "plain", is_value=True
        )
        payloads = (state.log.entry(index).payload for index in range(state.commit_index + 1, state.log.last_index + 1))
        writes = (self.written(it.command) for it in payloads if isinstance(it, ClientCommand) and self.concerns(it))
        waiting = [Fact(f"{write} waits in its log", "waiting") for write in writes if write is not None]
        return [Fact("no value") if value is None else stored, *waiting[-1:]]


KEY_OBSERVER = RaftKey
