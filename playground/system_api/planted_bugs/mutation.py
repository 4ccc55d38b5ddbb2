"""A planted bug: one rule of an algorithm, changed on purpose, to find out which check notices.

The law: the bug exists only inside `with planted(mutation)`. Outside that block nobody can reach it.
"""

from __future__ import annotations

import ast
import inspect
import textwrap
from collections.abc import Iterator
from contextlib import contextmanager
from difflib import unified_diff
from importlib import import_module
from types import CodeType, FunctionType
from typing import Any, NamedTuple

from algorithms.machine import Record, Rule


class Mutation(Record, frozen=True):
    """A bug that can be planted: one that a real system has had, or the breach of a rule from a paper.

    `old` stands once in the source of the function `target`, `new` replaces it.
    """

    name: str
    """What is forgotten, in a few words with hyphens: `vote-not-saved`."""
    forgets: str
    """What is forgotten, as a sentence."""
    breaks: str
    """What comes of it, in one sentence."""
    source: str
    """Where it was seen: an issue, a post-mortem, or the paper that warns of it."""
    rule: Rule
    """The rule that it violates."""
    target: str
    """Module and function: `algorithms.raft.election:_grant`, or `algorithms.synod.agents:Acceptor.accept`. No result
    that depends on it may be cached, or the bug would outlive its block."""
    old: str
    new: str
    checks: tuple[str, ...]
    """The checks that should notice."""
    scenario: str = ""
    """A built-in scenario in which they do; empty if only random faults are known to reach it."""
    equivalent: str = ""
    """If no run can tell the change from the original: the proof. Such a bug is not hunted."""
    chaos_scenario: str = ""
    """The scenario whose random faults have to find it, if that of its collection never runs this code."""


class Collection(NamedTuple):
    """The planted bugs of a system, and the scenario whose random faults have to find them."""

    chaos_scenario: str
    mutations: tuple[Mutation, ...]
    benchmark: tuple[str, ...] = ()
    """The names of those that other testers have found in other implementations."""


class Probe:
    """Tells whether the changed statement was reached."""

    reached = False


PROBE = "the probe"


class Source(NamedTuple):
    """The text of a function in its file."""

    path: str
    before: str
    """What stands before it in the file."""
    text: str
    after: str


_PLANTED: list[str] = []


def planted_now() -> str:
    """The name of the bug that was planted last and is still there; empty if there is none."""
    return _PLANTED[-1] if _PLANTED else ""


@contextmanager
def planted(mutation: Mutation) -> Iterator[Probe]:
    """Change the function inside the block.

    Only its code object is replaced, so whoever has imported the function or keeps it in a table has the bug as well.
    """
    function = function_of(mutation)
    usual = function.__code__
    probe = Probe()
    code = _compiled(function, source_of(mutation).text, edited(mutation))
    # The new code runs `"the probe".reached = True`. Replacing that constant by the object needs no global name.
    function.__code__ = code.replace(
        co_consts=tuple(probe if constant == PROBE else constant for constant in code.co_consts)
    )
    _PLANTED.append(mutation.name)
    try:
        yield probe
    finally:
        _PLANTED.remove(mutation.name)
        function.__code__ = usual


def function_of(mutation: Mutation) -> FunctionType:
    """The function that the mutation changes: of a module, or a method or property of a class."""
    module, _, path = mutation.target.partition(":")
    found: Any = import_module(module)
    for name in path.split("."):
        found = inspect.getattr_static(found, name)
    found = getattr(found, "fget", None) or getattr(found, "__func__", found)
    assert isinstance(found, FunctionType), f"{mutation.target} is no function"
    return found


def source_of(mutation: Mutation) -> Source:
    """The function's source, with the file around it."""
    function = function_of(mutation)
    lines, first = inspect.getsourcelines(function)
    file = inspect.getsource(inspect.getmodule(function) or function).splitlines(keepends=True)
    path = function.__module__.replace(".", "/") + ".py"
    return Source(path, "".join(file[: first - 1]), "".join(lines), "".join(file[first - 1 + len(lines) :]))


def edited(mutation: Mutation) -> str:
    """The function's source with the bug."""
    text = source_of(mutation).text
    count = text.count(mutation.old)
    assert count == 1, f"{mutation.target} has {count} times {mutation.old!r}"
    return text.replace(mutation.old, mutation.new)


def diff(mutation: Mutation) -> str:
    """The change as a patch. Each section names the function."""
    source = source_of(mutation)
    old, new = (source.before + text + source.after for text in (source.text, edited(mutation)))
    names = f"a/{source.path}", f"b/{source.path}"
    lines = unified_diff(old.splitlines(), new.splitlines(), *names, lineterm="")
    path = mutation.target.partition(":")[2]
    return "\n".join(f"{line} {path}" if line.startswith("@@") else line for line in lines)


def _compiled(function: FunctionType, original: str, source: str) -> CodeType:
    """The code of the function in `source`, to run in the place of `function`'s own.

    The source is compiled and not carried out, so decorators and defaults stay as they are. A function around it
    provides the names that `function` has from its surroundings, such as `__class__` for `super()`.
    """
    own = function.__code__
    # Both versions are parsed as `def around(FREE VARIABLES): def function(...): ...`. Python only accepts a new code
    # object for a function if it has as many free variables as the old one.
    head = f"def around({', '.join(own.co_freevars)}):\n"
    trees: list[Any] = [ast.parse(head + textwrap.indent(textwrap.dedent(text), " ")) for text in (original, source)]
    # Three levels down (the module, `around`, the function) are the statements that are compared.
    _put_probe(*(tree.body[0].body[0].body for tree in trees))
    trees[1].body[0].body[0].name = "changed"  # A method may call a function of the same name.
    # The function begins in line 2 of the parsed text. Moving it to its real line keeps tracebacks right.
    tree = ast.increment_lineno(trees[1], own.co_firstlineno - 2)
    code = compile(tree, own.co_filename, "exec", annotations.compiler_flag, dont_inherit=True)
    # The code of a nested function is a constant of the code around it, so it can be taken out without running any.
    return _inside(_inside(code, "around"), "changed").replace(co_name=own.co_name, co_qualname=own.co_qualname)


def _put_probe(old: list[Any], new: list[Any]) -> None:
    """Mark the first statement that differs, inside the conditions and loops that are the same."""
    pairs = list(zip(old, new, strict=False))
    place = next((place for place, (a, b) in enumerate(pairs) if ast.dump(a) != ast.dump(b)), len(pairs))
    # If both have an `if`, `for` or `while` with the same first line there, the change is further in. A probe in front
    # of it would count the bug as reached even if the changed branch never ran.
    for a, b in pairs[place : place + 1]:
        if (
            isinstance(a, ast.If | ast.For | ast.While)
            and len({ast.unparse(statement).split("\n")[0] for statement in (a, b)}) == 1
        ):
            part = "orelse" if [*map(ast.dump, a.body)] == [*map(ast.dump, b.body)] else "body"
            _put_probe(getattr(a, part), getattr(b, part))
            return
    new.insert(place, ast.parse(f"{PROBE!r}.reached = True").body[0])


def _inside(code: CodeType, name: str) -> CodeType:
    return next(constant for constant in code.co_consts if isinstance(constant, CodeType) and constant.co_name == name)
