"""The terms that a reader of a lesson can look up. docs/reference/glossary.md is generated from the same sources."""

import re
from functools import cache

from playground.model import Spec
from playground.system_api import system_of
from playground.teaching.lessons.catalogue import HOME
from playground.teaching.lessons.lesson import ENGLISH

ROW = re.compile(r"^\| ([^|]+) \| ([^|]+\.) \|", re.MULTILINE)


@cache
def general_terms() -> str:
    """The terms that belong to no single system, as Markdown tables."""
    return (HOME / ENGLISH / "glossary.md").read_text(encoding="utf-8")


def terms_of(spec: Spec) -> dict[str, str]:
    """The general terms and those of this cluster's systems, with their meanings."""
    own = (row for service in spec.services for row in system_of(service.kind).glossary.items())
    return dict((*ROW.findall(general_terms()), *own))


def terms_in(text: str, terms: dict[str, str]) -> dict[str, str]:
    """The terms that a text uses, in the order of their first use."""
    text = " ".join(text.split()).replace("fail-over", "failover")  # Some lessons use the hyphenated spelling.
    uses = {term: re.search(rf"\b{re.escape(term)}s?\b", text, re.IGNORECASE | re.ASCII) for term in terms}
    return {term: terms[term] for _, term in sorted((use.start(), term) for term, use in uses.items() if use)}
