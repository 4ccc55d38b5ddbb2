"""The keys for a lecture: stopping at each outcome, and showing the last episode again."""

from __future__ import annotations

from collections.abc import Mapping

from msgspec import Struct
from textual.actions import SkipAction

from playground.debug.travel.branches import Branch
from playground.status.episodes import last_episode
from playground.status.timeline import Timeline
from tui.control.playback import Playback
from tui.control.travel import Travel, outcome_words
from tui.control.voice import Voice
from tui.input.key_commands import CannotNow
from tui.live.live import LiveRun
from tui.live.pace import AUTOMATIC, CALM, Pace

LEAD = 120_000
"""A replay begins this long before its episode (us), but not before the outcome of an earlier one."""


class Replay(Struct):
    """An episode that is shown again. The user has left the moment `left`, which had the pace `pace`."""

    branch: Branch
    began: int
    ended: int
    left: int
    pace: Pace
    is_playing: bool = False
    is_over: bool = False


class Presenting:
    """Nothing here changes a history. Call `look` before each picture."""

    def __init__(self, playback: Playback, travel: Travel, voice: Voice, keys: Mapping[str, str]) -> None:
        self._playback, self._travel, self._voice, self._keys = playback, travel, voice, keys
        self.is_on = False
        """Whether time stops at each outcome."""
        self._replay: Replay | None = None
        self._announced: object = None
        self._advice = ""
        """What the status line says about a stop. It is taken back when time goes on."""
        playback.before_new_run.append(self._pass_on)

    def _pass_on(self, run: LiveRun) -> None:
        """A run with real clients goes on out of sight, and must not stop there."""
        old = self._playback.run
        old.stops.at_outcomes, run.stops.at_outcomes = False, self.is_on
        if run.finale is not None and run.finale.branch is run.branches.current:
            run.stops.instants.append(run.finale.at)
        self._forget_replay(run)

    def look(self) -> None:
        """Start a replay whose beginning has been reached, and say why time has stopped."""
        run, replay = self._playback.run, self._replay
        if replay is not None and run.branches.current is not replay.branch:  # A command has started another branch.
            self._forget_replay(run)
        elif replay is not None and not replay.is_playing and run.rushing_to is None:
            replay.is_playing, run.paused = True, False
            self._playback.go_or_stand()
        elif replay is not None and run.now > replay.ended:
            self._forget_replay(run)
        elif replay is not None and run.now == replay.ended and not replay.is_over:
            self._restore_pace(run, replay)
            replay.is_over, self._announced = True, (run, run.now)
            self._advise(f"End of the replay. {self._key('pause')}: go on. {self._way_back(replay)}")
        elif self.is_on and run.paused and self._announced != (run, run.now):
            self._announce(run)
        if self._advice and not run.paused:
            if self._voice.said == self._advice:
                self._voice.say("")
            self._advice = ""

    def _advise(self, text: str) -> None:
        self._advice = text
        self._voice.say(text)

    def _key(self, action: str) -> str:
        name = self._keys[action]
        return name.capitalize() if len(name) > 1 else name

    # ------------------------------------------------------------ stopping at outcomes

    def action_present(self) -> None:
        """Begin or end the presenter's mode."""
        self._voice.attempt(self._toggle)

    def _toggle(self) -> None:
        if not self._playback.run.can_go_back:
            raise CannotNow("A lesson stops by itself, at each page.")
        self.turn(not self.is_on)
        if self.is_on:
            on, back = self._key("pause"), self._key("jump_back")
            self._voice.say(f"Time now stops at each outcome. {on}: go on. {back}: one outcome back.")
        else:
            self._voice.say("Time no longer stops at outcomes.")

    def turn(self, is_on: bool) -> None:
        """Switch the mode without a word."""
        run = self._playback.run
        self.is_on = run.stops.at_outcomes = is_on
        self._travel.unit = "outcome" if is_on else "fault"
        self._announced = run, run.now

    def _announce(self, run: LiveRun) -> None:
        self._announced = run, run.now
        if run.following is None and (words := outcome_words(run, run.monitor.story, run.now)):
            self._advise(words)

    # ------------------------------------------------------------ the last episode

    def action_repeat(self) -> None:
        """Show the last episode again, or a followed request from its first step. A lesson repeats its page."""
        if not self._playback.run.can_go_back:
            raise SkipAction
        self._voice.attempt(self._repeat)

    def _repeat(self) -> None:
        run, before = self._playback.run, self._replay
        run.note_branch()
        if run.following is not None and run.following.follower is not None:
            self._travel.go_to_moment(run.following.follower.began)
            run = self._playback.run
            run.paused = run.paused and run.following is not None and bool(run.following.shown)
            self._playback.go_or_stand()
            self._voice.say("This is the same request again.")
            return
        if before is not None:
            began, ended, left, pace = before.began, before.ended, before.left, before.pace
        elif episode := last_episode(run.monitor.story, self._timelines(run), run.now):
            began, ended, left, pace = episode.began, episode.ended, run.now, run.pace
        else:
            raise CannotNow("Nothing has happened yet that could be shown again.")
        earlier = [at for at in run.branches.current.seen.instants_of_outcomes(run.watched) if at < began]
        self._travel.go_to_moment(max(0, began - LEAD, *earlier[-1:]))
        run = self._playback.run
        run.stops.instants.append(ended)
        if pace.speed > CALM:  # The episode would be over before anybody has seen it.
            run.pace = AUTOMATIC
        self._replay = Replay(run.branches.current, began, ended, left, pace)
        span = f"{began / 1e6:.2f} s to {ended / 1e6:.2f} s"
        self._voice.say(f"The last episode again, from {span}. {self._way_back(self._replay)}")

    def _timelines(self, run: LiveRun) -> dict[str, Timeline]:
        return {name: run.session.timelines[name] for name in run.watched}

    def _way_back(self, replay: Replay) -> str:
        if replay.left == self._playback.run.now:
            return f"{self._key('repeat')}: once more."
        return f"{self._key('out')}: back to {replay.left / 1e6:.2f} s."

    def action_out(self) -> None:
        """Leave a replay, for the moment at which it was asked for."""
        if (replay := self._replay) is None or replay.left == self._playback.run.now:
            raise SkipAction
        self._voice.attempt(lambda: self._travel.go_to_moment(replay.left))

    def _forget_replay(self, run: LiveRun) -> None:
        if self._replay is not None:
            self._restore_pace(run, self._replay)
        self._replay = None

    def _restore_pace(self, run: LiveRun, replay: Replay) -> None:
        """A speed that the user has chosen meanwhile stays."""
        if run.pace.automatic and replay.pace.speed > CALM and not replay.is_over:
            run.pace = replay.pace
