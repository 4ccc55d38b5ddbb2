"""The impact table's selected cell, and its report."""

from __future__ import annotations

from collections.abc import Hashable

from playground.debugger.time_travel import progress_of
from tui.control.selection import Selection
from tui.dashboard.cell_report import cell_lines
from tui.dashboard.picture import Picture, Viewpoint

REPORT_STAYS = 1.0
"""Real seconds for which a cell's report is reused while time runs."""


class ImpactBrowser:
    """The controller of the impact table."""

    def __init__(self, selection: Selection, view: Viewpoint) -> None:
        self._selection = selection
        self._view = view
        self._reported: Hashable = None
        """What `Viewpoint.cell_report` was made for."""

    def move_selection(self, picture: Picture, down: int = 0, right: int = 0) -> bool:
        """Select the cell at this distance from the marked one. Return False if there is none."""
        cell = picture.selected_cell()
        if cell is None:
            return False
        rows = picture.costs()
        services = self._view.cost_table_services
        place = [row.time for row in rows].index(cell.time)
        place = max(0, min(len(rows) - 1, place + down))
        column = max(0, min(len(services) - 1, services.index(cell.service) + right))
        self._selection.pick_cell(rows[place].time.start, services[column])
        self._view.clicked_cell = self._selection.cell
        self._view.scrolled = 0
        return True

    def update_report(self, picture: Picture, width: int, clock: float) -> bool:
        """Bring the selected cell's report up to date at the real time `clock`. Return False if the cell is gone."""
        view = self._view
        run = picture.run
        at, service = view.clicked_cell or (None, "")
        row = next((row for row in picture.costs() if row.time.start == at and service in row.cells), None)
        if row is None:
            return False

        moment = progress_of(run.session) if run.is_time_stopped else clock // REPORT_STAYS
        wanted = (run, moment, at, service, width)
        if wanted != self._reported or not view.cell_report:
            view.cell_report = cell_lines(run, view.cost_table_services, row, service, width)
            self._reported = wanted
        return True
