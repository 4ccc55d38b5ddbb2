"""What `playground learn` does."""

import json
import os
import sys
from typing import Any

import msgspec

from playground.cli.handlers.screen import announce
from playground.cli.handlers.walkthrough import are_scripts, check_script, open_script
from playground.io import (
    BadInput,
    Output,
    as_argument,
    brief,
    can_show_screen,
    inform,
    replies,
    say,
    say_file,
    say_json,
    showing_progress,
    tell,
    tick,
    visible,
    with_lazy_collector,
)
from playground.model.catalogue import INTRODUCTIONS, system_called
from playground.scripts.files import SCRIPT_SUFFIX, SCRIPTS
from playground.teaching import UNLISTED, WHOLE_COURSE
from playground.teaching.lessons import (
    ENGLISH,
    HOME,
    SEEDS,
    Course,
    Flaw,
    Lesson,
    LessonSession,
    Phrases,
    ProgressStore,
    Proof,
    advice_on_options,
    as_csv,
    choices_in,
    converse,
    drift,
    list_text,
    offers_after,
    opening,
    prove,
    rows,
    table_text,
    template,
    text_of,
)

MODES = ("text", "check", "plain", "watch", "progress", "record", "new", "catalogue", "html")
"""Options that exclude each other."""
LABS = Phrases(ENGLISH)("labs")
PRACTICE = "For exam-style practice questions: playground practice"
ONLY_WITH = {
    "json": ("check", "progress"),
    "csv": ("progress",),
    "seeds": ("check",),
    "name": ("record",),
    "force": ("html",),
}
SCRIPT_OPTIONS = {"seed": "--seed", "settings": "--set", "profile": "--profile"}
NOT_FOR_SCRIPTS = ("progress", "record", "catalogue", "seeds")


def learn_lessons(lessons: tuple[str, ...], options: dict[str, Any]) -> int:
    """Do what the mode among the `options` asks for. Returns the exit code."""
    lessons, page_file = _page_file(lessons, options["html"], options["force"])
    options = options | {"html": options["html"] is not None}
    mode = _mode(options)
    course = Course(options["course"], options["lang"])
    may_be_topic = mode in ("", "plain", "text", "html")  # A guess may choose what is shown, but not whose progress.
    if mode != "new" and are_scripts(course, lessons, may_be_topic=may_be_topic):
        return _walk_through(lessons, mode, options, page_file)
    _reject_script_options(options)

    note = ""
    if may_be_topic:
        lessons, note = _by_topic(course, lessons)
    if mode != "new" and options["course"] is None:
        lessons = tuple(map(_lesson_for, lessons))
    if mode == "check":
        return _check(course, lessons, options["seeds"], options["json"])
    if len(lessons) > 1:
        raise BadInput("expected one lesson; only --check accepts several")
    if mode == "progress":
        _progress(course, lessons, options["json"], options["csv"])
    elif mode == "new":
        _new(options["course"] or "", lessons[0] if lessons else "my-lesson")
    elif not lessons and mode:
        raise BadInput(f"--{mode} requires a lesson name")
    elif not lessons:
        _list(course)
    elif mode == "record":
        _record(course, lessons[0], options.get("name"))
    elif mode in ("text", "html", "catalogue"):
        _export(course, lessons[0], mode, page_file)
    else:
        return _play(course, lessons[0], options, note)
    return 0


def _page_file(lessons: tuple[str, ...], word: str | None, force: bool) -> tuple[tuple[str, ...], Output | None]:
    """Return the lessons, and the file for the page if there is one. `word` is the argument that follows `--html`.

    In `learn --html first-look`, that argument is the lesson, and the page is printed.
    """
    if not word:
        return lessons, None
    name = word.lower()
    if name.endswith((SCRIPT_SUFFIX, ".md")) or not (lessons or name.endswith((".html", ".htm"))):
        return (word, *lessons), None
    return lessons, Output("--html", word, force, lessons)


def _reject_script_options(options: dict[str, Any]) -> None:
    for key, option in SCRIPT_OPTIONS.items():
        if options.get(key) not in (None, ()):
            raise BadInput(f"{option} requires a chaos script, as in playground learn FILE.chaos")


