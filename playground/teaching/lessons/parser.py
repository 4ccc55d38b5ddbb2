"""Builds a `Lesson` from its blocks.

A text belongs to the question or task that follows it. Whatever cannot be used raises `BadInput` with file and line.
"""

from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from hashlib import sha256
from pathlib import Path

from msgspec.structs import replace

from playground.cluster import require_files
from playground.config import is_hosted, read_spec, translate_products, varied, with_workloads
from playground.io import WHOLE, BadInput, Range, Table, consent, read_toml
from playground.language import names_of
from playground.migrations import migrate_scenario, migrate_settings
from playground.model import Condition, Let, Line, Spec, commands_in, reject_excess_traffic
from playground.model.catalogue import OWN_CODE
from playground.scripts.conditions import ConditionValidator
from playground.scripts.files import names_at_end, read_chaos
from playground.system_api import planted_bug
from playground.teaching.lessons import showing, tasks
from playground.teaching.lessons.blocks import Block, Prose, front_matter, split_into_blocks
from playground.teaching.lessons.lesson import Cover, Demonstration, Doubt, Formerly, Goal, Lesson, Page, Setup
from playground.teaching.lessons.links import addresses_in, with_addresses
from playground.teaching.lessons.tasks import Place

SEEDS = 5
"""The number of seeds under which a lesson is proved."""
MINUTES = Range(1, 600)
FOLLOWS = {"solution": "goal", "wrong": "goal's solution", "counter": "run", "skeleton": "code"}
"""Blocks that belong to the one before them."""


def read_lesson(text: str, name: str, where: str) -> Lesson:
    """Parse a lesson; `where` is the name of its file in error messages. Raises BadInput."""
    front = front_matter(text, where)
    cover = read_cover(front, name)
    seeds = _seeds(front)
    replaces = front.texts("replaces", ())
    former = front.table("formerly")
    note = migrate_scenario(front.values)
    with consent.collecting() as accesses:
        assembly = _Assembly(split_into_blocks(text, where), _setup(front, seeds[0]), where)
        assembly.note_migration(1, note)
        pages = assembly.assemble()
        if not pages:
            raise BadInput(f"{where}: there is no text after the front matter")
        formerly = _formerly(former, pages) if front.has("formerly") else Formerly()
        commands = (command for page in pages for line in _steps_of(page) for command in commands_in(line.step))
        require_files(commands, where, Path(where).parent)
    edition = sha256(text.encode()).hexdigest()[:16]
    lesson = Lesson(cover, pages, seeds, edition, replaces=replaces, formerly=formerly, doubts=tuple(assembly.doubts))
    return replace(lesson, accesses=tuple(accesses))


def _steps_of(page: Page) -> Iterator[Line]:
    """Yield every step that the page can run, including those that only `learn --check` runs."""
    yield from page.preparation
    if isinstance(page.task, Demonstration):
        yield from page.task.lines
        for counter in page.task.counters:
            yield from counter.lines
    elif isinstance(page.task, Goal):
        yield from page.task.solution
        for wrong in page.task.wrong_solutions:
            yield from wrong.lines


def _formerly(table: Table, pages: tuple[Page, ...]) -> Formerly:
    """A setting of a service applies to the clusters that have this service."""
    editions = table.texts("editions")
    specs = [page.setup.spec for page in pages if page.setup is not None]
    kinds = {service.name: service.kind for spec in specs for service in spec.services}
    settings, _ = migrate_settings(table.texts("set"), kinds)  # Grading reports the records that this affects.
    table.finish()
    for number, spec in enumerate(specs):
        absent = kinds.keys() - {service.name for service in spec.services}
        try:
            specs[number] = varied(
                spec, [setting for setting in settings if setting.partition(".")[0] not in absent], '"set"'
            )
        except BadInput as error:
            raise table.wrong("set", str(error)) from None
    return Formerly(editions, tuple(specs))


def read_cover(front: Table, name: str) -> Cover:
    """The part of the front matter that a list needs. It loads no system. Raises BadInput."""
    title = front.line("title")
    about = front.line("about")
    order = front.whole("order")
    minutes = front.whole("minutes", 0, MINUTES)
    part = front.line("part", "")
    return Cover(name, title, about, order, minutes, part, front.texts("requires", ()))


