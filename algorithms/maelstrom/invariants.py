"""The marks that turn a function or a method into a rule about all servers.

    @always
    def no_money_is_made(servers):
        return sum(server.balance for server in servers) <= 300

A rule names what it needs by its parameters: `servers`, `self`, `members`, `requests` and `memory`. It gets copies, so
it cannot change the run. docs/guide/your-own-code.md has the details.
"""

from __future__ import annotations

from collections.abc import Callable
from types import FunctionType
from typing import Literal

When = Literal["always", "in_the_end", "sometimes"]
MARK = "holds_when"
"""The attribute of a rule's function that has its `When`."""


def always[Function: Callable[..., object]](rule: Function) -> Function:
    """Mark a function as an invariant, which must hold after every step."""
    return _marked(rule, "always")


def in_the_end[Function: Callable[..., object]](rule: Function) -> Function:
    """Mark a function as a liveness rule, which must eventually hold once the faults and the requests have ended."""
    return _marked(rule, "in_the_end")


def sometimes[Function: Callable[..., object]](rule: Function) -> Function:
    """Mark a function as a rule that must hold after at least one step of at least one run. Otherwise the test does not
    pass.
    """
    return _marked(rule, "sometimes")


def _marked[Function: Callable[..., object]](rule: Function, when: When) -> Function:
    function = getattr(rule, "__func__", rule)  # It may be a static method.
    if not isinstance(function, FunctionType):
        raise TypeError(f"@{when} stands directly above a def, whose name is the rule's")
    setattr(function, MARK, when)
    return rule
