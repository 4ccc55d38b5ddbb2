"""The calls of a client's `get`, `put`, `cas` and `append`, and how they have ended."""

from collections import Counter
from collections.abc import Iterator

from algorithms.machine import Answer, Asked, Failed, Invoke, Ok, Unknown
from nodes.observation import Turn
from playground.checks import REQUEST, Remark, Seen
from playground.io import brief
from playground.usercode.hosts.program.views import FUNCTIONS


class Requests:
    """Counts them by function."""

    def __init__(self) -> None:
        self._open: dict[tuple[str, int], str] = {}
        self._made = Counter[str]()
        self._succeeded = Counter[str]()
        self._reasons: dict[str, str] = {}
        """Why the last one that has not succeeded has ended."""

    def succeeded_in(self, turn: Turn) -> Iterator[str]:
        """Take a turn of a client, and yield the function of each request that succeeds in it."""
        for step in (turn.event, *turn.effects):
            if isinstance(step, Asked | Invoke) and type(step.command) in FUNCTIONS:
                function = self._open[turn.node, step.request_id] = FUNCTIONS[type(step.command)]
                self._made[function] += 1
            elif type(step) is Answer and (function := self._open.pop((turn.node, step.request_id), "")):
                if isinstance(step.result, Ok):
                    self._succeeded[function] += 1
                    yield function
                elif isinstance(step.result, Failed | Unknown):
                    self._reasons[function] = step.result.reason

    def seen(self) -> Iterator[Seen]:
        for function, made in sorted(self._made.items()):
            advice = f"the last attempt ended with: {brief(self._reasons.get(function, 'no answer'), 100)}"
            never = Remark("unanswered", f"no {function} ever succeeded", advice)
            yield Seen(REQUEST, function, self._succeeded[function], made, never)
