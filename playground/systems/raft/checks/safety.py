"""Checks Raft's invariants (Ongaro and Ousterhout 2014, Figure 3) after every turn that could violate them.

A *turn* is one machine's handling of one event. `RaftInvariants` observes the turns of all servers, both in checked
runs and on the dashboard, and compares each server with the `ServerState` recorded after its previous turn. The
capitalized names in the docstrings, such as Log Matching, are the members of `results.Rule`.

Servers may crash, lose their disks, or contain a planted bug. So votes and durability are read from the disks, and
never from what a server believes. A server's *incarnation* (`node.life`) lasts from one boot to the next. A log is
*compacted* up to its `base_index`: a snapshot has replaced those entries.

Checking must be cheap. Most turns change neither term, role, commit index nor log, and are recognized by a few
comparisons. For the others, each property is checked only for what is new, since it held before. Log Matching compares
an appended entry and the term before it with the first that was seen at this index and term. Durability and Leader
Completeness are checked only for the newest committed entry, which by Log Matching implies those before it.
"""

from bisect import bisect_right
from collections.abc import Sequence
from operator import attrgetter
from typing import NamedTuple

from algorithms import kv
from algorithms.machine import Append, Received, Save, Send, Started
from algorithms.raft.log import members
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import Configuration, Entry, Snapshot
from algorithms.raft.state import State
from algorithms.replicated.messages import ClientRequest, ClientResponse
from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.systems.raft.checks.durability import holders, lacking, votes_for
from playground.systems.raft.checks.removals import is_being_removed
from playground.systems.raft.checks.results import Rule, Violation
from playground.text import format_value

MOST_VIOLATIONS = 100
"""The maximum number of recorded violations, because one violation causes many others."""

FORGET_THRESHOLD = 1_000
"""The number of committed entries that the checker must be holding before it tries to forget the compacted ones."""

_UNKNOWN_TERM = -1
"""The term recorded for a preceding entry that has been compacted away."""


class _Election(NamedTuple):
    """An election that `leader` won at the virtual time `at` (us). Elections are ordered by term."""

    term: int
    leader: str
    at: int


class _Leader(NamedTuple):
    """The server that first led a term, and its incarnation at that time."""

    name: str
    life: int


class _Commit(NamedTuple):
    """The position and term of a committed entry. Commits are ordered by position."""

    log_index: int
    entry_term: int


class _TermRun(NamedTuple):
    """Consecutive log entries of one term. The run ends where the next one starts."""

    first_index: int
    term: int


_NO_COMMIT = _Commit(log_index=0, entry_term=0)
"""The position before the first entry, which every log matches."""


class ServerState:
    """The *baseline* of one server: what the checker remembers from its previous turn.

    `state` is the server's live state, so it already shows the turn that is being checked. The other fields lag behind:
    `write` updates `runs` after each append, and `remember` updates the rest once the turn has been checked.
    """

    __slots__ = ("commit_index", "current_term", "last_index", "leases", "name", "role", "runs", "state")

    def __init__(self, name: str, state: State) -> None:
        self.name = name
        self.state = state
        self.leases = state.settings.reads == "lease"
        """Whether the server serves reads under a leader lease."""
        self.runs = [_TermRun(state.log.base_index, state.log.base_term)]
        """The log's terms, run-length encoded. They still show the entries that the current turn has overwritten."""
        self.write(state.log.first_index, state.log.entries)
        self.remember()

    def write(self, index: int, entries: Sequence[object]) -> None:
        """Record that the log was replaced by `entries` from `index` on."""
        runs = self.runs
        while runs and runs[-1].first_index >= index:
            runs.pop()
        for entry in entries:
            if type(entry) is Entry and (not runs or runs[-1].term != entry.term):
                runs.append(_TermRun(index, entry.term))
            index += 1

    def term_at(self, index: int) -> int:
        """Return the recorded term at `index`, or 0 if it is unknown. `index` must not be past the end of the log."""
        position = bisect_right(self.runs, index, key=attrgetter("first_index"))
        return self.runs[position - 1].term if position else 0

    def remember(self) -> None:
        """Copy the role, term and indexes from the live state, as the baseline for the next turn."""
        state = self.state
        self.role = state.role
        self.current_term = state.current_term
        self.commit_index = state.commit_index
        self.last_index = state.log.last_index


