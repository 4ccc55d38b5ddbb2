"""Bugs that nobody chose: draws small changes of the source, and asks the quick tests, a swarm and the search.

    python -P tests/tools/mutants.py [--count 300] [--draw 0] [--methods tests,chaos,search] [--only TEXT] [PACKAGE...]

A package is a folder of `algorithms`, or `meters` or `record` of `playground`, which only tests can judge. Whoever
has written tests for the survivors of one draw needs another `--draw` to learn how good the tests are.

Each verdict is appended to the file of results at once, and a later run continues there, unless the package or what
judges it has changed. In the end the survivors are printed as patches, for a person to read. It needs `fork`, so that a
change that loops or eats memory harms nothing.

Some changes survive because they remove a guard that cannot matter:

- Paxos' three timeouts and `BrokerClient._unanswered` test for a cancelled timer, which never calls its handler.
- In Paxos' `is_chosen`, the next line makes a stricter test.
- Zab's `commit` tests for the only phase in which it is called.
"""

from __future__ import annotations

import argparse
import ast
import hashlib
import json
import multiprocessing
import os
import signal
import sys
import textwrap
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, suppress
from itertools import chain, islice, zip_longest
from multiprocessing.connection import Connection
from pathlib import Path
from typing import Any, NamedTuple

import pytest
from msgspec.structs import replace

from algorithms.machine import Rule
from nodes.random_streams import RandomStream
from playground.experiments.hunt import Method, clean, hunt
from playground.experiments.model_checking.catalogue import models_of
from playground.experiments.model_checking.search import Search
from playground.system_api.planted_bugs.catalogue import PlantedBug, all_planted_bugs
from playground.system_api.planted_bugs.mutation import Mutation, Probe, diff, edited, planted

ROOT = Path(__file__).parents[2]
SHARED = {"replicated": "raft", "channels": "keeper"}
"""The system whose random faults test a package that has none of its own."""
MEASURING = ("meters", "record")
BEHIND_CACHE = {"cache": ".__wrapped__", "lru_cache": ".__wrapped__", "cached_property": ".func"}
"""Where each decorator keeps the function."""
OTHER_SIDE = {ast.Lt: ast.LtE, ast.LtE: ast.Lt, ast.Gt: ast.GtE, ast.GtE: ast.Gt, ast.Eq: ast.NotEq, ast.NotEq: ast.Eq}
SEEDS, STATES, CPU_SECONDS, BYTES = range(2_001, 2_006), 20_000, 120, 4 << 30
COSTLY_SECONDS = 0.1
"""Tests that take longer are tried last."""
SPARE_SECONDS = 3
"""A test is taken not to end after this time, and ten times what it takes without a bug."""

Change = tuple[str, list[tuple[ast.stmt | ast.expr, str]]]
"""The name of an operator, and the pieces of source that it replaces."""

# ---------------------------------------------------------------- drawing


def changes(function: ast.FunctionDef) -> Iterator[Change]:
    """All that the six operators can do to a function."""
    for node in _nodes(function):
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
    for node in _nodes(function):
        if isinstance(node, ast.BoolOp) and isinstance(node.op, ast.And):
            yield from _without_an_operand(node)


def _nodes(function: ast.FunctionDef) -> list[ast.AST]:
    """The parts of a function, except those of its assertions and its sentences."""
    spared = {
        each for top in ast.walk(function) if isinstance(top, ast.Assert | ast.JoinedStr) for each in ast.walk(top)
    }
    return [each for each in ast.walk(function) if each not in spared]


def _without_an_operand(conjunction: ast.BoolOp) -> Iterator[Change]:
    for dropped in conjunction.values:
        if ":=" not in ast.unparse(dropped):
            others = [each for each in conjunction.values if each is not dropped]
            yield "operand", [(conjunction, f"({ast.unparse(ast.BoolOp(ast.And(), others))})")]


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
            name = f"{module}:{prefix}{function.name}"
            decorators = (ast.unparse(each).partition("(")[0] for each in function.decorator_list)
            target = name + "".join(BEHIND_CACHE.get(each, "") for each in decorators)
            own = lines[function.lineno - 1 : function.end_lineno]
            for number, (operator, pieces) in enumerate(changes(function)):
                old, new = b"".join(own).decode(), _replaced(own, function.lineno, pieces)
                yield Mutation(f"{name}#{number}", operator, "", "", Rule("", ""), target, old, new, ())


