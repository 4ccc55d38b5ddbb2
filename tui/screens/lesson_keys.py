"""Handles the keys of a lesson, for `LessonScreen`.

A lesson is a sequence of *pages*, each shown as one or more *slides*. A page may ask a question, whose answer is the
reader's *bet*, or set a *goal* that the reader reaches by changing the cluster. It may also run a script, which a
*walk* shows step by step. A *scene* is the cluster on which pages run. Commands outside a goal start *free play*
(`LessonPlayer.is_in_free_play`), which lasts until the lesson's own cluster is restored.

One key, the *continue key*, leads through the whole lesson. It shows every slide, and asks for confirmation before it
skips a question or reveals a solution. Keys change the `LessonPlayer` through `LessonControl._move`. Several actions
have the name of the dashboard action whose key they borrow, and raise `SkipAction` to leave the key to the dashboard.

These actions have names that do not reveal their meaning in a lesson:

    action_grow      The continue key (`n`). On the dashboard it adds a node.
    action_onward    Enter, which also continues.
    action_branches  Go back one slide.

`lesson_footer` chooses the footer's buttons, `lesson_yes_no` handles `y` and `n`, and `lesson_ending` offers further
lessons after the last slide.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import suppress
from time import monotonic

from textual import events
from textual.actions import SkipAction
from textual.message import Message

from playground.io import BadInput, read_whole
from playground.language import STEPS
from playground.teaching.lessons import PRESSABLE, Cover, LessonSession, Passage, Stage, is_step
from tui.control.controls import Controls
from tui.input.completion import TIME_TRAVEL
from tui.input.keys import LESSON_KEYS
from tui.live.lesson import LessonRun, LessonScript
from tui.screens.lesson_ending import Ending
from tui.screens.lesson_footer import LessonFooter
from tui.screens.lesson_yes_no import Confirmation, YesNoKeys, lacks_bet
from tui.views.dashboard import DashboardView
from tui.views.lesson import LessonView
from tui.widgets.keybar import Button
from tui.widgets.typing_line import TypingLine

FIELD = 6
"""The minimum width of the answer field, in columns."""

_LAST_SLIDE = -1
"""The value of `LessonScript.first_slide` that opens a page at its last slide."""


class LessonControl:
    """The controller for a lesson's actions, which it receives before the dashboard's controllers do.

    `replace_screen` is called with the next run and a greeting if that run has another spec or another lesson.

    The lesson's state is in its collaborators:

    - `player` has the page, the bets and the `Stage`. A page waits in READING, ASKING (a question), CODING (the
      reader's program) or TRYING (a goal), and its script runs in RUNNING. After the last page, the stage is OVER.
    - `view` has the current slide, and `run` simulates the player's scene.
    - `taught` lets the player drive that run, and `sitting` loads the course and saves the reader's progress.

    A key calls `_move`, which changes the player and replaces the run if the scene has changed. The next frame calls
    `around_frame`, in which the view notices a new page or stage and calls `_on_page_changed`.

    When a run ends, the continue key changes its meaning from "fast-forward" to "next slide". So that a late press
    skips nothing, `was_running` blocks the key until the next frame, and `_deaf_until` for `reaction_time` after that.
    """

    reaction_time = 0.8
    """Real seconds after a run during which the continue key is ignored, as a late attempt to fast-forward."""

    def __init__(
        self,
        controls: Controls,
        board: DashboardView,
        taught: LessonScript,
        replace_screen: Callable[[LessonRun, str], None],
    ) -> None:
        self._controls = controls
        self._screen = controls.screen
        self._replace_screen = replace_screen
        self._playback = controls.playback
        self._voice = controls.voice

        self.taught = taught
        self.sitting = taught.sitting
        self.player = taught.player
        self.words = taught.player.say
        """Looks up a phrase in the lesson's language."""
        self.view = LessonView(controls, board, self.player, self._on_page_changed, self._closing_passages)
        self._key_names = {key.action: key.shown for key in (*LESSON_KEYS, *controls.keys)}
        self.line = TypingLine(compact=True, id="answer-line", select_on_focus=False)
        """The input for a typed answer. It has no height: the caption displays its text below the question."""
        self.line.cursor_blink = False

        self._confirmation = Confirmation(self.player, self._key_names)
        self._yes_no = YesNoKeys(self.player, self.view, self._confirmation)
        self._ending = Ending(taught, self.view, self._key_names)
        self._footer = LessonFooter(controls, taught, self.view, self._ending, self._key_names)

        self._saved_move_count = len(self.player.attempt.moves)
        self._was_reacting = False
        """Whether the cluster was still reacting to the reader's last command in the previous frame."""
        self._last_key = ""
        """The previous key that `read_key` saw, since `n` has another meaning directly after `y`."""
        self._file_mtime = self._read_file_mtime()
        self.was_running = False
        """Whether a run or a walk was in progress in the previous frame."""
        self._deaf_until = 0.0
        """The `monotonic` time until which the continue key is ignored; see `reaction_time`."""

        self._adapt_controls()

    def _adapt_controls(self) -> None:
        """Give the dashboard's console, faults and playback their behaviour for a lesson."""
        controls = self._controls
        controls.console.readers.insert(0, self._read_console_command)
        controls.console.afterword = self._manual_time_hint
        controls.console.forms += [form for form in STEPS if is_step(form.example)]
        del controls.console.keys["grow"]  # In a lesson, this action's key is the continue key.
        controls.faults.refusals["grow"] = self.words("cannot-grow", self._key_names["onward"])
        controls.playback.after_new_pace.append(lambda: self.run.keep_pace())

    @property
    def run(self) -> LessonRun:
        """The live run of the current scene."""
        return self.view.run

    # ------------------------------------------------------------ showing

    def around_frame(self, show: Callable[[bool], None], everything: bool) -> None:
        """Paint a frame with `show`, unless the scene has ended.

        Every move of the player is followed by a frame, so this is also where the reader's progress is saved.
        """
        self.run.discard_finished_walk()  # Discards a finished walk, so it must precede the test of `walk` below.
        if self.player.scene is not self.run.scene and self.run.walk is None:
            # A run has ended, and the next page needs a new cluster. An empty move switches to it.
            self._screen.call_later(self._move, lambda: None)
            return

        has_just_stopped = self.was_running and not self._is_running
        if has_just_stopped and not self._is_goal_reached:
            self._guard_continue_key()
        self.was_running = self._is_running

        self.view.show(show, everything)

        move_count = len(self.player.attempt.moves)
        if move_count != self._saved_move_count:
            self._saved_move_count = move_count
            self._confirmation.dismiss()
            self.sitting.save()
            self._playback.update_frame_timer()
        if self._was_reacting != self.player.is_reacting:  # Free play records no moves, so it needs its own check.
            self._was_reacting = self.player.is_reacting
            self._playback.update_frame_timer()

    def _guard_continue_key(self) -> None:
        """Ignore the continue key for `reaction_time`, and then repaint, so that the footer offers it again."""
        deadline = monotonic() + self.reaction_time
        self._deaf_until = deadline

        def end_guard() -> None:
            if self._deaf_until == deadline:  # A timer may fire a little early, or belong to an earlier run.
                self._deaf_until = 0.0
            self._voice.paint()

        if self.reaction_time:
            self._screen.set_timer(self.reaction_time, end_guard)

    def _on_page_changed(self) -> None:
        """Discard the state of the previous page or stage, save progress, and prepare the new one."""
        self._confirmation.dismiss()
        self._ending.offers = []
        if self.player.stage is not Stage.RUNNING:
            self.run.stop_following()
        self.run.restore_pace()  # Ends any fast-forwarding, unless the script is still running.
        self.sitting.save()
        # Show any error from saving, or else clear the status line.
        self._voice.say(self.sitting.trouble, "$text-error")

        if self.player.stage is Stage.OVER:
            self._ending.offers = self.sitting.offers()
        elif self._is_goal_reached:
            self._prepare_to_continue()

    @property
    def _is_goal_reached(self) -> bool:
        return self.player.goal is not None and self.player.scene.is_reached

    def _prepare_to_continue(self) -> None:
        """Make the continue key work immediately, by closing a console that would take it as text.

        The console stays open if the reader has started to type a command.
        """
        self._deaf_until = 0.0
        console = self._controls.console
        if self._screen.has_class("typing") and not console.widget.prompt.value:
            console.close()
            self.view.is_reading = True

    def _closing_passages(self) -> tuple[Passage, ...]:
        """Return the text below the slide: the offers at the end, or else any answer field and confirmation."""
        if self.player.stage is Stage.OVER:
            return tuple(self._ending.passages())

        passages = []
        if self.line.display or self._needs_typed_answer:
            field = f"{self.line.value}_".ljust(FIELD, "_")
            hint = "open-field" if self.line.display else "empty-field"
            passages.append(Passage("ask", f"[{field}]", self.words("your-bet")))
            passages.append(Passage("muted", self.words(hint)))
        if self._confirmation.question:
            passages.append(Passage("ask", "", self._confirmation.question))
        return tuple(passages)

    @property
    def _needs_typed_answer(self) -> bool:
        """Whether the page has an unanswered question that offers no options."""
        question = self.player.asked
        return question is not None and not question.options and self.player.number not in self.player.bets

    def buttons(self) -> list[Button]:
        """Return the footer's buttons for the lesson's keys that currently apply."""
        if self.line.display:
            return self._footer.keypad()
        return self._footer.buttons(self._page, self.wanted_action, is_guarded=monotonic() < self._deaf_until)

    def labels(self, usual: dict[str, str]) -> dict[str, str]:
        """Return the labels of the dashboard's keys. The footer has only those that the open goal needs."""
        return self._footer.labels(usual)

    @property
    def wanted_action(self) -> str:
        """The dashboard action whose key the current slide asks the reader to press; empty if there is none."""
        player = self.player
        if player.is_in_free_play or player.is_explaining:
            return ""

        has_bet = player.stage is Stage.ASKING and player.number in player.bets
        is_ready = player.stage is Stage.READING or has_bet
        key = player.page.focus.press  # Empty if the page asks for no key.
        if key and is_ready and not self.view.slides_left and self.run.walk is None:
            return PRESSABLE[key].action
        return ""

    @property
    def _page(self) -> int:
        """The index of the page on the screen. During a walk, the player may already be on the next page."""
        return self.player.number if self.run.walk is None else self.run.walk.page

    # ------------------------------------------------------------ moving through the lesson

    def action_grow(self) -> None:
        """Continue the lesson. In free play and at an open goal, the key adds a node instead, as on the dashboard."""
        if self.player.is_in_free_play or self.view.is_at_open_goal:
            raise SkipAction
        self._move(lambda: self._advance("grow"))

    def action_deeper(self) -> None:
        """Open the advanced lesson that builds on this one, if the ending offers it."""
        self._take_detour("deeper")

    def action_hunt(self) -> None:
        """Open this lesson's bug hunt, if the ending offers it."""
        self._take_detour("hunt")

    def _take_detour(self, action: str) -> None:
        """Open the lesson that the ending offers for `action`, or skip the action if there is none."""
        offer = self._ending.detours.get(action)
        if offer is None:
            raise SkipAction
        self._move(lambda: self._open_lesson(offer.cover))

    def action_onward(self) -> None:
        """Open the answer field or submit the reader's code if the page needs that; otherwise continue."""
        if self.player.is_in_free_play:
            self._restore_and_advance()
        elif self._needs_typed_answer and not self.view.has_more:
            self._open_answer_field()
        elif self.player.stage is Stage.CODING and not self.view.slides_left:
            self._move(lambda: self._voice.say(self.sitting.hand_in(self.player)))
        else:
            self._move(lambda: self._advance("onward"))

    def _restore_and_advance(self) -> None:
        """End free play and continue, unless the slide waits for the reader or the reader has not seen all of it."""
        player = self.player
        was_walk_interrupted = self.run.has_cut_walk_short
        self._restore()
        if was_walk_interrupted:
            return

        is_answered = player.asked is None or player.number in player.bets
        if self.view.slides_left:
            self.view.index += 1
            self._voice.paint()
        elif is_answered and not player.has_open_goal and not self.wanted_action:
            self._move(self.run.go_on)

    def _restore(self) -> None:
        """End free play, if any, and bring back the lesson's own cluster."""
        if self.player.is_in_free_play:
            self._controls.console.close_if_open()
            self.view.open()
            self._move(self.player.restore)
            self._deaf_until = 0.0

    def on_console_skipped(self, _: Message) -> None:
        """Close the console when Enter is pressed on an empty line. That also ends free play."""
        self._controls.console.close()
        if self.player.is_in_free_play:
            self._restore_and_advance()

    def takes(self, action: str) -> bool:
        """Start the page's run if the slide waits for `action`, and return whether the action has been consumed.

        The caption keeps asking for the key during the run, so a second press is consumed too, and does nothing. If the
        reader has marked the answer No, that key and Enter first place the bet.
        """
        key = PRESSABLE.get(self.player.page.focus.press)
        # The key for "grow" is the continue key, which must still be able to fast-forward the run.
        is_key_of_run = key is not None and action == key.action and action != "grow"
        if self._yes_no.is_no_marked and (is_key_of_run or action == "onward"):
            self.action_answer(self._yes_no.option_for("n"))

        if action == self.wanted_action:
            self._move(self.run.go_on)
            return True
        return is_key_of_run and self.player.is_running

    @property
    def _is_running(self) -> bool:
        """Whether a run or a walk is in progress."""
        return self.run.is_playing or self.run.walk is not None

    def _advance(self, action: str) -> None:
        """Take the next step: fast-forward a run, show more of the page, or leave the page.

        `action` is the action of the key that was pressed, which a request for confirmation names.
        """
        if self._is_running:
            self.run.stop_following()
            self.run.paused = False
            self.run.hurry()
        elif self.was_running or monotonic() < self._deaf_until:
            return  # The key was meant for the run that has just ended.
        elif not self.view.is_open:
            self.view.open()
        elif self.view.has_more:
            self.view.turn(1)
        else:
            self._leave_page(action)

    def _leave_page(self, action: str) -> None:
        """Continue from a page's last slide. Skipping a goal, a key press or a question requires confirmation.

        `Confirmation.ask` shows a question, and returns True only if that was already shown: on the second key press.
        """
        player = self.player
        if player.stage is Stage.OVER:
            if next_lesson := self.sitting.following():
                self._open_lesson(next_lesson)
        elif player.has_open_goal:
            self._give_up(action)
        elif self.wanted_action:
            if self._confirmation.ask("sure-press", action, self.wanted_action):
                self.run.go_on()
        else:
            is_answered = not lacks_bet(player) or self._yes_no.is_no_marked
            if is_answered or self._confirmation.ask("sure-no-bet", action):
                self.run.go_on()

    def _give_up(self, action: str) -> None:
        """Run the goal's solution. If the reader has never reached the goal, ask for confirmation first."""
        self.view.is_reading = True
        self._show_goal()
        needs_confirmation = self.player.has_open_goal and not self.player.was_reached
        if not needs_confirmation or self._confirmation.ask("sure-solution", action):
            self.run.paused = False
            self.player.give_up()

    def action_lesson_solution(self) -> None:
        """Run the lesson's own solution for the goal."""
        self._restore()
        self._move(lambda: self._give_up("lesson_solution"))

    def action_lesson_hint(self) -> None:
        """Show the next hint for the goal."""
        self.view.is_reading = True
        self._move(self.player.next_hint)
        self._show_goal()

    def action_branches(self) -> None:
        """Go back one slide. From free play, return to the slide at which it started."""
        if self.player.is_in_free_play:
            self._restore()
        else:
            self._move(self._go_back)

    def _go_back(self) -> None:
        """Go back one slide: from a run to the slide that started it, and from the final score to the last page."""
        self._confirmation.dismiss()
        is_running = self.player.stage is Stage.RUNNING or self.run.walk is not None
        if not is_running and (self.view.index or self.view.tutor.is_scrolled):
            self.view.turn(-1)
            return

        is_at_score = self.player.stage is Stage.OVER and not self.player.lesson.is_walkthrough
        if is_running or self.player.is_explaining or is_at_score:
            self.player.turn_to(self._page)
        elif self._page:
            self.player.back()
        else:
            return
        self.taught.first_slide = _LAST_SLIDE

    def action_repeat(self) -> None:
        """Repeat the page, with the cluster as the lesson expects it."""
        if self.player.is_in_free_play and not self._is_goal_reached:
            self._restore()
        else:
            self._move(self._repeat)

    def _repeat(self) -> None:
        """Restart the page. A reader who is at its question or goal stays there, and need not reread the slides."""
        if self.run.walk is not None:
            self.player.turn_to(self._page)
            return

        is_at_task = not self.view.slides_left and (self.player.goal or self.player.asked) is not None
        self.player.repeat()
        slide_after_results = len(self.player.decided)  # A page starts with the results of the bets just decided.
        self.taught.first_slide = _LAST_SLIDE if is_at_task else slide_after_results

    def _move(self, move: Callable[[], None]) -> None:
        """Call `move`, which may change the player, and switch to a new run if the player's scene has changed.

        If `move` raises BadInput, the error is shown in the status line.
        """
        if self.run.closed:
            return
        self.run.settle()  # Finish the simulation of the current frame before the player changes.
        self._voice.paint()  # Show a page that has just started, so that a key cannot skip it unseen.
        self._voice.say("")

        try:
            move()
        except BadInput as error:
            self._voice.say(str(error), "$text-warning")

        if self.player.scene is not self.run.scene:
            self.run.close()
            self._switch_to_run(LessonRun(self.taught, self.run.own_pace))
        elif not self.run.closed:
            self._playback.update_frame_timer()

    def _switch_to_run(self, run: LessonRun, greeting: str = "") -> None:
        """Show `run` on this screen if it has the same lesson and spec, and otherwise on a new screen."""
        if run.taught is self.taught and run.scene.setup.spec == self.run.scene.setup.spec:
            self._playback.continue_with(run)
        else:
            self._replace_screen(run, greeting)

    def _open_lesson(self, cover: Cover) -> None:
        self._start_session(LessonSession(self.sitting.course, cover.name, self.sitting.progress))

    def _start_session(self, sitting: LessonSession, greeting: str = "") -> None:
        """Close the current run and switch to the lesson of `sitting`. A reloaded lesson stays at the same slide."""
        self.run.close()
        taught = LessonScript(sitting)
        if sitting.name == self.sitting.name:  # Its author has changed the file.
            taught.first_slide = max(0, self.view.index - len(self.player.decided))
        self._switch_to_run(LessonRun(taught, self.run.own_pace), greeting or sitting.greeting(taught.player))

    # ------------------------------------------------------------ reading, the console, and time

    def action_tutor(self) -> None:
        """Toggle between the lesson's view and the full dashboard."""
        self.view.is_reading = not self.view.is_reading
        self._voice.paint()

    def action_out(self) -> None:
        """Close the console. The console handles its own key for this, but not a click on the footer's button."""
        if not self._screen.has_class("typing"):
            raise SkipAction
        self._controls.console.close()

    def action_console(self) -> None:
        """Bring the goal into view, so that it stays visible during typing, and let the dashboard open the console."""
        if not self.view.slides_left:
            self._show_goal()
        raise SkipAction

    def _show_goal(self) -> None:
        """Show the page's goal, if it has one and neither a walk nor free play is in progress."""
        if self.player.goal is not None and self.run.walk is None and not self.player.is_in_free_play:
            self.view.skip_to_task()
            self._voice.paint()
            self.view.tutor.skip_to_end()

    def action_read(self, pages: int) -> None:
        """Move forwards (positive `pages`) or backwards through the slides of the current page."""
        self._restore()
        self.view.turn(pages)

    def action_pause(self) -> None:
        """Pause or resume, unless the lesson holds time.

        In that case, advance free play by a second, or else show more of the page, or else let time run for a goal.
        """
        is_time_held = self.taught.holds()  # The lesson keeps time stopped while it waits for the reader.
        if not is_time_held:
            self._playback.action_pause()
        elif self.player.is_in_free_play:
            self._move(lambda: self.run.take_step("wait 1s"))
        elif self.view.has_more:
            self.view.turn(1)
        elif self.player.stage is Stage.TRYING:
            self.run.paused = False
            self._move(self.taught.release)
        else:
            self._voice.say(self.words("time-waits"), "$text-warning")

    def action_step(self) -> None:
        """Run to the next change in the selected service, so that the reader can approach a goal step by step."""
        self.taught.release()  # Lets time pass at an open goal.
        self._playback.action_step()

    def _read_console_command(self, text: str) -> str | None:
        """Execute the console commands of a lesson: `page NUMBER`, and script steps such as `wait 1s`.

        Return the text for the status line, or None to leave the command to the dashboard. The usual commands for
        time travel are rejected, because a lesson goes back only by pages.
        """
        verb, _, argument = text.partition(" ")
        if verb in TIME_TRAVEL and verb != "note":  # That command gives its own reason.
            return self.words("by-pages")
        if verb == "page":
            self._move(lambda: self.player.turn_to(read_whole(argument.strip()) - 1))
            return self.words("page", self.player.number + 1, len(self.player.lesson.pages))
        if is_step(text) and not self.run.closed:
            self.run.take_step(text)
            return text
        return None

    def _manual_time_hint(self) -> str:
        """Return a hint to append to a command's output if time stays paused; otherwise an empty string.

        In a goal about a race, commands do not start time, so a newcomer would wait in vain for their effect.
        """
        is_held = self.player.has_manual_time and self.run.taught.holds()
        return f"\n{self.words('wait-to-see')}" if is_held else ""

    # ------------------------------------------------------------ answers

    def read_key(self, event: events.Key) -> None:
        """Handle a key that answers a question, and stop the event if the key was used.

        On the question's slide, a digit selects an option or starts a typed answer. On an earlier slide, it only moves
        on. `y` answers a yes-or-no question, `n` may mark the answer No, and Escape closes the answer field.
        """
        question = self.player.asked
        character = event.character or ""
        if character == "y":
            character = self._yes_no.option_for("y")  # From here on, it counts as the digit of the option Yes.
        follows_yes = self._last_key == "y"
        self._last_key = event.key

        if self.line.display and event.key == "escape":
            self._close_answer_field()
        elif character == "n" and self._yes_no.can_mark_no(follows_yes):
            self._move(self._yes_no.mark_no)
        elif question is None or self.run.walk is not None or self.player.is_in_free_play or not character.isdigit():
            return
        elif self.view.slides_left:
            self.view.turn(1)
        elif question.options:
            self.action_answer(character)
        else:
            self.action_type(character)
        event.stop()

    def action_answer(self, answer: str) -> None:
        """Record `answer` as the reader's bet on the current question."""
        self._move(lambda: self.player.answer(answer))

    def action_type(self, character: str) -> None:
        """Insert a character into the typed answer. An empty `character` acts as Backspace."""
        self._open_answer_field()
        if character:
            self.line.insert_text_at_cursor(character)
        else:
            self.line.action_delete_left()

    def _open_answer_field(self) -> None:
        self.view.is_reading = True
        self.line.display = True
        self._confirmation.dismiss()
        self._screen.set_focus(self.line)
        self._voice.paint()
        self.view.tutor.skip_to_end()

    def typed(self) -> None:
        """React to a change of the typed answer. After a number, the continue key submits it instead of being typed."""
        answer = self.line.value.removesuffix(self._key_names["grow"])
        ends_with_continue_key = answer != self.line.value
        is_number = answer.replace(".", "").isdigit()
        if ends_with_continue_key and is_number:
            self.line.value = answer
            self.action_submit()
        elif self.line.display:
            self._voice.paint()

    def _close_answer_field(self) -> None:
        self.line.display = False
        self.line.value = ""
        self._controls.view.take_focus()
        self._voice.paint()

    def action_submit(self) -> None:
        """Close the answer field, and record its text as the reader's bet."""
        answer = self.line.value
        self._close_answer_field()
        self.action_answer(answer)

    # ------------------------------------------------------------ reloading a lesson that is being edited

    def _read_file_mtime(self) -> int:
        """Return the modification time of the lesson's file in nanoseconds; 0 if it is unavailable."""
        with suppress(OSError, BadInput):
            return os.stat(self.sitting.path).st_mtime_ns
        return 0

    def reload(self) -> None:
        """Reopen the lesson at the same page if its file has changed.

        If the new file is invalid, the error is reported and the old lesson stays open.
        """
        mtime = self._read_file_mtime()
        if mtime != self._file_mtime:
            self._file_mtime = mtime
            self._move(lambda: self._start_session(self.sitting.reread(), self.words("reloaded")))
