"""The keys that act on the cluster. Each gives a command of the language, so it is recorded and can be typed."""

from __future__ import annotations

from tui.control.camera import Camera
from tui.control.menus import Menus
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.control.voice import Voice
from tui.input import key_commands
from tui.input.key_commands import CannotNow, Choice
from tui.live.coach import meaning_of_kill
from tui.widgets.cells import LinkPicked


class Faults:
    """Nodes and single links. `Partitions` and `Growth` have the keys for the rest."""

    def __init__(self, playback: Playback, selection: Selection, camera: Camera, voice: Voice, menus: Menus) -> None:
        self._playback, self._selection, self._camera = playback, selection, camera
        self._voice, self._menus = voice, menus

    # ------------------------------------------------------------ nodes

    def action_kill(self) -> None:
        """Kill the selected node, or restart it, and say what that means for the selected service."""
        self._voice.paint()
        assert self._camera.frame is not None, "Painting takes a frame."
        run, node = self._playback.run, self._selection.node
        before = next(face for face in self._camera.frame.nodes if face.name == node)
        done = len(run.session.interventions)
        self._playback.act(key_commands.kill_or_restart(run.session.world, node))
        if len(run.session.interventions) > done:
            meaning = meaning_of_kill(run, self._selection.service, before)
            self._voice.say(f"{run.session.interventions[done].text}. {meaning}")

    def action_freeze(self) -> None:
        """Pause the selected node, or resume it."""
        world, node = self._playback.run.session.world, self._selection.node
        self._voice.attempt(lambda: self._playback.act(key_commands.pause_or_resume(world, node)))

    def action_elect(self) -> None:
        """Ask the leader to hand over to the selected node."""
        self._do("elect")

    def action_grow(self) -> None:
        """Add a node."""
        self._do("grow")

    def action_shrink(self) -> None:
        """Remove the selected node."""
        self._do("shrink")

    def _do(self, deed: str) -> None:
        """Carry out a key whose meaning depends on the system."""
        self._voice.attempt(lambda: self._playback.act(self._command(deed)))

    def _command(self, deed: str) -> str:
        run, service = self._playback.run, self._selection.able(deed)
        if not service:
            raise CannotNow(key_commands.DEEDS[deed])
        session = run.session
        return run.log.panes[service].deeds[deed](session.world, service, self._selection.node, session.spec.clients)

    def action_calm(self) -> None:
        """End every fault."""
        self._playback.act("calm")

    # ------------------------------------------------------------ links

    def action_heal(self) -> None:
        """Heal every link."""
        self._playback.act("heal")

    def action_links(self) -> None:
        """Choose the other end of a link, then what to do to it."""
        source = self._selection.node
        others = key_commands.other_ends(self._playback.run.session.world, source)
        self._menus.open(f"a link of {source}", others, lambda other: self._open_link(source, other.command))

    def on_link_picked(self, event: LinkPicked) -> None:
        """A click selects the link. A second click, or a drag between two nodes, opens its menu."""
        self._selection.link = (event.source, event.target)
        self._voice.say(f"link {event.source} -- {event.target}: click again to cut, slow or heal it")
        if event.opened:
            self._open_link(event.source, event.target)
        self._voice.paint()

    def _open_link(self, source: str, target: str) -> None:
        self._menus.open(f"{source} and {target}", key_commands.link_choices(source, target), self._picked)

    def _picked(self, choice: Choice) -> None:
        self._playback.act(choice.command)
