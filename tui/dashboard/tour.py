"""The tour for a newcomer: it asks for a key, lets one system react, and stops at the outcome until the user goes on.

Its own sentences are rules of the systems, which hold whatever the user has done. What it says about the run is a line
of the story or the service's status, so it stays true if the user presses other keys than it asks for.
"""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum
from itertools import takewhile
from typing import NamedTuple

from playground.runs.commands.topology import topology_of
from tui.dashboard.picture import Spotlight
from tui.input.actions import consumers
from tui.live.live import LiveRun

AT_LEAST = 400_000
"""Virtual time after which a service that has nothing to work out counts as unaffected (us). Faults begin silently."""
AT_MOST = 8_000_000
"""After so long the tour stops without an outcome, because other faults keep the service busy."""

ELECTING, GROWING, CONSUMED = "electing", "growing", "consumed"
"""The parts that the services play in the tour: Raft, the ring and the broker."""


class Phase(Enum):
    """What a step waits for."""

    ASKING = "asking"
    """Its key."""
    WATCHING = "watching"
    """The outcome, while time passes."""
    STOPPED = "stopped"
    """The user, who reads the outcome."""


class Step(NamedTuple):
    """`ask` is said until the user carries out `action`, and `watch` from then on. `does` is what its key is for.

    A step without an action watches another service react to the one before.
    """

    number: int
    action: str = ""
    ask: str = ""
    does: str = ""
    watch: str = ""
    part: str = ""
    thing: str = ""
    """What the arrow points at in the service's picture while it is watched."""
    episode: str = ""
    """A long episode whose end is the outcome. What ends meanwhile is left over from an earlier step."""


STEPS = (
    Step(
        1,
        "kill",
        "Each tile is one system, and all run on the same nodes. In Raft, one node leads, and copies each write to "
        "the others.",
        "kill the leader {node}",
        "If the leader is silent, the others elect one for a new term.",
        ELECTING,
        "timer",
    ),
    Step(1, watch="In the broker, as in Kafka, each lane has a leader of its own.", part=CONSUMED),
    Step(
        2,
        "restart",
        "A node that is killed forgets what it had in memory, but keeps its disk.",
        "restart {node}",
        "When a node returns, the leader sends it the writes it missed.",
        ELECTING,
        "logs",
    ),
    Step(
        3,
        "partition",
        "In a network partition, the nodes still run, but some cannot reach the others.",
        "cut the network",
        "Only a side with a majority of the nodes can elect a leader.",
        ELECTING,
        "timer",
    ),
    Step(
        3,
        "heal",
        "A write is committed, which makes it final, once a majority has it. A leader that is cut off cannot commit.",
        "heal the network",
        "Where logs differ, the leader's writes win.",
        ELECTING,
        "logs",
    ),
    Step(
        4,
        "grow",
        "The ring has no leader. Keys and nodes have places on a circle, and each key is stored on the next nodes "
        "clockwise.",
        "add a node",
        "A new node gets the keys near its places. The others stay.",
        GROWING,
        episode="rebalance",
    ),
    Step(
        5,
        "what_if",
        "What if the cluster had other settings? The playground can replay your faults with them, and show both runs "
        "side by side.",
        "choose a setting",
    ),
    Step(
        6,
        "library",
        "That was the tour. The lessons explain each system; begin with the first. {follow_write} follows one write, "
        "and {help} explains every key.",
        "list the lessons and scenarios",
    ),
)

IN_WINDOW = {"partition": "Enter: cut it there.", "what_if": "Arrows: change a setting. Enter: compare."}
"""How to go on in the window that an action opens."""

COMMANDS = {
    "kill ": "kill", "restart ": "restart", "partition ": "partition", "isolate ": "partition", "cut ": "partition",
    "heal": "heal", "calm": "heal", "add node": "grow",
}  # fmt: skip


def action_of(command: str) -> str:
    """The action of the tour that a recorded command carries out; empty for none."""
    return next((action for words, action in COMMANDS.items() if command.split(": ")[-1].startswith(words)), "")


