"""Both phases of Paxos, step by step. A followed request and a followed action are told in the same words."""

from collections import Counter
from collections.abc import Sequence

from algorithms.machine import Answer, Note, Ok, Received, Record
from algorithms.synod import rules
from algorithms.synod.agents import LEARN
from algorithms.synod.client import SynodClient
from algorithms.synod.commands import Learn, Propose
from algorithms.synod.machine import SynodMachine
from algorithms.synod.messages import (
    Accept,
    Accepted,
    Inquire,
    LearnRequest,
    Nack,
    Prepare,
    Promise,
    ProposeRequest,
    SynodResponse,
)
from nodes.observation import Turn
from nodes.world import World
from playground.system_api import Following, Reaction, Remark, Tone, Tracer, Trail, notes, rule_of, sends, shown, values
from playground.systems.replicated import QuorumReaction
from playground.text import are_needed, listed, they

COLOURS = ("red", "blue", "green")


class SynodSteps(QuorumReaction):
    """Tells each ballot with its answers, and who learns the chosen value."""

    def __init__(self, trail: Trail) -> None:
        super().__init__(trail)
        if isinstance(trail.command, Propose):
            self.is_write = True
            self.label = shown(trail.command.value)
        elif isinstance(trail.command, Learn):
            self.label = "learn"

    def _working(self) -> dict[str, SynodMachine]:
        return {name: self.trail.machine(name) for name in self.trail.working(SynodMachine)}

    def _known(self) -> list[str]:
        """The values that working servers have learned. There are two only if Paxos' rules were broken."""
        learned = (server.learner.chosen for server in self._working().values())
        return list(dict.fromkeys(shown(value) for value in learned if value is not None))

    def take(self, turn: Turn) -> None:
        server = self.trail.machine(turn.node)
        if isinstance(server, SynodClient):
            self._take_client(turn)
            return
        if type(turn.event) is Received:
            self._take_acceptor(turn, turn.event.message)
        for note in notes(turn):
            if note.rule == rules.PHASE_1A.id:
                self.count_attempt("ballots")
            if note.rule == rules.CHOSEN.id:
                self._tell_choice(turn, server, note)
            elif not self.is_repeating:
                self._take_proposer(turn, server, note)
        self._take_learner(turn, server)

    # ------------------------------------------------------------ clients

    def _take_client(self, turn: Turn) -> None:
        client = turn.node
        for kind in (ProposeRequest, LearnRequest):
            for target, request in sends(turn, kind):
                self._tell_request(turn, target, request)
        for answer in (effect for effect in turn.effects if type(effect) is Answer):
            if answer.request_id == self.trail.request_id:
                continue  # The follower of a request tells its answer.
            if not isinstance(answer.result, Ok):
                self.trail.tell(f"{client} has had no response in time, and gives up.", client, tone="waiting")
            elif answer.result.value is None:
                self.trail.tell(f"{client} is told that no chosen value was found.", client)
            else:
                self.trail.tell(f"{client} is told that {shown(answer.result.value)} is chosen.", client)

    def _tell_request(self, turn: Turn, server: str, request: Record) -> None:
        asked = f"to propose {shown(request.value)}" if isinstance(request, ProposeRequest) else "what is chosen"
        again = " has no response yet, so it" if any(notes(turn, rules.NEXT_SERVER)) else ""
        self.merge(turn, (server, request), lambda _: f"{turn.node}{again} asks {server} {asked}.")

    # ------------------------------------------------------------ proposers

    def _take_proposer(self, turn: Turn, server: SynodMachine, note: Note) -> None:
        name = turn.node
        facts = values(note)
        if note.rule == rules.PHASE_1A.id:
            needs = f"it needs promises from {server.quorums.phase_1} of the {len(server.acceptors)} acceptors"
            text = f"Phase 1a: {name} begins ballot {facts['ballot']} and sends Prepare, since {needs}."
            self.merge(turn, note.words, lambda _: text, rule=note.rule)
        elif note.rule == rules.P2C.id:
            text = _proposal(server, note)
            self.merge(turn, (Accept, facts["ballot"]), lambda _: text, rule=note.rule)
        elif note.rule == rules.OVERTAKEN.id:
            is_waiting = rule_of(note) == rules.OVERTAKEN
            then = "waits for a random time before it tries again" if is_waiting else "tries again at once"
            lost = values(note)["reason"].values["ballot"]
            text = f"{name} learns of the higher ballot {facts['promised']}, so it gives up {lost} and {then}."
            self.merge(turn, note.words, lambda _: text, tone="waiting", rule=note.rule)
        elif note.rule == rules.FIND_OUT.id:
            self.merge_note(turn, note)

    # ------------------------------------------------------------ acceptors

    def _take_acceptor(self, turn: Turn, request: Record) -> None:
        if not isinstance(request, Prepare | Accept):
            return
        kind = type(request)
        ballot = request.ballot
        if self.is_repeating and not self.actors((kind, ballot)):
            return  # Of a duel's last ballots, the Accept that was told still gets its answer.
        answer = next(message for kind in (Promise, Accepted, Nack) for _, message in sends(turn, kind))
        proposer = self._working().get(ballot.proposer)
        phase = "prepare" if kind is Prepare else "accept"
        is_awaited = proposer is not None and (proposer.proposer.ballot, proposer.proposer.phase) == (ballot, phase)
        if self.trail.has_told((kind, answer)) and not is_awaited:
            return  # It does what others have done, and comes too late to matter.
        self.merge(
            turn,
            (kind, answer),
            lambda nodes: _answer(nodes, kind.__name__, answer),
            awaits=lambda: self.trail.is_under_way(kind, ballot.proposer),
            tone="waiting" if isinstance(answer, Nack) else "plain",
        )

    # ------------------------------------------------------------ learners

    def _take_learner(self, turn: Turn, server: SynodMachine) -> None:
        """Learners ask for ever while nothing is chosen, so that is told only if there is something to learn."""
        is_asked = type(turn.event) is Received and isinstance(turn.event.message, LearnRequest)
        if any(sends(turn, Inquire)) and (is_asked or self._known()):

            def sentence(nodes: Sequence[str]) -> str:
                asks = "they ask" if nodes[1:] else "it asks"
                ignorance = f"{they(nodes, 'knows', 'know')} of no chosen value"
                return f"{ignorance}, so {asks} the acceptors what they have accepted (Inquire)."

            self.merge(turn, Inquire, sentence)
        chosen = server.learner.chosen
        if chosen is not None and any(sends(turn, SynodResponse)) and not any(notes(turn, rules.CHOSEN)):
            text = f"{turn.node} has already learned that {shown(chosen)} is chosen, so it responds without a ballot."
            self.merge(turn, (SynodResponse, turn.node), lambda _: text)

    def _tell_choice(self, turn: Turn, server: SynodMachine, note: Note) -> None:
        value = shown(values(note)["value"])
        ballot = values(note)["ballot"]
        count = f"{len(values(note)['acceptors'])} of the {len(server.acceptors)} acceptors"

        def sentence(nodes: Sequence[str]) -> str:
            evidence = f"{'each' if nodes[1:] else 'it'} has Accepted for ballot {ballot} from {count}"
            return f"{they(nodes, 'learns', 'learn', 5)} that {value} is chosen: {evidence}."

        def awaits() -> bool:
            ignorant = (name for name, server in self._working().items() if server.learner.chosen is None)
            return any(self.trail.is_under_way(Accepted, target=name) for name in ignorant)

        tone: Tone = "bad" if self._known()[1:] else "good"
        self.merge(turn, (rules.CHOSEN, ballot, value), sentence, awaits=awaits, tone=tone, rule=note.rule)

    # ------------------------------------------------------------ how things stand

    def _missing_quorum(self) -> str:
        """What a proposer waits for, if no proposer reaches its quorum."""
        found = []
        for name, server in self._working().items():
            phase = server.proposer.phase
            reached = len(self.within_reach(name, server.acceptors))
            if phase == "idle":
                continue
            needed = server.quorums.phase_2 if phase == "accept" else server.quorums.phase_1
            if reached >= needed:
                return ""
            reach = f"it reaches only {reached} of the {len(server.acceptors)} acceptors, and {are_needed(needed)}"
            found.append(f"{name} waits for {'acceptances' if phase == 'accept' else 'promises'}: {reach}.")
        return found[0] if found else ""

    def is_stuck(self) -> bool:
        return bool(self.trail.steps and self._missing_quorum())

    def unfinished(self) -> str:
        trail = self.trail
        servers = self._working()
        if trying := [name for name, server in servers.items() if server.proposer.phase != "idle"]:
            return self._missing_quorum() or f"{they(trying, 'is', 'are')} still trying to get a value chosen."
        asking = [name for name in servers if trail.world.timer(name, trail.service, LEARN) is not None]
        if asking and (known := self._known()):
            return f"{they(asking, 'has', 'have')} not learned yet that {known[0]} is chosen."
        if asking and self._has_unnoticed_choice():
            return "A quorum has accepted the same ballot, but no running server has learned that yet."
        clients = [name for name in trail.running(SynodClient) if trail.machine(name).view().waiting]
        return f"{they(clients, 'waits', 'wait')} for a response." if clients else ""

    def _has_unnoticed_choice(self) -> bool:
        servers = self._working().values()
        ballots = Counter(server.acceptor.state.accepted for server in servers if server.acceptor.has_accepted)
        return any(ballots[server.acceptor.state.accepted] >= server.quorums.phase_2 for server in servers)

    def conclusion(self) -> str:
        known = self._known()
        if not known:
            return "No running server knows of a chosen value, and none is proposing one."
        if known[1:]:
            return f"Agreement is broken: servers have learned {listed(known)}."
        if ignorant := [name for name, server in self._working().items() if server.learner.chosen is None]:
            return f"The value {known[0]} is chosen, but {they(ignorant, 'does', 'do')} not know that."
        return f"Every running server knows that {known[0]} is chosen."

    def success(self, outcome: Record) -> tuple[str, str]:
        chosen = outcome.value if isinstance(outcome, Ok) else None
        if chosen is None:
            return "nothing", "No acceptor that responded has accepted a value."
        is_other = isinstance(self.trail.command, Propose) and self.trail.command.value != chosen
        return shown(chosen), f"That value is chosen{f', and not {self.label}' if is_other else ''}."

    # ------------------------------------------------------------ for the picture

    def carried(self, source: str, target: str, message: Record) -> str | None:
        match message:
            case ProposeRequest(value=value):
                return shown(value)
            case LearnRequest():
                return "learn"
            case SynodResponse(chosen=chosen):
                return "nothing" if chosen is None else shown(chosen)
            case Inquire():
                return "Inquire" if source in self.actors(Inquire) else None
            case Accepted() if not self._is_awaited(target):
                return None
        return type(message).__name__

    def _is_awaited(self, learner: str) -> bool:
        """Whether an Accepted can teach this learner anything. The answers to its routine inquiries cannot."""
        servers = self._working()
        if learner not in servers or servers[learner].learner.chosen is not None:
            return False
        is_proposed = any(server.proposer.phase == "accept" for server in servers.values())
        return is_proposed or bool(self._known()) or learner in self.actors(Inquire)

    def remarks(self) -> Sequence[Remark]:
        return [remark for name, server in self._working().items() if (remark := _remark(name, server))]


