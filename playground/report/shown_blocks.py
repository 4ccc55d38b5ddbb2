"""Chooses and words the output of a script's `show` and `follow` steps for a report, whatever its format."""

import re
from collections.abc import Iterable, Iterator

from algorithms.machine import counted
from playground.io import visible
from playground.record import COLUMNS, RunRecord, WalkBlock
from playground.report.sentences import seconds
from playground.text import Block, Bullets, Paragraph, Table, Tone, Wrap, bullets, numbers


def blocks_to_show(result: RunRecord, *, verbose: bool) -> Iterator[Block]:
    """Yield the blocks whose content is not already in the report's timeline or summary."""
    for block in result.shown:
        if isinstance(block, WalkBlock):
            heading = Paragraph(f"{visible(block.label)}, step by step:", Tone.STRONG, Wrap.ON_SCREEN)
            yield Bullets([heading, *(item._replace(depth=1) for item in _lines(block.lines).items)])
        elif block.columns == COLUMNS:  # The summary has the numbers of this comparison of services.
            if verbose:
                yield _lines(block.lines)
        elif result.is_summed_up(block) and not verbose:
            continue
        elif block.columns:
            rows = [[visible(cell) for cell in row] for row in (block.columns, *block.rows)]
            yield Paragraph(f"{visible(block.label)}, as of {seconds(block.at)}:", wrap=Wrap.ON_SCREEN)
            yield Table(rows, numbers, numeric=range(1, len(block.columns)), wrap=Wrap.ON_SCREEN)
            yield _lines(block.lines)
        elif result.account is None:  # Otherwise the timeline has the single values.
            yield _lines(_value_sentence(block.label, value, seconds(block.at)) for value in block.answers)


def _lines(lines: Iterable[str]) -> Bullets:
    return bullets(map(visible, lines), wrap=Wrap.ON_SCREEN)


def _value_sentence(label: str, value: str, when: str) -> str:
    """Word the single value of a `show` step. A count of lost records has a plainer sentence of its own."""
    lost_records = re.fullmatch(r"number of ((?:acknowledged )?record)s lost(.*)", label)
    if lost_records and value.isdigit():
        noun, qualifier = lost_records.groups()
        return f"in total, {counted(int(value), noun)} had been lost{qualifier} by {when}"
    return f"at {when}, {_as_subject(label)} is {value}"


def _as_subject(label: str) -> str:
    """Make a label the subject of a sentence. It is the scenario's own text, so it is quoted unless it surely fits."""
    if label.startswith("number of "):
        return f"the {label}"
    is_function_call = re.fullmatch(r"[\w-]+\(.*\)", label)
    if is_function_call:
        return f"`{label}`"
    return f'the value of "{label}"'
