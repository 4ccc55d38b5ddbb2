"""Chooses the rows that tell how a service reacts to actions.

The service's walk knows which rules matter, and when the reaction is over. Its sentences are long, and one may gather
several turns. So the rows have the machines' own notes, each at its turn, and a step only where no note says the same.
"""

from collections import Counter
from collections.abc import Hashable, Iterator
from itertools import chain

from algorithms.machine import Note
from algorithms.units import SECOND
from algorithms.wording import filled
from nodes.faults import LinkFault, lifts_capacity
from playground.cluster import Intervention, Recording, changes_nodes
from playground.cluster.event_log import log_of
from playground.config import longest_reaction
from playground.debugger.sequence.arranging import TOGETHER, actions_in, everything
from playground.debugger.sequence.exchanges import around
from playground.debugger.sequence.preface import earlier_move, idle_commands, other_faults
from playground.debugger.sequence.rows import Excerpt, Mark, Stretch
from playground.debugger.time_travel import Keyframes
from playground.debugger.why import Graph, Point, active_faults, first_of_series, graph_of, is_routine
from playground.language import faults_of, parse, write_command
from playground.model import QUIET, Ask, Calm, Command
from playground.narration.follow import IDLE_TIMEOUT, LONGEST, SHORTEST, SHORTEST_WHILE_HINDERED, ActionFollower

RECENT = 300_000
"""So much of a run without actions is drawn (us)."""
LEAD_IN = SECOND
"""After earlier faults, so much is traced before an action, to know what was going on already (us)."""
GRID = 20_000
"""The walk is asked this often whether it is over (us)."""
NEARBY = SECOND // 10
"""Commands that follow each other within this time are one action (us)."""
LONGEST_EXCHANGE = 8
"""So many messages back, a decision's causes are looked for."""
MOST_OF_A_RULE = 6
"""After one action, further notes of a rule are folded, unless they change a node's role."""


def actions_for(recording: Recording, service: str) -> list[Intervention]:
    """The commands that concern the service: all but the requests to other services."""
    return [
        intervention
        for intervention in recording.interventions
        if not intervention.is_request or _concerns(intervention, service)
    ]


def _concerns(request: Intervention, service: str) -> bool:
    ask = parse(request.text)
    return not isinstance(ask, Ask) or ask.service == service or changes_nodes(ask)


def last_action(recording: Recording, service: str, before: int) -> int | None:
    """The instant at which the last action before this one began; None if there was none."""
    times = [action.at for action in actions_for(recording, service) if action.at < before]
    while times[1:] and times[-1] - times[-2] <= NEARBY and before - times[-2] <= LONGEST:
        times.pop()
    return times[-1] if times else None


def _has_faults(command: Command) -> bool:
    """The settle phase lifts the capacity, which is no fault."""
    return not all(map(lifts_capacity, faults_of(command)))


def first_fault(recording: Recording) -> int | None:
    """The instant of the first fault, or of the first change of the nodes; None if there is neither."""
    for intervention in recording.interventions:
        command = parse(intervention.text)
        if changes_nodes(command) if isinstance(command, Ask) else _has_faults(command) and command != Calm():
            return intervention.at
    return None


def before_settling(recording: Recording) -> Recording:
    """The run before its settle phase, which begins with the last `calm`, unless a fault would be left out."""
    commands = [
        intervention
        for intervention in recording.interventions
        if not intervention.is_request and _has_faults(parse(intervention.text))
    ]
    if (
        not commands
        or commands[-1].text != write_command(Calm())
        or any(command.at == commands[-1].at for command in commands[:-1])
    ):
        return recording
    return recording.up_to(commands[-1].at - 1)


def latest_reaction(recording: Recording, keyframes: Keyframes, service: str) -> Excerpt:
    """The reaction to the last action, until it is over. Without an action, the last moments of the run."""
    since = last_action(recording, service, recording.until + 1)
    if since is None:
        return reaction_in(recording, keyframes, service, max(0, recording.until - RECENT), recording.until)
    return reaction_in(recording, keyframes, service, since)


