"""What it takes to try a failure again after the code has changed, and how a failure's file holds that.

A recipe names no code, except for `--rules` and `--write`, which need consent. A new field needs a default.
"""

import os
import re
import textwrap
from hashlib import blake2b
from typing import Any

import msgspec
from msgspec.structs import asdict, replace

from playground.cluster import Intervention, PackedLines
from playground.io import RECORDING, BadInput, as_argument, consent, read_text, visible
from playground.migrations import migrate_failure_recipe
from playground.usercode.hosts.maelstrom import Schedule, files_of
from playground.usercode.hosts.maelstrom.hosting import code_of
from playground.usercode.testing.options import EFFORT_OPTIONS, OF_THE_CODE, REPORT_OPTIONS, Options
from playground.usercode.testing.plan import Scope
from playground.usercode.testing.programs.setup import is_command

HEADING = "# Data for `playground test CODE THIS-FILE`, which replays this failure against edited code:"
IN_A_FILE = re.compile(r'^#: (\S+)|"recipe": *"([^"]+)"', re.MULTILINE)
"""A scenario has it in comments, and a recording in its origin."""


class Recipe(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A failure is the same if `check` and `exception` are. Its sentence and its line change with unrelated edits."""

    check: str
    exception: str = ""
    flags: dict[str, Any] = {}
    """The fields of `Options` that have shaped the test."""
    tested: Scope | None = None
    """What that test has included."""
    was_widened: bool = False
    """Whether a run has widened the first plan."""
    version: str = ""
    """A hash of a node's code."""
    schedule: Schedule | None = None
    """From the schedule search. The remaining fields are for a full simulation."""
    seed: int = 1
    faults: tuple[Intervention, ...] = ()
    until: int = 0
    has_drawn_settings: bool = False
    has_crash: bool = False
    seeds_needed: int = 1
    """How many seeds it took to find, which tells how rare it is."""

    @property
    def scope(self) -> Scope:
        return self.tested or Scope()

    @property
    def identity(self) -> tuple[str, str]:
        return self.check, self.exception

    @property
    def packed(self) -> str:
        return PackedLines.of([msgspec.json.encode(self)]).zlib

    @property
    def as_comments(self) -> str:
        return "\n".join(("", HEADING, *(f"#: {line}" for line in textwrap.wrap(self.packed, 116)), ""))

    def completing(self, options: Options) -> Options:
        """The options with the flags of that test, where they have none of their own."""
        return replace(options, **flags_of(msgspec.convert(self.flags, Options)) | flags_of(options))


def flags_of(options: Options) -> dict[str, Any]:
    usual = asdict(Options())
    left_out = (*OF_THE_CODE, *EFFORT_OPTIONS, *REPORT_OPTIONS)
    return {name: value for name, value in asdict(options).items() if value != usual[name] and name not in left_out}


def version_of(node: str) -> str:
    return blake2b(ascii(code_of(node)).encode(), digest_size=8).hexdigest()


def is_a_failure_file(argument: str) -> bool:
    """A command such as "app.py settings.toml" is none."""
    return argument.lower().endswith((".json", ".toml")) and (os.path.isfile(argument) or " " not in argument)


def decode_recipe(encoded: bytes) -> Recipe:
    """Decode the JSON of a recipe, whichever release has stored it. Raises msgspec.DecodeError."""
    stored = msgspec.json.decode(encoded, type=dict[str, Any])
    migrate_failure_recipe(stored)
    return msgspec.convert(stored, Recipe, str_keys=True)


def recipe_in(path: str) -> Recipe:
    """Raises BadInput."""
    source = read_text(path, RECORDING)
    packed = "".join(map("".join, IN_A_FILE.findall(source)))
    if not packed:
        command = f"playground {'run' if path.lower().endswith('.toml') else 'replay'} {as_argument(path)}"
        what = f"{path} is not a failure saved by playground test (release 0.6.0 or later)"
        raise BadInput(visible(f"{what}; to run it unchanged, use: {command}"))
    what = f"the saved failure in {visible(path)}"
    try:
        recipe = decode_recipe(PackedLines(packed).content(what))
        options = msgspec.convert(recipe.flags, Options)
    except msgspec.DecodeError, RecursionError:
        raise BadInput(f"{what} is damaged") from None
    lines = filter(None, (options.rules, *filter(is_command, options.writes)))
    accesses = [consent.Access("start", line, tuple(files_of(line))) for line in lines]
    consent.allow(accesses, visible(path), source)
    return recipe
