"""The keys and the console command that follow a request, step by step."""

from __future__ import annotations

from textual.actions import SkipAction

from playground.io.errors import BadInput
from playground.runs.console.aiming import in_view
from playground.session.language import Ask, parse
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.control.voice import Voice
from tui.live.following import FIRST_VALUE, Following


class FollowControl:
    """Its actions come before the view's and a lesson's, and pass the key on while no request is followed."""

    def __init__(self, playback: Playback, selection: Selection, voice: Voice) -> None:
        self._playback, self._selection, self._voice = playback, selection, voice
        self._value = FIRST_VALUE - 1
        self._aimed: Following | None = None
        self._at_leader: Following | None = None

    def action_follow_write(self) -> None:
        """Send a write to the selected service, and follow it."""
        self._value += 1
        self._voice.attempt(lambda: self._follow_sample(is_write=True))

    def action_follow_read(self) -> None:
        """Send a read of that write, and follow it."""
        self._voice.attempt(lambda: self._follow_sample(is_write=False))

    def _follow_sample(self, is_write: bool) -> None:
        from playground.runs.following.follower import sample

        self.follow(sample(self._playback.run.session, self._selection.service, is_write, self._value))

    def follow(self, text: str) -> str:
        """Send a request, and stop at its first step. Returns what to say about it, or raises BadInput."""
        playback, run = self._playback, self._playback.run
        if not text or not isinstance(parse(text), Ask):
            raise BadInput('follow takes a request of a client, as in "follow put x 1"')
        playback.refuse_if_held()
        run.settle()
        before, following = run.following, Following(run.session)
        try:
            done = run.do(in_view(run.session, text, self._selection.service))
            if done.request_id is None:
                raise BadInput(f'"{done.text}" has no answer, so there is nothing to follow')
        except BaseException:
            following.close()
            raise
        if before is not None:
            before.close()
        run.following = following
        following.look()
        if following.has_unseen:
            following.show_next()
        run.paused = bool(following.shown)
        self._selection.look_at(run.session.answers.requests[done.request_id].service or self._selection.service)
        self._voice.say("")
        playback.go_or_stand()
        return f"{run.now / 1e6:.3f} s  following {done.text}"

    def look(self) -> None:
        """Select the server that a request goes to, and then the leader once it gets there, so that one key kills it.

        Call this before each picture.
        """
        run = self._playback.run
        following = run.following
        if following is None or following is self._at_leader or (followed := following.followed) is None:
            return
        servers = [node for step in followed.steps for node in step.nodes if node not in run.session.spec.clients]
        timeline = run.session.timelines[followed.service]
        if timeline.leader in servers and not timeline.shards:
            self._at_leader, self._selection.node = following, timeline.leader
        elif servers and following is not self._aimed:
            self._aimed, self._selection.node = following, servers[0]

    def action_pause(self) -> None:
        """Show the next step of this instant. After the last step, stop following, and let time go on."""
        run = self._playback.run
        if run.following is None or not run.paused or run.is_held:
            raise SkipAction
        if run.following.has_unseen:
            run.following.show_next()
            self._voice.paint()
            return
        if run.following.is_over:
            run.stop_following()
        raise SkipAction

    def action_out(self) -> None:
        """Stop following. The request goes on."""
        run = self._playback.run
        if run.following is None or run.following.follower is None:
            raise SkipAction
        run.stop_following()
        run.paused = False
        self._playback.go_or_stand()
