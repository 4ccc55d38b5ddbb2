"""Bugs that nobody chose: draws small changes of `algorithms/`, and asks the unit tests, a swarm and the search.

    python -P tests/mutants.py [--count 300] [--methods tests,fault schedule,search] [--results FILE] [PACKAGE...]

Each verdict is appended to the file of results at once, and a later run continues there. In the end the survivors are
printed as patches, for a person to read. It needs `fork`, so that a change that loops or eats memory harms nothing.

Some changes survive because they remove a guard that cannot matter:

- Paxos' three timeouts and `BrokerClient._unanswered` test for a cancelled timer, which never calls its handler.
- In Paxos' `is_chosen`, the next line makes a stricter test.
- Zab's `commit` tests for the only phase in which it is called.
"""

from __future__ import annotations

import argparse
import ast
import json
import multiprocessing
import os
import sys
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from itertools import chain, islice, zip_longest
from multiprocessing.connection import Connection
from pathlib import Path

import pytest

from algorithms.machine import Rule
from nodes.random_streams import RandomStream
from playground.search.hunt import Method, clean, hunt
from playground.search.model_checking.catalogue import models_of
from playground.search.model_checking.search import Search
from playground.session.planted_bugs.catalogue import PlantedBug, planted_bugs
from playground.session.planted_bugs.mutation import Mutation, diff, edited, planted

ROOT = Path(__file__).parents[1]
SHARED = {"replicated": "raft", "channels": "keeper"}
"""The system whose random faults test a package that has none of its own."""
OTHER_SIDE = {ast.Lt: ast.LtE, ast.LtE: ast.Lt, ast.Gt: ast.GtE, ast.GtE: ast.Gt, ast.Eq: ast.NotEq, ast.NotEq: ast.Eq}
SEEDS, STATES, CPU_SECONDS, BYTES = range(2_001, 2_006), 20_000, 120, 4 << 30

Change = tuple[str, list[tuple[ast.stmt | ast.expr, str]]]
"""The name of an operator, and the pieces of source that it replaces."""

# ---------------------------------------------------------------- drawing


def changes(function: ast.FunctionDef) -> Iterator[Change]:
    """All that the five operators can do to a function, except in its assertions and its sentences."""
    spared = {
        each for top in ast.walk(function) if isinstance(top, ast.Assert | ast.JoinedStr) for each in ast.walk(top)
    }
    for node in (each for each in ast.walk(function) if each not in spared):
        match node:
            case ast.Compare(left, [operator], [right]) if type(operator) in OTHER_SIDE:
                yield "comparison", [(node, ast.unparse(ast.Compare(left, [OTHER_SIDE[type(operator)]()], [right])))]
                if _is_quorum(function.name + ast.unparse(node)) and isinstance(operator, ast.Gt | ast.GtE | ast.Lt):
                    step = 2 if "2 *" in ast.unparse(left) else 1
                    yield "quorum", [(right, f"({ast.unparse(right)} - {step})")]
            case ast.If(test, [*_, ast.Return() | ast.Continue()], []) if ":=" not in ast.unparse(test):
                yield "guard", [(test, "False")]
            case ast.Expr() if _calls(node, "Save(", "Append(", "save"):
                yield "save", [(node, "pass")]
        if isinstance(node, ast.FunctionDef | ast.If | ast.For):
            yield from _swaps(node.body)


def _swaps(body: list[ast.stmt]) -> Iterator[Change]:
    for place, save in enumerate(body):
        send = next((each for each in body[place + 1 :] if _calls(each, "Send(", "send")), None)
        if send is not None and _calls(save, "Save(", "Append(", "save", ".write("):
            yield "order", [(save, "pass"), (send, f"{ast.unparse(send)}; {ast.unparse(save)}")]


def _is_quorum(text: str) -> bool:
    return any(each in text.lower() for each in ("quorum", "majority", "needed", "insync"))


def _calls(node: ast.stmt, *words: str) -> bool:
    text = ast.unparse(node) if isinstance(node, ast.Expr) and isinstance(node.value, ast.Call) else ""
    return "note(" not in text and any(each in text for each in words)


def mutations_of(path: Path) -> Iterator[Mutation]:
    """Of the functions and methods of a module. `forgets` is the operator."""
    source = path.read_bytes()
    module, lines = ".".join(path.relative_to(ROOT).with_suffix("").parts), source.splitlines(keepends=True)
    for top in ast.parse(source).body:
        prefix, inside = (f"{top.name}.", top.body) if isinstance(top, ast.ClassDef) else ("", [top])
        for function in (each for each in inside if isinstance(each, ast.FunctionDef)):
            target, own = f"{module}:{prefix}{function.name}", lines[function.lineno - 1 : function.end_lineno]
            for number, (operator, pieces) in enumerate(changes(function)):
                old, new = b"".join(own).decode(), _replaced(own, function.lineno, pieces)
                yield Mutation(f"{target}#{number}", operator, "", "", Rule("", ""), target, old, new, ())


def _replaced(lines: list[bytes], first: int, pieces: list[tuple[ast.stmt | ast.expr, str]]) -> str:
    text = b"".join(lines)
    for node, new in reversed(pieces):
        start = sum(map(len, lines[: node.lineno - first])) + node.col_offset
        end = sum(map(len, lines[: (node.end_lineno or 0) - first])) + (node.end_col_offset or 0)
        text = text[:start] + new.encode() + text[end:]
    return text.decode()


