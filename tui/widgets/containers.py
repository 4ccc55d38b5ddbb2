"""Containers whose widgets cover them, so that Textual need not draw them in every frame."""

from __future__ import annotations

from textual.containers import Horizontal, Vertical


class Row(Horizontal):
    """From left to right."""

    BLANK = True


class Column(Vertical):
    """From top to bottom."""

    BLANK = True
