"""Finds what a caption names, so that the picture can light it and the check can miss it."""

import re
from typing import NamedTuple

from playground.cluster import Session

WORD = re.compile(r"[\w/]+(?:[-.:][\w/]+)*", re.ASCII)
PARTITION = re.compile(r"\b(?:[Pp]artition\s+|p(?=\d\b)|[a-z]+/)(\d+)\b", re.ASCII)
NO_NAME = re.compile(r"(?:^|(?<=[.?!:]\s))A(?=\s+[*a-z])|(?:[Pp]ress|按)\s+`\w`")
"""The article is no node A, and a key of the keyboard is no key x."""


class Mentions(NamedTuple):
    names: tuple[str, ...]
    """Nodes, keys and partitions as the pictures write them, such as `p0`."""
    messages: tuple[str, ...]
    """All words with a capital, since any may be a message's type."""


def mentions_in(caption: str, session: Session) -> Mentions:
    """A key counts once a client has asked for it."""
    words = dict.fromkeys(WORD.findall(NO_NAME.sub("", caption)))
    requests = [ask.request for ask in session.answers.requests.values()]
    asked_for = [getattr(request, field, None) for request in requests for field in ("key", "path")]
    numbers = dict.fromkeys(PARTITION.findall(caption))
    nodes = [word for word in words if word in session.world.names]
    keys = [word for word in words if word in asked_for and _is_name(word, caption)]
    partitions = [f"p{number}" for number in numbers]
    return Mentions((*nodes, *keys, *partitions), tuple(word for word in words if word[0].isupper()))


def _is_name(key: str, caption: str) -> bool:
    """A key that is also a word, such as "text", must be marked as a key."""
    is_word = key.isalpha() and (len(key) > 1 or key == "a")
    forms = (f"`{key}`", f'"{key}"', f"“{key}”", f"key {key}", f"键 {key}")
    return not is_word or any(form in caption for form in forms)
