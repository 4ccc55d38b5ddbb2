"""What a link to the playground in a browser can open: the part of the address after `#`.

It names or contains things, and is never a path. A terminal reads a link from its text, and contacts no address.
"""

import re
from typing import NamedTuple
from urllib.parse import parse_qsl

from playground.io import BadInput, as_argument, brief

LINK = re.compile(r"<?https?://[^#\s]*(?:#([^>]*))?>?")
"""Mail programs put a link between angle brackets, and wrap it."""
FORMS = ({"scenario", "seed"}, {"lesson", "lang", "restart", "scene"}, {"run"}, {"script"})
"""The fields that go together."""
VALID = "#scenario=NAME&seed=NUMBER, #lesson=NAME&lang=LANGUAGE, #run=LINE or #script=TEXT"


class Address(NamedTuple):
    """With no field, it is the dashboard with its tour."""

    scenario: str = ""
    seed: int | None = None
    lesson: str = ""
    lang: str = "en"
    run: str = ""
    restart: bool = False
    """Whether the lesson begins again, in its newest edition."""
    scene: int | None = None
    """The scene at which the lesson opens, counted from 1 as on the screen."""
    script: str = ""
    """A chaos script, as `script_links.pack` encodes it."""


def read_address(fragment: str) -> Address:
    """Raises BadInput."""
    if fragment.startswith("run=") and "#script=" in fragment:
        # A program has appended the output of `playground share` to `#run=`, as it could in earlier releases.
        fragment = fragment.rpartition("#")[2]
    pairs = parse_qsl(fragment, keep_blank_values=True)
    fields = dict(pairs)
    lacks_lesson = "lesson" not in fields and not fields.keys().isdisjoint({"lang", "restart", "scene"})
    fits = any(fields.keys() <= form for form in FORMS) and not lacks_lesson
    if not fits or len(fields) < len(pairs) or not all(fields.values()):
        raise BadInput(f'the link ends in "#{brief(fragment)}", but it must end in {VALID}')
    seed = fields.pop("seed", None)
    if seed is not None and not re.fullmatch(r"-?[0-9]{1,18}", seed):
        raise BadInput(f'the seed must be a whole number of at most 18 digits, not "{brief(seed)}"')
    restart = fields.pop("restart", None)
    if restart not in (None, "yes"):
        raise BadInput(f'"restart" must be "yes" or left out, not "{brief(restart)}"')
    scene = fields.pop("scene", None)
    if scene is not None and not re.fullmatch(r"[1-9][0-9]{0,5}", scene):
        raise BadInput(f'the scene must be a positive whole number, not "{brief(scene)}"')
    return Address(seed=_as_number(seed), restart=restart is not None, scene=_as_number(scene), **fields)


def _as_number(digits: str | None) -> int | None:
    return None if digits is None else int(digits)


def script_in(text: str) -> str:
    """Return the packed script of a link, or of its end from `#script=` on; otherwise "". Raises BadInput."""
    link = LINK.fullmatch(text.strip())
    fragment = (link[1] or "") if link else text.strip().removeprefix("#")
    is_link = link is not None or text.strip().startswith("#")
    return read_address(fragment).script if is_link and "script=" in fragment else ""


def address_in(text: str) -> Address | None:
    """Return the run, script or scenario of a whole link; None if the text is no link. Raises BadInput."""
    if script := script_in(text):
        return Address(script=script)
    if (link := LINK.fullmatch(text.strip())) is None:
        return None
    address = read_address(link[1] or "")
    if address.lesson:
        name = as_argument(brief(address.lesson))
        raise BadInput(f'the link opens a lesson, not a run; "playground learn {name}" opens that')
    if not (address.run or address.scenario or address.script):
        raise BadInput('the link names no run; the page\'s button Share copies one that ends in "#run=..."')
    return address