def _walk_through(names: tuple[str, ...], mode: str, options: dict[str, Any], page_file: Output | None) -> int:
    """Do what the mode requests with the walkthroughs of chaos scripts. Return the exit code."""
    for option in NOT_FOR_SCRIPTS:
        if options[option]:
            raise BadInput(f"--{option} is for lessons, and does not apply to a chaos script")
    if mode == "check":
        return _report_proofs([check_script(name, options) for name in names], options["json"])
    if len(names) > 1:
        raise BadInput("expected one chaos script; only --check accepts several")

    sitting = open_script(names[0], options, is_export=mode in ("text", "html"))
    if mode == "text":
        say_file(text_of(sitting.lesson))
    elif mode == "html":
        _write_page(sitting.lesson, [], page_file)
    else:
        return _open(sitting, options)
    return 0


def _report_proofs(proofs: list[Proof], as_json: bool) -> int:
    ok = all(proof.ok for proof in proofs)
    if as_json:
        say_json(msgspec.json.encode({"ok": ok, "lessons": proofs, "course": [], "advice": []}).decode())
    else:
        say("\n".join(proof.report(whole=False) for proof in proofs))
    return int(not ok)


def _by_topic(course: Course, words: tuple[str, ...]) -> tuple[tuple[str, ...], str]:
    """Return the lesson on the topic in `words`, and a note for the screen that says how it was chosen.

    Words that already name lessons or a system get no note. Raises BadInput if no lesson covers the topic.
    """
    if all(map(course.has, words)):
        return words, ""
    name = "-".join(words)
    if any(cover.name == name for cover in course.covers) or (course.folder == HOME and system_called(name)):
        return (name,), ""
    topic = " ".join(words)
    if topic in ("list", "all"):  # Whoever types these wants the list, although lessons use both words.
        return (), ""
    best, *others = (cover.name for cover in course.covering(topic)[:3])
    if name in SCRIPTS:
        inform(f"to step through the example of that name, run: playground learn {name}{SCRIPT_SUFFIX}")
    see_also = f"; see also {' and '.join(others)}" if others else ""
    inform(f'the closest lesson to "{brief(topic)}" is {best}{see_also}')
    phrases = Phrases(course.language_of(best))
    return (best,), phrases("closest", brief(topic))


def _lesson_for(word: str) -> str:
    """The first lesson about a system such as `kafka`; any other word as it is."""
    if not (system := system_called(word)):
        return word
    lesson = INTRODUCTIONS[system].lesson
    # Basic Paxos is the system `synod`, yet whoever types "paxos" may well want to begin there.
    earlier = [cover.name for cover in Course().listed.values() if cover.name.startswith(f"{system}-")]
    begin = f", and {earlier[0]} has the basics" if earlier and lesson not in earlier else ""
    inform(f'"{word}" stands for the lesson {lesson}{begin}; "playground learn" lists the others')
    return lesson


def _mode(options: dict[str, Any]) -> str:
    for group in (MODES, ("json", "csv")):
        if len(given := [option for option in group if options[option]]) > 1:
            raise BadInput(f"--{given[0]} and --{given[1]} are mutually exclusive")
    mode = next((option for option in MODES if options[option]), "")
    for option, modes in ONLY_WITH.items():
        if options.get(option) and mode not in modes:
            raise BadInput(f"--{option} requires {' or '.join(f'--{mode_name}' for mode_name in modes)}")
    return mode


def _play(course: Course, name: str, options: dict[str, Any], note: str) -> int:
    sitting = LessonSession(course, name, None if options["watch"] else ProgressStore(), options["restart"])
    if not options["plain"]:
        sitting.note = note  # The screen covers what was printed before it opened.
    return _open(sitting.reread() if options["watch"] else sitting, options)


def _open(sitting: LessonSession, options: dict[str, Any]) -> int:
    """Play a lesson or a walkthrough, as a dialogue or on the screen. Return the exit code."""
    if options["plain"]:
        converse(sitting, replies(), say)
        return 0
    if not can_show_screen():
        command = f"playground learn {as_argument(sitting.name)} --plain"
        raise BadInput(f'the interactive UI needs a terminal; "{command}" works without one')
    announce()
    from tui.app import play

    return play(speed=options["speed"], glyphs=options["glyphs"], lesson=sitting)


def _list(course: Course) -> None:
    try:
        standings = ProgressStore().standings()
    except BadInput as error:
        standings = {}
        tell(f"playground: {error}")
    say(list_text(course, standings, (PRACTICE, LABS) if course.folder == HOME else ()))