def _replaced(lines: list[bytes], first: int, pieces: list[tuple[ast.stmt | ast.expr, str]]) -> str:
    text = b"".join(lines)
    for node, new in reversed(pieces):
        start = sum(map(len, lines[: node.lineno - first])) + node.col_offset
        end = sum(map(len, lines[: (node.end_lineno or 0) - first])) + (node.end_col_offset or 0)
        text = text[:start] + new.encode() + text[end:]
    return text.decode()


def drawn(packages: list[str], draw: int) -> Iterator[Mutation]:
    """The operators take turns, because comparisons outnumber all else. Editing one function moves no other's place."""
    paths = (path for each in packages for path in _source_folder(each).rglob("*.py") if "view" not in path.stem)
    mutations = list(chain.from_iterable(map(mutations_of, paths)))
    mutations.sort(key=lambda each: RandomStream(f"{each.name} {draw}" if draw else each.name).random())
    by_operator: dict[str, list[Mutation]] = {}
    for each in mutations:
        by_operator.setdefault(each.forgets, []).append(each)
    for each in filter(None, chain.from_iterable(zip_longest(*by_operator.values()))):
        with suppress(AssertionError):  # Another decorator hides the function.
            edited(each)
            yield each


def _package(bug: Mutation) -> str:
    return bug.target.split(".")[1].partition(":")[0]


def _system(bug: Mutation) -> str:
    return SHARED.get(_package(bug), _package(bug))


def _source_folder(package: str) -> Path:
    return ROOT / ("playground" if package in MEASURING else "algorithms") / package


def _test_folders(package: str) -> list[Path]:
    """Those of the package and of its system."""
    names = sorted({package, SHARED.get(package, package)})
    return [ROOT / "tests" / _source_folder(each).relative_to(ROOT) for each in names]


# ---------------------------------------------------------------- processes


def confined(work: Callable[..., Any], *arguments: Any) -> Any:
    """What `work` returns in a process of its own, or "did not end"."""
    context = multiprocessing.get_context("fork")
    ours, theirs = context.Pipe(duplex=False)
    child = context.Process(target=_work_within_limits, args=(work, arguments, theirs))
    child.start()
    theirs.close()
    answer = "did not end"
    with ours, suppress(EOFError):
        answer = ours.recv()
    child.join()
    assert (child.exitcode or 0) <= 0, f"{work.__name__} has raised an exception"
    return answer


def _work_within_limits(work: Callable[..., Any], arguments: tuple[Any, ...], answer: Connection) -> None:
    import resource

    resource.setrlimit(resource.RLIMIT_DATA, (BYTES, BYTES))
    _allow(CPU_SECONDS)
    _clear(_caches())
    answer.send(work(*arguments))


def _allow(seconds: float) -> None:
    """End this process when it has used so much more processor time."""
    signal.setitimer(signal.ITIMER_PROF, seconds)


def _caches() -> list[Any]:
    """The cached functions of the packages and the tests, in which a result of the correct code could hide a bug."""
    folders = tuple(
        f"{each}{os.sep}" for each in (ROOT / "algorithms", *map(_source_folder, MEASURING), ROOT / "tests")
    )
    namespaces = (getattr(each, "__dict__", {}) for each in list(sys.modules.values()))
    ours = (each for each in namespaces if str(each.get("__file__")).startswith(folders))
    return [value for each in ours for value in each.values() if hasattr(type(value), "cache_clear")]


def _clear(caches: list[Any]) -> None:
    for each in caches:
        each.cache_clear()


# ---------------------------------------------------------------- asking the tests


class Trial(NamedTuple):
    """How a test runs without a bug."""

    seconds: float
    place: int
    """Among the collected tests."""
    reached: set[str]
    """The targets that it calls."""


