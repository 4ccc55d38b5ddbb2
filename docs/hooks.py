"""What MkDocs needs to read the pages as GitHub does, and the pages of the lessons."""

from __future__ import annotations

import re
from functools import cache
from html import escape
from urllib.parse import urlencode

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

from playground.runs.scenarios.built_in import built_in
from playground.runs.scenarios.scenario import load
from playground.teaching.first_steps import SECTIONS
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.lesson import ENGLISH, Cover
from playground.teaching.lessons.library import Course, names
from playground.teaching.lessons.onward import offers_after
from playground.teaching.lessons.web import web_page
from tui.control.refusals import starts_programs

LANGUAGES = (ENGLISH, "zh")
LIST = "<!-- lessons -->"
PLAY = "<!-- play -->"
NOT_LINKED = ("retries", "repair")
"""Lessons with the name of a setting or a command, which is what the pages mean by it."""


@cache
def _kinds() -> dict[str, str]:
    """Whether each name is a lesson or a scenario, for those that a browser can run."""
    scenarios = (name for name in built_in() if not starts_programs(load(name).spec))
    lessons = (name for name in names() if name not in NOT_LINKED)
    return dict.fromkeys(lessons, "lesson") | dict.fromkeys(scenarios, "scenario")


def _covers(language: str) -> list[Cover]:
    course = Course(language=language)
    return [each for each in course.covers if language == ENGLISH or course.catalogue(each.name)]


def on_files(files: Files, config: MkDocsConfig) -> None:
    """Play every lesson, and add its page."""
    for language in LANGUAGES:
        course, say = Course(language=language), Phrases(language)
        for cover in _covers(language):
            onward = [
                (f"{say(phrase)} {each.title}", f"../{course.language_of(each.name)}/{each.name}.html")
                for phrase, each in offers_after(course, cover.name)
            ]
            page = web_page(course.load(cover.name), [(say("web-course"), "../../course.html"), *onward])
            files.append(File.generated(config, f"lessons/{language}/{cover.name}.html", content=page))


def _live(html: str, root: str = "", **fields: str) -> str:
    """A link into the folder `play`. It is HTML, since MkDocs would miss the file, which is written afterwards."""
    return f'<a href="{root}play/index.html#{escape(urlencode(fields))}">{html}</a>'


def on_page_content(html: str, page: Page, **_: object) -> str:
    """The name of a scenario or a lesson links to it, unless it is a link already."""

    def linked(code: re.Match[str]) -> str:
        kind = _kinds().get(code[1])
        return _live(code[0], "../" * page.url.count("/"), **{kind: code[1]}) if kind else code[0]

    return re.sub(r"<a .*?</a>|<code>([\w-]+)</code>", linked, html)


def _entry(cover: Cover, language: str) -> str:
    live = _live("live", lesson=cover.name, lang=language)
    return f"- [{cover.title}](lessons/{language}/{cover.name}.html) ({live}): {cover.about}"


def _list() -> str:
    parts = {}
    for language in LANGUAGES:
        say = Phrases(language)
        notice = Course(language=language).notice
        covers = {each.name: each for each in _covers(language)}
        for heading, lessons in SECTIONS.items():
            if entries := [_entry(covers[name], language) for name in lessons if name in covers]:
                parts[say(heading)] = [f"{notice}\n", *entries] if notice else entries
    return "\n\n".join("\n".join((f"## {part}\n", *lines)) for part, lines in parts.items())


def on_page_markdown(markdown: str, **_: object) -> str:
    """GitHub wants each `|` in a table's code escaped; MkDocs does not, and would show the backslash."""
    markdown = markdown.replace(PLAY, f"**{_live('Open the playground in your browser')}**, with nothing to install.")
    if LIST in markdown:
        markdown = markdown.replace(LIST, _list())
    return re.sub(r"`[^`\n]+`", lambda code: code[0].replace(r"\|", "|"), markdown)
