"""Writes HTML. Every page is a Jinja template that extends `text/base.html`, which has the content security policy.

A value in a template is text: it is escaped, and its control characters are made visible. Should markup from outside
ever get through, the policy still lets it neither run a script nor reach the network.

Fill in a template with `render`, and add it to the package data in `pyproject.toml`. The policy allows only the
`scripts` that are passed to `render`. Build pictures with `element` and `picture` from `playground/text/svg.py`.
"""

import json
import re
from base64 import b64encode
from functools import cache
from hashlib import sha256
from pathlib import Path
from typing import Any

from jinja2 import Environment, FileSystemLoader, StrictUndefined

from playground.io import visible_lines

_ROOT = Path(__file__).parent.parent


def render(template: str, **values: object) -> str:
    """A page or a part of one. `template` is a path within the package `playground`.

    A page needs a `title`. It may have a `language`, and `scripts`: the sources of the only scripts that it will run.
    """
    return _environment().get_template(template).render(values)


@cache
def source(path: str) -> str:
    """The text of a style sheet or a script within the package `playground`.

    A script is escaped to ASCII, so that it keeps its hash if the page is saved in another encoding.
    """
    text = (_ROOT / path).read_text(encoding="utf-8")
    return re.sub(r"[^\0-\x7f]", lambda found: json.dumps(found[0])[1:-1], text) if path.endswith(".js") else text


def _as_text(value: Any) -> Any:
    return value if hasattr(value, "__html__") else visible_lines(str(value))


@cache
def _environment() -> Environment:
    found = Environment(
        loader=FileSystemLoader(_ROOT),
        autoescape=True,
        finalize=_as_text,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
    )
    found.globals |= {"source": source, "language": "en", "scripts": ()}
    found.filters["sha256"] = lambda script: b64encode(sha256(script.encode()).digest()).decode()
    found.filters["seconds"] = lambda microseconds: f"{microseconds / 1e6:.3f} s"
    found.filters["percent"] = "{:.3%}".format
    found.filters["number"] = "{:,}".format
    return found
