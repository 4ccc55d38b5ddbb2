"""Describes a limit on input for the reference. The number itself is a constant beside the code that enforces it."""

from typing import NamedTuple


class Limit(NamedTuple):
    """`most` is the number with its unit. Without `beyond`, input past the limit is refused with a sentence."""

    what: str
    most: str
    beyond: str = ""


def size(count: int) -> str:
    """Bytes in the largest unit that divides them, decimal or binary."""
    units = {"GB": 10**9, "GiB": 2**30, "MB": 10**6, "MiB": 2**20, "kB": 10**3, "KiB": 2**10, "bytes": 1}
    return next(f"{count // unit:,} {name}" for name, unit in units.items() if count % unit == 0)
