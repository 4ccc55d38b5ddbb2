"""The form "what if", which gives a cluster other settings. It only writes settings, as `--set` takes them."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection
from contextlib import suppress
from dataclasses import replace
from itertools import count, islice

from algorithms.machine import counted
from playground.config import key_of
from playground.io import NODES, BadInput, hint
from playground.language import write_step
from playground.scripts.files import Scenario
from playground.system_api import write_list
from playground.text import join_with_and
from tui.dashboard.form_fields import Field, Value, fields_of
from tui.dashboard.picture import draw_box, draw_hint
from tui.drawing.canvas import Canvas
from tui.drawing.wrapping import wrapped
from tui.live.what_if import WhatIf, spec_of
from tui.systems.what_if import Question

AFRESH = "s"
"""The key that starts the new cluster without the faults so far."""
WHERE = "form"
MOST = 999
"""The highest number that can be typed."""

WIDTH = 72
AROUND = 8
"""Rows that are no fields: the border, a gap, two rows of help and three for the verdict."""


class Form:
    """It begins with the settings of `present`. `title` says what a service is called.

    Only the services that are `shown` have fields. If the run `has_faults`, Enter replays them.
    """

    def __init__(
        self, present: WhatIf, title: Callable[[str], str], shown: Collection[str], has_faults: bool = False
    ) -> None:
        self._present = present
        self.title = title
        self.has_faults = has_faults
        self._base = spec_of(present.base)
        self.before = spec_of(present.applied())
        self.fields = tuple(field for field in fields_of(self.before, self._base) if field.service in ("", *shown))
        self.is_scenario = isinstance(present.base, Scenario)
        steps = present.base.lines if isinstance(present.base, Scenario) else ()
        self._words = {word for line in steps for word in write_step(line.step).split()}
        self.selected = 0
        self._edits: dict[Field, Value] = {}
        self._is_typing = False
        self._shown = self.before
        """The latest cluster that was possible."""
        self.result = present
        self.refusal = ""
        """Why there can be no such cluster; empty if there can."""

    def is_overruled(self, field: Field) -> bool:
        """Whether a step of the scenario has a value of its own."""
        return field.variable.flag in self._words

    def value(self, field: Field) -> Value:
        """What the user has entered, or else what follows from the other fields."""
        if field in self._edits:
            return self._edits[field]
        value = field.value_in(self._shown)
        return min(int(value), max(1, self._machines)) if field.variable.one_per_machine else value

    @property
    def changes(self) -> tuple[str, ...]:
        """The settings in which the new cluster differs from the present one."""
        return tuple(setting for field, value in self._changed.items() for setting in self._settings_of(field, value))

    @property
    def question(self) -> Question:
        """The changes, of which there must be one at least."""
        clauses = []
        for field, value in self._changed.items():
            owner = f"{self.title(field.service)}'s " if field.service else ""
            clauses.append(f"{owner}{field.variable.label} were set to {value}")
        values = ("", "")
        if len(clauses) == 1:
            ((field, value),) = self._changed.items()
            values = (str(field.value_in(self.before)), str(value))
        return Question(join_with_and(clauses), self.changes, values)

    @property
    def _changed(self) -> dict[Field, Value]:
        return {field: value for field, value in self._edits.items() if value != field.value_in(self.before)}

    @property
    def _machines(self) -> int:
        return int(self.value(self.fields[0]))

    # ------------------------------------------------------------ editing

    def select(self, place: int) -> None:
        self.selected = place % len(self.fields)
        self._is_typing = False

    def step(self, by: int) -> None:
        """Give the selected field its next value, or the one before."""
        field = self.fields[self.selected]
        self._is_typing = False
        value = self.value(field)
        choices = field.choices
        if choices:
            place = choices.index(str(value)) + by if value in choices else 0
            self._enter(choices[max(0, min(len(choices) - 1, place))])
        else:
            self._enter(max(1, min(MOST, int(value) + by)))

    def type(self, character: str) -> None:
        """The first digit replaces a number, and further ones extend it. A choice is taken by its first character."""
        field = self.fields[self.selected]
        if choice := next((option for option in field.choices if option.startswith(character)), None):
            self._enter(choice)
        elif character.isdecimal() and not field.choices:
            number = int(f"{self.value(field) if self._is_typing else ''}{character}")
            self._is_typing = True
            self._enter(number if number <= MOST else int(character))

    def undo(self) -> None:
        """Give the selected field the value that it had when the form opened."""
        self._edits.pop(self.fields[self.selected], None)
        self._is_typing = False
        self._check()

    def _enter(self, value: Value) -> None:
        self._edits[self.fields[self.selected]] = value
        self._check()

    # ------------------------------------------------------------ what comes of it

    def _check(self) -> None:
        try:
            self._refuse_more_than_machines()
            self.result = self._without_needless(self._present.with_further(self._settings()))
            self._shown = spec_of(self.result.applied(WHERE))
            self.refusal = ""
        except BadInput as error:
            self.refusal = _sentence(str(error).removeprefix(f"{WHERE}: "))

    def _refuse_more_than_machines(self) -> None:
        machines = self._machines
        if machines not in NODES:
            raise BadInput(f"a cluster must have {NODES.least} to {NODES.most} nodes, not {machines}")
        for field in self.fields:
            if field.variable.one_per_machine and not 1 <= int(value := self.value(field)) <= machines:
                wanted = f"{value} {field.variable.label} on {counted(machines, 'node')}"
                raise BadInput(f"{self.title(field.service)} cannot have {wanted}")

    def _settings(self) -> tuple[str, ...]:
        return tuple(setting for field, value in self._edits.items() for setting in self._settings_of(field, value))

    def _settings_of(self, field: Field, value: Value) -> tuple[str, ...]:
        return field.settings(self._written(field, value))

    def _written(self, field: Field, value: Value) -> str:
        """Machines keep their names, and the first ones vote."""
        own = self._base.nodes
        more = (name for number in count(len(own) + 1) if (name := f"n{number}") not in own)
        names = [*own, *islice(more, self._machines)][: self._machines]
        if field.variable.key == "members":
            return write_list(names[: int(value)] if value != self._machines else [])
        if field.key != "nodes" or names == [f"n{number + 1}" for number in range(len(names))]:
            return str(value)
        return write_list(names)

    def _without_needless(self, whole: WhatIf) -> WhatIf:
        """A field that is back at its first value needs no setting. Raises BadInput."""
        spec = spec_of(whole.applied(WHERE))
        for field in (edit for edit in self._edits if edit.value_in(self._base) == edit.value_in(spec)):
            keys = set(map(key_of, self._settings_of(field, self._edits[field])))
            others = tuple(setting for setting in whole.settings if key_of(setting) not in keys)
            fewer = replace(whole, settings=others)
            with suppress(BadInput):
                whole = fewer if spec_of(fewer.applied()) == spec else whole
        return whole


def _sentence(text: str) -> str:
    """A setting's name, as in `r = 4`, keeps its case."""
    return f"{text if re.match(r'[a-z_]+ =', text) else text[:1].upper() + text[1:]}."


