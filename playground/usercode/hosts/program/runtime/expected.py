"""Whether a program is written to ask a task for its exception, however late. Only its source can tell that in time."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from importlib.machinery import SourceFileLoader

Place = tuple[str, int]
"""A file and a line."""
COLLECTING = ("gather", "result", "wait_for")


def is_expected(error: BaseException, created_at: Place | None, raised_in: list[str]) -> bool:
    """True if the function that has created the task collects exceptions, or any code asks for this class of its own.

    `raised_in` are the program's files in the traceback.
    """
    kinds = type(error).__mro__
    own_names = {kind.__name__ for kind in kinds if kind.__module__ != "builtins"}
    if any(_catches(_tree(file), own_names) for file in {*raised_in, *(created_at or ())[:1]}):
        return True
    if created_at is None or (creator := _function_at(*created_at)) is None:
        return False
    calls = [node for node in ast.walk(creator) if isinstance(node, ast.Call)]
    names = {_name(call.func) for call in calls}
    has_flag = any(keyword.arg == "return_exceptions" for call in calls for keyword in call.keywords)
    # A server gathers its tasks too, but only after it has cancelled them at its end.
    collects = (has_flag or "exception" in names) and "cancel" not in names
    return collects or _catches(creator, {kind.__name__ for kind in kinds})


def _catches(code: ast.AST, names: set[str]) -> bool:
    """Whether it asks a task or a future for its result inside a `try` that catches one of these classes."""
    attempts = (node for node in ast.walk(code) if isinstance(node, ast.Try))
    return any(not names.isdisjoint(_caught(attempt)) and any(map(_asks, _inside(attempt))) for attempt in attempts)


def _caught(attempt: ast.Try) -> Iterator[str]:
    for handler in attempt.handlers:
        yield from map(_name, ast.walk(handler.type)) if handler.type else [BaseException.__name__]


def _inside(attempt: ast.Try) -> Iterator[ast.AST]:
    return (node for statement in attempt.body for node in ast.walk(statement))


def _asks(node: ast.AST) -> bool:
    if isinstance(node, ast.Await):
        return not isinstance(node.value, ast.Call)
    return isinstance(node, ast.Call) and _name(node.func) in COLLECTING


def _name(node: ast.AST) -> str:
    return node.id if isinstance(node, ast.Name) else node.attr if isinstance(node, ast.Attribute) else ""


def _function_at(file: str, line: int) -> ast.AST | None:
    """The innermost one."""
    functions = (node for node in ast.walk(_tree(file)) if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef))
    around = (function for function in functions if function.lineno <= line <= (function.end_lineno or 0))
    return max(around, key=lambda function: function.lineno, default=None)


def _tree(file: str) -> ast.AST:
    """The file is read as by an import, which the simulated disk does not notice."""
    try:
        return ast.parse(SourceFileLoader("", file).get_data(file))
    except OSError, SyntaxError, ValueError:
        return ast.Module([], [])