class RaftInvariants:
    """An observer that checks the properties of Figure 3 and the durability of committed entries.

    Attach it at any time with `world.add_observer(invariants.observe)`; earlier events are not checked. It belongs to
    one world and is not pickled with it.

    Violations are appended to `violations` as they happen, with one exception. A server that is being removed may be
    wiped before its removal is committed, so its lost entries wait in `_wiped_early`. They are dropped when the removal
    commits, and reported if it is abandoned. Read `final_violations` at the end of a run to include the undecided ones.
    """

    def __init__(self, world: World, service: str = "raft") -> None:
        self.world = world
        self.service = service
        self.rules = len(Rule)
        """The number of rules that are checked."""
        self.violations: list[Violation] = []
        self._servers: dict[str, ServerState] = {}

        # Leaders
        self._leaders: dict[int, _Leader] = {}
        """By term: its first leader."""
        self._newest_election = _Election(term=0, leader="", at=0)
        """The observed election with the highest term. Term 0 means that there has been none."""

        # Logs and snapshots
        self._appended: dict[tuple[int, int], tuple[int, Entry]] = {}
        """By index and term: the term of the preceding entry and the entry itself, as first seen in any log."""
        self._snapshots: dict[int, Snapshot] = {}
        """By last included index: the first snapshot that a server saved."""
        self._forgotten_below = 0
        """The index below which every member has compacted its log, and the checker has forgotten the entries."""

        # Commits
        self._committed: dict[int, Entry] = {}
        """By index: the entry that was first committed there."""
        self._committed_in: dict[int, _Commit] = {}
        """By term: the last entry that was first committed in that term."""
        self._frontier = 0
        """The highest index that was ever committed."""
        self._configuration: Configuration | None = None
        """The configuration that applies at `_frontier`; None until a commit has been observed."""
        self._durable: dict[str, int] = {}
        """By server: the index of the last committed entry that was found on its disk."""
        self._wiped_early: dict[str, Violation] = {}
        """By server that lost entries during its removal: the violation to report unless the removal succeeds."""

        for name in world.names:
            self._track(name)

    def _track(self, name: str) -> None:
        """Start tracking the current incarnation of the node `name`, if it runs a Raft server, and check its log."""
        machine = self.world.machine(name, self.service)
        if isinstance(machine, RaftMachine):
            state = machine.state
            self._servers[name] = ServerState(name, state)
            log = state.log
            self._check_matching(name, state, log.first_index, tuple(log.entries))
            self._check_base(name, state)
            if state.role == "leader":
                self._leaders[state.current_term] = _Leader(name, self.world.node(name).life)

    def observe(self, observation: Observation) -> None:
        """Check one turn of this service. All other observations are ignored."""
        if type(observation) is not Turn or observation.service != self.service:
            return
        if self._wiped_early:
            self._report_abandoned_removals()
        if type(observation.event) is Started:
            self._track(observation.node)  # First, so that the restart is checked against the new incarnation's log.
            self._check_restart(observation.node)
            return

        baseline = self._servers.get(observation.node)
        if baseline is None:
            return
        state = baseline.state
        if baseline.leases and type(observation.event) is Received:
            self._check_lease_read(observation, state)

        # The fast path: most turns change none of these fields and write nothing to disk.
        is_unchanged = (
            state.commit_index == baseline.commit_index
            and state.role == baseline.role
            and state.current_term == baseline.current_term
            and state.log.last_index == baseline.last_index
        )
        if is_unchanged:
            for effect in observation.effects:
                if type(effect) is Append or type(effect) is Save:
                    break
            else:
                return
        self._check_turn(observation, baseline, state)

    def _check_turn(self, turn: Turn, baseline: ServerState, state: State) -> None:
        """Check what a turn changed. `baseline` describes the server before the turn, and `state` after it."""
        was_leader = baseline.role == "leader" and baseline.current_term == state.current_term
        if state.role == "leader":
            if was_leader:
                self._check_append_only(turn, baseline, state)
            else:
                self._check_election(turn.node, state)

        for effect in turn.effects:
            if type(effect) is Append:
                # The check needs the old terms, which `baseline.write` discards.
                if effect.index <= baseline.last_index:
                    self._overwrites(baseline, state, effect.index)
                baseline.write(effect.index, effect.records)
                self._check_matching(turn.node, state, effect.index, effect.records)
            elif type(effect) is Save and isinstance(effect.value, Snapshot):
                self._compare_snapshots(turn.node, effect.value)

        if state.commit_index != baseline.commit_index:
            self._commit(baseline, state)
        baseline.remember()  # Last, because every check above compares with the previous turn.

    def _report(self, rule: Rule, nodes: list[str], sentence: str, cause: str = "") -> None:
        """Record a violation of `rule` at the current time."""
        self._record(Violation(self.world.now, self.world.turns, rule, tuple(nodes), sentence, cause))

    def _record(self, violation: Violation) -> None:
        """Keep the violation, unless `MOST_VIOLATIONS` have been recorded."""
        if len(self.violations) < MOST_VIOLATIONS:
            self.violations.append(violation)

    # ------------------------------------------------------------ leaders

    def _check_election(self, name: str, state: State) -> None:
        """Record a new leader, and check Elected By Majority, Election Safety and Leader Completeness."""
        term = state.current_term
        self._newest_election = max(self._newest_election, _Election(term, name, self.world.now))
        self._check_votes(name, state)

        life = self.world.node(name).life
        first_leader, first_life = self._leaders.setdefault(term, _Leader(name, life))
        if first_leader != name:
            sentence = f"{name} is elected in term {term}, and so was {first_leader}."
            self._report(Rule.ELECTION_SAFETY, [first_leader, name], sentence)
        elif first_life != life:
            sentence = f"{name} is elected in term {term}, and so was itself before it crashed."
            self._report(Rule.ELECTION_SAFETY, [name], sentence)

        self._check_completeness(name, state)

    def _check_completeness(self, name: str, state: State) -> None:
        """Check Leader Completeness: a leader's log has the last entry that was committed in an earlier term."""
        term = state.current_term
        earlier_commits = [last for commit_term, last in self._committed_in.items() if commit_term < term]
        index, entry_term = max(earlier_commits, default=_NO_COMMIT)
        log = state.log
        if index < log.base_index or log.term_at(index) == entry_term:
            return

        sentence = f"{name} leads term {term}, but its log lacks the committed entry {index} of term {entry_term}"
        if index <= log.last_index:
            sentence += f": it has one of term {log.term_at(index)} there."
        else:
            sentence += f": it ends at {log.last_index}."
        self._report(Rule.LEADER_COMPLETENESS, [name], sentence)

    def _check_votes(self, name: str, state: State) -> None:
        """Check Elected By Majority by counting the votes on the voters' disks, not trusting the leader's count."""
        term = state.current_term
        configuration = state.configuration
        for voters in (configuration.voters, configuration.old_voters):
            if not voters:  # Only a joint configuration has old voters, and it needs a majority of each half.
                continue
            votes = votes_for(self.world, self.service, name, term, voters)
            if 2 * len(votes) <= len(voters):
                supporters = ", ".join(votes) or "nobody"
                sentence = f"{name} leads term {term}, and only {supporters} of {', '.join(voters)} voted for it."
                self._report(Rule.ELECTED_BY_MAJORITY, [name], sentence)

    def _check_lease_read(self, turn: Turn, state: State) -> None:
        """Check Leases Exclusive: a server must not serve a read under its lease once a later term has a leader.

        A read that is served in the turn in which it arrives relies on the lease alone.
        """
        message = turn.event.message  # type: ignore[union-attr]
        if not isinstance(message, ClientRequest) or not isinstance(message.request.command, kv.Get):
            return
        term, leader, elected_at = self._newest_election
        if term <= state.current_term:
            return
        replies = [effect.message for effect in turn.effects if isinstance(effect, Send)]
        if not any(isinstance(reply, ClientResponse) and reply.status == "ok" for reply in replies):
            return

        sentence = (
            f"{turn.node} serves a read of {message.request.command.key} by its lease of term {state.current_term}, "
            f"and {leader} leads term {term}."
        )
        seconds = elected_at / SECOND
        cause = f"{leader} was elected at {seconds:.3f} s, before the lease had ended by {turn.node}'s clock"
        self._report(Rule.LEASES_EXCLUSIVE, [turn.node, leader], sentence, cause)

    def _check_append_only(self, turn: Turn, baseline: ServerState, state: State) -> None:
        """Check Leader Append-Only for a server that was already the leader before this turn."""
        first_changed = state.log.last_index + 1
        for effect in turn.effects:
            if type(effect) is Append and effect.index < first_changed:
                first_changed = effect.index

        if first_changed <= baseline.last_index:
            sentence = (
                f"{baseline.name} leads term {state.current_term}, its log ended at {baseline.last_index}, "
                f"and it writes or drops the entry {first_changed}."
            )
            self._report(Rule.LEADER_APPEND_ONLY, [baseline.name], sentence)

    # ------------------------------------------------------------ logs

    def _check_matching(self, name: str, state: State, index: int, records: tuple[object, ...]) -> None:
        """Check Log Matching for `records`, which the server has added from `index` on, and record the new ones."""
        log = state.log
        appended = self._appended
        previous_term = log.term_at(index - 1) if index > log.base_index else _UNKNOWN_TERM
        for entry in records:
            assert isinstance(entry, Entry), f"{entry} stands in the log of {name}."
            known = appended.get((index, entry.term))
            if known is None:
                appended[index, entry.term] = (previous_term, entry)
            else:
                known_previous_term, known_entry = known
                are_comparable = previous_term != _UNKNOWN_TERM and known_previous_term != _UNKNOWN_TERM
                prefixes_differ = are_comparable and known_previous_term != previous_term
                if prefixes_differ or (known_entry is not entry and known_entry != entry):
                    self._report_mismatch(name, index, entry, previous_term, known)
            previous_term = entry.term
            index += 1

    def _report_mismatch(
        self, name: str, index: int, entry: Entry, previous_term: int, known: tuple[int, Entry]
    ) -> None:
        """Report a violation of Log Matching. `known` is the value in `_appended` that the entry contradicts."""
        peers = [server for server in self._servers.values() if server.name != name]
        others = [server.name for server in peers if server.state.log.term_at(index) == entry.term]

        known_previous_term, known_entry = known
        if known_entry != entry:
            conflict = f"{format_value(known_entry.payload)} in one log and {format_value(entry.payload)} in the other"
        else:
            conflict = f"after an entry of term {known_previous_term} in one log"
            conflict += f" and of term {previous_term} in the other"
        sentence = f"The entry {index} of term {entry.term} is {conflict} ({name}'s)."
        self._report(Rule.LOG_MATCHING, [name, *others], sentence)

    # ------------------------------------------------------------ committed entries

    def _overwrites(self, baseline: ServerState, state: State, first: int) -> None:
        """Check Committed Is Kept for a log that is overwritten from the index `first` on.

        A commit binds only its own term and later ones. A server outside its majority may still follow a deposed
        leader, and give up an entry that it received from an even older one.
        """
        log = state.log
        term = state.current_term
        binding_commits = (index for commit_term, (index, _) in self._committed_in.items() if commit_term <= term)
        last = min(baseline.last_index, max(binding_commits, default=0))

        for index in range(max(first, log.first_index), last + 1):
            entry = self._committed.get(index)
            if entry is None:
                continue
            had_entry = baseline.term_at(index) == entry.term
            if had_entry and log.term_at(index) != entry.term:
                leader = state.leader or "a leader"
                self._record(self._build_loss(baseline.name, state, index, entry, f"{leader} told it to truncate"))
                return

    def _check_restart(self, name: str) -> None:
        """Check Committed Is Kept for the log that a restarted server has read from its disk.

        This consumes the server's entry in `_durable`, so one loss is not reported again at the next restart.
        A removed server is exempt: no quorum depends on it any more, and it is often wiped before it is added again.
        """
        index = self._durable.pop(name, 0)
        if self._configuration is not None and name not in members(self._configuration):
            return

        baseline = self._servers.get(name)
        entry = self._committed.get(index)
        if baseline is None or entry is None:
            return
        log = baseline.state.log
        if index < log.first_index or log.term_at(index) == entry.term:
            return

        violation = self._build_loss(name, baseline.state, index, entry, "its disk has lost what it had synced")
        if is_being_removed(self.world, self.service, name):
            self._wiped_early[name] = violation
        else:
            self._record(violation)

    def _report_abandoned_removals(self) -> None:
        """Report the lost entries of wiped servers whose removal is no longer in progress."""
        abandoned = [name for name in self._wiped_early if not is_being_removed(self.world, self.service, name)]
        for name in abandoned:
            self._record(self._wiped_early.pop(name))

    def _release_removed(self, configuration: Configuration) -> None:
        """Stop expecting committed entries on the disks of servers that a committed configuration excludes.

        A majority of its voters has all earlier entries, so no committed entry depends on those disks.
        """
        for name in {**self._durable, **self._wiped_early}:
            if name not in members(configuration):
                self._durable.pop(name, None)
                self._wiped_early.pop(name, None)

    @property
    def final_violations(self) -> list[Violation]:
        """The violations if the run ended now, including losses on servers whose removal has not been committed."""
        return [*self.violations, *self._wiped_early.values()]

    def _build_loss(self, name: str, state: State, index: int, entry: Entry, cause: str) -> Violation:
        """Build the violation of Committed Is Kept for a server whose log has lost `entry`."""
        term = state.log.term_at(index)
        instead = f"has one of term {term} there" if term else f"ends at {state.log.last_index}"
        sentence = f"{name} held the committed entry {index} of term {entry.term}, but its log now {instead}."
        return Violation(self.world.now, self.world.turns, Rule.COMMITTED_IS_KEPT, (name,), sentence, cause)

    def _commit(self, baseline: ServerState, state: State) -> None:
        """Record a server's new commit index, and check Commit Index Monotone and State Machine Safety."""
        name = baseline.name
        old = baseline.commit_index
        new = state.commit_index
        if new < old:
            self._report(
                Rule.COMMIT_INDEX_MONOTONE, [name], f"The commit index of {name} went from {old} back to {new}."
            )
            return

        log = state.log
        committed = self._committed
        self._check_base(name, state)

        # Compare the newly committed entries, except those that the server has compacted or the checker has forgotten.
        first = max(old, log.base_index, self._forgotten_below - 1) + 1
        last = new if new < log.last_index else log.last_index
        for index in range(first, last + 1):
            entry = log.entries[index - log.base_index - 1]
            known = committed.get(index)
            if known is None:
                committed[index] = entry
            elif known is not entry and known != entry:
                self._report_conflict(name, index, known.term, entry.term)

        # `committed` does not show what is new: it is missing entries that were compacted in the turn of their commit.
        if last > self._frontier:
            self._frontier = last
            self._check_first_commit(baseline, state)

    def _check_first_commit(self, baseline: ServerState, state: State) -> None:
        """Record and check a commit index that no server has reached before."""
        log = state.log
        index = state.commit_index
        old_configuration = self._configuration
        self._configuration = log.configuration_at(index)
        self._committed_in[state.current_term] = _Commit(index, log.term_at(index))

        # In this order, because the check also adds servers of the previous configuration to `_durable`.
        self._check_durability(baseline, state)
        if self._configuration is not old_configuration:
            self._release_removed(self._configuration)

        # A deposed leader may commit after its successor was elected. The successor must have that entry too.
        election = self._newest_election
        if election.term > state.current_term:
            successor = self._servers[election.leader].state
            if successor.role == "leader":
                self._check_completeness(election.leader, successor)

        if self._frontier >= self._forgotten_below + FORGET_THRESHOLD:
            self._forget_compacted()

    def _forget_compacted(self) -> None:
        """Forget the entries that every member has compacted, so that memory stays bounded in a long run."""
        member_names = members(self._configuration) if self._configuration is not None else ()
        servers = [server for server in self._servers.values() if server.name in member_names]
        if not servers:
            servers = list(self._servers.values())

        floor = min(server.state.log.base_index for server in servers)
        if floor <= self._forgotten_below:
            return
        self._forgotten_below = floor
        self._appended = {(index, term): known for (index, term), known in self._appended.items() if index >= floor}
        self._committed = {index: entry for index, entry in self._committed.items() if index >= floor}
        self._snapshots = {index: snapshot for index, snapshot in self._snapshots.items() if index >= floor}

    def _check_base(self, name: str, state: State) -> None:
        """Check State Machine Safety for the last entry that the server has compacted."""
        log = state.log
        known = self._committed.get(log.base_index)
        if known is not None and known.term != log.base_term:
            self._report_conflict(name, log.base_index, known.term, log.base_term)

    def _report_conflict(self, name: str, index: int, committed_term: int, term: int) -> None:
        """Report a violation of State Machine Safety: two different entries were committed at `index`."""
        peers = [server for server in self._servers.values() if server.name != name]
        others = [server.name for server in peers if server.state.commit_index >= index]
        sentence = (
            f"{name} commits an entry from term {term} at index {index}, "
            f"but the cluster had already committed a different entry there (from term {committed_term})."
        )
        self._report(Rule.STATE_MACHINE_SAFETY, [name, *others], sentence)

    def _check_durability(self, baseline: ServerState, state: State) -> None:
        """Check Committed Is Durable: the newly committed entry is on the disks of a majority.

        The majority may be that of the configuration before this turn or of the one after it. The servers that have
        the entry are recorded in `_durable`, so that `_check_restart` notices if they lose it.
        """
        log = state.log
        index = state.commit_index
        term = log.term_at(index)
        old_configuration = log.configuration_at(max(baseline.last_index, log.base_index))
        names = members(old_configuration)
        if old_configuration is not log.configuration:
            names = tuple(dict.fromkeys(names + members(log.configuration)))

        durable_on = holders(self.world, self.service, names, index, term)
        for name in durable_on:
            self._durable[name] = index

        # `lacking` returns the voters without the entry, but only if the others are not a majority.
        missing_on = lacking(old_configuration, durable_on)
        if missing_on and old_configuration != log.configuration:
            missing_on = lacking(log.configuration, durable_on)
        if missing_on:
            others = [name for name in missing_on if name != baseline.name]
            sentence = (
                f"{baseline.name} commits the entry {index} of term {term}, "
                f"but it is not durable on {', '.join(missing_on)}."
            )
            self._report(Rule.COMMITTED_IS_DURABLE, [baseline.name, *others], sentence)

    def _compare_snapshots(self, name: str, snapshot: Snapshot) -> None:
        """Check State Machine Safety for snapshots: the same applied entries must give the same store (section 7)."""
        index = snapshot.last_included_index
        known = self._snapshots.setdefault(index, snapshot)
        if known is snapshot or known.contents.store == snapshot.contents.store:
            return

        peers = [server for server in self._servers.values() if server.name != name]
        others = [server.name for server in peers if server.state.snapshot_index == index]
        sentence = f"{name}'s store after entry {index} differs from the others'."
        self._report(Rule.STATE_MACHINE_SAFETY, [name, *others], sentence)
