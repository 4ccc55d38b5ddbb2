"""The menu of all that can be done to the selected node now. It teaches the keys that the footer has no room for."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress

from textual.geometry import Offset

from playground.language import parse
from playground.model import Ask, verb_of
from tui.control.faults import Faults
from tui.control.menus import Menus
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.input.actions import consumers
from tui.input.key_commands import CannotNow, Choice, zone_choices
from tui.widgets.part import NodeRightClicked


class NodeMenu:
    """`keys` are the keys' names by action, and `perform` carries out an action as if its key were pressed."""

    def __init__(
        self, playback: Playback, selection: Selection, faults: Faults, menus: Menus, keys: Mapping[str, str],
        perform: Callable[[str], object],
    ) -> None:  # fmt: skip
        self._playback = playback
        self._selection = selection
        self._faults = faults
        self._menus = menus
        self._keys = keys
        self._perform = perform

    def action_node_menu(self, at: Offset | None = None) -> None:
        choices = tuple(Choice(self._keys[action], label, action) for action, label in self._possible())
        of_zone = zone_choices(self._playback.run.session, self._selection.node)

        def carry_out(choice: Choice) -> None:
            if choice in of_zone:
                self._playback.act(choice.command)
            else:
                self._perform(choice.command)

        self._menus.open(self._selection.node, (*choices, *of_zone), carry_out, at)

    def on_node_right_clicked(self, event: NodeRightClicked) -> None:
        self._selection.select_service(event.service or self._selection.service)
        self._selection.select(event.node)
        if self._selection.node == event.node:  # A picture may also name what is no node of the cluster.
            self.action_node_menu(event.at)

    def _possible(self) -> Iterator[tuple[str, str]]:
        """Each action with its line, which begins with the label of its key, or with the opposite."""
        session = self._playback.run.session
        name = self._selection.node
        node = session.world.node(name)
        yield "kill", f"Kill {name}" if node.up else f"Restart {name}"
        if node.up:
            yield "freeze", f"Resume node {name}" if node.paused else f"Pause node {name}"
        yield "links", "Cut a link or slow it down"
        yield "partition", f"Partition the network, or isolate {name}"
        for action in ("elect", "voter", "shrink"):
            with suppress(CannotNow):
                yield action, self._label(action, self._faults.command_for(action))
        if node.up and any(consumer.name == name for consumer in consumers(session)):
            yield "remove_consumer", f"Remove consumer {name} from its group"
        yield "inspect", "Inspect its state, timers and messages"

    def _label(self, action: str, line: str) -> str:
        """For a key whose meaning depends on the system, and which would give the command `line`."""
        run = self._playback.run
        service = self._selection.service_for_action(action)
        title = run.monitor.title(service)
        name = self._selection.node
        if action == "elect":
            return f"Elect {name} as the leader of {title}"
        if action == "voter":
            has_vote = name in run.session.state(service).voters
            return f"Remove it from {title}'s voters" if has_vote else f"Add it to {title}'s voters"
        is_added = isinstance(command := parse(line), Ask) and verb_of(command.request) == "add node"
        return f"Add node {name} to {title}" if is_added else f"Remove node {name} from {title}"
