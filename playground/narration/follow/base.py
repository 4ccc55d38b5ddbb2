"""What is the same whether a request or an action is followed: faults, lost packets, and what the screen gets.

A follower only observes, so a run has the same history with it and without it.
"""

from collections.abc import Sequence
from importlib import import_module

from msgspec.structs import replace

from algorithms.machine import Received, Started
from nodes.faults import Fault, Kill, When
from nodes.losses import BY_CHANCE, IS_DOWN, NO_SERVICE, WENT_DOWN
from nodes.observation import Booted, Crashed, Injected, Lost, Observation, Turn, Watch
from playground.cluster import Session, changes_nothing, faults_to_log
from playground.narration.follow.ending import Ending
from playground.narration.live.actions import action_lines, attribute_to_trigger
from playground.narration.live.monitor import Monitor
from playground.system_api import Carrier, Followed, Following, Reaction, Remark, Step, System, Tracer, Trail
from playground.text import fitted, listed

STALL_THRESHOLD = 1_200_000
"""After this long without a step, a story that is not over says what it waits for (us)."""

LONGEST_REMARK = 18
LONGEST_LABEL = 8
LONGEST_MESSAGE_NAME = 20

LOSSES = {
    IS_DOWN: "{targets} {be} down",
    WENT_DOWN: "{targets} went down",
    NO_SERVICE: "the service does not run there",
    BY_CHANCE: "the link loses packets",
}
"""The world's reasons that do not fit into a sentence as they are."""


def following_of(system: System) -> Following:
    """The system's tracers, which are imported only when something is followed."""
    found: Following = import_module(system.following).FOLLOWING if system.following else Following()
    return found


