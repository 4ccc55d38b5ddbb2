"""Builds the walkthrough of a chaos script from its text."""

from collections.abc import Sequence
from hashlib import sha256
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.cluster import title_of
from playground.config import as_options, format_for_title, key_of
from playground.io import BadInput, as_argument, hint, visible
from playground.model import Line, Wait, check_budget
from playground.report import report_of
from playground.runner import Run, earned, with_suspects_tested
from playground.scripts.files import (
    MOST_CAPTIONS,
    WARM_UP,
    Commentary,
    Design,
    Scenario,
    announce_cost,
    commentary_of,
    designs_of,
    edited,
    first_design,
    is_kafka_output,
    is_script,
    read_file,
    refuse_too_few_nodes,
    tiles_in,
    unfixed_alternatives,
)
from playground.teaching.lessons import Cover, Flaw, Lesson, Page, Passage, Place, Proof, Setup, prove_questions
from playground.teaching.walkthroughs.directives import Framing, framings_of
from playground.teaching.walkthroughs.ending import (
    comparison_slide,
    describe_failure,
    failed_checks,
    has_expectations,
    report_on,
    summary_slides,
    verdict_of,
)
from playground.teaching.walkthroughs.pages import PageDraft, pages_of
from playground.teaching.walkthroughs.panes import PaneChooser
from playground.teaching.walkthroughs.questions import place_of, questions_of
from playground.teaching.walkthroughs.stops import Position, Stop, early_captions, end_of, generated_stops, stops_at
from playground.text import join_with_and


class Walkthrough(NamedTuple):
    """A script as a lesson, with what its author should know."""

    lesson: Lesson
    warnings: tuple[Flaw, ...]
    """The captions that stand too early."""
    ignored_comments: tuple[Flaw, ...]
    """The lines with only a comment that the walkthrough does not show."""
    failures: tuple[Flaw, ...]
    """The steps and checks that keep the run from passing."""
    questions: Proof
    """The answer that the run gives to each question, and the flaws of those that have none or several."""
    repeat: str
    """The command that prints the run's full report."""
    has_own_text: bool
    """Whether the script's author wrote any of the text, as opposed to all captions being generated."""
    has_expectations: bool
    """Whether the script has a step such as `expect`, which can verify what a caption claims."""


def walkthrough_of(
    text: str,
    path: str = "walkthrough.chaos",
    *,
    seed: int | None = None,
    settings: Sequence[str] = (),
    profile: str | None = None,
    compares: bool = True,
    typed: str = "",
) -> Walkthrough:
    """Run the script `text`, and return its walkthrough. Raises BadInput as `playground run` does, or RunFailed.

    `path` names the script in messages, and is not opened. `seed`, `settings` and `profile` are the options of
    `playground run`. A script with `compare` plays its first configuration, and ends with the comparison of all unless
    `compares` is false. `typed` replaces `path` in commands.
    """
    original, commentary = _read(text, path, settings, profile, typed)
    alternatives = original.source.alternatives if original.source else ()
    designs = designs_of(alternatives, original.where) if alternatives else []
    own_settings = (*settings, *first_design(unfixed_alternatives(alternatives, settings)))
    scenario = _variant(original, settings, own_settings[len(settings) :])
    variants = {design: _variant(original, settings, design) for design in designs if compares}

    place = place_of(scenario)
    questions = questions_of(commentary.captions, scenario, place)
    seed = scenario.seed if seed is None else seed
    setup = Setup(scenario.drawn_for_seed(seed).spec, seed)
    title = scenario.question or scenario.name
    cover = Cover(scenario.name, title, about=f"A walkthrough of {scenario.name}, with seed {seed}.", order=0)
    lesson = Lesson(cover, (Page(0, setup=setup),), (seed,), edition=sha256(text.encode()).hexdigest()[:16])

    announce_cost([scenario, *variants.values()])
    with Run.guarded(scenario, seed) as run:
        result = run.play().result(check_budget)
    result = with_suspects_tested(run.with_overview(earned(run, result)), scenario)
    report = report_of(result)

    stops = stops_at(commentary.captions, run) if commentary.captions else generated_stops(run)
    services = [service.name for service in scenario.spec.services]
    framings, invalid_directives = framings_of([stop.comment for stop in stops], services)
    end = end_of(run)
    _reject_unanswerable_questions(stops, end, place)
    scenes = [
        PageDraft(stop.position, _slides_of(stop), stop.comment.line, framing, questions.get(stop.comment.line))
        for stop, framing in zip(stops, framings, strict=True)
    ]

    # The introduction has the picture of the first caption, and the ending that of the last.
    first_framing, last_framing = (framings[0], framings[-1]) if framings else (Framing(), Framing())
    panes = PaneChooser(run, result.background, tiles_in(text))
    shown = {service for framing in (first_framing, *framings) for service in panes.tiles_of(framing)}
    shown_report = report_on(shown, report)
    introduction = _introduction(commentary, run, panes.tiles_of(first_framing), own_settings, designs)
    drafts = [PageDraft(_first_position(run, stops), introduction, framing=first_framing), *scenes]
    if variants:
        drafts.append(PageDraft(end, (comparison_slide(variants, seed),), framing=last_framing))
    drafts.append(PageDraft(end, summary_slides(shown_report), framing=last_framing))

    first_page, *other_pages = pages_of(drafts, run, panes)
    warm_up = Line(0, Wait(drafts[0].position.at))
    first_page = replace(first_page, setup=setup, preparation=(warm_up,))
    lesson = replace(lesson, pages=(first_page, *other_pages), verdict=verdict_of(shown_report))
    ignored = [*(Flaw(line, explanation, []) for line, explanation in commentary.ignored), *invalid_directives]

    return Walkthrough(
        lesson=lesson,
        warnings=tuple(early_captions(stops, run)) if commentary.captions else (),
        ignored_comments=tuple(sorted(ignored, key=lambda flaw: flaw.line)),
        questions=prove_questions(lesson) if lesson.questions else Proof(lesson.name, title, True, [], [], []),
        failures=tuple(Flaw(0, describe_failure(entry), []) for entry in failed_checks(report)),
        repeat=result.repeat,
        has_own_text=bool(commentary.captions or commentary.introduction or scenario.question),
        has_expectations=has_expectations(scenario),
    )


