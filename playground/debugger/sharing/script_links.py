"""Packs the text of a chaos script into a link, and reads such a link, which may come from anyone.

The link ends in `#script=` and the text, compressed with zlib and in URL-safe Base64. A first line, `#pinned {JSON}`,
has the seed and the sender's options. They are not added to the script's header, which would change its
line numbers, and the meaning of its first comment and of its `at` steps.
"""

import os
import re
import zlib
from base64 import urlsafe_b64encode
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Annotated, NamedTuple

import msgspec
from msgspec.structs import replace

from playground.cluster import keep_new, reads_a_file
from playground.io import (
    IN_BROWSER,
    KB,
    WHOLE,
    BadInput,
    Damaged,
    as_argument,
    brief,
    decode_url_base64,
    decoded,
    size_with_unit,
    state_folder,
    unpack,
)
from playground.language import write_command
from playground.migrations import migrate_link
from playground.model import TooMuchForLink, check_budget, commands_in, confined
from playground.runner import Run
from playground.scripts.files import SCRIPT_SUFFIX, Scenario, designs_of, edited, estimate_of, is_script, read_file

MOST_BYTES = 50 * KB
"""The size of a link's script after decompression."""
SITE_VARIABLE = "PLAYGROUND_SITE"
LOCAL_SITE = "http://127.0.0.1:8000/"
"""The address of the preview that `playground web --static` suggests. The project has no public site."""

_PINNED = "#pinned "
_UNNAMED = f"link{SCRIPT_SUFFIX}"
_FILE_NAME = rf"\A\w[\w.-]{{0,60}}\{SCRIPT_SUFFIX}\Z"
_SITE = re.compile(r"https?://[^#\s<>]+")


class Pins(msgspec.Struct, frozen=True, omit_defaults=True, forbid_unknown_fields=True):
    """What a link states besides its script. `name` is only shown, and never opened."""

    name: Annotated[str, msgspec.Meta(pattern=_FILE_NAME)] = _UNNAMED
    seed: Annotated[int, msgspec.Meta(ge=int(WHOLE.least), le=int(WHOLE.most))] | None = None
    settings: tuple[str, ...] = ()


class LinkedScript(NamedTuple):
    """A script whose steps read no files, with the options of `playground run` that repeat the sender's run."""

    text: str
    name: str
    seed: int
    settings: tuple[str, ...]
    variants: tuple[Scenario, ...]
    """The script with those settings, and then each configuration of its comparison."""


# ---------------------------------------------------------------- writing


def pack(text: str, path: str, seed: int | None = None, settings: Sequence[str] = ()) -> str:
    """Return the value of `#script=` for a script. Raises BadInput if the script is invalid or too large."""
    scenario = edited(read_file(text, path, settings), settings)
    name = Path(path).name
    if not re.match(_FILE_NAME, name):
        name = _UNNAMED
    pins = Pins(
        name=name,
        seed=scenario.seed if seed is None else seed,
        settings=tuple(settings),
    )
    content = f"{_PINNED}{msgspec.json.encode(pins).decode()}\n{text}".encode()
    if len(content) > MOST_BYTES:
        raise TooMuchForLink(f"the script is too large for a link: the limit is {size_with_unit(MOST_BYTES)}")
    return urlsafe_b64encode(zlib.compress(content, 9)).decode().rstrip("=")


def site_address(given: str | None = None) -> str:
    """Return the address of the browser version: `given`, or the environment's, or LOCAL_SITE. Raises BadInput."""
    site = given or os.environ.get(SITE_VARIABLE) or LOCAL_SITE
    address = site.partition("#")[0]  # The address may have been copied from an open lesson.
    if not _SITE.fullmatch(address):
        source = "--site" if given else SITE_VARIABLE
        raise BadInput(f'{source} must be an address such as https://example.org/play/, not "{brief(site)}"')
    return address


def link_to(packed: str, site: str) -> str:
    """Return the link that opens a packed script in the browser version at `site`."""
    return f"{site}#script={packed}"


# ---------------------------------------------------------------- reading


@contextmanager
def opened_link(packed: str, settings: Sequence[str] = ()) -> Iterator[LinkedScript]:
    """Yield the script of a link, and confine whatever the block runs. Raises BadInput with the reason.

    `settings` are the reader's own, and follow the sender's.
    """
    pins, text = _unpacked(packed)
    if not is_script(text, pins.name):
        raise BadInput("the link contains a TOML scenario, but only a chaos script is allowed")

    with confined() as budget:
        all_settings = (*pins.settings, *settings)
        scenario = edited(read_file(text, pins.name, all_settings), all_settings)

        alternatives = scenario.source.alternatives if scenario.source else ()
        designs = designs_of(alternatives, scenario.where) if alternatives else []
        variants = (scenario, *(edited(scenario, design) for design in designs))
        for variant in variants:
            _reject_outside_world(variant)
            estimate = estimate_of(variant)
            budget.check_plan(estimate.length, estimate.seconds, estimate.memory)
        yield LinkedScript(text, pins.name, scenario.seed if pins.seed is None else pins.seed, all_settings, variants)


def linked_scenario(packed: str) -> Scenario:
    """Return the script of a link as a scenario, after trial runs have kept within the budget. Raises BadInput."""
    with opened_link(packed) as script:
        for variant in script.variants:
            with Run.guarded(variant, script.seed) as run:
                run.play().result(check_budget)
        scenario = replace(read_file(script.text, script.name, script.settings), typed=kept_copy(script))
        return replace(edited(scenario, script.settings), seed=script.seed)


def kept_copy(script: LinkedScript) -> str:
    """Save the script among the user's runs, and return the argument by which a report's commands can name it."""
    if not IN_BROWSER:
        with suppress(BadInput):  # The link works without the copy.
            return as_argument(str(keep_new(state_folder() / "saved", "link", SCRIPT_SUFFIX, script.text.encode())))
    return "LINK"


def _unpacked(packed: str) -> tuple[Pins, str]:
    try:
        content = unpack(lambda: decode_url_base64(packed), MOST_BYTES, "the link's script")
    except Damaged:
        raise BadInput("the link is damaged or truncated; copy the whole link again") from None
    text = decoded(content, "the link's script")
    if not text.startswith(_PINNED):
        return Pins(), text

    first_line, _, text = text.partition("\n")
    try:
        stated = msgspec.json.decode(first_line.removeprefix(_PINNED), type=dict)
        pins = msgspec.convert(migrate_link(stated), Pins)
    except (msgspec.DecodeError, RecursionError) as error:
        raise BadInput(f"the link is invalid, or was made by a later release: {brief(str(error))}") from None
    return pins, text


def _reject_outside_world(scenario: Scenario) -> None:
    """Raise BadInput for anything that reaches beyond the simulation. `confined` has already checked the systems."""
    if scenario.spec.gateways:
        raise BadInput(f"{scenario.where}: a link may not have gateways, which serve real clients")
    for line in scenario.lines:
        for command in commands_in(line.step):
            if reads_a_file(command):
                place = f"{scenario.where}, line {line.number}"
                raise BadInput(
                    f"{place}: a link may not read files, as this step does: {brief(write_command(command))}"
                )
