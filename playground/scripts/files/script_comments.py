"""Reads the captions in a chaos script's comments, and writes a text as such a comment.

A *block* is a sequence of adjacent lines that have only a comment. A caption may have a question in a fence, and
*directives* on what its scene shows. Both are only collected here, so that an error in them concerns no command but
`playground learn`. docs/guide/walkthroughs.md has the rules.
"""

import re
from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import NamedTuple
from unicodedata import east_asian_width

from playground.io import SIGNATURE, brief, visible
from playground.scripts.files.built_in import QUESTION_MARKS, comment_text, join_lines, opens_question, title_line_of
from playground.scripts.files.chaos_script import has_valid_syntax
from playground.scripts.files.script_header import NumberedText, is_header_line

MOST_CAPTIONS = 500

QUOTE = "> "
"""Starts a comment that is a caption whatever follows."""

ZOOM = "zoom:"
"""Starts the directive that names the one service whose tile a scene shows."""
HIDE = "hide:"
"""Starts the directive that names the details to omit from its scene on."""

_CLOSING_FENCE = re.compile(r"`{3,}")
_LABEL = re.compile(r"[a-z][\w-]*:")
"""The start of a directive for another tool, or of a command with its service."""
_TILES = re.compile(r"#+\s*tiles:(.*)")
_REMINDER = re.compile(r"(TODO|FIXME)\b")
_SENTENCE_ENDS = (".", "!", "。", "！", *QUESTION_MARKS)


class Comment(NamedTuple):
    """A caption, with the number of its first line. Its text is safe to print."""

    line: int
    text: str
    """Empty for a question that follows no caption."""
    directives: tuple[NumberedText, ...] = ()
    question: tuple[NumberedText, ...] = ()
    """The lines from the opening fence to the closing one or, if that is missing, to the end of the block."""

    @property
    def markup(self) -> tuple[str, ...]:
        """The directives and the question, for `as_comment`."""
        return tuple(text for _, text in (*self.directives, *self.question))


class IgnoredComment(NamedTuple):
    """A line with only a comment that is shown nowhere, and a sentence that gives the reason and the remedy."""

    line: int
    explanation: str


class Commentary(NamedTuple):
    """The prose of a script, apart from its title."""

    introduction: list[str]
    captions: list[Comment]
    ignored: list[IgnoredComment]


def commentary_of(source: str) -> Commentary:
    """Find the introduction and the captions of a valid script, and the comments that are neither."""
    lines = list(enumerate(map(str.strip, source.split("\n")), 1))
    header_lines = [number for number, text in lines if is_header_line(text)]
    header_start = min(header_lines, default=0)
    header_end = max(header_lines, default=0)
    title_line = title_line_of(source)
    first_text_line = next((number for number, text in lines if text and not text.startswith("#!")), 0)

    opening: list[Comment] = []
    captions: list[Comment] = []
    ignored: list[IgnoredComment] = []
    for is_comment, group in groupby(lines, key=lambda line: line[1].startswith("#")):
        if not is_comment:
            continue
        block = list(group)
        first_line, _ = block[0]
        last_line, _ = block[-1]
        paragraphs, skipped = _read_block([line for line in block if line[0] != title_line])
        ignored += skipped
        is_opening = first_line <= max(first_text_line, title_line) or last_line + 1 < header_start
        # A question is never dropped, so one above a setting stops before the first step.
        asking = next((index for index, comment in enumerate(paragraphs) if comment.question), None)
        if is_opening:
            opening += paragraphs[:asking]
            captions += paragraphs[asking:] if asking is not None else []
        elif first_line > header_end or asking is not None:
            captions += paragraphs
        else:
            skipped_lines = {comment.line for comment in skipped}
            reason = f"it stands above a setting; to show it, move it below line {header_end}"
            ignored += [
                _ignore(number, line, reason)
                for number, line in block
                if number not in skipped_lines and not _is_markup(line)
            ]

    # Without a title or a header, the first block of a captioned script is the caption of its first step.
    if captions and not title_line and not header_end:
        return Commentary([], [*opening, *captions], sorted(ignored))
    misplaced = {directive for comment in opening for directive in comment.directives}
    misplaced -= {directive for comment in captions for directive in comment.directives}
    reason = "is ignored in the introduction, which has the picture of the first caption"
    ignored += [IgnoredComment(number, f'the comment "{brief(text)}" {reason}') for number, text in misplaced]
    return Commentary([comment.text for comment in opening], captions, sorted(ignored))


