"""Carries out the keys of a lesson. One key goes on: it shows each slide, and asks before it gives anything away.

Each key makes a *move* of the `LessonPlayer`, through `LessonControl._move`. `lesson_footer` chooses the buttons that
name the keys, `lesson_yes_no` has the keys `y` and `n`, and `lesson_ending` has the offers after the last slide.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import suppress
from time import monotonic

from textual import events
from textual.actions import SkipAction
from textual.message import Message

from playground.io.amounts import read_whole
from playground.io.errors import BadInput
from playground.session.language.table import STEPS
from playground.teaching.lessons import Stage
from playground.teaching.lessons.lesson import Cover
from playground.teaching.lessons.player import is_step
from playground.teaching.lessons.progress import LessonSession
from playground.teaching.lessons.sheet import Passage
from playground.teaching.lessons.showing import PRESSABLE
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
"""Columns of the field for an answer."""


class LessonControl:
    """Handles a lesson's actions, ahead of all other controllers.

    `replace_screen` is called with a run of another spec or another lesson.
    """

    reaction_time = 0.8
    """Real seconds after the end of a run in which the key that goes on was still meant to hurry it."""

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
        self.view = LessonView(controls, board, self.player, self._turned, self._closing_words)
        self._named = {key.action: key.shown for key in (*LESSON_KEYS, *controls.keys)}
        self.line = TypingLine(compact=True, id="answer-line", select_on_focus=False)
        """Takes the keys of an answer. It has no height: the caption shows its text, below the question."""
        self.line.cursor_blink = False

        self._confirmation = Confirmation(self.player, self._named)
        self._yes_no = YesNoKeys(self.player, self.view, self._confirmation)
        self._ending = Ending(taught, self.view, self._named)
        self._footer = LessonFooter(controls, taught, self.view, self._ending, self._named)

        self._saved = len(self.player.attempt.moves)
        self._was_reacting = False
        self._last_key = ""
        self._changed_at = self._file_time()
        self.was_running = False
        self._deaf_until = 0.0

        controls.console.readers.insert(0, self._read)
        controls.console.afterword = self._why_nothing_moves
        controls.console.forms += [form for form in STEPS if is_step(form.example)]
        del controls.console.keys["grow"]  # It turns the page here.
        controls.faults.refusals["grow"] = self.words("cannot-grow", self._named["onward"])
        controls.playback.after_new_pace.append(lambda: self.run.keep_pace())

    @property
    def run(self) -> LessonRun:
        """The current scene."""
        return self.view.run

    # ------------------------------------------------------------ showing

    def around_frame(self, show: Callable[[bool], None], everything: bool) -> None:
        """Call `show` unless the scene is over. Every move is followed by a frame, so this is where it is saved."""
        self.run.look_at_walk()
        if self.player.scene is not self.run.scene and self.run.walk is None:
            self._screen.call_later(self._move, lambda: None)  # A run has ended, and the next page needs a new cluster.
            return
        if self.was_running and not self._is_running and not self._is_reached:
            self._deaf_until = monotonic() + self.reaction_time
        self.was_running = self._is_running
        self.view.show(show, everything)
        if self._saved != len(self.player.attempt.moves):
            self._saved = len(self.player.attempt.moves)
            self._confirmation.dismiss()
            self.sitting.save()
            self._playback.go_or_stand()
        if self._was_reacting != self.player.is_reacting:  # Free play makes no moves.
            self._was_reacting = self.player.is_reacting
            self._playback.go_or_stand()

    def _turned(self) -> None:
        self._confirmation.dismiss()
        self._ending.offers = []
        if self.player.stage is not Stage.RUNNING:
            self.run.stop_following()
        self.run.relax()
        self.sitting.save()
        self._voice.say(self.sitting.trouble, "$text-error")
        if self.player.stage is Stage.OVER:
            self._ending.offers = self.sitting.offers()
        elif self._is_reached:
            self._clear_the_way()

    @property
    def _is_reached(self) -> bool:
        return self.player.goal is not None and self.player.scene.is_reached

    def _clear_the_way(self) -> None:
        """Let the next key go on: it must not be typed. A line that was begun is left alone."""
        self._deaf_until = 0.0
        console = self._controls.console
        if self._screen.has_class("typing") and not console.widget.prompt.value:
            console.close()
            self.view.is_reading = True

    def _closing_words(self) -> tuple[Passage, ...]:
        """Return the text below the slide: the offers at the end, or else any answer field and confirmation."""
        if self.player.stage is Stage.OVER:
            return tuple(self._ending.passages())

        passages = []
        if self.line.display or self._wants_typing:
            typed = f"{self.line.value}_".ljust(FIELD, "_")
            passages.append(Passage("ask", f"[{typed}]", self.words("your-bet")))
            passages.append(Passage("muted", self.words("open-field" if self.line.display else "empty-field")))
        if self._confirmation.question:
            passages.append(Passage("ask", "", self._confirmation.question))
        return tuple(passages)

    @property
    def _wants_typing(self) -> bool:
        """Whether the page has a question without options, and no bet on it."""
        asked = self.player.asked
        return asked is not None and not asked.options and self.player.number not in self.player.bets

    def buttons(self) -> list[Button]:
        """Return the footer's buttons for the lesson's keys that matter now."""
        if self.line.display:
            return self._footer.keypad()
        return self._footer.buttons(self._page, self.wanted_action)

    def labels(self, usual: dict[str, str]) -> dict[str, str]:
        """Return the labels of the dashboard's keys. The footer has only those that the open goal needs."""
        return self._footer.labels(usual)

    @property
    def wanted_action(self) -> str:
        """The dashboard's action that the present slide waits for; empty if it waits for none."""
        player = self.player
        is_ready = player.stage is Stage.READING or (player.stage is Stage.ASKING and player.number in player.bets)
        is_ready = is_ready and not (player.has_strayed or player.is_explaining)
        if player.page.focus.press and is_ready and not self.view.later and self.run.walk is None:
            return PRESSABLE[player.page.focus.press].action
        return ""

    @property
    def _page(self) -> int:
        """The index of the page on the screen."""
        return self.player.number if self.run.walk is None else self.run.walk.page

    # ------------------------------------------------------------ going on

    def action_grow(self) -> None:
        """Go on. While the cluster is the reader's to change, the key adds a node, as on the dashboard."""
        if self.player.has_strayed or self.view.is_at_open_goal:
            raise SkipAction
        self._move(lambda: self._go_on("grow"))

    def action_shrink(self) -> None:
        """At the end of some lessons, open the next by number. Elsewhere the key is the dashboard's."""
        cover = self.sitting.following_by_number() if self._ending.offers and self.view.is_reading else None
        if cover is None:
            raise SkipAction
        self._move(lambda: self._take(cover))

    def action_deeper(self) -> None:
        """At the end of a lesson, open the deeper one that builds on it."""
        self._take_detour("deeper")

    def action_hunt(self) -> None:
        """At the end of a lesson, open its bug hunt."""
        self._take_detour("hunt")

    def _take_detour(self, action: str) -> None:
        offer = self._ending.detours.get(action)
        if offer is None:
            raise SkipAction
        self._move(lambda: self._take(offer.cover))

    def action_onward(self) -> None:
        """Type an answer or try code where that is wanted; elsewhere, go on."""
        if self.player.has_strayed:
            self._return_and_go_on()
        elif self._wants_typing and not self.view.has_more:
            self._open_line()
        elif self.player.stage is Stage.CODING and not self.view.later:
            self._move(lambda: self._voice.say(self.sitting.hand_in(self.player)))
        else:
            self._move(lambda: self._go_on("onward"))

    def _return_and_go_on(self) -> None:
        """A scene that waits for an answer or a key, or that the reader has not seen, is not passed."""
        player = self.player
        is_unseen = self.run.has_cut_walk_short
        self._restore()
        is_answered = player.asked is None or player.number in player.bets
        if is_unseen:
            return
        if self.view.later:
            self.view.index += 1
            self._voice.paint()
        elif is_answered and not player.is_stuck and not self.wanted_action:
            self._move(self.run.go_on)

    def _restore(self) -> None:
        if self.player.has_strayed:
            self._controls.console.close_if_open()
            self.view.open()
            self._move(self.player.restore)
            self._deaf_until = 0.0

    def on_console_skipped(self, _: Message) -> None:
        """Enter on an empty line leaves the console, and free play too, as its caption says."""
        self._controls.console.close()
        if self.player.has_strayed:
            self._return_and_go_on()

    def takes(self, action: str) -> bool:
        """Start the page's run if the slide waits for this action. Returns whether the dashboard must not get it.

        The caption still asks for the key during the run, so a second press does nothing. That key and Enter
        first confirm a marked No.
        """
        key = PRESSABLE.get(self.player.page.focus.press)
        # The key for "grow" also turns pages, and hurries a run.
        is_key_of_run = key is not None and action == key.action and action != "grow"
        if self._yes_no.is_no_marked and (is_key_of_run or action == "onward"):
            self.action_answer(self._yes_no.option_for("n"))
        if action == self.wanted_action:
            self._move(self.run.go_on)
            return True
        return is_key_of_run and self.player.is_running

    @property
    def _is_running(self) -> bool:
        return self.run.is_playing or self.run.walk is not None

    def _go_on(self, action: str) -> None:
        player = self.player
        if self._is_running:
            self.run.stop_following()
            self.run.paused = False
            self.run.hurry()
        elif self.was_running or monotonic() < self._deaf_until:
            return
        elif not self.view.is_open:
            self.view.open()
        elif self.view.has_more:
            self.view.turn(1)
        elif player.stage is Stage.OVER:
            if following := self.sitting.following():
                self._take(following)
        elif player.is_stuck:
            self._give_up(action)
        elif self.wanted_action:
            if self._confirmation.ask("sure-press", action, self.wanted_action):
                self.run.go_on()
        elif not lacks_bet(player) or self._yes_no.is_no_marked or self._confirmation.ask("sure-no-bet", action):
            self.run.go_on()

    def _give_up(self, action: str) -> None:
        self.view.is_reading = True
        self._show_goal()
        if not self.player.is_stuck or self.player.was_reached or self._confirmation.ask("sure-solution", action):
            self.run.paused = False
            self.player.give_up()

    def action_lesson_solution(self) -> None:
        """Let the lesson reach the goal by itself."""
        self._restore()
        self._move(lambda: self._give_up("lesson_solution"))

    def action_lesson_hint(self) -> None:
        """Show the next hint for the goal."""
        self.view.is_reading = True
        self._move(self.player.next_hint)
        self._show_goal()

    def action_branches(self) -> None:
        """Go back one slide. From free play, that is the slide at which it began."""
        if self.player.has_strayed:
            self._restore()
        else:
            self._move(self._go_back)

    def _go_back(self) -> None:
        """From a run, that is the slide which started it. From the score, it is the last page's."""
        self._confirmation.dismiss()
        is_running = self.player.stage is Stage.RUNNING or self.run.walk is not None
        if not is_running and (self.view.index or self.view.tutor.is_scrolled):
            self.view.turn(-1)
            return
        if is_running or self.player.is_explaining or self.player.stage is Stage.OVER:
            self.player.turn_to(self._page)
        elif self._page:
            self.player.back()
        else:
            return
        self.taught.first_slide = -1

    def action_repeat(self) -> None:
        """Repeat the page, with the cluster as the lesson expects it."""
        if self.player.has_strayed and not self._is_reached:
            self._restore()
        else:
            self._move(self._repeat)

    def _repeat(self) -> None:
        """A reader who starts a goal again need not read up to it again."""
        if self.run.walk is not None:
            self.player.turn_to(self._page)
            return
        is_at_task = not self.view.later and (self.player.goal or self.player.asked) is not None
        self.player.repeat()
        self.taught.first_slide = -1 if is_at_task else len(self.player.decided)

    def _move(self, move: Callable[[], None]) -> None:
        """Make a move, and follow the player if it has started a new scene."""
        if self.run.closed:
            return
        self.run.settle()
        self._voice.paint()  # A page that has just begun is shown before a key can pass it.
        self._voice.say("")
        try:
            move()
        except BadInput as mistake:
            self._voice.say(str(mistake), "$text-warning")
        if self.player.scene is not self.run.scene:
            self.run.close()
            self._go_over(LessonRun(self.taught, self.run.own_pace))
        elif not self.run.closed:
            self._playback.go_or_stand()

    def _go_over(self, run: LessonRun, greeting: str = "") -> None:
        if run.taught is self.taught and run.scene.setup.spec == self.run.scene.setup.spec:
            self._playback.continue_with(run)
        else:
            self._replace_screen(run, greeting)

    def _take(self, cover: Cover) -> None:
        self._begin(LessonSession(self.sitting.course, cover.name, self.sitting.progress))

    def _begin(self, sitting: LessonSession, greeting: str = "") -> None:
        self.run.close()
        taught = LessonScript(sitting)
        if sitting.name == self.sitting.name:  # Its author has changed the file.
            taught.first_slide = max(0, self.view.index - len(self.player.decided))
        self._go_over(LessonRun(taught, self.run.own_pace), greeting or sitting.greeting(taught.player))

    # ------------------------------------------------------------ reading, and time

    def action_tutor(self) -> None:
        """Alternate between the lesson and the cluster."""
        self.view.is_reading = not self.view.is_reading
        self._voice.paint()

    def action_out(self) -> None:
        """Close the console. Its own key does that too, but a button is no key."""
        if not self._screen.has_class("typing"):
            raise SkipAction
        self._controls.console.close()

    def action_console(self) -> None:
        """The goal stays in sight while the reader types."""
        if not self.view.later:
            self._show_goal()
        raise SkipAction

    def _show_goal(self) -> None:
        if self.player.goal is not None and self.run.walk is None and not self.player.has_strayed:
            self.view.skip_to_task()
            self._voice.paint()
            self.view.tutor.skip_to_end()

    def action_read(self, pages: int) -> None:
        """Go forth or back within the page."""
        self._restore()
        self.view.turn(pages)

    def action_pause(self) -> None:
        """Go on while there is more to read; then start or stop time, where that is the reader's to do."""
        if not self.taught.holds():
            self._playback.action_pause()
        elif self.player.has_strayed:
            self._move(lambda: self.run.take_step("wait 1s"))
        elif self.view.has_more:
            self.view.turn(1)
        elif self.player.stage is Stage.TRYING:
            self.run.paused = False
            self._move(self.taught.release)
        else:
            self._voice.say(self.words("time-waits"), "$text-warning")

    def action_step(self) -> None:
        """A goal can be approached event by event."""
        self.taught.release()
        self._playback.action_step()

    def _read(self, text: str) -> str | None:
        """The console also takes `page NUMBER`, and steps such as `wait 1s`. It has no other way back in time."""
        verb, _, rest = text.partition(" ")
        if verb in TIME_TRAVEL:
            return self.words("by-pages")
        if verb == "page":
            self._move(lambda: self.player.turn_to(read_whole(rest.strip()) - 1))
            return self.words("page", self.player.number + 1, len(self.player.lesson.pages))
        if is_step(text) and not self.run.closed:
            self.run.take_step(text)
            return text
        return None

    def _why_nothing_moves(self) -> str:
        """In a race, a command does not start time, and a newcomer would wait for its effect in vain."""
        is_held = self.player.has_manual_time and self.run.taught.holds()
        return f"\n{self.words('wait-to-see')}" if is_held else ""

    # ------------------------------------------------------------ answers

    def read_key(self, event: events.Key) -> None:
        """A digit bets on an option, or begins an answer, once the question is in sight. Escape leaves its line."""
        asked = self.player.asked
        character = event.character or ""
        if character == "y":
            character = self._yes_no.option_for("y")
        follows_yes = self._last_key == "y"
        self._last_key = event.key
        if self.line.display and event.key == "escape":
            self._close_line()
        elif character == "n" and self._yes_no.can_mark_no(follows_yes):
            self._move(self._yes_no.mark_no)
        elif asked is None or self.run.walk is not None or self.player.has_strayed or not character.isdigit():
            return
        elif self.view.later:
            self.view.turn(1)
        elif asked.options:
            self.action_answer(character)
        else:
            self.action_type(character)
        event.stop()

    def action_answer(self, answer: str) -> None:
        """Place a bet."""
        self._move(lambda: self.player.answer(answer))

    def action_type(self, character: str) -> None:
        """Add a character to the typed answer; with none, take the last one away."""
        self._open_line()
        if character:
            self.line.insert_text_at_cursor(character)
        else:
            self.line.action_delete_left()

    def _open_line(self) -> None:
        self.view.is_reading = True
        self.line.display = True
        self._confirmation.dismiss()
        self._screen.set_focus(self.line)
        self._voice.paint()
        self.view.tutor.skip_to_end()

    def typed(self) -> None:
        """The answer has changed. After a number, the key that goes on is no part of it, and places the bet."""
        number = self.line.value.removesuffix(self._named["grow"])
        if number != self.line.value and number.replace(".", "").isdigit():
            self.line.value = number
            self.action_submit()
        elif self.line.display:
            self._voice.paint()

    def _close_line(self) -> None:
        self.line.display = False
        self.line.value = ""
        self._controls.view.take_focus()
        self._voice.paint()

    def action_submit(self) -> None:
        """Place the typed bet."""
        answer = self.line.value
        self._close_line()
        self.action_answer(answer)

    # ------------------------------------------------------------ a lesson that is being written

    def _file_time(self) -> int:
        with suppress(OSError, BadInput):
            return os.stat(self.sitting.course.path(self.sitting.name)).st_mtime_ns
        return 0

    def reload(self) -> None:
        """If the file has changed, open it at the same page. A mistake in it is reported, and the old lesson stays."""
        if (changed_at := self._file_time()) != self._changed_at:
            self._changed_at = changed_at
            self._move(lambda: self._begin(self.sitting.reread(), self.words("reloaded")))