def _proposal(server: SynodMachine, note: Note) -> str:
    """Phase 2a, with the reason for the value."""
    facts = values(note)
    value = shown(values(note)["value"])
    wanted = server.proposer.wanted
    promises = f"Phase 2a: {server.name} has promises from {listed(facts['acceptors'], 5)}"
    if server.proposer.adopted is None:
        return f"{promises}, and none reports a value, so it sends Accept with its own, {value}."
    report = f"the highest report is {value} in {facts['accepted']}"
    instead = f" instead of {shown(wanted)}" if wanted != facts["value"] else ""
    return f"{promises}, and {report}, so it must send Accept with {value}{instead}."


def _answer(nodes: Sequence[str], request: str, answer: Record) -> str:
    """Phase 1b or 2b, or the refusal of either."""
    had = f"{listed(nodes, 5)} had"
    subject, s = ("they", "") if nodes[1:] else ("it", "s")
    match answer:
        case Nack(ballot, promised):
            return f"{had} promised the higher ballot {promised}, so {subject} refuse{s} {request} {ballot} (Nack)."
        case Accepted(ballot, value):
            action = f"accept{s} {shown(value)} in {ballot}, and tell{s} all learners (Accepted)"
            return f"Phase 2b: {had} promised no higher ballot, so {subject} {action}."
        case Promise(ballot, accepted, value):
            report = "no accepted value" if value is None else f"{shown(value)}, accepted in {accepted}"
            action = f"promise{s} {ballot}, and report{s} {report} (Promise)"
            return f"Phase 1b: {had} promised no higher ballot, so {subject} {action}."
    raise AssertionError(f"{answer} is no answer of an acceptor")


def _remark(name: str, server: SynodMachine) -> Remark | None:
    state = server.acceptor.state
    if server.learner.chosen is not None or server.proposer.phase in ("prepare", "accept"):
        return None  # The picture has the value or the tally there.
    if state.value is not None and state.accepted == state.promised:
        return Remark(name, f"accepted {shown(state.value)}")
    return Remark(name, f"promised {state.promised}") if state.promised.round else None


class SynodFollowing(Following):
    def tracer(self, trail: Trail) -> Tracer:
        return SynodSteps(trail)

    def reaction(self, trail: Trail) -> Reaction:
        return SynodSteps(trail)

    def sample(self, world: World, service: str, is_write: bool, number: int) -> str:
        return f"propose {COLOURS[(number - 1) % len(COLOURS)]}" if is_write else "learn"


FOLLOWING = SynodFollowing()