def _seeds(front: Table) -> tuple[int, ...]:
    own = front.whole("seed")
    if not front.has("seeds"):
        return tuple(range(own, own + SEEDS))
    others = front.values["seeds"]
    are_numbers = isinstance(others, list) and all(type(seed) is int and seed in WHOLE for seed in others)
    if not are_numbers or len({own, *others}) != SEEDS:
        raise front.wrong("seeds", f'"seeds" must be {SEEDS - 1} different whole numbers other than "seed"')
    return tuple(dict.fromkeys((own, *others)))


def _setup(table: Table, seed: int) -> Setup:
    translate_products(table)
    spec = read_spec(table.table("cluster"))
    if table.has("workload"):
        spec = with_workloads(spec, table.table("workload"))
        reject_excess_traffic(spec, table.where)
    faults = table.table("chaos")
    chaos = read_chaos(faults, spec) if table.has("chaos") else None
    faults.finish()
    setup = Setup(spec, table.whole("seed", seed), chaos, table.text("plant", ""))
    if setup.bug:
        try:
            planted_bug(setup.bug)
        except BadInput as error:
            raise table.wrong("plant", str(error)) from None
    table.finish()
    return setup


def _validation(runs: Sequence[tuple[Spec, Sequence[Line]]]) -> tasks.Validate:
    """Return the validation for the end of these runs. It accepts what only one has, such as a node of a `counter`."""
    scopes = []
    for spec, lines in runs:
        steps = [line.step for line in lines]
        scopes.append((ConditionValidator(spec, steps), names_at_end(steps, spec).nodes))

    def validate(condition: Condition) -> str:
        errors = [validator.error_in(condition, nodes) for validator, nodes in scopes]
        return errors[0] if all(errors) else ""

    return validate


