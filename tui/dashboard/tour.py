"""The guided tour of the dashboard, as a state machine over a list of steps.

The tour has a kill, a join, a partition and a new consumer. An optional second part has the client panel and overload.

Each `Step` has two phases. The tour first prompts for a key, such as the one that kills the Raft leader. It then
describes how the systems react, until the dashboard shows the result. `tui.control.touring` reports the user's actions
and the passing of time to `Tour`, and displays its `text` and `next_key_prompt`.

A `Sight` is one such description: a sentence, and whether it is final. The functions in `sights` derive it from the
run's current state, so it does not rely on the user having pressed the keys that the tour suggests.

An *action* is the name of what a key does, such as "kill" (see `tui.input.keys`). A *tile* is the pane that shows one
service. The *load factor* multiplies the clients' request rate, and is normally 1.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from enum import Enum
from typing import NamedTuple

from playground.cluster import topology_of
from playground.language import affected_nodes, parse
from playground.model import Ask, load_of, names_in, verb_of
from playground.record import PresentLoad
from tui.capture.sent_requests import reach_of
from tui.dashboard import client_sights, sights
from tui.dashboard.client_requests import application_clients
from tui.dashboard.client_state import ClientPanel
from tui.dashboard.picture import Spotlight
from tui.dashboard.sides import leader_minority
from tui.dashboard.sights import NOTICED, Sight, Situation
from tui.input.actions import LOADS
from tui.live.live import LiveRun
from tui.live.response_text import side_of
from tui.live.responses import Row

RESULT_TIMEOUT = 8_000_000
"""How long the tour waits for a result, which other faults can delay indefinitely (virtual microseconds)."""

# The values of `Step.about`. They identify a service by what it can do, and not by its name.
ELECTING = "elect"
"""Raft: the service that supports the action "elect"."""
GROWING = "grow"
"""The ring: the service that supports the action "grow"."""
SHARDED = "sharded"
"""The broker: the service that has a leader for each shard."""


class Phase(Enum):
    """What the current step is waiting for."""

    ASKING = "asking"
    """Waiting for the user to press the step's key."""
    WATCHING = "watching"
    """Waiting for the result, while time passes."""


class Step(NamedTuple):
    """One step of the tour: an action for the user to perform, and the description of what follows."""

    number: int
    """The number shown to the user, within its part. The steps that follow from one action share it."""
    action: str
    """The action whose key the user is prompted to press."""
    does: str
    """What that key does, for the prompt. `{node}` stands for the node that it acts on."""
    ask: str = ""
    """The text shown until the key is pressed. If empty, the tour stays paused on the previous step's result."""
    sight: Callable[[Situation], Sight | None] | None = None
    """Describes the run after the key is pressed. None for a general description."""
    about: str = ELECTING
    """The service that the description is about: `ELECTING`, `GROWING` or `SHARDED`."""
    dims: bool = False
    """Whether the tiles of the other services are dimmed during the description."""
    is_repair: bool = False
    """Whether the step undoes a fault. A repair can be skipped, and is watched until the services have recovered."""
    side: str = ""
    """For a write: the side of the partition from which to send it, "minority" or "majority"."""
    needs_write: bool = False
    """Whether the step is omitted unless the user has written a value with the client panel."""
    is_ending: bool = False
    """Whether its `ask` text closes a part of the tour."""


def _partition_sight(now: Situation) -> Sight | None:
    """Describe the sides of a partition, starting with the new leader if the majority has elected one."""
    sight = sights.partition(now)
    leader = now.state.leader
    if sight is None or not leader or now.old_leader in ("", leader):
        return sight
    return sight._replace(sentence=f"{leader} has replaced {now.old_leader} as leader. {sight.sentence}")


FIRST_PART = (
    Step(
        number=1,
        action="kill",
        does="kill {node}, the Raft leader",
        ask="Each tile is one system, and all three run on the nodes above. What if a node dies?",
        sight=sights.election,
        dims=True,
    ),
    Step(number=1, action="pause", does="continue to the broker", sight=sights.fail_over, about=SHARDED, dims=True),
    Step(number=1, action="restart", does="restart {node}", about=SHARDED, is_repair=True),
    Step(
        number=2,
        action="grow",
        does="add a node",
        ask="The ring spreads its keys over the nodes. Which keys move if the cluster grows?",
        sight=sights.new_node,
        about=GROWING,
        dims=True,
    ),
    Step(
        number=3,
        action="partition",
        does="cut off Raft's leader (a network partition)",
        sight=_partition_sight,
        dims=True,
    ),
    Step(number=3, action="heal", does="heal the network", is_repair=True),
    Step(
        number=4,
        action="add_consumer",
        does="add a consumer",
        ask="A group of consumers shares the broker's partitions. What if another consumer joins it?",
        sight=sights.new_consumer,
        about=SHARDED,
        dims=True,
    ),
    Step(number=4, action="pause", does="finish the tour", about=SHARDED),
)

