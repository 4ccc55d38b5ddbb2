"""The tour for a newcomer: it asks for a key, says what the systems do, and stops once the picture shows the result.

What it says about the run comes from `sights`, which read the present state. So it stays true if the user presses
other keys than it asks for.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from enum import Enum
from typing import NamedTuple

from playground.figures.measure.load import PresentLoad
from playground.runs.commands.topology import topology_of
from playground.session.load import load_of
from tui.dashboard import sights
from tui.dashboard.picture import Spotlight
from tui.dashboard.sights import NOTICED, Sight, Situation
from tui.input.actions import LOADS
from tui.live.live import LiveRun

AT_MOST = 8_000_000
"""After so long the tour goes on without a result, because other faults keep the service busy (us)."""

# The parts that Raft and the ring play in the tour. A service is known by having a key for this action.
ELECTING = "elect"
GROWING = "grow"

SHARDED = "sharded"
"""The part of the broker, which is known by having a leader for each shard."""


class Phase(Enum):
    """What a step waits for."""

    ASKING = "asking"
    """Its key."""
    WATCHING = "watching"
    """The result, while time passes."""


class Step(NamedTuple):
    """The user is asked to carry out `action`, whose key `does` something, and then watches what follows."""

    number: int
    action: str
    does: str
    ask: str = ""
    """What is said until then. Without it, time stands on the result of the step before, and that is said."""
    sight: Callable[[Situation], Sight | None] | None = None
    """What is said from then on, about the service that plays the `part`."""
    part: str = ELECTING
    dims: bool = False
    """Whether the other tiles are dimmed meanwhile."""
    is_repair: bool = False
    """A repair may be left out. It is watched until all services are at rest."""


STEPS = (
    Step(
        1,
        "kill",
        "kill {node}, the Raft leader",
        ask="Each tile is one system, and all three run on the nodes above. What if a node dies?",
        sight=sights.election,
        dims=True,
    ),
    Step(2, "pause", "continue to the broker", sight=sights.fail_over, part=SHARDED, dims=True),
    Step(3, "pause", "continue to the ring", sight=sights.moving_keys, part=GROWING, dims=True),
    Step(3, "restart", "restart {node}", part=GROWING, is_repair=True),
    Step(
        4,
        "links",
        "cut one of {node}'s links",
        ask="The network can fail too. What if just two nodes cannot reach each other?",
        sight=sights.cut_link,
    ),
    Step(4, "heal", "heal the link", is_repair=True),
    Step(
        5,
        "partition",
        "partition the network",
        ask="A network partition splits the nodes into groups that cannot reach each other.",
        sight=sights.partition,
    ),
    Step(5, "heal", "heal the network", is_repair=True),
    Step(
        6, "what_if", "choose a question", ask="What if a setting were different? Replay the same faults to find out."
    ),
    Step(
        7,
        "more_load",
        "raise the load",
        ask="Every server has a limited capacity. What if the clients send more requests than it can handle?",
        sight=sights.full_leader,
    ),
    Step(7, "less_load", "lower the load", is_repair=True),
    Step(
        8,
        "library",
        "start the introductory lessons",
        ask="Tour complete. {forth} select a node, {zoom} zooms in, {jump_back} goes back in time, {overview} "
        "shows the report, {save} saves the run, and {help} lists the keys.",
    ),
)

ON_LOAD = ("more_load", "less_load")
"""The actions whose steps need servers with a capacity."""
WITHOUT_LOAD = (*(step for step in STEPS[:-1] if step.action not in ON_LOAD), STEPS[-1]._replace(number=7))

IN_WINDOW = {
    "links": "Choose the other node, and then cut the link.",
    "partition": "Enter: apply the partition.",
    "what_if": "Choose a question to see its answer.",
}
"""How to go on in the window that an action opens."""

ACTIONS = {
    "kill": "kill",
    "restart": "restart",
    "cut": "links",
    "partition": "partition",
    "isolate": "partition",
    "heal": "heal",
    "calm": "heal",
}
"""The tour's actions, by the verb of the command that carries one out."""


