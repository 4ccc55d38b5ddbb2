"""Finds the slips in a lab's `rules.py` that would turn a check off. It reads the files, and does not run them."""

import ast
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from algorithms.maelstrom.protocol import OWN
from playground.io import BadInput, read_text, visible
from playground.model import Spec
from playground.scripts.files import RULES, lab_rules
from playground.usercode.hosts.maelstrom.rules.rulebook import PARAMETERS, is_rule, require_lab_rules
from playground.usercode.hosts.maelstrom.specs import settings_of


def validate_lab_rules(parts: Mapping[Path, Sequence[Spec]]) -> None:
    """`parts` has the clusters of the tests by their folder. Raises BadInput."""
    has_own_workload: dict[Path, bool] = {}
    for folder, specs in parts.items():
        files = _rules_files(folder)
        _validate_rules(files)
        is_own = any(settings_of(spec).workload == OWN for spec in specs)
        has_own_workload |= {file: is_own or has_own_workload.get(file, False) for file in files}
    for file, is_own in has_own_workload.items():
        _validate_model(file, is_own)
    require_lab_rules(str(folder.absolute()) for folder in parts)  # The workers that grade cannot ask.


def _rules_files(part: Path) -> list[Path]:
    used = lab_rules(str(part.absolute()))
    files = [file for file in (part.parent / RULES, part / RULES) if file.is_file()]
    for file in files:
        tree = _tree(file)
        if file.absolute() not in used and (any(map(is_rule, _functions(tree))) or "model" in _assigned(tree)):
            raise _slip(file, 1, 'the file is not read, because it has no line "from playground import ..."')
    return files


def _validate_rules(files: Sequence[Path]) -> None:
    names = set[str]()
    for file in files:
        tree = _tree(file)
        for function in _functions(tree):
            name = function.name
            parameters = {parameter.arg for parameter in function.args.args}
            if name in names:
                raise _slip(file, function.lineno, f"{name} would replace the rule of that name; rename one of them")
            if is_rule(function):
                names.add(name)
                if not any(isinstance(part, ast.Return | ast.Assert) for part in ast.walk(function)):
                    raise _slip(file, function.lineno, f"the rule {name} is never true; give it a return or an assert")
            elif parameters and parameters <= {*PARAMETERS} and _is_unused(function, tree):
                raise _slip(file, function.lineno, f"{name} is never checked; put @always or @in_the_end above it")


def _validate_model(file: Path, has_own_workload: bool) -> None:
    tree = _tree(file)
    assigned = _assigned(tree)
    if "model" not in assigned:
        for function in _functions(tree):
            if function.name == "step" and not is_rule(function):
                raise _slip(file, function.lineno, 'step checks nothing without the line "model = init, step"')
    elif "workload" not in assigned:
        raise _slip(file, assigned["model"], 'the model checks nothing unless the same file sets "workload"')
    elif not has_own_workload:
        raise _slip(file, assigned["model"], 'the model checks nothing, because no test has workload = "own"')


def _tree(file: Path) -> ast.Module:
    try:
        return ast.parse(read_text(file))
    except (SyntaxError, ValueError, RecursionError) as error:
        raise BadInput(f"{visible(str(file))} is not valid Python: {error}".replace("<unknown>, ", "")) from None


def _functions(tree: ast.Module) -> Iterator[ast.FunctionDef]:
    return (part for part in tree.body if isinstance(part, ast.FunctionDef))


def _is_unused(function: ast.FunctionDef, tree: ast.Module) -> bool:
    is_named = any(isinstance(part, ast.Name) and part.id == function.name for part in ast.walk(tree))
    return not (is_named or function.decorator_list)


def _assigned(tree: ast.Module) -> dict[str, int]:
    """The line of each variable that the file sets outside its functions and classes."""
    parts = (part for top in tree.body if not isinstance(top, ast.FunctionDef | ast.ClassDef) for part in ast.walk(top))
    return {part.id: part.lineno for part in parts if isinstance(part, ast.Name) and isinstance(part.ctx, ast.Store)}


def _slip(file: Path, line: int, sentence: str) -> BadInput:
    return BadInput(f"{visible(str(file))}, line {line}: {sentence}")