def reaction_in(
    recording: Recording, keyframes: Keyframes, service: str, since: int, until: int | None = None
) -> Excerpt:
    """What the service does from `since` to `until`, or else until it has reacted to the last action."""
    is_disturbed = any(
        intervention.at < since and not intervention.is_request for intervention in recording.interventions
    )
    traced_from = since - LEAD_IN if is_disturbed else since
    graph = graph_of(recording, keyframes, traced_from, recording.until if until is None else until, service)
    follower = _follow(graph, service, since, stops_when_over=until is None)
    stretch = Stretch(graph, since, graph.recording.until, service)
    decisions = list(_Decisions(stretch, follower).marks())
    actions = list(actions_in(stretch))
    choice = around(stretch, [*actions, *decisions])
    idle = list(idle_commands(stretch))
    has_fault = idle or any(action.point.turn is None for action in actions)
    if not decisions and (not (has_fault or choice.flights) or any(flight.is_own for flight in stretch.flights)):
        choice = everything(stretch)  # Nothing stands out, as in users' code that writes no notes.
    else:
        last = _last_word(follower, stretch) if actions or idle else None
        if not decisions and not any(action.point.turn for action in actions):
            choice.marks += _no_reaction(stretch, last, follower.is_over)
        if last and all(decision.at <= last.at for decision in decisions):
            choice.marks.append(last)
    choice.preface = [*other_faults(graph, since), *earlier_move(stretch, traced_from, decisions), *idle]
    return Excerpt(stretch, choice)


class _Walk(ActionFollower):
    """A walk tells only once what it waits for, and further steps may follow. A diagram ends with that."""

    def awaited(self) -> str:
        return self._reaction.unfinished() if self._awaited else ""

    def conclusion(self) -> str:
        """How things stand now, which may be long after the walk has ended; empty if the service is at work again."""
        return "" if self._reaction.unfinished() else self._reaction.conclusion()


def _no_reaction(stretch: Stretch, last_word: Mark | None, is_over: bool) -> Iterator[Mark]:
    """The sentence for a fault without consequences, unless no time has passed."""
    words = f"{'Nothing reacted' if is_over else 'Nothing has reacted so far'}: no server made a new decision."
    clients = stretch.graph.recording.spec.clients
    if any(
        not is_routine(point, note) for point in stretch.points if point.node not in clients for note in point.notes
    ):
        words = "No major decision has followed; minor ones are folded."
    for point in [last_word.point] if last_word and last_word.at > stretch.since else stretch.points[-1:]:
        if point.at > stretch.since:
            yield Mark(point, words, is_remark=True)


def _last_word(follower: _Walk, stretch: Stretch) -> Mark | None:
    """How things stand at the end, if the walk has ended by saying so, or waits for something."""
    if stretch.points and (awaited := follower.awaited()):
        return Mark(stretch.points[-1], awaited, is_remark=True)
    place = len(follower.steps) - 1
    if place < 0 or place in follower.turns or follower.steps[place].nodes:
        return None
    step = follower.steps[place]
    point = next((candidate for candidate in reversed(stretch.points) if candidate.at <= step.at), None)
    if point is None or any(fault.at == step.at for fault in stretch.graph.faults):
        return None
    conclusion = follower.conclusion()
    if conclusion == step.text:
        return Mark(point, conclusion, is_remark=True)
    return Mark(stretch.points[-1], f"At the end: {conclusion}", is_remark=True) if conclusion else None


def _follow(graph: Graph, service: str, since: int, stops_when_over: bool) -> _Walk:
    """Play the graph, and walk through the service's steps from `since` on."""
    recording = graph.recording
    session = graph.session
    if since > session.world.now:
        _play_until(graph, recording, since - 1)
    follower = _Walk(session, service)
    acted_at = max([since, *(action.at for action in actions_for(recording, service))])
    slowest = longest_reaction(recording.spec)
    # The walk may take an earlier fault's timeout for the reaction, and end before the real one.
    shortest = SHORTEST + slowest if active_faults(graph, since - 1) or acted_at > since + NEARBY else 0
    for now in chain(range(since, recording.until, GRID), [recording.until]):
        _play_until(graph, recording, now)
        follower.look()
        quiet_for = now - max([acted_at, *(step.at for step in follower.steps[-1:])])
        is_over = follower.is_over or quiet_for > IDLE_TIMEOUT + slowest or now - acted_at > LONGEST + slowest
        if stops_when_over and is_over:
            at_least = SHORTEST_WHILE_HINDERED if _hindered_links(graph) else shortest
            if now > acted_at + at_least:
                break
    follower.close()
    return follower


def _hindered_links(graph: Graph) -> set[tuple[str, str]]:
    """The slow and the lossy ones. They do harm now and again, also after the walk has ended."""
    links = graph.session.world.network.links()
    return {(link.source, link.target) for link in links if link.is_disturbed and not link.blocked}


def _play_until(graph: Graph, recording: Recording, until: int) -> None:
    graph.recording = recording.up_to(until)
    graph.complete()


def _kind(note: Note) -> Hashable:
    """A note's sentence without its values."""
    return note.words.rule if note.words else "".join(character for character in note.text if not character.isdigit())


