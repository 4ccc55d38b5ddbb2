"""Carries the comments of a chaos script through the dashboard, so that a script saved from its run has them too.

A caption becomes a note once the step below it has started. Its instant is not known earlier, because the user's
commands can change how long the steps above it take.
"""

from collections.abc import Collection
from typing import NamedTuple

from playground.cluster import SavedScript
from playground.model import At, Spec
from playground.scripts.files import Scenario, as_comment, commentary_of, tiles_comment, tiles_in
from playground.scripts.steps import Script


class UpcomingCaption(NamedTuple):
    """A script's caption, with the index of the step below it. That is None below the last step."""

    step: int | None
    text: str
    markup: tuple[str, ...] = ()

    def position_in(self, script: Script, typed: Collection[int]) -> tuple[int, int] | None:
        """Return its instant (us) and the number of commands before it, or None if the script has not reached it.

        `typed` has the indexes of the commands that the user gave.
        """
        if self.step is None:
            return _end_of(script, typed)
        start = script.starts.get(self.step)
        # A step with `at` starts a second time when its time has come.
        awaits_its_time = self.step == len(script.ended_at) and isinstance(script.left[0].step, At)
        if start is None or awaits_its_time:
            return None
        return start.at, start.commands


def _end_of(script: Script, typed: Collection[int]) -> tuple[int, int] | None:
    """Return the position after the script's last step and last command, or None if it is still running."""
    if script.next_at() is not None:
        return None
    end = max(script.ended_at, default=0)
    commands = 0
    for index, command in enumerate(script.session.interventions):
        if index not in typed or command.at < end:
            end = max(end, command.at)
            commands = index + 1
    return end, commands


def upcoming_captions(scenario: Scenario) -> list[UpcomingCaption]:
    """Return the captions of a scenario that has not started. Only a chaos script has any."""
    captions = []
    for comment in commentary_of(scenario.script_text).captions:
        steps_below = (index for index, line in enumerate(scenario.lines) if line.number > comment.line)
        captions.append(UpcomingCaption(next(steps_below, None), comment.text, comment.markup))
    return captions


class Preface(NamedTuple):
    """What applies to a whole script: its title, the paragraphs of its introduction, its tiles and its source."""

    title: str = ""
    introduction: tuple[str, ...] = ()
    tiles: tuple[str, ...] = ()
    scenario: Scenario | None = None
    """The script itself, whose checks and expectations a saved script keeps too."""
    saved: SavedScript | None = None
    """The script as a recording stores it."""
    accepted: tuple[str, ...] = ()
    """The checks that may fail, if there is no script that names them."""
    missing: str = ""
    """What the recording from which the run was opened may have lost of its source."""
    notice: str = ""
    """The sentence that reports such a loss when the recording is opened."""

    @classmethod
    def of(cls, scenario: Scenario) -> Preface:
        """Read the preface of a scenario. Only a chaos script has more than the checks that it accepts."""
        text = scenario.script_text
        if not text:
            return cls(accepted=(*scenario.expect.fails, *scenario.expect.may_fail))
        introduction = tuple(commentary_of(text).introduction)
        tiles = _services(tiles_in(text), scenario.spec)
        saved = SavedScript(text, scenario.stated if scenario.is_edited else (), scenario.expect.may_fail)
        return cls(scenario.question, introduction, tiles, scenario, saved)

    def added_to(self, script: str, tiles: tuple[str, ...]) -> str:
        """Return a saved script with this preface. `tiles` replace the preface's own, if it has any."""
        title = f"# {self.title}\n" if self.title else ""
        paragraphs = (as_comment(paragraph).lstrip("\n") for paragraph in self.introduction)
        choice = tiles_comment(tiles) if self.tiles and not tiles_in(script) else ""
        return title + "#\n".join(paragraphs) + choice + script


def _services(names: tuple[str, ...], spec: Spec) -> tuple[str, ...]:
    """Return those of the names that are services of the cluster."""
    services = [service.name for service in spec.services]
    return tuple(name for name in names if name in services)
