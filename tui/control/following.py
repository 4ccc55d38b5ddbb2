"""The keys and the console command that follow a request or an action step by step, or replay the last action."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from textual.actions import SkipAction

from playground.cluster import changes_nodes, in_view, read_command, service_named
from playground.io import BadInput
from playground.language import parse
from playground.model import Ask
from tui.control.console import ConsoleControl
from tui.control.jobs import Jobs
from tui.control.playback import Playback
from tui.control.selection import Selection
from tui.control.travel import Travel
from tui.control.voice import Voice
from tui.dashboard.narrative import given_at
from tui.dashboard.picture import Cell
from tui.input.key_commands import CannotNow
from tui.live.following import FIRST_VALUE, Following, Present
from tui.live.replaying import reacting
from tui.live.step_count import count_steps
from tui.live.story import Remembered


class FollowControl:
    """Its actions come before the view's and a lesson's, and pass the key on while nothing is followed."""

    def __init__(
        self,
        playback: Playback,
        selection: Selection,
        voice: Voice,
        travel: Travel,
        jobs: Jobs,
        console: ConsoleControl,
        marked_cell: Callable[[], Cell | None] = lambda: None,
    ) -> None:
        """`marked_cell` returns the cell that the impact table marks, whether or not the user has picked it."""
        self._marked_cell = marked_cell
        self._playback = playback
        self._selection = selection
        self._voice = voice
        self._travel = travel
        self._jobs = jobs
        self._console = console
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
        from playground.narration.follow import sample

        self.follow(sample(self._playback.run.session, self._selection.service, is_write, self._value))

    def follow(self, text: str) -> str:
        """Give a command, and stop at its first step. Returns what to say about it, or raises BadInput."""
        run = self._playback.run
        if not text:
            raise BadInput('follow takes an action or a request, as in "follow kill leader" or "follow put x 1"')
        command = read_command(run.session, text) or parse(text)
        run.arrive()
        run.settle()
        service = service_named(command) or self._selection.service
        is_request = isinstance(command, Ask) and not changes_nodes(command)
        following = Following(run.session, service="" if is_request else service, monitor=run.monitor)
        try:
            service = self._send(text) if is_request else self._act(text, service)
        except BaseException:
            following.close()
            raise
        run.stop_following()
        run.following = following
        self._begin(following, service)
        self._console.close_if_open()  # It would take the keys of the walk.
        return f"{run.now / 1e6:.3f} s  following {run.session.interventions[-1].text if is_request else text}"

    def _send(self, text: str) -> str:
        """Returns the service that the request goes to."""
        run = self._playback.run
        done = run.do(in_view(run.session, text, self._selection.service))
        if done.request_id is None:
            raise BadInput(f'"{done.text}" produces no response, so there is nothing to follow')
        return run.session.answers.requests[done.request_id].service or self._selection.service

    def _act(self, text: str, service: str) -> str:
        answer = self._playback.carry_out(text, service, "console")
        if answer.is_void:
            raise BadInput(answer.first_line)
        return service

    def _begin(self, following: Following, service: str) -> None:
        run = self._playback.run
        following.look()
        if following.has_unseen:
            following.show_next()
        run.paused = bool(following.shown)
        self._selection.select_service(service)
        self._voice.say("")
        self._playback.update_frame_timer()

    def look(self) -> None:
        """Select the server that a request goes to, and then the leader once it gets there, so that one key kills it.

        Call this before each picture.
        """
        run = self._playback.run
        following = run.following
        if following is not None and following.service:
            self._look_at_replay(following)
            if self._has_run_past_the_end(following):
                self._go_on_from(following)  # The user has gone on from a step that has turned out to be the last.
            return
        if following is None or following is self._at_leader or (followed := following.followed) is None:
            return
        servers = [node for step in followed.steps for node in step.nodes if node not in run.session.spec.clients]
        timeline = run.session.timelines[followed.service]
        if timeline.leader in servers and not timeline.shards:
            self._at_leader = following
            self._selection.node = timeline.leader
        elif servers and following is not self._aimed:
            self._aimed = following
            self._selection.node = servers[0]

    def action_pause(self) -> None:
        """Show the next step, without the wait for it if time runs. After the last step, stop following."""
        run = self._playback.run
        if run.following is None or run.is_held:
            raise SkipAction
        if not run.paused:
            if not run.following.sets_the_pace or run.rushing_to is not None:
                raise SkipAction
            run.following.hurry()
            return
        if run.following.has_unseen:
            run.following.show_next()
            self._voice.paint()
            return
        if run.following.is_over and not self._replays_another_action():
            if run.following.next_services or self._way_back() is not None:
                self._go_on_from(run.following)
                return
            run.stop_following()
        raise SkipAction

    def _go_on_from(self, ended: Following) -> None:
        if ended.next_services:
            self._replay_next(ended)
        else:
            self.action_out()

    def action_step_back(self) -> None:
        """Go back to the step before, with the cluster as it was then."""
        run = self._playback.run
        if run.following is None or not run.following.shown or not run.can_go_back:
            raise SkipAction
        self._voice.attempt(self._step_back)

    def _step_back(self) -> None:
        run = self._playback.run
        following = run.following
        assert following is not None, "Something is followed."
        wanted = following.step_before(run.now)
        if not wanted:
            raise CannotNow("This is the first step.")
        self._go_to_step(following, wanted, following.steps[wanted - 1].at)

    def _go_to_step(self, following: Following, number: int, at: int) -> None:
        following.most_shown = number
        self._travel.go_to_moment(at)
        self._voice.say("")

    def action_out(self) -> None:
        """Stop following. The run goes on, after a replay from the moment that was left."""
        run = self._playback.run
        if run.following is None or (run.following.follower is None and run.following.present is None):
            raise SkipAction
        present = self._way_back()
        run.stop_following()
        if present is None:
            run.paused = False
        else:
            self._voice.attempt(lambda: self._return_to(present))
        self._playback.update_frame_timer()

    # ------------------------------------------------------------ the replay of the last action

    def action_repeat(self) -> None:
        """Replay the last action step by step, or what is followed from its first step. A lesson repeats its page."""
        if not self._playback.run.can_go_back:
            raise SkipAction
        self._voice.attempt(self._repeat)

    def _repeat(self) -> None:
        run = self._playback.run
        selected = self._selection.service
        run.arrive()
        following = run.following
        if following is None or following.follower is None:
            self._replay_marked_action()
        elif following.service in ("", selected):
            steps = following.follower.steps
            self._go_to_step(following, 1, steps[0].at if steps else following.follower.began)
        else:
            others = [name for name in following.next_services if name != selected]
            self._replay(following.follower.began, [selected, *others], run.paused)

    def _replay_marked_action(self) -> None:
        """Replay the action of the impact table's marked cell, beginning with that cell's service."""
        run = self._playback.run
        began = given_at(run, run.monitor.episode.acted_at)
        first = self._selection.service
        if (cell := self._marked_cell()) is not None:
            first = cell.service
            if self._selection.cell is not None or began < cell.time.start:
                began = cell.time.start
        if not began:
            raise CannotNow("There is nothing to replay yet.")

        services = sorted(reacting(run, run.watched, began), key=lambda name: name != first)
        if not services or (cell is not None and began in cell.time):
            services = list(dict.fromkeys((first, *services)))
        self._replay(began, services, run.paused)

    def _replay(self, began: int, services: Sequence[str], was_paused: bool) -> None:
        """Go back to the action of this instant, and follow the first of the services from there."""
        run = self._playback.run
        present = self._way_back() or Present(run.branches.current, run.now, was_paused, self._selection.service)
        run.stop_following()
        self._selection.select_service(services[0])
        self._travel.go_to_moment(max(0, began - 1))
        run = self._playback.run
        commands = (
            number for number, intervention in enumerate(run.branches.current.interventions) if intervention.at == began
        )
        run.run_to(max(0, began - 1))
        number = next(commands, None)
        following = run.following = Following(run.session, number, services[0], began, run.monitor)
        following.present = present
        following.next_services = tuple(services[1:])
        following.most_shown = 1
        run.rush_to(began)
        following.most_shown = None
        following.count = count_steps(run, number, services[0], began)
        self._jobs.repaint_after(following.count)
        run.paused = bool(following.shown)
        self._voice.say("")
        self._playback.update_frame_timer()

    def replay_request(self, number: int, sent_at: int) -> None:
        """Go back to the session's request with this number, follow it, and then return to the present."""
        run = self._playback.run
        if not run.can_go_back:
            raise CannotNow("This run cannot go back in time.")
        service = list(run.session.answers.requests.values())[number].service or self._selection.service
        present = self._way_back() or Present(run.branches.current, run.now, run.paused, self._selection.service)
        run.stop_following()
        self._travel.go_to_moment(max(0, sent_at - 1))
        run = self._playback.run
        run.run_to(max(0, sent_at - 1))
        following = run.following = Following(run.session, number, monitor=run.monitor)
        following.present = present
        following.most_shown = 1
        run.rush_to(sent_at)
        following.most_shown = None
        self._begin(following, service)

    def _replay_next(self, following: Following) -> None:
        assert following.follower is not None, "The walk that has ended had begun."
        was_paused = following.present is not None and following.present.was_paused
        self._voice.attempt(partial(self._replay, following.follower.began, following.next_services, was_paused))

    def _has_run_past_the_end(self, following: Following) -> bool:
        run = self._playback.run
        is_running = run.following is following and run.can_go_back and not run.paused and run.rushing_to is None
        return is_running and following.is_over and not self._replays_another_action()

    def _way_back(self) -> Present | None:
        """The moment that a replay has left, if it is still ahead. A command in the past has started another future."""
        run = self._playback.run
        present = run.following.present if run.following is not None else None
        is_ahead = present is not None and present.branch is run.branches.current and present.at > run.now
        return present if is_ahead else None

    def _replays_another_action(self) -> bool:
        present = self._way_back()
        story = self._playback.run.story
        left = story.left if isinstance(story, Remembered) else ()
        return present is not None and any(
            not intervention.is_request and intervention.at <= present.at for intervention in left
        )

    def _look_at_replay(self, following: Following) -> None:
        """A replay that reaches the present goes on as a walk, or ends there if no step is near."""
        run = self._playback.run
        if self._way_back() is not None:
            return
        is_idle = not (run.paused or following.sets_the_pace or following.has_unseen)
        if is_idle and following.next_services and following.follower is not None:
            self._replay_next(following)
            return
        if following.present is None:
            return
        has_stopped_beyond = run.paused and run.now > following.present.at
        if following.present.branch is not run.branches.current or has_stopped_beyond:
            following.present = None
        elif is_idle:
            run.stop_following()
            run.paused = following.present.was_paused
            self._selection.select_service(following.present.service)
            self._voice.say("The replay has reached the present.")

    def _return_to(self, present: Present) -> None:
        self._selection.select_service(present.service)
        self._travel.go_to_moment(present.at)
        run = self._playback.run
        run.paused &= present.was_paused
        self._voice.say(f"Back in the present, at {present.at / 1e6:.2f} s.")