class _Decisions:
    """Finds the notes and steps that are news. Each action makes everything news again."""

    def __init__(self, stretch: Stretch, follower: ActionFollower) -> None:
        self._stretch = stretch
        self._rules = {step.rule for step in follower.steps}
        self._steps = {id(turn): follower.steps[place] for place, turn in reversed(follower.turns.items())}
        self._first: dict[Hashable, int] = {}
        """By the words of a note: when they were first drawn."""
        self._counts: Counter[Hashable] = Counter()
        self._folded: dict[Hashable, Mark] = {}
        """By node, rule and values: the latest such note, if it is not drawn and can be taken back."""
        self._action = -1
        """The number of the latest action's point."""
        self._hindered: set[tuple[str, str]] = set()
        changes = stretch.graph.roles.changes
        self._new_roles = {(*machine, at) for machine, states in changes.items() for at, _ in states[1:]}

    def marks(self) -> Iterator[Mark]:
        for point in self._stretch.points:
            if point.turn is None or point.command:
                self._first.clear()
                self._counts.clear()
                self._action = point.number
                touched = {(fault.source, fault.target) for fault in point.faults if isinstance(fault, LinkFault)}
                self._hindered |= touched & _hindered_links(self._stretch.graph)
            step = self._steps.get(id(point.turn))
            if step is not None and point.node not in step.nodes[:1]:
                step = None
            notes = [note for note in point.notes if self._is_news(point, note, is_step=step is not None)]
            if notes:
                yield from self._untold_causes(point)
                yield from self._opening(point, notes[0])
            yield from self._retracted(point, notes)
            yield from (Mark(point, note=note) for note in notes)
            if step is not None and not step.rule and not point.notes:
                yield Mark(point, step.text, about=step.nodes)

    def _untold_causes(self, point: Point) -> Iterator[Mark]:
        """New kinds of note in the exchange that has led to this turn, such as the timeout with which it began."""
        for _ in range(LONGEST_EXCHANGE):
            if point.received is None or point.received.sender.number <= self._action:
                return
            point = point.received.sender
            for note in point.notes if point.at >= self._stretch.since else ():
                if not is_routine(point, note) and not self._counts[_kind(note)]:
                    self._counts[_kind(note)] += 1
                    yield Mark(point, note=note)

    def _retracted(self, point: Point, drawn: list[Note]) -> Iterator[Mark]:
        """The folded notes that the drawn ones take back, such as the beginning of a suspicion that ends here."""
        retractions = log_of(point.system).retractions if point.notes else {}
        for note in point.notes:
            if note.words is None:
                continue
            begun = retractions.get(note.words.rule)
            if begun or any(rule.id == note.rule for rule in retractions.values()):
                key = point.node, begun.id if begun else note.rule, *note.words.values.values()
                earlier = self._folded.pop(key, None)
                if begun and earlier and note in drawn:
                    yield earlier
                elif not begun and note not in drawn:
                    self._folded[key] = Mark(point, note=note)

    def _opening(self, point: Point, note: Note) -> Iterator[Mark]:
        """The beginning of the exchange that this note ends, unless a step tells it."""
        question = point.received.sender.received if point.received else None
        if note.words is None or question is None or question.sender.at < self._stretch.since:
            return
        opening = log_of(point.system).openings.get(note.words.rule)
        step = self._steps.get(id(question.sender.turn))
        if opening and (step is None or question.target not in step.nodes):
            yield Mark(question.sender, filled(opening, note.words.values, point.node))

    def _is_about_hindered_link(self, point: Point, note: Note) -> bool:
        """Whether a timeout is about the other end of a link that an action above has made slow or lossy."""
        if not point.timer:
            return False
        return any((point.node, peer) in self._hindered for peer in self._stretch.graph.mentioned_in([note]))

    def _is_news(self, point: Point, note: Note, is_step: bool) -> bool:
        if is_routine(point, note) or (point.is_boot and point.at <= 0):
            return False
        words = note.words or note.text
        kind = _kind(note)
        is_loud = any(rule.id == note.rule and sort not in QUIET for rule, sort in log_of(point.system).notes.items())
        has_new_role = (point.node, point.service, point.at) in self._new_roles
        if first_of_series(point).at < self._stretch.since and not has_new_role:
            return False
        if words in self._first:
            if not (has_new_role or is_step or point.at - self._first[words] <= TOGETHER):
                return False
            first_on_node = self._first.setdefault((point.node, words), point.at)
            return first_on_node == point.at
        most = MOST_OF_A_RULE if is_loud or is_step else 1 if note.rule in self._rules else 0
        is_failure = kind in log_of(point.system).failures
        if not most and not self._counts[kind] and (is_failure or self._is_about_hindered_link(point, note)):
            most = 1
        if self._counts[kind] >= most and not has_new_role:
            return False
        self._counts[kind] += 1
        self._first[words] = self._first[point.node, words] = point.at
        return True
