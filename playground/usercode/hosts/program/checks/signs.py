"""The signs of progress: things that must happen again and again, such as a line or an answered request."""

from typing import NamedTuple

from playground.io import brief
from playground.usercode.hosts.program.checks.statements import Report

LINE = "line"
ANSWER = "answer"
MESSAGE = "message"


class Sign(NamedTuple):
    """`name` is that of the promise, the request or the node. A message of any node has none."""

    kind: str
    name: str = ""

    @property
    def missing(self) -> str:
        """A clause that a time can follow."""
        if self.kind == LINE:
            return f'no program has reported "{brief(self.name)}"'
        if self.kind == ANSWER:
            return f"no {self.name} has succeeded"
        return f"no messages have been received from {self.name or 'any program'}"

    @property
    def which(self) -> str:
        """As in `Finding.which`."""
        return {LINE: f'"{brief(self.name)}"', ANSWER: self.name, MESSAGE: "silence"}[self.kind]


class Signs:
    """Remembers when each was last given. A sign that is not `expected` counts from its first time."""

    def __init__(self, expected: list[Sign]) -> None:
        self.latest: dict[Sign, dict[str, Report]] = {sign: {} for sign in expected}
        """By sign and node."""
        self.stalled: set[Sign] = set()
        """The signs whose absence has been reported."""
        self.lines = 0

    def give(self, sign: Sign, report: Report) -> None:
        self.latest.setdefault(sign, {})[report.node] = report
        self.stalled.discard(sign)
        self.lines += sign.kind == LINE

    def last(self, sign: Sign) -> Report | None:
        return max(self.latest[sign].values(), key=lambda report: report.at, default=None)

    def missing_since(self, since: int) -> list[Sign]:
        """The signs that have not been given since this instant, unless that has been reported."""
        return [
            sign
            for sign, reports in self.latest.items()
            if sign not in self.stalled and max((report.at for report in reports.values()), default=0) < since
        ]
