"""Help: the keys for the focused pane, then all others, then the commands. Enter carries out the marked line."""

from __future__ import annotations

from functools import partial

from textual.content import Content

from playground.language import Form
from tui.control.controls import Controls
from tui.dialogs.finder import Entry, Finder, has_all
from tui.input.completion import FORMS
from tui.input.keys import Key, matching


class Help(Finder):
    """The help screen for the pane with keyboard focus."""

    def __init__(self, controls: Controls) -> None:
        view = controls.views.current
        about = view.about()
        super().__init__(controls.screen, f"help: {about.title}", about.text)
        self._controls = controls
        self._keys = view.help_keys(controls.keys)

    def entries(self, words: str) -> list[Entry]:
        """Keys about the pane come first."""
        keys = matching(words, self._keys)
        forms = [form for form in FORMS if has_all(words, f"{form.form} {form.help}")]
        return [
            *(Entry(_key_line(key), partial(self._controls.perform, key.action)) for key in keys),
            *(Entry(_form_line(form), partial(self._controls.console.action_console, form.example)) for form in forms),
        ]


def _key_line(key: Key) -> Content:
    return Content.assemble((f"{key.shown:>10}  ", "bold $accent"), (f"{key.label:<10} ", "bold"), key.help)


def _form_line(form: Form) -> Content:
    return Content.assemble((f"{':':>10}  ", "bold $accent"), (f"{form.form}  ", "bold"), (form.help, "$text-muted"))