def _progress(course: Course, names: tuple[str, ...], as_json: bool, csv: bool) -> None:
    records = rows(course, ProgressStore(), names)
    if as_json:
        say_json(json.dumps(records))
    elif csv:
        say_file(as_csv(records))
    else:  # An unlisted lesson counts only for those who have begun it, or ask for it.
        counted = [
            record for record in records if names or record["page"] or course.key(str(record["lesson"])) not in UNLISTED
        ]
        say(table_text(counted))


@showing_progress("Verifying")
def _check(course: Course, names: tuple[str, ...], seeds: int | None, as_json: bool) -> int:
    from tui.views.lesson_check import advice_on_pictures

    lessons = {}
    for name in names or [cover.name for cover in course.covers]:
        tick()
        lessons[name] = course.original(name)
    for lesson in lessons.values():
        lesson.require_consent()
    misplaced = [] if names else course.misplaced()
    proofs = []
    choices = []
    for name, lesson in lessons.items():
        proofs.append(proof := prove(lesson, seeds or SEEDS))
        if catalogue := course.catalogue(name):
            proof.flaws += [Flaw(1, f"{course.language}: {difference}", []) for difference in drift(lesson, catalogue)]
        proof.ok = not proof.flaws
        if proof.ok:  # The pictures of an untrue lesson are not those that its author means.
            proof.advice += advice_on_pictures(LessonSession(course, name))
            choices += choices_in(course.in_language(lesson, name))
        if not as_json:
            say(proof.report(whole=bool(names)))
    good = sum(proof.ok for proof in proofs)
    ok = good == len(proofs) and not misplaced
    advice = list(advice_on_options(choices))
    if as_json:
        say_json(msgspec.json.encode({"ok": ok, "lessons": proofs, "course": misplaced, "advice": advice}).decode())
        return int(not ok)
    for sentence in advice:
        say(f"advice: {sentence}")
    if len(names) != 1:
        say(
            "\n".join(
                [*(f"✗ {problem}" for problem in misplaced), f"{good} of {len(proofs)} lessons passed verification"]
            )
        )
    return int(not ok)


def _new(folder: str, name: str) -> None:
    path = os.path.join(folder, f"{name.removesuffix('.md')}.md")
    Output("learn --new", path).write((HOME / "en" / "skeleton.md").read_bytes())
    command = f"playground learn {as_argument(path)}"
    say(f"wrote {visible(path)}\npreview it as you edit: {command} --watch\nverify it: {command} --check")


def _export(course: Course, name: str, mode: str, page_file: Output | None) -> None:
    if mode == "text":
        say_file(text_of(course.load(name)))
    elif mode == "html":
        _html(course, name, page_file)
    else:
        say(template(course.original(name), course.catalogue(name)))


def _html(course: Course, name: str, page_file: Output | None) -> None:
    lesson = course.load(name)
    lesson.require_consent()
    key = course.key(name)
    offers = offers_after(course, key) if key in WHOLE_COURSE else []
    words = Phrases(lesson.language)
    # A single page has no neighbours to link to, so it names their commands.
    links = [(f"{words(phrase)} {opening(course, cover.name)}", "") for phrase, cover in offers]
    _write_page(lesson, links, page_file)


@showing_progress("Recording the lesson")
@with_lazy_collector()
def _write_page(lesson: Lesson, links: list[tuple[str, str]], page_file: Output | None) -> None:
    """Write the web page of a lesson to the file, or print it if there is none."""
    from playground.teaching.lessons import web_page

    page = web_page(lesson, links)
    if page_file is None:
        # The page is UTF-8 in every locale. Windows PowerShell recodes what it redirects, and only ASCII survives that.
        sys.stdout.buffer.write(page.encode("ascii" if os.name == "nt" else "utf-8", "xmlcharrefreplace"))
        return
    content = page.encode()
    page_file.write(content)
    if page_file.is_file:
        say(f"Wrote {visible(page_file.path)} ({len(content) // 1_000:,} kB); open it in a browser.")


def _record(course: Course, name: str, learner: str | None) -> None:
    attempt = ProgressStore().attempt(course.key(name))
    if attempt is None:
        raise BadInput(f"you have not started {visible(name)}, so there is no record of it")
    attempt.learner = visible(learner) if learner else msgspec.UNSET
    say_json(msgspec.json.encode(attempt).decode())
