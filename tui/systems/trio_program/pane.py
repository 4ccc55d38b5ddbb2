"""The pane of programs, under the name of the system `trio_program`."""

from __future__ import annotations

from dataclasses import replace

from tui.systems.program import pane

PANE = replace(pane.PANE, name="trio_program")
