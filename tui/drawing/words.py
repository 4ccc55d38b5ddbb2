"""Sizes in words."""

from __future__ import annotations

SIZES = ((10**9, "GB"), (10**6, "MB"), (10**3, "kB"))
"""Decimal, as in commands and reports."""


def size_words(size: float) -> str:
    """`312 B`, `12 kB`, `3.1 MB`: two or three digits and a suitable unit."""
    for unit, name in SIZES:
        if size >= unit:
            amount = size / unit
            return f"{amount:.1f} {name}" if amount < 10 else f"{amount:,.0f} {name}"
    return f"{size:.0f} B"
