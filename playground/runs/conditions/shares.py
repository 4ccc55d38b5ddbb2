"""Numbers that refuse to be compared with a share such as 0.99, which would let a test pass by mistake."""

from __future__ import annotations

from typing import Any

from playground.io.errors import BadInput
from playground.runs.conditions.unit_mistakes import as_percent


def _refuse_share(other: object, advice: str) -> None:
    __tracebackhide__ = True
    if type(other) is float and 0 < other < 1:
        percent = as_percent(other).removesuffix("%")
        raise BadInput(f"{advice}, so a comparison with {other:g} says nothing; compare availability with {percent}")


class _NoShare:
    """Checks the other side of `<`, `<=`, `>` and `>=`. It comes before a class of numbers."""

    what = ""

    def _compare(self, operator: str, other: object) -> Any:
        __tracebackhide__ = True
        _refuse_share(other, self.what)
        return getattr(super(), operator)(other)

    def __lt__(self, other: Any) -> Any:
        return self._compare("__lt__", other)

    def __le__(self, other: Any) -> Any:
        return self._compare("__le__", other)

    def __gt__(self, other: Any) -> Any:
        return self._compare("__gt__", other)

    def __ge__(self, other: Any) -> Any:
        return self._compare("__ge__", other)


class Percent(_NoShare, float):
    """An availability."""

    what = "availability is in percent"


class Count(_NoShare, int):
    """A number of served requests."""

    what = "served is a number of requests"
