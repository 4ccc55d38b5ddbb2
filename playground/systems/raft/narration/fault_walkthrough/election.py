"""The steps of Raft's election in a walk: timeout, RequestVote, votes, the winner, and its followers (section 5.2)."""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass, field

from algorithms.machine import Note, Received, Record, counted
from algorithms.raft import rules
from algorithms.raft.log import has_majority
from algorithms.raft.messages import AppendEntries, RequestVote, RequestVoteResponse, TimeoutNow
from algorithms.raft.state import State
from nodes.observation import Turn
from playground.system_api import Tone, Trail, notes, rule_of, said, values
from playground.systems.raft.narration.fault_walkthrough.servers import Servers
from playground.text import listed, they

# How many pre-votes and elections are told until somebody wins. Under some faults they never end.
MOST_PRE_VOTES = 3
MOST_TERMS = 3

A_MOMENT = 1_000


@dataclass
class Attempt:
    """One server's bid for a term, or its question whether it would win that term."""

    term: int
    is_pre_vote: bool
    voters: set[str] = field(default_factory=set)
    is_decided: bool = False
    """Whether the votes that were cast, counted or not, are a majority."""


class ElectionSteps:
    """Tells each attempt to lead with its answers. Of the attempts that no majority can hear, it tells one a side."""

    def __init__(self, trail: Trail, servers: Servers) -> None:
        self._trail = trail
        self._servers = servers
        self._attempts: dict[str, Attempt] = {}
        """The latest attempt of each server, if it is told."""
        self._candidates: dict[int, set[str]] = {}
        """Who has stood for each term that nobody has won."""
        self._winner = ("", 0)
        """The last leader that won, with its term, until it commits."""
        self.begin_anew()

    def begin_anew(self) -> None:
        """After an action, whatever was left out as a repetition is told again."""
        self._acted_at = self._trail.world.now
        self._hopeless: set[Hashable] = set()
        self._pre_votes = 0
        self._terms: set[int] = set()
        """The terms whose candidates could reach a majority, since the last winner."""
        self.has_told_win = False

    @property
    def has_told_hopeless(self) -> bool:
        """Whether a server has tried although it reaches no majority."""
        return bool(self._hopeless)

    def take(self, turn: Turn) -> None:
        state = self._servers.state(turn.node)
        for note in notes(turn):
            rule = rule_of(note)
            if rule in (rules.CAMPAIGN, rules.VOTE) and not self._trail.can_write(turn.node):
                text = f"{turn.node} cannot write its vote to its disk, and may send nothing until it has."
                self._trail.tell_once(("disk", turn.node), text, turn.node, tone="waiting")
            elif rule == rules.PRE_VOTE and state.role == "pre_candidate":
                self._tell_pre_vote(state, note)
            elif rule == rules.CAMPAIGN:
                self._tell_candidacy(turn, state, note)
            elif rule == rules.VOTE:
                self._tell_vote(turn.node, note)
            elif rule is not None and rule.id in (rules.REFUSE_VOTE.id, rules.ANSWER_PRE_VOTE.id, rules.STICKINESS.id):
                self._tell_refusal(turn, note)
            elif rule == rules.WIN:
                self._tell_win(state, note)
            elif rule == rules.FOLLOW:
                self._tell_following(turn, note)
            elif rule == rules.COMMIT and self._winner == (turn.node, state.current_term):
                self._tell_first_commit(state, note)
            elif rule == rules.STALE_TERM:
                self._tell_stale_leader(turn.node, note)
            elif rule in (rules.STEP_DOWN, rules.GIVE_UP_CANDIDACY, rules.TWO_LEADERS):
                self._tell_retreat(turn, note, is_leader=rule != rules.GIVE_UP_CANDIDACY)

    # ------------------------------------------------------------ candidates

    def _admit(self, state: State, attempt: Attempt) -> bool:
        """Whether this attempt is told."""
        self._attempts.pop(state.name, None)
        if not self._servers.reaches_majority(state):
            side = (frozenset(self._servers.within_reach(state)), attempt.is_pre_vote)
            if side in self._hopeless:
                return False
            self._hopeless.add(side)
        elif attempt.is_pre_vote:
            self._pre_votes += 1
            if self._pre_votes > MOST_PRE_VOTES:
                return False
        else:
            self._terms.add(attempt.term)
            if len(self._terms) > MOST_TERMS:
                return False
        self._attempts[state.name] = attempt
        return True

    def _tell_pre_vote(self, state: State, note: Note) -> None:
        """A server that asks while another one stands for that term already changes nothing, and is left out."""
        term = values(note)["term"]
        standing = (
            name for name, attempt in self._attempts.items() if not attempt.is_pre_vote and attempt.term >= term
        )
        if any(name != state.name and self._trail.can_talk(name, state.name) for name in standing):
            self._attempts.pop(state.name, None)
        elif self._admit(state, Attempt(term, is_pre_vote=True)):
            question = "it first asks the others with PreVote whether they would elect it"
            cause = _timeout([state.name], self._is_just_after_action())
            self._tell_split_vote(term - 1)
            self._trail.tell(f"{cause}, so {question}.", state.name, rule=note.rule)

    def _tell_split_vote(self, term: int) -> None:
        """A term has failed once a server asks for the next one. Without PreVote, the candidacy's own step says so."""
        rivals = [name for name in self._trail.world.names if name in self._candidates.get(term, ())]
        if len(rivals) > 1 and not self._trail.is_under_way(RequestVoteResponse):
            text = f"Term {term} was a split vote: {listed(rivals, 6)} ran at the same time, and none got a majority."
            self._trail.tell_once(("split vote", term), text, *rivals, tone="waiting")

    def _is_just_after_action(self) -> bool:
        """A timer that a command has fired can wait a moment in a busy node's queue."""
        return self._trail.world.now - self._acted_at < A_MOMENT

    def _tell_candidacy(self, turn: Turn, state: State, note: Note) -> None:
        name = state.name
        term = values(note)["term"]
        rivals = self._candidates.get(term - 1, set())
        self._candidates.setdefault(term, set()).add(name)
        if not self._admit(state, Attempt(term, is_pre_vote=False, voters={name})):
            return
        message = turn.event.message if type(turn.event) is Received else None
        is_alone = len(state.configuration.voters) == 1 and not state.configuration.old_voters
        is_commanded = self._is_just_after_action()
        standing = self._candidates[term]

        def sentence(nodes: Sequence[str]) -> str:
            if isinstance(message, TimeoutNow):
                cause = f"{listed(nodes)} gets TimeoutNow from the leader, so it"
            elif isinstance(message, RequestVoteResponse):
                cause = f"A majority has granted the PreVote, so {listed(nodes, 6)}"
            elif len(rivals) > 1 and not is_commanded:
                timer = they(nodes, "times", "time", 6)
                cause = f"Term {term - 1} was a split vote, which nobody won. {timer} out again, and"
            else:
                cause = f"{_timeout(nodes, is_commanded)}, so {'they' if nodes[1:] else 'it'}"
            if nodes[1:]:
                return f"{cause} become candidates in term {term}, vote for themselves and send RequestVote."
            rest = " and votes for itself" if is_alone else ", votes for itself and sends RequestVote"
            return f"{cause} becomes a candidate in term {term}{rest}."

        def all_have_asked() -> bool:
            return all(map(self._trail.has_sent, standing))

        self._trail.gather((note.words, type(message).__name__), name, sentence, all_have_asked, rule=note.rule)

    def _tell_retreat(self, turn: Turn, note: Note, is_leader: bool) -> None:
        node = turn.node
        event = turn.event
        text = said(note, [turn.node])
        had_a_chance = self._attempts.pop(node, None) and self._servers.reaches_majority(self._servers.state(node))
        if not (had_a_chance or is_leader):
            return
        if note.rule == rules.NEWER_TERM.id and type(event) is Received:
            name = type(event.message).__name__
            carrier = f"reply to its {name.removesuffix('Response')}" if name.endswith("Response") else name
            retreats = "steps down" if is_leader else "gives up its candidacy"
            term = self._servers.state(node).current_term
            text = f"{node} sees the later term {term} in {event.source}'s {carrier}, so it {retreats}."
        tone: Tone = "bad" if note.rule == rules.TWO_LEADERS.id else "plain"
        self._trail.tell_once((node, note.words), text, node, tone=tone, rule=note.rule)

    # ------------------------------------------------------------ voters

    def _open_attempt(self, candidate: str, term: int, is_pre_vote: bool) -> Attempt | None:
        """The told attempt with this term, unless a step has told that a majority has voted for it."""
        attempt = self._attempts.get(candidate)
        if attempt is None or (attempt.term, attempt.is_pre_vote) != (term, is_pre_vote):
            return None
        return attempt if not attempt.is_decided or self._trail.is_gathering else None

    def _all_have_answered(self, candidate: str, attempt: Attempt) -> bool:
        is_complete = attempt.is_decided or not self._trail.is_under_way(RequestVote, candidate)
        return is_complete and all(map(self._trail.has_sent, attempt.voters - {candidate}))

    def _tell_vote(self, node: str, note: Note) -> None:
        candidate = values(note)["candidate"]
        term = values(note)["term"]
        if (attempt := self._open_attempt(candidate, term, is_pre_vote=False)) is None:
            return
        attempt.voters.add(node)
        voter = self._servers.state(node)
        has_entries = voter.log.last_index > 0  # Every log is as up to date as an empty one.
        attempt.is_decided = has_majority(voter.configuration, dict.fromkeys(attempt.voters, True))

        def sentence(nodes: Sequence[str]) -> str:
            they_have, theirs = ("they have", "theirs") if nodes[1:] else ("it has", "its own")
            reason = f"{they_have} not voted in term {term} yet"
            if has_entries:
                reason += f", and {candidate}'s log is at least as up to date as {theirs}"
            return f"{they(nodes, 'votes', 'vote', 6)} for {candidate}: {reason}."

        self._trail.gather(
            note.words, node, sentence, lambda: self._all_have_answered(candidate, attempt), rule=note.rule
        )

    def _tell_refusal(self, turn: Turn, note: Note) -> None:
        request = turn.event.message if type(turn.event) is Received else None
        if not isinstance(request, RequestVote):
            return
        candidate = request.candidate_id
        term = request.term
        if (attempt := self._open_attempt(candidate, term, request.pre_vote)) is None:
            return
        if note.rule == rules.ONE_VOTE.id and not request.pre_vote:
            self._tell_second_request(turn.node, term, note)
        else:
            self._trail.gather_note(turn.node, note, lambda: self._all_have_answered(candidate, attempt), "waiting")

    def _tell_second_request(self, node: str, term: int, note: Note) -> None:
        """With several candidates, nearly everybody refuses somebody. One step a term tells that."""
        subject = ("one vote", term)
        if self._trail.has_told(subject):
            return

        def sentence(nodes: Sequence[str]) -> str:
            refuse = "they refuse" if nodes[1:] else "it refuses"
            return f"{they(nodes, 'has', 'have', 6)} voted in term {term} already, so {refuse} any other candidate."

        self._trail.gather(
            subject, node, sentence, lambda: not self._trail.is_under_way(RequestVote), "waiting", note.rule
        )

    # ------------------------------------------------------------ the winner

    def _tell_win(self, state: State, note: Note) -> None:
        name = state.name
        term = values(note)["term"]
        votes = values(note)["votes"].sentence(name)
        news = ", and announces it with AppendEntries" if state.leading is not None and state.leading.peers else ""
        text = f"{name} has {votes} votes, a majority, so it becomes the leader of term {term}{news}."
        if (left_out := len(self._terms) - MOST_TERMS - 1) > 0:
            text += f" {counted(left_out, 'more election')} had failed before."
        self._trail.tell(text, name, tone="good", rule=note.rule)
        self._attempts.pop(name, None)
        self._winner = (name, term)
        self.has_told_win = True
        self._pre_votes = 0
        self._terms = set()
        self._candidates = {}

    def _tell_following(self, turn: Turn, note: Note) -> None:
        """Servers that hear of the new leader after the step about it are left out: they do the same."""
        leader = values(note)["leader"]
        term = values(note)["term"]
        subject = note.words
        if self._trail.has_told(subject) and self._trail.steps[-1].at < self._trail.world.now:
            return

        message = type(turn.event.message).__name__ if type(turn.event) is Received else "a message"

        def sentence(nodes: Sequence[str]) -> str:
            heard = f"{they(nodes, 'gets', 'get', 6)} {message} from {leader}, the leader of term {term}"
            if nodes[1:]:
                return f"{heard}, so they follow {leader} and reset their election timers."
            return f"{heard}, so it follows {leader} and resets its election timer."

        def all_have_heard() -> bool:
            others = (server.name for server in self._servers.working() if server.leader != leader)
            return not any(self._trail.is_under_way(AppendEntries, leader, name) for name in others)

        self._trail.gather(subject, turn.node, sentence, all_have_heard, rule=note.rule)

    def _tell_first_commit(self, state: State, note: Note) -> None:
        name = state.name
        index = state.commit_index
        self._winner = ("", 0)
        if state.leading is None:
            return
        if index < state.leading.term_start:
            old = f"entry {index}, which is from the earlier term {state.log.term_at(index)}"
            text = f"A majority has stored {old}, and {name} commits it. The paper forbids that."
            self._trail.tell(text, name, tone="waiting", rule=note.rule)
            return
        index = state.leading.term_start
        entry = f"first entry, an empty one at index {index}"
        entry = (
            entry if state.settings.no_op_on_election else f"first entry of term {state.current_term}, at index {index}"
        )
        earlier = " and all entries before it" if index > 1 else ""
        text = f"A majority has stored {name}'s {entry}, so {name} commits it{earlier}."
        self._trail.tell(text, name, tone="good", rule=note.rule)

    def _tell_stale_leader(self, node: str, note: Note) -> None:
        old = values(note)["leader"]
        old_term = values(note)["old_term"]
        sender = self._servers.find(old)
        subject = ("stale", old, old_term)
        if sender is None or sender.leading is None or sender.current_term != old_term:
            return
        reason = f"it is from term {old_term}, and {node} is in term {values(note)['term']} already"
        text = f"{node} rejects {old}'s AppendEntries: {reason}."
        self._trail.tell_once(subject, text, node, tone="waiting", rule=note.rule)

    # ------------------------------------------------------------ for the picture

    def carried(self, source: str, target: str, message: Record) -> str | None:
        """The standard name of a message of a told attempt, or of a leader to a server that does not know it yet."""
        match message:
            case RequestVote(term=term, pre_vote=is_pre_vote) if self._open_attempt(source, term, is_pre_vote):
                return "PreVote" if is_pre_vote else "RequestVote"
            case RequestVoteResponse(pre_vote=is_pre_vote, vote_granted=is_granted):
                attempt = self._attempts.get(target)
                if attempt is not None and attempt.is_pre_vote == is_pre_vote:
                    return "no" if not is_granted else "yes" if is_pre_vote else "vote"
            case TimeoutNow():
                return "TimeoutNow"
            case AppendEntries() if (receiver := self._servers.find(target)) is not None and receiver.leader != source:
                return "AppendEntries"
        return None


def _timeout(nodes: Sequence[str], is_commanded: bool) -> str:
    """A command can make a timer run out, however lately the leader was heard."""
    if is_commanded:
        return f"{they(nodes, 'times', 'time', 6)} out"
    timers = "their election timers run" if nodes[1:] else "its election timer runs"
    return f"{they(nodes, 'hears', 'hear', 6)} from no leader until {timers} out"
