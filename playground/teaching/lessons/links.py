"""Keeps Markdown's reference links, such as `[text][name]`, working when a lesson is divided into pages and captions.

The line `[name]: address` may stand anywhere in the file, but each part is displayed alone.
"""

import re
from collections.abc import Mapping
from typing import Any

_LABEL = re.compile(r"(?<!\\)\[((?:[^\[\]\\]|\\.)++)\]")


def addresses_in(text: str) -> dict[str, str]:
    """The addresses that this Markdown defines, by their normalised labels."""
    if "]:" not in text:
        return {}
    from markdown_it import MarkdownIt  # It is slow to load, and most lessons define no link.

    found: dict[str, Any] = {}
    MarkdownIt("commonmark").enable("table").disable("inline").parse(text, found)
    return {_normalised(label): link["href"] for label, link in found.get("references", {}).items()}


def with_addresses(text: str, addresses: Mapping[str, str]) -> str:
    """The Markdown, followed by the definitions that it uses and lacks."""
    used = [label for label in dict.fromkeys(map(_normalised, _LABEL.findall(text))) if label in addresses]
    own = addresses_in(text) if used else {}
    return "\n\n".join([text, *(f"[{label}]: <{addresses[label]}>" for label in used if label not in own)])


def _normalised(label: str) -> str:
    """CommonMark ignores case and the amount of white space in a label."""
    return " ".join(label.split()).casefold()