class Tour:
    """Follows the leader of `service`. `keys` are the keys' names by action."""

    def __init__(self, service: str, keys: Mapping[str, str], has_capacity: bool = True) -> None:
        self._steps = STEPS if has_capacity else WITHOUT_LOAD
        self._load = 1.0
        self._service = service
        self._keys = {action: key.capitalize() if key[1:] else key for action, key in keys.items()}
        self._keys["restart"] = self._keys["kill"]
        self._place = 0
        self.phase = Phase.ASKING
        self._since = 0
        """When the user carried out the action that is watched."""
        self._old_leader = ""
        self._killed: list[str] = []
        self._has_strayed = False
        """Whether the user has done something else than this step asks for."""
        self._window = ""
        """The action whose window is open, if this step has named its key."""

    @property
    def step(self) -> Step:
        return self._steps[self._place]

    @property
    def is_at_last_step(self) -> bool:
        return self._place == len(self._steps) - 1

    @property
    def is_at_result(self) -> bool:
        """Whether it shows the result of the step before. Time should stand while the user reads that."""
        return self.phase is Phase.ASKING and not self.step.ask

    @property
    def _shown(self) -> Step:
        """The step that the text is about."""
        return self._steps[self._place - 1] if self.is_at_result else self.step

    def _place_of(self, action: str) -> int | None:
        """The step that this action begins, if it may come next. The user need not wait until it is asked for."""
        first = self._place if self.phase is Phase.ASKING else self._place + 1
        for place, step in enumerate(self._steps[first:], first):
            if step.action == action:
                return place
            if step.ask:
                break
        return None

    # ------------------------------------------------------------ what the user does

    def acted(self, command: str, run: LiveRun, at: int) -> None:
        """The user has given this command, resolved, at the instant `at`."""
        verb, *names = command.split()
        action = ACTIONS.get(verb, "")
        if verb == "load":
            before = self._load
            self._load = load_of(run.session.world, run.session.spec)
            action = "more_load" if self._load > before else "less_load"
        if action == "kill":
            self._killed += names
        place = self._place_of(action)
        if place is None:
            self._has_strayed = True
            self._skip_needless(run)
            return
        if action == "kill":
            self._old_leader = run.session.timelines[self._service].seat.last
        self._watch(place, at)

    def go_on(self, run: LiveRun) -> None:
        """The user has read a result, and lets time run."""
        self._watch(self._place, run.now)

    def opened(self, action: str) -> bool:
        """The user opens the window of an action. Returns whether the tour was about to ask for it."""
        if action == "what_if" and self.step.action == "less_load":  # This step offers the question on the side.
            self._window = action
        place = self._place_of(action)
        if place is None:
            return False
        self._turn_to(place, Phase.ASKING)
        self._window = action
        return True

    def closed(self, run: LiveRun) -> None:
        """The last window has closed. That ends a step which leaves nothing to watch."""
        if self._window == self.step.action and self.step.sight is None:
            self._turn_to(self._place + 1, Phase.ASKING)
            self._skip_needless(run)
        self._window = ""

    def _watch(self, place: int, since: int) -> None:
        self._turn_to(place, Phase.WATCHING)
        self._since = since

    def _turn_to(self, place: int, phase: Phase) -> None:
        self._place = place
        self.phase = phase
        self._has_strayed = False
        self._window = ""

    def _skip_needless(self, run: LiveRun) -> None:
        """Leave out what the user has done in another way: a repair, or the highest load."""
        load = load_of(run.session.world, run.session.spec)
        if self.phase is Phase.ASKING and self.step.action == "more_load" and load >= LOADS[-1]:
            self._load = load
            self._watch(self._place, run.now)
        if self.phase is not Phase.ASKING or not self.step.is_repair:
            return
        session = run.session
        if self.step.action == "restart":
            is_needless = not self.subject(run)
        elif self.step.action == "less_load":
            is_needless = load < 1
        else:
            servers = tuple(session.state(self._service).servers)
            is_needless = topology_of(session.world, servers, session.spec.clients).is_whole
        if is_needless:
            self._turn_to(self._place + 1, Phase.ASKING)

    # ------------------------------------------------------------ what time does

    def has_result(self, run: LiveRun) -> bool:
        """Whether the watching is over."""
        return self.phase is Phase.WATCHING and (self._sight(run).is_final or run.now - self._since >= AT_MOST)

    def look(self, run: LiveRun) -> None:
        """Ask for the next key if the result has come. The caller stops time if it then `is_at_result`."""
        if self.has_result(run):
            self._turn_to(self._place + 1, Phase.ASKING)
            self._skip_needless(run)

    def _sight(self, run: LiveRun) -> Sight:
        step = self._shown
        waited = run.now - self._since
        if step.sight is None:
            is_busy = any(run.monitor.status(name).episode for name in run.watched)
            is_busy |= any(load.troubled for load in _loads(run).values())
            return Sight(
                "The tiles show the systems recovering. The table shows the impact of each action.",
                is_final=waited >= NOTICED and not is_busy,
            )
        service = self.service(run)
        title = run.monitor.title(service)
        examples = (watched.harm.example_since(self._since) for watched in run.monitor.services.values())
        situation = Situation(
            state=run.session.state(service),
            title=title,
            old_leader=self._old_leader,
            waited=waited,
            stale_read=next(filter(None, examples), None),
            has_shards_down=bool(run.monitor.services[service].shards_down()),
            loads=_loads(run),
        )
        sight = step.sight(situation)
        if sight is not None:
            return sight
        is_over = waited >= NOTICED and not run.monitor.status(service).episode
        return Sight(f"Watch {title}'s tile to see the effect.", is_final=is_over)

    # ------------------------------------------------------------ what it shows

    def text(self, run: LiveRun) -> str:
        """What to read."""
        if self.phase is Phase.ASKING and self.step.ask:
            words = self.step.ask.format_map(self._keys)
        else:
            words = self._sight(run).sentence
        return f"Tour, {self._shown.number} of {self._steps[-1].number}: {words}"

    def subject(self, run: LiveRun) -> str:
        """The node that must be selected for the key that it asks for; empty if any will do, or there is none."""
        if self.phase is not Phase.ASKING:
            return ""
        if self.step.action == "restart":
            world = run.session.world
            return next((name for name in self._killed if name in world.nodes and not world.node(name).up), "")
        return run.session.state(self._service).leader if self.step.action in ("kill", "links") else ""

    def way_on(self, run: LiveRun, selected: str) -> str:
        """The key that leads on from here, and what it does."""
        keys = self._keys
        step = self.step
        subject = self.subject(run)
        if run.is_covered:
            return IN_WINDOW[self._window] if self._window else f"{keys['out']}: close the window."
        if run.following is not None:
            return f"{keys['pause']}: next step. {keys['out']}: back to the tour."
        if run.is_past:
            return f"Viewing the past. {keys['pause']}: resume." if run.paused else "Viewing the past."
        if self.phase is Phase.WATCHING:
            return f"{keys['pause']}: resume." if run.paused else "Keep watching."
        if step.action == "kill" and not subject:
            return f"Raft has no leader now. {keys['calm']}: end all faults. {keys[step.action]}: kill another node."
        press = f"{keys[step.action]}: {step.does.format(node=subject or selected)}."
        if self.is_at_result and self._shown.action == "kill" and not self._has_strayed:
            press += f" {keys['diagram']}: sequence diagram."
        if step.action == "restart" and not self._has_strayed:
            press += f" {keys['repeat']}: replay it step by step."
        if step.action == "less_load":
            press = f"{keys['what_if']}: try more nodes or fewer retries. {press}"
        if subject and subject != selected:
            return f"Select {subject} with the arrows, then {press}"
        return press

    def service(self, run: LiveRun) -> str:
        """The service that the text is about."""
        if self._shown.part == ELECTING:
            return self._service
        if self._shown.part == SHARDED:
            return next(name for name, timeline in run.session.timelines.items() if timeline.kind.has_shards)
        return next(name for name, display in run.log.displays.items() if GROWING in display.actions)

    def spotlight(self, run: LiveRun) -> Spotlight:
        """The only tile that stays lit, if the text speaks of one. A user who tries something else sees all tiles."""
        is_under_way = self.phase is Phase.WATCHING or self.is_at_result
        if self._shown.dims and is_under_way and not self._has_strayed and run.following is None:
            return Spotlight(self.service(run))
        return Spotlight()


def _loads(run: LiveRun) -> dict[str, PresentLoad]:
    """How full the services are that the user watches, by their titles."""
    loads = {run.monitor.title(name): run.monitor.services[name].present_load() for name in run.watched}
    return {title: load for title, load in loads.items() if load is not None}
