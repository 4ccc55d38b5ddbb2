"""Chooses and words the output of a script's `show` and `follow` steps for a report, whatever its format."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from algorithms.machine import counted
from playground.io.escaping import visible
from playground.record.account import COLUMNS, WalkBlock
from playground.record.run_record import RunRecord
from playground.report.sentences import seconds


class ShownBlock(NamedTuple):
    """An optional heading and table, followed by lines. All texts are escaped for a terminal."""

    heading: str = ""
    table: Sequence[Sequence[str]] = ()
    """The column headings, followed by the rows."""
    lines: Sequence[str] = ()
    is_walkthrough: bool = False


def shown_blocks(result: RunRecord, *, verbose: bool) -> Iterator[ShownBlock]:
    """Yield the blocks whose content is not already in the report's timeline or summary."""
    for block in result.shown:
        lines = [visible(line) for line in block.lines]
        if isinstance(block, WalkBlock):
            yield ShownBlock(f"{visible(block.label)}, step by step:", lines=lines, is_walkthrough=True)
        elif block.columns == COLUMNS:  # The summary has the numbers of this comparison of services.
            if verbose:
                yield ShownBlock(lines=lines)
        elif result.is_summed_up(block) and not verbose:
            continue
        elif block.columns:
            table = [[visible(cell) for cell in row] for row in (block.columns, *block.rows)]
            yield ShownBlock(f"{visible(block.label)}, as of {seconds(block.at)}:", table, lines)
        elif result.account is None:  # Otherwise the timeline has the single values.
            sentences = [_value_sentence(block.label, value, seconds(block.at)) for value in block.answers]
            yield ShownBlock(lines=[visible(sentence) for sentence in sentences])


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