def drawn(packages: list[str]) -> Iterator[Mutation]:
    """The operators take turns, because comparisons outnumber all else. Editing one function moves no other's place."""
    paths = (
        path for each in packages for path in (ROOT / "algorithms" / each).rglob("*.py") if "view" not in path.stem
    )
    by_operator: dict[str, list[Mutation]] = {}
    for each in sorted(
        chain.from_iterable(map(mutations_of, paths)), key=lambda each: RandomStream(each.name).random()
    ):
        by_operator.setdefault(each.forgets, []).append(each)
    for each in filter(None, chain.from_iterable(zip_longest(*by_operator.values()))):
        with suppress(AssertionError):  # A function behind a cache cannot be changed.
            edited(each)
            yield each


# ---------------------------------------------------------------- trying a mutant


def _package(bug: Mutation) -> str:
    return bug.target.split(".")[1].partition(":")[0]


def _system(bug: Mutation) -> str:
    return SHARED.get(_package(bug), _package(bug))


def by_tests(bug: Mutation) -> str:
    """The tests of the package and of its system, beginning with those named like the module."""
    module = bug.target.partition(":")[0].rpartition(".")[2]
    folders = (ROOT / "tests" / "algorithms" / each for each in {_package(bug), _system(bug)})
    files = sorted((module not in path.stem, str(path)) for each in folders for path in each.rglob("test_*.py"))
    os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
    with planted(bug):
        code = pytest.main(["-xq", "--tb=no", "-p", "no:cacheprovider", *(path for _, path in files)])
    return {0: "passed", 1: "caught"}.get(code, f"pytest ended with {code}")


def _exhibit(bug: Mutation) -> PlantedBug:
    return PlantedBug(
        _system(bug), next(each.chaos_scenario for each in planted_bugs().values() if each.system == _system(bug)), bug
    )


def by_chaos(bug: Mutation) -> str:
    """A swarm on the scenario of the system's museum."""
    return hunt(_exhibit(bug), Method(SEEDS, profile="swarm")).result


def by_search(bug: Mutation) -> str:
    """The system's models that have no violation without the bug."""
    models = [each for each in models_of(_system(bug)).values() if not each.fails]
    with planted(bug):
        for model in models:
            search = Search(model, STATES)
            try:
                list(search.run())
            except Exception:
                return "caught"
            if search.violation:
                return "caught"
    return "passed" if models else "no model"


METHODS = {"tests": by_tests, "chaos": by_chaos, "search": by_search}


def confined(method: Callable[[Mutation], str], bug: Mutation) -> str:
    """The verdict, from a process of its own."""
    for seed in SEEDS if method is by_chaos else ():
        clean(
            _exhibit(bug).chaos_scenario, "swarm", seed
        )  # All children inherit these runs, instead of repeating them.
    context = multiprocessing.get_context("fork")
    ours, theirs = context.Pipe(duplex=False)
    child = context.Process(target=_try_mutant, args=(method, bug, theirs))
    child.start()
    child.join()
    assert (child.exitcode or 0) <= 0, f"{bug.name} could not be tried"
    return str(ours.recv()) if ours.poll() else "did not end"


def _try_mutant(method: Callable[[Mutation], str], bug: Mutation, answer: Connection) -> None:
    import resource

    resource.setrlimit(resource.RLIMIT_CPU, (CPU_SECONDS, CPU_SECONDS))
    resource.setrlimit(resource.RLIMIT_DATA, (BYTES, BYTES))
    answer.send(method(bug))


def main() -> None:
    """Try what the file of results lacks, and sum up."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("packages", nargs="*", default=[*{each.system for each in planted_bugs().values()}, *SHARED])
    parser.add_argument("--count", type=int, default=300)
    parser.add_argument("--methods", default=",".join(METHODS))
    parser.add_argument("--results", type=Path, default=ROOT / "build" / "mutants.jsonl")
    asked = parser.parse_args()
    if sys.platform == "win32" or not {*asked.methods.split(",")} <= {*METHODS}:
        parser.error(f"this needs fork, and methods among {', '.join(METHODS)}")
    bugs, methods = list(islice(drawn(asked.packages), asked.count)), asked.methods.split(",")
    asked.results.parent.mkdir(parents=True, exist_ok=True)
    with asked.results.open("a+", encoding="utf-8") as file:
        file.seek(0)
        known = {(name, method): verdict for name, method, verdict in map(json.loads, file)}
        for bug in bugs:
            for method in (each for each in methods if (bug.name, each) not in known):
                known[bug.name, method] = confined(METHODS[method], bug)
                print(json.dumps((bug.name, method, known[bug.name, method])), file=file, flush=True)
            print(f"{bug.forgets:<10} {bug.name}:", ", ".join(known[bug.name, each] for each in methods), flush=True)
    survivors = [bug for bug in bugs if all(known[bug.name, each] not in ("caught", "did not end") for each in methods)]
    print(*map(diff, survivors), sep="\n")
    for method in methods:
        verdicts = Counter(known[each.name, method] for each in bugs).most_common()
        print(f"{method}:", ", ".join(f"{count} {verdict}" for verdict, count in verdicts))
    print(f"{len(survivors)} of {len(bugs)} survived")


if __name__ == "__main__":
    main()
