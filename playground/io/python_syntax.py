"""Reads Python without running it, so that comments and prose cannot pass for code."""

import ast
import re
import warnings
from collections.abc import Iterator
from functools import lru_cache

PROSE = re.compile(r'[^"\s]*\s[^"]*')
"""A text of several words. One with double quotes may be a template of JSON."""


def parsed(source: str | bytes) -> ast.Module:
    """The syntax tree; an empty one if this is not Python, which running it reports."""
    try:
        with warnings.catch_warnings(action="ignore"):
            return ast.parse(source)
    except SyntaxError, ValueError, RecursionError:
        return ast.parse("")


@lru_cache(maxsize=64)
def bare_code(source: str | bytes) -> str:
    """The code in a normal form: without comments, with empty docstrings and sentences, and in single quotes."""
    tree = parsed(source)
    for node in ast.walk(tree):
        match node:
            case ast.Expr(ast.Constant() as docstring):
                docstring.value = ""
            case ast.Constant(str(text)) if PROSE.fullmatch(text):
                node.value = ""
    try:
        return ast.unparse(tree)
    except ValueError, RecursionError:
        return ""


def imported_names(tree: ast.Module) -> Iterator[str]:
    """The full names of what the code takes from other modules, such as `a.b.C` for `x.C` after `import a.b as x`."""
    nodes = list(ast.walk(tree))
    origins = dict[str, str]()
    for node in nodes:
        if isinstance(node, ast.Import):
            for alias in node.names:
                top = alias.name.partition(".")[0]
                origins[alias.asname or top] = alias.name if alias.asname else top
        elif isinstance(node, ast.ImportFrom) and not node.level:
            if node.names[0].name == "*":
                yield from (f"{node.module}.{used.id}" for used in nodes if isinstance(used, ast.Name))
            else:
                origins |= {alias.asname or alias.name: f"{node.module}.{alias.name}" for alias in node.names}
    yield from origins.values()
    for node in nodes:
        attributes = ""
        while isinstance(node, ast.Attribute):
            attributes = f".{node.attr}{attributes}"
            node = node.value
        if attributes and isinstance(node, ast.Name) and node.id in origins:
            yield origins[node.id] + attributes
