"""Find the script in the command line of a user's program, and derive a node name from it.

A command line is a text such as `consumer.py --group g` or `ID=1 python -m app.server`, which `start_line` parses. A
*stem* is a proposed node name, which `Setup.program_nodes` then makes unique.
"""

import os
import re
from pathlib import Path

from playground.config import LONGEST_NAME
from playground.io import BadInput, brief
from playground.usercode.hosts.program import parse_start_line

_SUFFIX_LENGTH = 4
"""The number of characters of a node's name that are reserved for a suffix."""


def words_of(line: str) -> list[str]:
    """Split a command line into its script (or `-m` and a module) and arguments. Raises BadInput if it is invalid."""
    try:
        words = [*parse_start_line(line).words]
    except ValueError as error:
        raise BadInput(f'invalid command line "{brief(line)}": {str(error).lower()}') from None
    if not words or words == ["-m"]:
        raise BadInput('specify a Python script and any arguments, as in "consumer.py --group g"')
    return words


def script_path(line: str) -> str:
    """Return the path of the file that a command line runs."""
    first_word, *arguments = words_of(line)
    if first_word != "-m":
        path, _, _ = first_word.partition("::")
        return path
    module_path = arguments[0].replace(".", os.sep)
    if os.path.isfile(f"{module_path}.py"):
        return f"{module_path}.py"
    return os.path.join(module_path, "__main__.py")


def import_root(line: str) -> Path:
    """Return the directory of a command line's script, or the working directory for `-m`."""
    if words_of(line)[0] == "-m":
        return Path()
    return Path(script_path(line)).parent


def distinguish_by_arguments(stems: list[str], lines: tuple[str, ...]) -> list[str]:
    """Extend duplicate stems with the first argument that is short and differs among their command lines.

    `raft.py 0` and `raft.py 1` become `raft0` and `raft1`, which matches the IDs in the programs' own output.
    """
    duplicates = [index for index, stem in enumerate(stems) if stems.count(stem) > 1]
    argument_lists = [_argument_values(lines[index]) for index in duplicates]

    for column in zip(*argument_lists, strict=False):
        are_distinct = len(set(column)) == len(column)
        if are_distinct and all(re.fullmatch(r"\w{1,6}", argument, re.ASCII) for argument in column):
            extended = list(stems)
            for index, argument in zip(duplicates, column, strict=True):
                extended[index] += f"_{argument}"
            # Drop the underscore between a word and a number.
            return [re.sub(r"(?<=[a-z]{2})_(?=\d+$)", "", name)[:LONGEST_NAME] for name in extended]
    return stems


def _argument_values(line: str) -> list[str]:
    """Return the values of a command line's environment variables, followed by its arguments."""
    parsed = parse_start_line(line)
    variable_values = [assignment.partition("=")[2] for assignment in parsed.variables]
    return [*variable_values, *parsed.words[1:]]


def stem_of(line: str) -> str:
    """Derive a node name from the script of a command line. Raises BadInput if the command line is invalid."""
    path = Path(script_path(line))
    script_name = path.parent.name if path.stem == "__main__" else path.stem
    stem = re.sub(r"\W+", "_", script_name, flags=re.ASCII).strip("_")

    resembles_default_node = re.fullmatch(r"[nc]\d+", stem)  # Such as the server n1 or the client c1.
    if not stem[:1].isalpha() or resembles_default_node:
        stem = f"app_{stem}"
    return stem[: LONGEST_NAME - _SUFFIX_LENGTH]