def as_comment(text: str, markup: Sequence[str] = ()) -> str:
    """Format any text as lines that are read back as one caption, wherever they stand below a script's header.

    White space is collapsed, and control characters are escaped. The result is empty for a blank text without `markup`.
    """
    text = visible(" ".join(text.split()))
    looks_like_markup = text.startswith(QUOTE.strip()) or f"# {text}".startswith(SIGNATURE) or opens_question(text)
    if text and (looks_like_markup or _why_not_prose(text)):
        text = QUOTE + text
    lines = "".join(f"# {visible(line)}\n" for line in (text, *markup) if line)
    return f"\n{lines}" if lines else ""  # The blank line separates it from a comment above.


def tiles_comment(services: Sequence[str]) -> str:
    """Format the comment that chooses the tiles of a walkthrough. It is not a caption."""
    return f"# tiles: {' '.join(services)}\n"


def tiles_in(source: str) -> tuple[str, ...]:
    """Return the names in a script's first `tiles_comment`, if it has one. They need not be services."""
    for line in source.split("\n"):
        if found := _TILES.fullmatch(line.strip()):
            return tuple(dict.fromkeys(found[1].replace(",", " ").split()))
    return ()


def _read_block(block: Sequence[NumberedText]) -> tuple[list[Comment], list[IgnoredComment]]:
    """Return the captions in a block, and its ignored lines. A line that is not prose separates two captions."""
    captions: list[Comment] = []
    ignored: list[IgnoredComment] = []
    directives: list[NumberedText] = []
    paragraph = ""
    lines = iter(block)
    for number, line in lines:
        text = visible(comment_text(line))
        if _is_markup(line):
            paragraph = ""
        elif opens_question(text):
            if not captions or captions[-1].question:
                captions.append(Comment(number, ""))
            captions[-1] = captions[-1]._replace(question=((number, text), *_rest_of_question(line, lines)))
            paragraph = ""
        elif not _ends_sentence(text, paragraph) and text.startswith((ZOOM, HIDE)):
            directives.append((number, text))
            paragraph = ""
        elif not _ends_sentence(text, paragraph) and (reason := _why_not_prose(text)):
            ignored.append(_ignore(number, line, f'{reason}; to show it, start it with "# {QUOTE}"'))
            paragraph = ""
        elif paragraph:
            paragraph = join_lines(paragraph, text.removeprefix(QUOTE))
            captions[-1] = captions[-1]._replace(text=paragraph)
        else:
            paragraph = text.removeprefix(QUOTE)
            captions.append(Comment(number, paragraph))

    if not captions:
        reason = "is ignored because no caption adjoins it"
        ignored += [IgnoredComment(number, f'the comment "{brief(text)}" {reason}') for number, text in directives]
    return [caption._replace(directives=tuple(directives)) for caption in captions], ignored


def _rest_of_question(opening: str, lines: Iterator[NumberedText]) -> Iterator[NumberedText]:
    """Take the lines up to the closing fence. They keep their indentation, which continues the line above."""
    margin = _indentation(opening)
    for number, line in lines:
        text = visible(line.lstrip("#").strip().replace("\t", " "))
        if text:
            yield number, f"  {text}" if _indentation(line) > max(margin, 1) else text
        if _CLOSING_FENCE.fullmatch(text):
            return


def _indentation(line: str) -> int:
    """Return the number of columns between the `#` of a comment line and its text."""
    text = line.lstrip("#").expandtabs()
    return len(text) - len(text.lstrip())


def _ignore(number: int, line: str, reason: str) -> IgnoredComment:
    return IgnoredComment(number, f'the comment "{brief(comment_text(line))}" is not a caption because {reason}')


def _is_markup(line: str) -> bool:
    """Return whether a comment line is a separator, a shebang, the marker of a saved script or a choice of tiles."""
    return not comment_text(line) or line.startswith(("#!/", SIGNATURE)) or _TILES.fullmatch(line) is not None


def _ends_sentence(text: str, paragraph: str) -> bool:
    """Return whether the text is the last line of a wrapped sentence, which may start with "heal" or "leader:"."""
    is_unfinished = bool(paragraph) and not paragraph.endswith(_SENTENCE_ENDS)
    return is_unfinished and text[:1].islower() and text.endswith(_SENTENCE_ENDS)


def _why_not_prose(text: str) -> str:
    """Return the reason why the text of a comment is not a caption, or "" if it is one."""
    if text.startswith(QUOTE):
        return ""
    # Emoji are wide, unlike the characters with which people draw a rule.
    if not any(character.isalnum() or east_asian_width(character) == "W" for character in text):
        return "it has no words"
    if marker := _LABEL.match(text) or _REMINDER.match(text):
        return f'it starts with "{brief(marker[0])}"'
    # "Heal the network" parses too, so only a lowercase line can be a command that was commented out.
    if text[0].islower() and has_valid_syntax(text):
        return "it could be a step or setting that was commented out"
    return ""