class Judge:
    """A plugin of pytest that collects once, and tries each bug in a fork, on the tests that call its function."""

    def __init__(self, bugs: list[Mutation], verdicts: Connection) -> None:
        self.bugs = bugs
        self.verdicts = verdicts
        self.watching = ExitStack()
        watchers = {each.target: _watcher(each) for each in bugs}
        self.probes: dict[str, Probe] = {
            target: self.watching.enter_context(planted(each)) for target, each in watchers.items()
        }
        self.shared: set[str] = set()
        """The targets that run while collecting or in a shared fixture. Any test may depend on them."""

    def _reached(self) -> set[str]:
        """The targets that were called since the last question."""
        reached = {target for target, probe in self.probes.items() if probe.reached}
        for target in reached:
            self.probes[target].reached = False
        return reached

    @pytest.hookimpl(wrapper=True)
    def pytest_fixture_setup(self, fixturedef: pytest.FixtureDef[Any]) -> Iterator[None]:
        """Note what a shared fixture calls."""
        value = yield
        if fixturedef.scope != "function":
            self.shared |= {target for target, probe in self.probes.items() if probe.reached}
        return value

    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        """Send a verdict for each bug, or None for a survivor whose function is shared."""
        self.shared = self._reached()
        survey = confined(self._survey, session)
        self.watching.close()
        if isinstance(survey, str):
            self.verdicts.send(SystemExit(f"without a bug, the quick tests must pass, but {survey}"))
            return True
        trials, shared = survey
        for bug in self.bugs:
            verdict = confined(self._try, session, bug, [each for each in trials if bug.target in each.reached])
            self.verdicts.send(None if verdict == "passed" and bug.target in shared else verdict)
        return True

    def _survey(self, session: pytest.Session) -> tuple[list[Trial], set[str]] | str:
        """Run each test without a bug, and with empty caches, so that it calls all that it depends on."""
        if session.testsfailed or not session.items:
            return "they cannot be collected"
        trials = []
        caches = _caches()
        for place, (item, following) in enumerate(zip_longest(session.items, session.items[1:])):
            _clear(caches)
            _allow(CPU_SECONDS)
            start = time.process_time()
            item.ihook.pytest_runtest_protocol(item=item, nextitem=following)
            if session.testsfailed:
                return f"{item.nodeid} fails"
            trials.append(Trial(time.process_time() - start, place, self._reached()))
        return trials, self.shared

    def _try(self, session: pytest.Session, bug: Mutation, trials: list[Trial]) -> str:
        """Begin with the files that are named like the module, and in each file with the cheapest tests."""
        module = bug.target.partition(":")[0].rpartition(".")[2]

        def rank(trial: Trial) -> tuple[bool, bool, Path, float]:
            path = session.items[trial.place].path
            return trial.seconds > COSTLY_SECONDS, module not in path.stem, path, trial.seconds

        trials = sorted(trials, key=rank)
        items = [session.items[each.place] for each in trials]
        with planted(bug):
            for trial, item, following in zip_longest(trials, items, items[1:]):
                _allow(SPARE_SECONDS + 10 * trial.seconds)
                item.ihook.pytest_runtest_protocol(item=item, nextitem=following)
                if session.testsfailed:
                    return "caught"
        return "passed"


def _watcher(bug: Mutation) -> Mutation:
    """A change of the same function that does nothing, but whose probe is reached by every call."""
    first = ast.parse(textwrap.dedent(bug.old)).body[0].body[0]
    lines = bug.old.splitlines(keepends=True)
    line = lines[first.lineno - 1]
    lines.insert(first.lineno - 1, line[: -len(line.lstrip())] + "pass\n")
    return replace(bug, new="".join(lines))


def _run_pytest(package: str, *plugins: Judge) -> int:
    os.dup2(os.open(os.devnull, os.O_WRONLY), 1)
    options = ["-xq", "--tb=no", "-p", "no:cacheprovider", "-m", "not slow and not long"]
    return pytest.main([*options, *map(str, _test_folders(package))], plugins=list(plugins))


def _judge(package: str, bugs: list[Mutation], verdicts: Connection) -> None:
    _clear(_caches())
    _run_pytest(package, Judge(bugs, verdicts))


def _by_collecting_again(bug: Mutation) -> str:
    """For a function whose results the tests may keep from the time of collecting."""
    with planted(bug):
        return "caught" if _run_pytest(_package(bug)) else "passed"


def by_tests(bugs: list[Mutation]) -> Iterator[str]:
    """The quick tests of the package and of its system."""
    package = _package(bugs[0])
    context = multiprocessing.get_context("fork")
    ours, theirs = context.Pipe(duplex=False)
    judge = context.Process(target=_judge, args=(package, bugs, theirs))
    judge.start()
    theirs.close()
    for bug in bugs:
        try:
            verdict = ours.recv()
        except EOFError:
            sys.exit(f"pytest could not run the tests of {package}; run it on {_test_folders(package)[0]} to see why")
        if isinstance(verdict, SystemExit):
            raise verdict
        yield verdict or confined(_by_collecting_again, bug)
    judge.join()


# ---------------------------------------------------------------- asking a swarm and the search


def _exhibit(bug: Mutation) -> PlantedBug:
    return PlantedBug(
        _system(bug),
        next(each.chaos_scenario for each in all_planted_bugs().values() if each.system == _system(bug)),
        bug,
    )