def draw_form(canvas: Canvas, form: Form) -> None:
    """The fields scroll if they must."""
    colors = canvas.colors
    rows = max(1, canvas.height - AROUND)
    draw_box(canvas, "what if", colors.sky, is_selected=True)
    first = max(0, min(form.selected - rows // 2, len(form.fields) - rows))
    for y, place in enumerate(range(first, min(len(form.fields), first + rows)), 1):
        is_first = place == first or form.fields[place - 1].service != form.fields[place].service
        _draw_field(canvas.part(1, y, canvas.width - 2, 1), form, place, is_first)
    below = canvas.part(2, rows + 2, canvas.width - 4, AROUND - 3)
    field = form.fields[form.selected]
    words = field.variable.help
    if form.is_overruled(field):
        words = f"* A scenario step sets its own {field.variable.flag}. This value applies everywhere else."
    for y, line in enumerate(wrapped(words, below.width, 2)):
        below.text(0, y, line, colors.text)
    if form.refusal:
        for y, line in enumerate(wrapped(form.refusal, below.width, 3), 2):
            below.text(0, y, line, colors.vermilion, bold=True)
    else:
        _draw_actions(below.part(0, 2, below.width, 1), form)
        options = form.result.options.strip().replace("--set ", "--set=")  # So that no row ends between.
        for y, line in enumerate(wrapped(hint(options, ""), below.width, 2), 3):
            below.text(0, y, line.replace("--set=", "--set "))
    draw_hint(canvas, canvas.height - 1, "↑ ↓: select", "← → or digits: change", "Esc: close")


def _draw_actions(row: Canvas, form: Form) -> None:
    if not form.has_faults:
        action = "Enter: rerun the scenario." if form.is_scenario else "Enter: restart the cluster."
    else:
        action = "Enter: replay your faults and compare." if form.changes else "Change a setting to compare."
    x = row.text(0, 0, action, row.colors.gold, bold=True)
    row.target(0, 0, x, "key", "enter")
    end = row.fitted(x + 1, 0, f"{AFRESH}: start over." if form.has_faults else "This run is kept.")
    if form.has_faults:
        row.target(x + 1, 0, end - x - 1, "key", AFRESH)


def _draw_field(row: Canvas, form: Form, place: int, names_service: bool) -> None:
    colors = row.colors
    field = form.fields[place]
    is_selected = place == form.selected
    value = form.value(field)
    before = field.value_in(form.before)
    if is_selected:
        row.ground = row.look.tint(row.ground, colors.sky, 0.22)
        row.text(0, 0, row.look.glyphs.pointer.ljust(row.width), colors.bright)
    row.target(0, 0, row.width, "field", f"{place} 0")
    if names_service:
        name = form.title(field.service).removeprefix("the ") if field.service else "cluster"
        row.part(2, 0, 14, 1).fitted(0, 0, name, colors.bright, bold=True)
    label = f"{field.variable.label} *" if form.is_overruled(field) else field.variable.label
    row.part(17, 0, 23, 1).fitted(0, 0, label, colors.text, is_selected)
    row.centred(48, 0, str(value), colors.bright if value == before else colors.gold, bold=True)
    for x, sign, by in ((40, "-", -1), (54, "+", 1)):
        row.target(x, 0, row.text(x, 0, f" {sign} ", colors.gold if is_selected else "") - x, "field", f"{place} {by}")
    if value != before:
        row.fitted(57, 0, f"was {before}")