CLIENT_STEPS = (
    Step(
        number=1,
        action="partition",
        does="start it with a partition",
        ask="Tour complete. {help} lists all keys. In the optional part 2, you are a client yourself.",
        sight=_partition_sight,
        is_ending=True,
    ),
    Step(1, "client_write", "write a value from the minority side", sight=client_sights.written, side="minority"),
    Step(1, "client_write", "write another value from the majority side", sight=client_sights.written, side="majority"),
    Step(1, "client_read", "read it on both sides", sight=client_sights.read_in_partition, needs_write=True),
    Step(number=1, action="heal", does="heal the network", is_repair=True),
    Step(1, "client_read", "read it again", sight=client_sights.read_after_heal, needs_write=True),
    Step(number=1, action="pause", does="close the panel and continue", needs_write=True),
)

LOAD_STEPS = (
    Step(
        number=2,
        action="more_load",
        does="raise the load",
        ask="Every server has a limited capacity. What if the clients send more requests than it can handle?",
        sight=sights.full_leader,
    ),
    Step(number=2, action="less_load", does="lower the load", is_repair=True),
)
"""These are omitted on a cluster without a capacity limit."""

LAST_STEP = Step(
    number=0,
    action="library",
    does="start the introductory lessons",
    ask="Part 2 complete. {forth} select a node, {zoom} zooms in, {jump_back} goes back in time, {what_if} tries other "
    "settings, and {save} saves the run.",
    is_ending=True,
)

ACTIONS = {
    "kill": "kill",
    "restart": "restart",
    "partition": "partition",
    "isolate": "partition",
    "heal": "heal",
    "calm": "heal",
    "add node": "grow",
    "consume": "add_consumer",
}
"""Maps the verb of a command or a request to the action of the tour that it performs."""