def by_chaos(bugs: list[Mutation]) -> Iterator[str]:
    """A swarm on the scenario of the system's museum."""
    for seed in SEEDS:  # All children inherit these runs, instead of repeating them.
        clean(_exhibit(bugs[0]).chaos_scenario, "swarm", seed)
    for bug in bugs:
        yield confined(_swarm, bug)


def _swarm(bug: Mutation) -> str:
    return hunt(_exhibit(bug), Method(SEEDS, profile="swarm")).result


def by_search(bugs: list[Mutation]) -> Iterator[str]:
    """The system's models that have no violation without the bug."""
    for bug in bugs:
        yield confined(_search, bug)


def _search(bug: Mutation) -> str:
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
"""Each takes the bugs of one package, and yields their verdicts."""

# ---------------------------------------------------------------- the results


def fingerprint(package: str, method: str) -> str:
    """A hash of the package and of what judges it. A verdict with another one is out of date."""
    if method == "tests":
        folders = [_source_folder(package), *_test_folders(package), ROOT / "tests" / "helpers"]
    else:
        folders = [ROOT / "algorithms", ROOT / "nodes", ROOT / "playground"]
    paths = [path for each in folders for path in each.rglob("*") if path.is_file() and path.suffix != ".pyc"]
    contents = (each.read_bytes() for each in sorted([*paths, Path(__file__), ROOT / "tests" / "conftest.py"]))
    return hashlib.sha256(b"".join(contents)).hexdigest()[:16]


def verdicts_of(bugs: list[Mutation], method: str, results: Path) -> dict[str, str]:
    """The verdicts on the bugs of one package, by name: from the file of results, or else new, and added there."""
    if _package(bugs[0]) in MEASURING and method != "tests":
        return {each.name: "not asked" for each in bugs}
    current = [method, fingerprint(_package(bugs[0]), method)]
    results.parent.mkdir(parents=True, exist_ok=True)
    with results.open("a+", encoding="utf-8") as file:
        file.seek(0)
        known = {name: verdict for name, *judged_by, verdict in map(json.loads, file) if judged_by == current}
        missing = [each for each in bugs if each.name not in known]
        if len(missing) < len(bugs):
            print(f"{method}: {len(bugs) - len(missing)} verdicts are taken from {results}", flush=True)
        for bug, verdict in zip(missing, METHODS[method](missing) if missing else (), strict=True):
            known[bug.name] = verdict
            print(json.dumps((bug.name, *current, verdict)), file=file, flush=True)
            print(f"{bug.forgets:<10} {bug.name}, {method}: {verdict}", flush=True)
    return {each.name: known[each.name] for each in bugs}


def sum_up(bugs: list[Mutation], verdicts: dict[str, dict[str, str]]) -> None:
    """Print the survivors, and the counts of each method."""
    survivors = [
        bug for bug in bugs if all(each[bug.name] not in ("caught", "did not end") for each in verdicts.values())
    ]
    for bug in survivors:
        print(f"\n{bug.name}\n{diff(bug)}")
    for method, of_method in verdicts.items():
        counts = Counter(of_method.values()).most_common()
        print(f"{method}:", ", ".join(f"{count} {verdict}" for verdict, count in counts))
    print(f"{len(survivors)} of {len(bugs)} survived")


def main() -> None:
    """Try what the file of results lacks, and sum up."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument(
        "packages", nargs="*", default=[*{each.system for each in all_planted_bugs().values()}, *SHARED]
    )
    parser.add_argument("--count", type=int, default=300)
    parser.add_argument("--draw", type=int, default=0, help="each number draws other changes")
    parser.add_argument("--only", action="append", metavar="TEXT", help="only changes with such a text in their name")
    parser.add_argument("--methods", default=",".join(METHODS))
    parser.add_argument("--results", type=Path, default=ROOT / "build" / "mutants.jsonl")
    asked = parser.parse_args()
    if sys.platform == "win32" or not {*asked.methods.split(",")} <= {*METHODS}:
        parser.error(f"this needs fork, and methods among {', '.join(METHODS)}")
    for package in asked.packages:
        if not _source_folder(package).is_dir():
            parser.error(f"there is no package {package}; name a folder of algorithms, meters or record")
    wanted = (bug for bug in drawn(asked.packages, asked.draw) if any(each in bug.name for each in asked.only or [""]))
    bugs = list(islice(wanted, asked.count))
    verdicts: dict[str, dict[str, str]] = {each: {} for each in asked.methods.split(",")}
    for package in sorted({_package(each) for each in bugs}):
        for method, known in verdicts.items():
            known.update(verdicts_of([each for each in bugs if _package(each) == package], method, asked.results))
    sum_up(bugs, verdicts)


if __name__ == "__main__":
    main()