def _read(
    text: str, path: str, settings: Sequence[str], profile: str | None, typed: str
) -> tuple[Scenario, Commentary]:
    """Return the script and its captions. Raises BadInput if it cannot be a walkthrough."""
    original = read_file(text, path, settings)
    if not is_script(text, path):
        kind = "a TOML scenario"
        advice = ""
        if is_kafka_output(text):
            kind = "the output of Kafka's tools"
            advice = f'; "playground run {visible(as_argument(path))} --show-script" prints one'
        raise BadInput(f"{visible(path)} is {kind}, but a walkthrough needs a chaos script{advice}")
    original = replace(original, typed=typed or as_argument(path)).with_profile(profile)
    commentary = commentary_of(text)
    if len(commentary.captions) > MOST_CAPTIONS:
        count = len(commentary.captions)
        raise BadInput(f"{original.where}: a walkthrough can have at most {MOST_CAPTIONS} captions, not {count:,}")
    return original, commentary


def _reject_unanswerable_questions(stops: Sequence[Stop], end: Position, place: Place) -> None:
    for stop in stops:
        if stop.comment.question and stop.position == end:
            problem = 'nothing runs after this question; add the steps that answer it below, such as "wait 1s"'
            raise place.wrong(stop.comment.question[0][0], problem)


def _slides_of(stop: Stop) -> tuple[tuple[Passage, ...], ...]:
    """Return the slide with a stop's caption, or none if it has only a question."""
    return ((Passage("plain", stop.text),),) if stop.text else ()


def _variant(original: Scenario, settings: Sequence[str], design: Design) -> Scenario:
    """Return the script with `settings` and one configuration of its comparison, which has priority over them."""
    if not design:
        return edited(original, settings)
    compared = set(map(key_of, design))
    others = [setting for setting in settings if key_of(setting) not in compared]
    where = f"with {format_for_title(design)}"
    variant = edited(original, (*others, *design), where)
    refuse_too_few_nodes(variant, where)
    return variant


def _first_position(run: Run, stops: Sequence[Stop]) -> Position:
    """Return the position of the introduction: after the cluster has booted, unless something happens before that."""
    end = end_of(run)
    limits = [WARM_UP, end.at, *(stop.position.at for stop in stops[:1])]
    if end.commands:
        limits.append(run.session.interventions[0].at)
    return Position(min(limits), commands=0)


def _introduction(
    commentary: Commentary, run: Run, tiles: Sequence[str], settings: Sequence[str], designs: Sequence[Design]
) -> tuple[tuple[Passage, ...], ...]:
    """Return the first slides: the script's own introduction, and the settings that differ from the script's."""
    paragraphs = list(commentary.introduction)
    if not paragraphs:
        spec = run.scenario.spec
        systems = join_with_and([title_of(spec, service) for service in tiles])
        paragraphs.append(f"The cluster runs {systems} on {counted(len(spec.nodes), 'server')}.")

    if settings:
        paragraphs.append(f"This walkthrough plays the run with {format_for_title(settings)}.")
    if other := next((design for design in designs if not set(design) <= set(settings)), None):
        options = as_options(other).strip()
        paragraphs[-1] += f" The script compares {len(designs)} configurations."
        paragraphs[-1] += hint(f" To play another, add `{options}`.", "")
    return tuple((Passage("plain", visible(paragraph)),) for paragraph in paragraphs)