class _Assembly:
    """Collects texts, claims and what to show, until a question or a task ends the page."""

    def __init__(self, parts: Iterable[Prose | Block], setup: Setup, where: str) -> None:
        self.parts = deque(parts)
        self.setup = setup
        self.place = Place(where, names_of(setup.spec))
        self.played: tuple[Line, ...] = ()
        """The steps that the current cluster has run."""
        self.pages: list[Page] = []
        self.page = Page(0, setup=setup)
        self.predicts: dict[int, Block] = {}
        """By page. They are parsed after their run, because they may use the names that it gives."""
        self.doubts: list[Doubt] = []

    def assemble(self) -> tuple[Page, ...]:
        while self.parts:
            part = self.parts.popleft()
            if isinstance(part, Block) and part.as_prose is not None:  # No goal has taken it.
                part = part.as_prose
            self._change(line=self.page.line or part.line)
            if isinstance(part, Prose):
                self._change(text=f"{self.page.text}\n\n{part.text}".strip("\n"))
            else:
                self._add(part)
        self._refuse_open_predicts()
        if self.page.line:
            self._end()
        for page in self.pages:
            showing.check_page(page, self.place)
        showing.check_lanes(self.pages, self.place)
        addresses = addresses_in("\n\n".join(page.text for page in self.pages))
        return tuple(replace(page, text=with_addresses(page.text, addresses)) for page in self.pages)

    def note_migration(self, line: int, note: str) -> None:
        """Keep a migration's note, if there is one, for `learn --check` to report."""
        if note:
            self.doubts.append(Doubt(line, note))

    def _add(self, block: Block) -> None:
        if block.kind not in ("claim", "show", "predict", "run", *FOLLOWS):
            self._refuse_open_predicts()
        match block.kind:
            case "claim":
                self._change(premises=self.page.premises + tasks.premises(block, self.place))
            case "show":
                self._change(focus=showing.focus(block, self.page.focus, self.place))
            case "setup":
                lines, self.place = tasks.read_lines(block, self.place)
                self.played += lines
                self._change(preparation=self.page.preparation + lines)
            case "cluster":
                self._cluster(block)
            case "code":
                self._code(block)
            case "predict":
                self.predicts[len(self.pages)] = block
                if not self._comes("run"):
                    self._end()
            case "run":
                self._run(block)
            case "quiz":
                self._end(question=tasks.quiz(block, self.place))
            case "goal":
                self._end(task=self._goal(block))
            case _:
                raise self.place.wrong(block.line, f"a {block.kind} must directly follow its {FOLLOWS[block.kind]}")

    def _cluster(self, block: Block) -> None:
        table = read_toml("\n" * block.line + block.source, self.place.where)
        self.note_migration(block.line, migrate_scenario(table.values))
        if self.page.premises or self.page.preparation or self.page.focus != Page(0).focus:
            self._end()
        self._start(_setup(table, self.setup.seed), block.line)

    def _start(self, setup: Setup, line: int) -> None:
        """Give this page a new cluster. The result of the old one's last run is read while that is still there."""
        if self.pages and isinstance(self.pages[-1].task, Demonstration):
            self.pages.append(Page(line))
        self.setup = setup
        self.place = Place(self.place.where, names_of(setup.spec))
        self.played = ()
        self._change(setup=setup, line=self.page.line or line)

    def _code(self, block: Block) -> None:
        """The reader's code runs on a cluster of its own, so no other page depends on it."""
        skeleton = self._take("skeleton")
        reference = self._take("solution")
        trial = self._take("run")
        if skeleton is None or reference is None or trial is None:
            raise self.place.wrong(block.line, "a code must be directly followed by a skeleton, a solution and a run")
        if not is_hosted(self.setup.spec):
            raise self.place.wrong(block.line, f'a code needs a cluster with services = ["{OWN_CODE}"]')
        if self.page.preparation:
            raise self.place.wrong(
                block.line, "a code starts its own cluster; move the steps of the setup into its run"
            )
        self._start(self.setup, block.line)
        lines, _ = tasks.read_lines(trial, self.place)
        validate = _validation([(self.setup.spec, lines)])
        self._end(task=tasks.exercise(block, skeleton, reference, lines, self.place, validate))
        self._change(setup=self.setup)

    def _run(self, block: Block) -> None:
        lines, after = tasks.read_lines(block, self.place)
        counters = []
        while following := self._take("counter"):
            if not self.predicts:
                raise self.place.wrong(following.line, "a counter belongs to a run that answers a predict")
            counter, note = tasks.counter(following, self.setup, lines, self.place)
            counters.append(counter)
            self.note_migration(following.line, note)
        counter_runs = [(counter.setup.spec, self.played + counter.lines) for counter in counters]
        self.place = after
        self.played += lines
        self._end(task=Demonstration(lines, tuple(counters)))
        for index, asked in self.predicts.items():
            validate = _validation([(self.setup.spec, self.played), *counter_runs])
            self.pages[index] = replace(self.pages[index], question=tasks.predict(asked, after, validate))
        self.predicts = {}

    def _goal(self, block: Block) -> Goal:
        solution = self._take("solution")
        if solution is None:
            raise self.place.wrong(block.line, "a goal must be directly followed by its solution")
        lines, _ = tasks.read_lines(solution, self.place)
        # A reader who finds another solution does not define its names.
        self.played += tuple(line for line in lines if not isinstance(line.step, Let))
        goal, doubts = tasks.goal(block, lines, self.place, _validation([(self.setup.spec, self.played)]))
        self.doubts += doubts
        wrong = []
        while following := self._comes("wrong"):
            try:
                wrong.append(tasks.wrong_solution(following, self.place))
            except BadInput as error:
                if following.as_prose is None:
                    raise
                self.doubts.append(tasks.shown_as_text(following.line, error))
                break
            self.parts.popleft()
        return replace(goal, wrong_solutions=tuple(wrong))

    def _refuse_open_predicts(self) -> None:
        for block in self.predicts.values():
            raise self.place.wrong(block.line, "a predict must be followed by the run that answers it")

    def _comes(self, kind: str) -> Block | None:
        part = self.parts[0] if self.parts else None
        return part if isinstance(part, Block) and part.kind == kind else None

    def _take(self, kind: str) -> Block | None:
        if block := self._comes(kind):
            self.parts.popleft()
        return block

    def _change(self, **fields: object) -> None:
        self.page = replace(self.page, **fields)

    def _end(self, **fields: object) -> None:
        self.pages.append(replace(self.page, **fields))
        self.page = Page(0)
