"""What a report on many runs needs to stand alone in a design review: its question, setup, limits and command."""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from msgspec.structs import replace

from playground.config import format_for_title, short_timeouts
from playground.experiments.compare.comparison_answer import listed_headings
from playground.record import RunSetup
from playground.report import setup_blocks
from playground.runner import setup_of
from playground.scripts.files import Design, Scenario, heading_of
from playground.text import Block, Code, Command, Document, Paragraph, Section, Tone


class Subject(NamedTuple):
    """What was run."""

    scenarios: Mapping[Design, Scenario]
    """The scenario of each configuration, by its settings."""
    comment: str
    """The description that the scenario's author wrote."""
    command: str
    """The shell command that repeats all runs."""

    def limits(self) -> Iterator[str]:
        """Yield what any simulation of these scenarios assumes."""
        yield "These results come from a simulation, not from measurements of a real system."
        if any(short_timeouts(scenario.spec) for scenario in self.scenarios.values()):
            yield "Timeouts are shorter than the defaults of the real systems."


def for_review(document: Document, subject: Subject, question: str, answer: str = "") -> Document:
    """Frame a report for a design review. Its title becomes the start of the `answer`.

    The new title is the scenario's own question if it has one, and otherwise `question`.
    """
    own_question = next(iter(subject.scenarios.values())).question
    blocks: list[Block] = [
        Paragraph(f"{document.title.whole.removesuffix('.')}. {answer}", Tone.STRONG),
        *(Paragraph(" ".join(paragraph.split())) for paragraph in subject.comment.split("\n\n")),
        Section("Setup", list(_setups(subject))),
        *document.blocks,
        Section("Reproduce", [Command("", subject.command)]),
    ]
    return Document(Paragraph(own_question or question, document.title.tone), blocks)


def _setups(subject: Subject) -> Iterator[Block]:
    """Describe each distinct cluster once, and then each distinct script, with a `compare` line for the settings."""
    scenarios = list(subject.scenarios.values())
    shared = tuple(setting for setting in scenarios[0].stated if all(setting in own.stated for own in scenarios))
    clusters: dict[Design, RunSetup] = {}
    scripts: dict[Design, str] = {}
    for design, scenario in subject.scenarios.items():
        spec = scenario.spec
        setup = setup_of(replace(scenario, stated=shared), (*spec.nodes, *spec.clients))
        clusters[design] = replace(setup, script="")
        scripts[design] = setup.script.strip()
    if len(set(scripts.values())) == 1:
        scripts = {design: _with_compare_line(script, subject) for design, script in scripts.items()}

    if len(scenarios) > 1:
        yield Paragraph(f"Configurations: {'; '.join(map(format_for_title, subject.scenarios))}.")
    for introduction, cluster in _distinct(clusters):
        yield Paragraph(introduction)
        yield from setup_blocks(cluster)
    for introduction, script in _distinct(scripts):
        if script:
            yield Paragraph(introduction)
            yield Code(script)
    if scenarios[0].chaos:
        yield Paragraph("Each run also has random faults, which depend on its seed.")


def _with_compare_line(script: str, subject: Subject) -> str:
    """Add the line that makes a script run all configurations. It follows the `use` line, if there is one."""
    values: dict[str, dict[str, None]] = {}
    for design in subject.scenarios:
        for setting in design:
            key, _, value = setting.partition("=")
            values.setdefault(key, {})[value] = None
    alternatives = [f"{key}={','.join(own)}" for key, own in values.items() if len(own) > 1]
    if not script or not alternatives:
        return script

    lines = script.splitlines()
    first = next(iter(subject.scenarios.values()))
    lines.insert(1 if first.cluster else 0, f"compare {' '.join(alternatives)}")
    return "\n".join(lines)


def _distinct[T](values: Mapping[Design, T]) -> Iterator[tuple[str, T]]:
    """Yield each distinct value with a line that names its configurations. The line is empty if all have that value."""
    seen: list[T] = []
    for value in values.values():
        if value in seen:
            continue
        seen.append(value)
        headings = [heading_of(design) for design, own in values.items() if own == value]
        yield "" if len(headings) == len(values) else f"With {listed_headings(headings)}:", value
