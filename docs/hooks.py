"""What MkDocs needs to read the pages as GitHub does, and the pages of the lessons."""

from __future__ import annotations

import json
import re
from functools import cache
from html import escape
from pathlib import Path
from urllib.parse import urlencode

from indexing import description_of, search_entry, with_preview
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.plugins import event_priority
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

from playground.scripts.files.built_in import built_in_scenarios
from playground.scripts.files.scenario import load
from playground.teaching.first_steps import MERGED, SECTIONS
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.lesson import ENGLISH, Cover
from playground.teaching.lessons.library import Course, names
from playground.teaching.lessons.onward import offers_after
from playground.teaching.lessons.web import web_page
from tui.control.refusals import starts_programs

LANGUAGES = (ENGLISH, "zh")
LIST = re.compile(r"<!-- generated: lessons -->.*?<!-- end -->", re.DOTALL)
"""The plain list of lessons in guide/lessons.md. The site replaces it with links to the lessons' pages."""
PLAY = "<!-- play -->"
NOT_LINKED = ("retries", "repair")
"""Lessons with the name of a setting or a command, which is what the pages mean by it."""


@cache
def _kinds() -> dict[str, str]:
    """Whether each name is a lesson or a scenario, for those that a browser can run."""
    scenarios = (name for name in built_in_scenarios() if not starts_programs(load(name).spec))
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
            links = [(say("web-course"), "../../guide/lessons.html#the-course"), *onward]
            page = web_page(course.load(cover.name), links, _live_address("../../", lesson=cover.name, lang=language))
            files.append(File.generated(config, _location(cover, language), content=page))


def _location(cover: Cover, language: str) -> str:
    return f"lessons/{language}/{cover.name}.html"


@event_priority(-100)  # The search plug-in must have written its index.
def on_post_build(config: MkDocsConfig) -> None:
    """Add the lessons of the course to the search index. MkDocs indexes only the pages that it makes from Markdown."""
    file = Path(config.site_dir, "search", "search_index.json")
    index = json.loads(file.read_text(encoding="utf-8"))
    for language in LANGUAGES:
        course = Course(language=language)
        for cover in _covers(language):
            if cover.name not in MERGED:
                index["docs"].append(search_entry(course.load(cover.name), _location(cover, language)))
    file.write_text(json.dumps(index, separators=(",", ":")), encoding="utf-8")


def on_post_page(output: str, page: Page, config: MkDocsConfig) -> str:
    """Add the tags for link previews."""
    title = config.site_name if page.is_homepage else f"{page.title} - {config.site_name}"
    return with_preview(output, title, page.meta["description"])


def _live_address(root: str, **fields: str) -> str:
    return f"{root}play/index.html#{urlencode(fields)}"


def _live(html: str, root: str = "", **fields: str) -> str:
    """A link into the folder `play`. It is HTML, since MkDocs would miss the file, which is written afterwards."""
    return f'<a href="{escape(_live_address(root, **fields))}">{html}</a>'


def on_page_content(html: str, page: Page, config: MkDocsConfig, **_: object) -> str:
    """Give the page a description, and link each name of a scenario or a lesson that is not a link already."""
    page.meta.setdefault("description", description_of(html) or config.site_description)

    def linked(code: re.Match[str]) -> str:
        kind = _kinds().get(code[1])
        return _live(code[0], "../" * page.url.count("/"), **{kind: code[1]}) if kind else code[0]

    return re.sub(r"<a .*?</a>|<code>([\w-]+)</code>", linked, html)


def _entry(cover: Cover, language: str) -> str:
    """Format a lesson's list item, with links that are relative to the directory guide/."""
    live = _live("live", "../", lesson=cover.name, lang=language)
    return f"- [{cover.title}](../{_location(cover, language)}) ({live}): {cover.about}"


def _list() -> str:
    parts = {}
    for language in LANGUAGES:
        say = Phrases(language)
        notice = Course(language=language).notice
        covers = {each.name: each for each in _covers(language)}
        for heading, lessons in SECTIONS.items():
            if entries := [_entry(covers[name], language) for name in lessons if name in covers]:
                parts[say(heading)] = [f"{notice}\n", *entries] if notice else entries
    return "\n\n".join("\n".join((f"### {part}\n", *lines)) for part, lines in parts.items())


def on_page_markdown(markdown: str, **_: object) -> str:
    """GitHub wants each `|` in a table's code escaped; MkDocs does not, and would show the backslash."""
    markdown = markdown.replace(PLAY, f"**{_live('Open the playground in your browser')}**, with nothing to install.")
    markdown = LIST.sub(lambda _: _list(), markdown)
    return re.sub(r"`[^`\n]+`", lambda code: code[0].replace(r"\|", "|"), markdown)
