"""The built-in scenarios by name and title. Listing them parses no steps and loads no system."""

import os
import re
import tomllib
from functools import cache, reduce
from itertools import chain, takewhile
from pathlib import Path
from unicodedata import east_asian_width

from playground.io import DIRECTIONAL_MARKS, SIGNATURE, read_text

FOLDER = Path(__file__).parents[2] / "scenarios"
LABS = Path(__file__).parents[2] / "labs"
"""It has a folder for each built-in lab, whose tests are scenarios too."""
SUFFIX = ".toml"
SCRIPT_SUFFIX = ".chaos"
QUESTION_MARKS = ("?", "？", "؟", "\N{GREEK QUESTION MARK}")
"""The question marks of Latin, Chinese or Japanese, Arabic and Greek script."""
_QUESTION_FENCE = re.compile(r"`{3,}+ ?(pre[cdit]{2,5}\w{0,3}|quiz)", re.IGNORECASE)

# Files in the folder of a lab.
HANDOUT = "README.md"
RULES = "rules.py"

LECTURES = ("join-a-ring", "overwritten-write", "add-consumer")
"""The examples that explain one idea at a time, with questions for `playground learn`."""
TOPICS = {
    "Ring, Raft and Kafka": ("one-crash", "network-partition", "add-node", "random-faults"),
    "The hash ring": ("hash-mod-n", "virtual-nodes", "allocated-tokens", "stale-reads", "store-a-file"),
    "Raft and Paxos": (
        "three-or-five",
        "election-timeout",
        "paused-leader",
        "region-outage",
        "replace-member",
        "raft-or-paxos",
    ),
    "Kafka": ("acks", "rolling-deploy", "rolling-restart", "two-topics", "zone-outage"),
    "Load and overload": (
        "scale-out",
        "lose-a-node",
        "cure-overload",
        "throttle-a-join",
        "hot-spot",
        "stop-retry-storm",
    ),
    "Locks and load balancing": ("paused-lock-holder", "slow-worker"),
    "Lectures with questions (playground learn NAME)": LECTURES,
}
EXAMPLES = tuple(chain.from_iterable(TOPICS.values()))
"""The built-in chaos scripts, in the order of the list. Each asks one question, and is meant to be copied."""
SCRIPTS = (*EXAMPLES, "more-nodes", "hot-key")
"""All built-in chaos scripts. Two are not in that list, where `scale-out` and `hot-spot` ask their questions."""


@cache
def built_in_scenarios() -> tuple[str, ...]:
    """The names of the built-in scenarios in TOML, sorted."""
    return tuple(sorted(path.stem for path in FOLDER.glob(f"*{SUFFIX}")))


def all_names() -> tuple[str, ...]:
    """The examples, and then the scenarios in TOML."""
    return (*SCRIPTS, *built_in_scenarios())


def is_built_in(name: str) -> bool:
    """Whether the name stands for one of ours. A user's file wins over an example, whose name it may have had first."""
    return name in built_in_scenarios() or (name in SCRIPTS and not os.path.isfile(name))


def source_of(name: str) -> str:
    """The text of a built-in scenario or an example."""
    path = FOLDER / "examples" / f"{name}{SCRIPT_SUFFIX}" if name in SCRIPTS else FOLDER / f"{name}{SUFFIX}"
    return path.read_text(encoding="utf-8")


def comment_text(line: str) -> str:
    """Return the text of a line that has only a comment, without the `#` or `##` around it."""
    text = line.strip()
    if text.startswith("##") and text.rstrip("#").endswith(" "):
        text = text.rstrip("#")
    return " ".join(text.lstrip("#").split())


def opens_question(text: str) -> bool:
    """Return whether the text of a comment is the opening fence of a question, which may be misspelt."""
    return _QUESTION_FENCE.fullmatch(text) is not None


def join_lines(first: str, second: str) -> str:
    """Join two lines of a paragraph. Chinese and Japanese have no spaces between words."""
    if all(east_asian_width(character) in ("W", "F") for character in first[-1:] + second[:1]):
        return first + second
    return f"{first} {second}".strip()


def title_line_of(script: str) -> int:
    """Return the number of the line with a script's title, or 0. That is its first text, if it is a question."""
    for number, line in enumerate(script.split("\n"), 1):
        if line.startswith(("#!", SIGNATURE)) or not any(map(str.isalnum, line)):
            continue
        text = comment_text(line).rstrip(DIRECTIONAL_MARKS)
        is_title = line.lstrip().startswith("#") and text.endswith(QUESTION_MARKS) and not text.startswith(">")
        return number if is_title else 0
    return 0


def question_of(script: str) -> tuple[str, str]:
    """Return a script's title, and the comment right below it. Both are empty if it has no title."""
    title_line = title_line_of(script)
    if not title_line:
        return "", ""
    block = takewhile(lambda line: line.lstrip().startswith("#"), script.split("\n")[title_line - 1 :])
    title, *others = (comment_text(line) for line in block if not line.startswith(SIGNATURE))
    prose = takewhile(lambda text: not opens_question(text), (text for text in others if not text.startswith("tiles:")))
    return title, reduce(join_lines, (text for text in prose if any(map(str.isalnum, text))), "")


def lab_rules(part: str) -> list[Path]:
    """The files with rules for the tests in the folder `part` of a lab: that of the whole lab, and then the part's own.

    `part` is an absolute path, or one among the built-in labs. There are none if it is empty, or no part of a lab.
    """
    folder = LABS / part
    if not part or not (folder.parent / HANDOUT).is_file():
        return []
    files = (path for path in (folder.parent / RULES, folder / RULES) if path.is_file())
    # Any project can have a README.md and a rules.py.
    return [
        path for path in files if re.search(r"^(from playground |import playground|workload *=)", read_text(path), re.M)
    ]


def titles() -> dict[str, str]:
    """The title of each built-in scenario, by name."""
    return {name: tomllib.loads(source_of(name))["title"] for name in built_in_scenarios()}