class Tour:
    """Follows the leader of `service`. `keys` are the keys' names by action.

    Only `acted`, `opened`, `closed` and `go_on`, which the user causes, replace its `text`. `look` adds the `outcome`.
    """

    def __init__(self, service: str, keys: Mapping[str, str]) -> None:
        self._service = service
        self._keys = {action: key.capitalize() if key[1:] else key for action, key in keys.items()}
        self._keys["restart"] = self._keys["kill"]
        self._place = 0
        self.phase = Phase.ASKING
        self.outcome = ""
        """The sentence at which it has stopped."""
        self._since = 0
        """When the user carried out the action that is watched."""
        self._killed: list[str] = []
        self._has_strayed = False
        """Whether the user has done something else than this step asks for."""
        self._has_window = False
        """Whether the key of this step has opened a window."""

    @property
    def step(self) -> Step:
        return STEPS[self._place]

    @property
    def is_at_last_step(self) -> bool:
        return self._place == len(STEPS) - 1

    @property
    def needs_stillness(self) -> bool:
        """Whether time should stand while the user reads: at an outcome, and while a fault waits for its repair."""
        return self.phase is Phase.STOPPED or (self.phase is Phase.ASKING and self.step.action in ("restart", "heal"))

    @property
    def _coming(self) -> int:
        """The place of the step whose action comes next. The user need not wait until it is asked for."""
        first = self._place + (self.phase is not Phase.ASKING)
        return next(place for place in range(first, len(STEPS)) if STEPS[place].action)

    # ------------------------------------------------------------ what the user does

    def acted(self, command: str, run: LiveRun, at: int) -> None:
        """The user has given this command, resolved, at the instant `at`."""
        action = action_of(command)
        if action == "kill":
            self._killed += command.split()[1:]
        if action == STEPS[self._coming].action:
            self._turn_to(self._coming, Phase.WATCHING)
            self._since = at
        elif self.phase is Phase.ASKING:
            self._has_strayed = True
            self._skip_needless(run)

    def opened(self, action: str) -> bool:
        """The user opens the window of an action. Returns whether the tour was about to ask for it."""
        if action != STEPS[self._coming].action:
            return False
        self._turn_to(self._coming, Phase.ASKING)
        self._has_window = True
        return True

    def closed(self) -> None:
        """The last window has closed. That ends a step which leaves nothing to watch."""
        if self._has_window and not self.step.watch:
            self._turn_to(self._place + 1, Phase.ASKING)
        self._has_window = False

    def go_on(self, run: LiveRun) -> None:
        """The user has read the outcome."""
        place = self._place + 1
        self._turn_to(place, Phase.ASKING if STEPS[place].action else Phase.WATCHING)
        self._skip_needless(run)

    def _turn_to(self, place: int, phase: Phase) -> None:
        self._place, self.phase, self.outcome = place, phase, ""
        self._has_strayed = self._has_window = False

    def _skip_needless(self, run: LiveRun) -> None:
        """Leave out a repair if the user has made it in another way."""
        if self.step.action == "restart" and not self.subject(run):
            self._turn_to(self._place + 1, Phase.ASKING)
        elif self.step.action == "heal":
            session = run.session
            if topology_of(session.world, tuple(session.state(self._service).servers), session.spec.clients).is_whole:
                self._turn_to(self._place + 1, Phase.ASKING)

    # ------------------------------------------------------------ what time does

    def outcome_in(self, run: LiveRun) -> str:
        """The outcome of the watched service, or its status if none is to come; empty until then."""
        if self.phase is not Phase.WATCHING:
            return ""
        service = self._service_in(run)
        waited, status = run.now - self._since, run.monitor.status(service)
        news = takewhile(lambda line: line.at > self._since, reversed(run.monitor.story))
        outcomes = [line for line in news if line.is_outcome and line.service == service]
        awaited = self.step.episode
        if outcomes and not (awaited and status.episode == awaited):
            line = outcomes[0] if awaited else outcomes[-1]
            return f"At {line.at / 1e6:.2f} s: {line.text}"
        is_over = waited >= AT_MOST or (waited >= AT_LEAST and not status.episode)
        return f"At {run.now / 1e6:.2f} s: {status.sentence}" if is_over else ""

    def look(self, run: LiveRun) -> None:
        """Stop if the outcome has come. The caller stops time."""
        if outcome := self.outcome_in(run):
            self.phase, self.outcome = Phase.STOPPED, outcome

    # ------------------------------------------------------------ what it shows

    @property
    def text(self) -> str:
        """What to read, before the `outcome`."""
        words = self.step.ask.format_map(self._keys) if self.phase is Phase.ASKING else self.step.watch
        return f"Tour, {self.step.number} of {STEPS[-1].number}: {words}"

    def subject(self, run: LiveRun) -> str:
        """The node that must be selected for the key that it asks for; empty if any will do, or there is none."""
        asked, world = self.step.action if self.phase is Phase.ASKING else "", run.session.world
        if asked == "restart":
            return next((name for name in self._killed if name in world.nodes and not world.node(name).up), "")
        return run.session.timelines[self._service].state().leader if asked == "kill" else ""

    def way_on(self, run: LiveRun, selected: str) -> str:
        """The key that leads on from here, and what it does."""
        keys, step, subject = self._keys, self.step, self.subject(run)
        if run.is_covered:
            return IN_WINDOW[step.action] if self._has_window else f"{keys['out']}: close the window."
        if run.following is not None:
            return f"{keys['pause']}: next step. {keys['out']}: back to the tour."
        if run.is_past:
            return f"This is the past. {keys['pause']}: let time run." if run.paused else "This is the past."
        if self.phase is Phase.STOPPED:
            replay = f" {keys['repeat']}: replay it step by step." if self._place == 0 else ""
            return f"{keys['pause']}: go on.{replay}"
        if self.phase is Phase.WATCHING:
            return f"{keys['pause']}: let time run." if run.paused else "Time stops at the outcome."
        if step.action == "kill" and not subject:
            return f"Raft has no leader now. {keys['calm']}: end all faults. {keys[step.action]}: kill another node."
        if subject and subject != selected:
            return f"Select {subject} with the arrows, then {keys[step.action]}: {step.does.format(node=subject)}."
        return f"{keys[step.action]}: {step.does.format(node=subject)}."

    def spotlight(self, run: LiveRun) -> Spotlight:
        """What the text speaks of. A user who tries something else gets to see all tiles meanwhile."""
        if self._has_strayed:
            return Spotlight()
        if subject := self.subject(run):
            return Spotlight(self._service_in(run), ("node", subject))
        is_pointed_at = self.step.thing and self.phase is Phase.WATCHING
        return Spotlight(self._service_in(run), ("thing", self.step.thing) if is_pointed_at else None)

    def _service_in(self, run: LiveRun) -> str:
        services = {
            ELECTING: self._service,
            GROWING: next(name for name, display in run.log.displays.items() if "grow" in display.actions),
            CONSUMED: next((consumer.service for consumer in consumers(run.session)), self._service),
        }
        return services.get(self.step.part, "")
