"""Describes the site's pages for link previews and for its search. `hooks.py` passes the results to MkDocs."""

from __future__ import annotations

import re
from html import escape, unescape
from textwrap import shorten

from playground.teaching.lessons.lesson import Lesson
from playground.teaching.lessons.web import MARKDOWN

LONGEST_DESCRIPTION = 200
"""Characters. Link previews cut a longer description off."""


def description_of(html: str) -> str:
    """Return the first sentences of a page's first paragraph as plain text; empty if no paragraph has any text."""
    paragraphs = (_plain_text(paragraph) for paragraph in re.findall(r"(?s)<p>(.*?)</p>", html))
    first, *others = re.split(r"(?<=[.?])(?<! [A-Z]\.) ", next(filter(None, paragraphs), ""))
    description = shorten(first, LONGEST_DESCRIPTION, placeholder="…")
    for sentence in others:
        # A sentence with a final colon only leads to a table or an example.
        if sentence.endswith(":") or len(f"{description} {sentence}") > LONGEST_DESCRIPTION:
            break
        description += f" {sentence}"
    return description.removesuffix(":")


def with_preview(html: str, title: str, description: str) -> str:
    """Add the Open Graph tags to a page, which chat programs read for the preview of a link."""
    properties = {"og:title": title, "og:description": description}
    tags = "".join(f'<meta property="{name}" content="{escape(text)}">' for name, text in properties.items())
    return html.replace("</head>", f"{tags}</head>", 1)


def search_entry(lesson: Lesson, location: str) -> dict[str, str]:
    """Return a lesson's entry in the search index, whose texts are HTML. It has no answers, hints or solutions."""
    texts = (_plain_text(MARKDOWN.render(page.text)) for page in lesson.pages)
    paragraphs = "".join(f"<p>{escape(text, quote=False)}</p>" for text in (lesson.cover.about, *texts) if text)
    return {"location": location, "title": escape(lesson.cover.title, quote=False), "text": paragraphs}


def _plain_text(html: str) -> str:
    return " ".join(unescape(re.sub(r"<[^>]+>", "", html)).split())
