"""The window that searches all settings of a cluster."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from textual.content import Content
from textual.widget import Widget

from playground.config import plain
from playground.io import visible
from playground.model import Spec
from playground.model.catalogue import other_names
from playground.scripts.hints import all_settings
from playground.system_api import system_of
from tui.dialogs.finder import Entry, Finder, has_all
from tui.drawing.paper import clip

ABOUT = "Choose a setting, and type its new value to replay your actions with it."


class SettingSearch(Finder):
    """Lists the settings with their values. `type_in` opens the console with the start of a line."""

    PLACEHOLDER = "Type to find a setting, by its name here or in the real system."

    def __init__(self, below: Widget, spec: Spec, type_in: Callable[[str], None]) -> None:
        super().__init__(below, "what if: all settings", ABOUT)
        self._type_in = type_in
        self._settings = list(all_settings(spec))
        self._keywords: dict[str, str] = {}
        """By key: the form's label of the setting, and the names of the real system that it belongs to."""
        for service in spec.services:
            products = " ".join(name for name, kind in other_names().items() if kind == service.kind)
            variables = system_of(service.kind).machines.variables
            labels = {f"{service.name}.{variable.key}": variable.label for variable in variables}
            for setting in self._settings:
                if setting.key.startswith(f"{service.name}."):
                    self._keywords[setting.key] = f"{labels.get(setting.key, '')} {products}"

    def entries(self, words: str) -> list[Entry]:
        """Return the settings that match, with exact matches first. A value after `=` is passed on to the console."""
        name, _, value = words.partition("=")
        wanted = plain(name.strip())
        exact: list[Entry] = []
        others: list[Entry] = []
        for key, current, aliases in self._settings:
            names = [plain(name) for name in (key, key.rpartition(".")[2], *aliases)]
            if not has_all(wanted, " ".join((*names, self._keywords.get(key, "")))):
                continue
            action = partial(self._type_in, f"set {key}={value.strip()}")
            group = exact if wanted in names else others
            group.append(Entry(self._line(key, current, aliases), action))
        return [*exact, *others]

    def nothing_found(self, words: str) -> list[Entry]:
        name, _, _ = words.partition("=")
        return [Entry(Content(f'No setting matches "{visible(name.strip())}".'))]

    def _line(self, key: str, value: str, aliases: tuple[str, ...]) -> Content:
        setting = clip(visible(f"{key}={value}" if value else key), self.line_width)
        real_name = next((f"  {alias}" for alias in aliases if not key.endswith(f".{alias}")), "")
        return Content.assemble(setting, (clip(real_name, self.line_width - len(setting)), "dim"))
