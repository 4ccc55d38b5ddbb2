"""Tells a class from a Maelstrom program, and both from a plain program.

A class is loaded into this process, so a plain program must never be taken for one. Only the syntax tree decides that.
A program may be started to see how it answers, but only inside the simulation.
"""

import ast
import os
import pkgutil
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import Literal

import algorithms
from algorithms.maelstrom.node import Node
from playground.io import bare_code, imported_names, parsed, read_text
from playground.io.fresh.libraries import has_unknown_imports
from playground.usercode.hosts.maelstrom.guests.python_class import Code
from playground.usercode.hosts.maelstrom.guests.python_program import PythonProgram, invocation_of
from playground.usercode.hosts.program import Refused

NodeKind = Literal["class", "machine", "python-program", ""]
"""A `Node` or another class with `on_message`, a class with `handle`, a Maelstrom program in Python, or none."""

LENT_METHODS = {"send", "call", "reply", "fail", "forward", "set_timer"}
"""What a class without a base gets from `Node` when it is loaded."""
COMMENT = re.compile(r"(?<!\S)(?:(?:#(?=[\s!#])|//|-- |;;).*|/\*(?s:.*?)(?:\*/|\Z))")
READS_INPUT = re.compile(r"stdin\b|\binput\(\)|\b(read|open|fdopen|dup)\(0\b|\bfileinput\b")


def recognise(node: str) -> NodeKind:
    """What this file or command is. Raises BadInput for a Python file that cannot be read or compiled."""
    if code := class_in(node):
        return _kind_of_class(code.folder, code.sources)
    invocation = invocation_of(node)
    return "python-program" if invocation and _speaks_maelstrom(PythonProgram(node, invocation)) else ""


def without_comments(content: bytes) -> str:
    """A program in another language, as far as its comments can be told without a parser. A binary has none."""
    text = content.decode("latin-1")
    return text if "\0" in text else COMMENT.sub("", text)


def is_python_file(node: str) -> bool:
    return node.lower().endswith(".py") and os.path.isfile(node)


def class_in(node: str) -> Code | None:
    """The code, if this is a file with a class that is written for the playground. Raises BadInput."""
    code = Code(node, read_text(node)) if is_python_file(node) else None
    return code if code and _kind_of_class(code.folder, code.sources) else None


@lru_cache(maxsize=16)
def _kind_of_class(folder: str, sources: tuple[str, ...]) -> NodeKind:
    main, *_ = trees = [parsed(source) for source in sources]
    if any(issubclass(kind, Node) for kind in _our_classes([main], folder)):
        return "class"
    ours = list(_our_classes(trees, folder))
    own = {node.name: node for tree in reversed(trees) for node in ast.walk(tree) if isinstance(node, ast.ClassDef)}
    aliases = {node.asname: node.name for tree in trees for node in ast.walk(tree) if isinstance(node, ast.alias)}
    for definition in (node for node in ast.walk(main) if isinstance(node, ast.ClassDef)):
        lineage, foreign = _lineage(definition, own)
        methods = {node.name: node for part in lineage for node in part.body if isinstance(node, ast.FunctionDef)}
        bases = [kind for kind in ours if any(kind.__name__ == aliases.get(name, name) for name in foreign)]
        if any(issubclass(kind, Node) for kind in bases):
            return "class"
        takes_turns = "handle" in methods and len(methods["handle"].args.args) >= 3  # self, event, now
        if (ours and takes_turns) or any(hasattr(kind, "handle") for kind in bases):
            return "machine"
        if "on_message" in methods and not foreign and (_borrows(lineage, trees) or all(map(_only_defines, trees))):
            return "class"
    return ""


def _our_classes(trees: Sequence[ast.Module], folder: str) -> Iterator[type]:
    """The classes that the code imports from the playground. The user may have a package `algorithms` too."""
    ours = {module.name for module in pkgutil.iter_modules(algorithms.__path__)}
    ours -= {path.stem for path in Path(folder).glob("algorithms/*") if not path.parent.samefile(*algorithms.__path__)}
    for name in {name for tree in trees for name in imported_names(tree)}:
        package, *path = name.split(".")
        if (package == "playground" and len(path) == 1) or (package == "algorithms" and ours.intersection(path[:1])):
            with suppress(ImportError, AttributeError, ValueError):
                if isinstance(found := pkgutil.resolve_name(name), type):
                    yield found


def _lineage(definition: ast.ClassDef, own: dict[str, ast.ClassDef]) -> tuple[list[ast.ClassDef], set[str]]:
    """The class with its bases in the user's files, and the names of the bases that come from elsewhere."""
    lineage = [definition]
    foreign = set[str]()
    for part in lineage:
        for name in (ast.unparse(base).partition("[")[0].rpartition(".")[2] for base in part.bases):
            if own.get(name, part) is part:
                foreign.add(name)
            elif own[name] not in lineage:
                lineage.append(own[name])
    return lineage, foreign - {"object", "ABC", "Generic"}


def _borrows(lineage: Sequence[ast.ClassDef], trees: Sequence[ast.Module]) -> bool:
    """Whether the class calls a method of `Node` that no file defines. It then cannot work in a plain program."""
    missing = set[str]()
    for node in (node for part in lineage for node in ast.walk(part)):
        match node:
            case ast.Call(ast.Attribute(ast.Name("self"), name)) if name in LENT_METHODS:
                missing.add(name)
    for node in (node for tree in trees for node in ast.walk(tree)):
        match node:
            case ast.FunctionDef("__getattr__") | ast.Call(ast.Name("setattr")):
                return False
            case ast.FunctionDef(name) | ast.AsyncFunctionDef(name) | ast.Attribute(_, name, ast.Store()):
                missing.discard(name)
            case ast.ClassDef(body=body):
                fields = (line for line in body if isinstance(line, ast.Assign | ast.AnnAssign))
                missing -= {name.id for line in fields for name in ast.walk(line) if isinstance(name, ast.Name)}
    return bool(missing)


def _only_defines(node: ast.AST) -> bool:
    """Whether loading the code calls nothing. As a plain program, it would end at once."""
    if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
        return not node.decorator_list and _only_defines(node.args)
    return not isinstance(node, ast.Call) and all(map(_only_defines, ast.iter_child_nodes(node)))


def _speaks_maelstrom(program: PythonProgram) -> bool:
    """Whether it answers `init`. One that has the protocol's fields counts even if it does not, so that it fails."""
    code = "\n".join(map(bare_code, program.sources))
    reads_input = READS_INPUT.search(code)
    if reads_input and "in_reply_to" in code and "dest" in code:
        return True
    if reads_input or has_unknown_imports(program.script):
        with suppress(Refused):
            return any("init_ok" in line for line in program.greeting().lines)
    return False