class Tour:
    """The user's progress through the tour.

    `service` is the service whose leader the tour follows, and `keys` maps each action to the name of its key. Without
    `has_capacity`, the steps about load are omitted.

    The state is the current `step` and its `phase`. These calls change it:

    - `acted`: a command that performs an upcoming step's action starts WATCHING that step.
    - `advance_on_result`: once the watched step has its result, or after `RESULT_TIMEOUT`, the tour is ASKING at the
      next step.
    - `go_on`: a step without an `ask` text shows the previous result (`is_at_result`) until this starts WATCHING it,
      or completes it if it has no `sight`.
    - `open_partition_window`: moves to an upcoming partition step.

    The last step is never completed here. The caller ends the tour when it `is_at_ending` and the lessons are opened.
    """

    def __init__(self, service: str, keys: Mapping[str, str], has_capacity: bool = True) -> None:
        self._steps = (*FIRST_PART, *CLIENT_STEPS, *(LOAD_STEPS if has_capacity else ()), LAST_STEP)
        self._service = service
        self._keys = {action: _capitalize_key(key) for action, key in keys.items()}
        self._keys["restart"] = self._keys["kill"]  # One key does both.

        self._index = 0
        self.phase = Phase.ASKING
        self._watching_since = 0
        """The instant at which the user performed the action that is being watched."""
        self._is_off_script = False
        """Whether the user has done something other than what the current step suggests."""
        self.is_window_open = False
        """Whether the partition window is open for the current step. The caller clears this when it closes."""

        self._last_load = 1.0
        """The load factor as last seen, to tell an increase from a decrease."""
        self._old_leader = ""
        """The last leader at the time of the kill or the partition that the tour prompted for."""
        self._killed: list[str] = []
        """The nodes that the user has killed during the tour."""

        self._panel = ClientPanel()
        """Reads the client panel's requests from the run."""
        self._seen_requests: set[tuple[int, str | None]] = set()
        """The instant and the written value of each of those requests that `acted` has seen."""
        self._shown_index = 0
        """The index of the step that was watched last."""

    @property
    def step(self) -> Step:
        """The current step."""
        return self._steps[self._index]

    @property
    def is_complete(self) -> bool:
        """Whether the first part is over."""
        return self._index >= len(FIRST_PART)

    @property
    def is_at_ending(self) -> bool:
        """Whether the tour shows the closing text of one of its parts."""
        return self.step.is_ending and self.phase is Phase.ASKING

    @property
    def is_at_result(self) -> bool:
        """Whether the tour is showing the previous step's result. The run should be paused while the user reads it."""
        return self.phase is Phase.ASKING and not self.step.ask

    @property
    def _described_step(self) -> Step:
        """The step that the text is about: the last watched one while its result is shown, or else the current one."""
        return self._steps[self._shown_index] if self.is_at_result else self.step

    def _upcoming_index(self, action: str) -> int | None:
        """Return the index of the step that `action` starts, or None if no such step may come next.

        The user need not wait to be prompted, and may skip ahead as far as the next step that has an `ask` text.
        """
        first = self._index if self.phase is Phase.ASKING else self._index + 1
        for index, step in enumerate(self._steps[first:], first):
            if step.action == action:
                return index
            if step.ask:
                break
        return None

    # ------------------------------------------------------------ the user's actions

    def acted(self, command: str, run: LiveRun, at: int) -> None:
        """Record a command that the user gave at the instant `at`. Its node names must already be resolved."""
        parsed = parse(command)
        verb = verb_of(parsed.request) if isinstance(parsed, Ask) else command.partition(" ")[0]
        action = ACTIONS.get(verb, "")
        if verb == "load":
            load = load_of(run.session.world, run.session.spec)
            action = "more_load" if load > self._last_load else "less_load"
            self._last_load = load
        if action == "kill":
            self._killed += names_in(affected_nodes(parsed))

        if isinstance(parsed, Ask) and not action and (row := self._request_at(run, at)) is not None:
            # One key press sends a command to each service, and a read comes from two clients.
            if (at, row.written) in self._seen_requests:
                return
            self._seen_requests.add((at, row.written))
            if self._has_written(run):
                action = "client_read" if row.written is None else "client_write"

        index = self._upcoming_index(action)
        if index is None:
            # The key that adds a node also asks the broker to move partitions to it.
            self._is_off_script |= not (self.step.action == "grow" and at == self._watching_since)
            self._skip_if_done(run)
            return

        if action in ("kill", "partition"):
            leadership = run.session.timelines[self._service].seat
            self._old_leader = leadership.last
        self._start_watching(index, at)

    def go_on(self, run: LiveRun) -> None:
        """Start watching the current step, because the user has read a result and resumed the run."""
        if self.step.sight is None and not self.step.is_repair:
            self._go_to_step(self._index + 1, Phase.ASKING)
        else:
            self._start_watching(self._index, run.now)

    def open_partition_window(self) -> bool:
        """Move to the upcoming partition step, and return whether there is one."""
        index = self._upcoming_index("partition")
        if index is None:
            return False
        self._go_to_step(index, Phase.ASKING)
        self.is_window_open = True
        return True

    def _start_watching(self, index: int, since: int) -> None:
        self._go_to_step(index, Phase.WATCHING)
        self._shown_index = index
        self._watching_since = since

    def _go_to_step(self, index: int, phase: Phase) -> None:
        self._index = index
        self.phase = phase
        self._is_off_script = False
        self.is_window_open = False

    def _skip_if_done(self, run: LiveRun) -> None:
        """Skip the prompts that no longer apply, such as a repair that the user has already made another way."""
        if self.phase is not Phase.ASKING:
            return

        load = load_of(run.session.world, run.session.spec)
        highest_load = LOADS[-1]
        if self.step.action == "more_load" and load >= highest_load:
            self._last_load = load
            self._start_watching(self._index, run.now)
        elif self._is_unnecessary(run, load):
            self._go_to_step(self._index + 1, Phase.ASKING)
            self._skip_if_done(run)

    def _is_unnecessary(self, run: LiveRun, load: float) -> bool:
        """Return whether the current step has nothing to act on."""
        if self.step.side:
            return not self._client_on(run, self.step.side)
        if self.step.needs_write:
            return not self._has_written(run)
        return self.step.is_repair and self._is_repaired(run, load)

    def _is_repaired(self, run: LiveRun, load: float) -> bool:
        """Return whether the current step, which is a repair, has nothing left to repair."""
        if self.step.action == "restart":
            return not self.node_to_select(run)  # None of the killed nodes is still down.
        if self.step.action == "less_load":
            return load < 1

        session = run.session
        servers = tuple(session.state(self._service).servers)
        return topology_of(session.world, servers, session.spec.clients).is_whole

    # ------------------------------------------------------------ the client panel

    def _requests(self, run: LiveRun) -> list[Row]:
        return self._panel.responses(run).all_rows()

    def _request_at(self, run: LiveRun, at: int) -> Row | None:
        """Return the last of the panel's requests that was sent at the instant `at`, if there is one."""
        return next((row for row in reversed(self._requests(run)) if row.sent_at == at), None)

    def _has_written(self, run: LiveRun) -> bool:
        return any(row.written is not None for row in self._requests(run))

    def _client_on(self, run: LiveRun, side: str) -> str:
        """Return a running client on that side of a network partition, or "" if there is none."""
        session = run.session
        for client in application_clients(session):
            reach = reach_of(session.world, client, session.spec.clients)
            if session.world.node(client).up and side_of(self._panel.responses(run), reach, (self._service,)) == side:
                return client
        return ""

    def minority(self, run: LiveRun, leader: str) -> set[str]:
        """Return the nodes to suggest as the minority of a partition. `leader` is the Raft leader.

        The minority has that leader, so that the majority elects a new one. The brokers that store the panel's key
        stay in the majority if they can, so that a write from that side succeeds.
        """
        placements = filter(None, (column.placement() for column in self._panel.responses(run).columns.values()))
        replicas = next((placement.replicas for placement in placements if placement.partition), ())
        voters = reversed(run.session.state(self._service).voters)
        return leader_minority(run.session, leader, [name for name in voters if name not in replicas])

    def writer(self, run: LiveRun) -> str:
        """Return the client from which the user's next write should come, or "" if no write is upcoming."""
        index = self._upcoming_index("client_write")
        return "" if index is None else self._client_on(run, self._steps[index].side)

    @property
    def is_in_partition_steps(self) -> bool:
        """Whether the tour is at the steps that use the client panel."""
        return self.step in CLIENT_STEPS and self.is_complete

    # ------------------------------------------------------------ waiting for results

    def has_result(self, run: LiveRun) -> bool:
        """Return whether the step that is being watched has reached its result, or has timed out."""
        if self.phase is not Phase.WATCHING:
            return False
        return self._describe(run).is_final or run.now - self._watching_since >= RESULT_TIMEOUT

    def advance_on_result(self, run: LiveRun) -> None:
        """Move to the next step if the result has arrived. If the tour then `is_at_result`, the caller should pause."""
        if self.has_result(run):
            self._go_to_step(self._index + 1, Phase.ASKING)
            self._skip_if_done(run)

    def _describe(self, run: LiveRun) -> Sight:
        """Describe the current effect of the action that is being watched, and report whether it is final.

        A general description is final once the reaction is over, but not before `NOTICED` microseconds have passed,
        because a service takes some time to notice a fault. `Status.episode` is set during a reaction.
        """
        step = self._described_step
        waited = run.now - self._watching_since
        if step.sight is None:
            has_load_trouble = any(load.troubled for load in _loads_by_title(run).values())
            is_final = waited >= NOTICED and not (_is_reacting(run) or has_load_trouble)
            return Sight("The tiles show the systems recovering.", is_final)

        service = self.service(run)
        situation = self._situation(run, service, waited)
        sight = step.sight(situation)
        if sight is not None:
            return sight

        # The step has no description for this situation.
        is_final = waited >= NOTICED and not run.monitor.status(service).episode
        return Sight(f"Watch {situation.title}'s tile to see the effect.", is_final=is_final)

    def _situation(self, run: LiveRun, service: str, waited: int) -> Situation:
        """Collect the facts from which a step's `sight` describes `service`, `waited` microseconds after the action."""
        title = run.monitor.title(service)
        return Situation(
            state=run.session.state(service),
            title=title,
            old_leader=self._old_leader,
            waited=waited,
            news=[line for line in run.monitor.story if line.service == service and line.at >= run.now - waited],
            is_any_reacting=_is_reacting(run),
            has_shards_down=bool(run.monitor.services[service].shards_down()),
            loads=_loads_by_title(run),
            has_waiting_clients=run.readings.of(service).outcome.is_unserved,
            responses=self._panel.responses(run),
            titles={name: run.monitor.title(name) for name in run.watched},
        )

    # ------------------------------------------------------------ what the tour shows

    def text(self, run: LiveRun) -> str:
        """Return the tour's current text, prefixed with the number of the step."""
        is_asking = self.phase is Phase.ASKING and self.step.ask
        body = self.step.ask.format_map(self._keys) if is_asking else self._describe(run).sentence
        if self.is_at_ending:
            return body
        if self.is_complete:
            return f"Tour part 2, {self._described_step.number} of {self._steps[-2].number}: {body}"
        return f"Tour, {self._described_step.number} of {FIRST_PART[-1].number}: {body}"

    def node_to_select(self, run: LiveRun) -> str:
        """Return the node that must be selected for the suggested key, or "" if any node will do or none qualifies."""
        if self.phase is not Phase.ASKING:
            return ""
        if self.step.action == "kill":
            return run.session.state(self._service).leader
        if self.step.action == "restart":
            world = run.session.world
            still_down = (name for name in self._killed if name in world.nodes and not world.node(name).up)
            return next(still_down, "")
        return ""

    def next_key_prompt(self, run: LiveRun, selected: str) -> str:
        """Return the prompt that names the next key and what it does. `selected` is the selected node."""
        keys = self._keys
        if run.is_covered:
            return "Enter: apply the partition." if self.is_window_open else f"{keys['out']}: close the window."
        if run.following is not None:
            return f"{keys['pause']}: next step. {keys['out']}: back to the tour."
        if run.is_past:
            return f"Viewing the past. {keys['pause']}: resume." if run.paused else "Viewing the past."
        if self.phase is Phase.WATCHING:
            return f"{keys['pause']}: resume." if run.paused else "Keep watching."
        return self._step_prompt(run, selected)

    def _step_prompt(self, run: LiveRun, selected: str) -> str:
        """Return the prompt for the current step's key, with any optional keys that are worth trying here."""
        keys = self._keys
        step = self.step
        subject = self.node_to_select(run)
        if step.action == "kill" and not subject:
            return f"Raft has no leader now. {keys['calm']}: end all faults. {keys[step.action]}: kill another node."

        effect = step.does.format(node=subject or selected)
        prompt = f"{keys[step.action]}: {effect}."
        if not self._is_off_script:
            if self.is_at_result and self._described_step.action == "kill":
                prompt += f" {keys['diagram']}: sequence diagram."
            if step.action == "restart":
                prompt += f" {keys['repeat']}: replay it step by step."
        if step.is_ending and step is not LAST_STEP:
            prompt += f" {keys['library']}: lessons."

        if subject and subject != selected:
            return f"Select {subject} with the arrows, then {prompt}"
        return prompt

    def service(self, run: LiveRun) -> str:
        """Return the name of the service that the text is about."""
        if self._described_step.about == ELECTING:
            return self._service
        if self._described_step.about == SHARDED:
            return next(name for name, timeline in run.session.timelines.items() if timeline.kind.has_shards)
        return next(name for name, display in run.log.displays.items() if GROWING in display.actions)

    def spotlight(self, run: LiveRun) -> Spotlight:
        """Return the tile to highlight while the text describes it. An empty spotlight dims no tile."""
        is_exploring = self._is_off_script or run.following is not None
        is_describing = self.phase is Phase.WATCHING or self.is_at_result
        if self._described_step.dims and is_describing and not is_exploring:
            return Spotlight(self.service(run))
        return Spotlight()


def _capitalize_key(key: str) -> str:
    """Capitalize a key name such as "space". A single character stays as it is, because its case matters."""
    return key.capitalize() if len(key) > 1 else key


def _is_reacting(run: LiveRun) -> bool:
    """Return whether a service on the screen is in an election, a failover or a rebalance."""
    return any(run.monitor.status(name).episode for name in run.watched)


def _loads_by_title(run: LiveRun) -> dict[str, PresentLoad]:
    """Return the current load of each service on the screen that has one, by the service's title."""
    loads = {run.monitor.title(name): run.monitor.services[name].present_load() for name in run.watched}
    return {title: load for title, load in loads.items() if load is not None}