class BaseFollower:
    """Collects steps while the session runs. Call `look` after each instant, or use `run_until`, and `close` it."""

    def __init__(self, session: Session, trail: Trail, tracer: Tracer, monitor: Monitor | None = None) -> None:
        self.began = session.world.now
        self.is_over = self.is_lost = False
        self.is_only_watching = False
        """Whether the reaction has finished or come to rest, so that the next step may well be the outcome."""
        self.turns: dict[int, Turn] = {}
        """By the place of a step: the turn in which it was told, if it was told in one."""
        self._session = session
        self._trail = trail
        self._tracer = tracer
        self._ending = Ending(session, monitor, trail.service) if monitor is not None else None
        self._faults: dict[Fault, bool] = {}
        self._exits: list[Fault] = []
        """The `_faults` by which a node ends its own shutdown. Nobody has given them as commands."""
        self._effects: list[Observation] = []
        """What has come between the `_faults`. It waits, since the faults of one command belong into one sentence."""
        self._trigger: When | None = None
        self._awaited = ""
        """What the story has last said that it waits for."""
        self._ended = (0, 0)
        """The time and the number of commands when the story was over."""
        self._losses: list[Lost] = []
        """The packets of the latest step that tells a loss, and the number and the label of that step."""
        self._loss_step = (-1, "")
        self._lost: set[tuple[str, str]] = set()
        session.world.add_observer(Watch(self.observe, after_faults=self._end_faults))

    def close(self) -> None:
        """Stop observing."""
        self._session.world.remove_observer(self.observe)

    @property
    def steps(self) -> list[Step]:
        """What has been told so far."""
        return self._trail.steps

    @property
    def is_resting(self) -> bool:
        """Whether the story has said what it waits for, which may never come."""
        return bool(self._awaited)

    @property
    def awaits_outcome(self) -> bool:
        """Whether a last step with the outcome is still to come, however long the story rests."""
        return not self.is_over and self._ending is not None and isinstance(self._tracer, Reaction)

    @property
    def noun(self) -> str:
        """What is followed, in one word."""
        raise NotImplementedError

    def look(self) -> None:
        """Tell what no observation shows, such as that the story has ended or come to rest."""
        raise NotImplementedError

    def followed(self, steps: int | None = None) -> Followed:
        """What to draw now, with only the first `steps` steps if that is given, and no packet of a later step."""
        raise NotImplementedError

    def run_until(self, end: int) -> None:
        """Run the session up to the instant `end`, and look after each instant, as the screen does."""
        world = self._session.world
        self.look()
        while world.now < end:
            next_at = world.next_at()
            self._session.run_until(end if self.is_over or next_at is None else min(end, next_at))
            self.look()

    def tell_outcome(self) -> None:
        """End a walk that `awaits_outcome` with the outcome as it is now."""
        trail = self._trail
        reaction = self._tracer
        assert self._ending is not None, "Only a monitor knows the outcome."
        assert isinstance(reaction, Reaction), "Only a reaction has an outcome."
        trail.end_gathering()
        trail.is_repeating = False
        if text := reaction.before_outcome():
            trail.tell(text)
        trail.steps.append(self._ending.step(reaction.safety))
        self._end()

    def _end(self) -> None:
        self.is_over = True
        self._awaited = ""
        self._ended = self._trail.world.now, len(self._session.interventions)

    # ------------------------------------------------------------ observations

    def observe(self, observation: Observation) -> None:
        """Take one observation of the world."""
        if type(observation) is Injected:
            self._faults.setdefault(observation.fault, changes_nothing(observation.fault, self._session.world))
            self._trigger = self._session.world.firing
            if self._session.world.is_exiting:
                self._exits.append(observation.fault)
        elif self._faults and _comes_with_faults(observation):
            self._effects.append(observation)
        else:
            self._tell_faults()
            self._tell(observation)

    def _tell(self, observation: Observation) -> None:
        if type(observation) is Crashed:
            self._trail.tell(f"{observation.node} crashes: {observation.reason}.", observation.node, tone="waiting")
        elif type(observation) is Turn and observation.service == self._trail.service:
            self._take(observation)
        elif type(observation) is Lost:
            self._tell_loss(observation)

    def _take(self, turn: Turn) -> None:
        trail = self._trail
        told = len(self.steps)
        trail.turning = turn.node
        self._tracer.take(turn)
        trail.tell_gathered()
        trail.turning = ""
        self.turns.update(dict.fromkeys(range(told, len(self.steps)), turn))
        if dead := self._dead_sender(turn):
            caused = [at for at in range(told, len(trail.steps)) if trail.steps[at].nodes != (dead,)]
            for at in [at for at in caused if turn.node in trail.steps[at].nodes][:1]:
                trail.steps[at] = replace(trail.steps[at], text=trail.steps[at].text + describe_crashed_sender(dead))

    def _dead_sender(self, turn: Turn) -> str:
        """The sender of the message that this turn takes, if it is down by now."""
        event = turn.event
        return event.source if type(event) is Received and not self._trail.world.node(event.source).up else ""

    def _end_faults(self) -> None:
        self._tell_faults()

    def _tell_faults(self) -> None:
        if self._faults and isinstance(self._tracer, Reaction):
            self._trail.begin_anew()
            self._tracer.notice_action()
        faults = faults_to_log(self._faults)
        self._faults = {}
        world = self._session.world
        clients = self._session.spec.clients
        servers = [name for name in world.names if name not in clients] if faults else []
        exits = self._exits
        self._exits = []
        faults = [fault for fault in faults if fault not in exits]
        if faults:
            self._notice_faults(faults)
        for line in action_lines(world.now, faults, servers):
            self._trail.tell(attribute_to_trigger(line, self._trigger).text, *line.nodes, tone="waiting")
        for node in (fault.node for fault in exits if type(fault) is Kill):
            self._trail.tell(f"{node} has shut down.", node, tone="waiting")
        while self._effects:
            self._tell(self._effects.pop(0))

    def _notice_faults(self, faults: Sequence[Fault]) -> None:
        """These faults are about to be told."""

    def _tell_loss(self, lost: Lost) -> None:
        """Copies of a message that are lost one after the other share a step, and a link's losses are told once."""
        if lost.service != self._trail.service or self._trail.is_repeating:
            return
        label = self._tracer.carried(lost.source, lost.target, lost.message)
        steps = self._trail.steps
        if label is None or lost.source == lost.target or (lost.source, lost.target) in self._lost:
            return
        self._lost.add((lost.source, lost.target))
        self._trail.end_gathering()
        if self._continues_loss(lost):
            steps.pop()
        else:
            self._losses = []
        self._losses.append(lost)
        self._loss_step = len(steps), label
        sources = sorted({it.source for it in self._losses})
        targets = sorted({it.target for it in self._losses})
        why = LOSSES.get(lost.reason, lost.reason).format(targets=listed(targets), be="are" if targets[1:] else "is")
        text = f'The message "{label}" from {listed(sources)} does not reach {listed(targets)}: {why}.'
        steps.append(Step(self._losses[0].at, text, "waiting", (*sources, *targets)))

    def _continues_loss(self, lost: Lost) -> bool:
        """Whether the newest step tells the loss of the same message for the same reason."""
        label = self._tracer.carried(lost.source, lost.target, lost.message)
        return self._loss_step == (len(self.steps) - 1, label) and self._losses[0].reason == lost.reason

    # ------------------------------------------------------------ for the screen

    def carriers(self, sent_before: int | None = None) -> tuple[Carrier, ...]:
        """The packets under way that the steps speak of."""
        world = self._session.world
        found = []
        room = LONGEST_MESSAGE_NAME if isinstance(self._tracer, Reaction) else LONGEST_LABEL
        for packet in world.agenda.packets():
            if sent_before is not None and packet.sent >= sent_before:
                continue
            if packet.service == self._trail.service and packet.source != packet.target:
                label = self._tracer.carried(packet.source, packet.target, packet.message)
                if label is not None:
                    found.append(Carrier(packet.number, fitted(label, room)))
        return tuple(found)

    def _latest(self) -> Step | None:
        steps = self._trail.steps
        session = self._session
        if not steps or (self.is_over and self._ended != (session.world.now, len(session.interventions))):
            return None
        if steps[-1].text == self._awaited and (unfinished := self._tracer.unfinished()) != self._awaited:
            return replace(steps[-1], text=unfinished) if unfinished else None
        return (
            steps[-1]
            if steps[-1].text == self._awaited or session.world.now - steps[-1].at <= STALL_THRESHOLD
            else None
        )

    def _followed(self, title: str, remarks: Sequence[Remark], steps: int | None) -> Followed:
        trail = self._trail
        tracer = self._tracer
        told = tuple(trail.steps[:steps])
        is_whole = len(told) == len(trail.steps)
        if is_whole:
            latest = self._latest()
            next_step_at = None
        else:
            latest = told[-1] if told else None
            next_step_at = trail.steps[len(told)].at
        return Followed(
            service=trail.service,
            client=trail.client,
            title=title,
            label=tracer.label,
            is_write=tracer.is_write,
            steps=told,
            latest=latest,
            remarks=tuple(_fitting(remark, tracer.label) for remark in remarks),
            carriers=self.carriers(next_step_at),
            holders=tracer.holders(),
            is_over=self.is_over and is_whole,
            key=tracer.key,
            index=tracer.index,
            topic=tracer.topic,
            partition=tracer.partition,
            position=tracer.position,
            replicas=tracer.replicas,
            places=tuple(tracer.places.items()),
        )


def _comes_with_faults(seen: Observation) -> bool:
    return type(seen.event) is Started if type(seen) is Turn else type(seen) in (Lost, Booted)


def describe_crashed_sender(sender: str) -> str:
    """Without this, a step would seem to say that a dead node acts."""
    return f" The message from {sender} was sent before it went down." if sender else ""


def _fitting(remark: Remark, label: str) -> Remark:
    """A long label gives way, since the rest is the news: "/config=old on disk" becomes "on disk"."""
    text = remark.text
    if len(text) > LONGEST_REMARK and label:
        text = text.removeprefix(label).lstrip(": ").replace(label, "it") or text
    return Remark(remark.node, fitted(text, LONGEST_REMARK), remark.tone)
