"""The manuals of the releases, and which of their commands no newer manual repeats."""

import json
import re
from pathlib import Path

from helpers.manual import as_kept, pages

RELEASED = Path(__file__).parents[1] / "released"
NEWEST_FIRST = (
    "2e3e60308",
    "0795f34c8",
    "131a1471",
    "f579b7b6",
    "cdfbf4b6",
    "828a549d",
    "c06ae8ac",
    "6c4476b2",
    "32cb93d9",
    "eb81e2bd",
)
MANUALS = {release: json.loads((RELEASED / "manuals" / f"{release}.json").read_bytes()) for release in NEWEST_FIRST}

COSTLY_PAGES = (
    "docs/guide/python-services.md",
    "docs/guide/your-own-cluster.md",
    "docs/guide/what-if.md",
    "examples/README.md",
)
"""Their commands play many seeds, so they are long in every manual."""

CORRECTED = {}
"""By release and command: today's exit code, and the wrong result that was corrected. Nothing else is an excuse."""

NEEDS_EARLIER_COMMANDS = re.compile(r"playground history|--course \.|^mv ")
"""These read the store of sweeps or a whole folder, without naming a file."""


def expected_code(release, command, released):
    code, _wrong_result = CORRECTED.get((release, command), (released, None))
    return code


def released_codes(name, page):
    """The exit codes that the newest release gave for a page of today, if its files and commands are still the same."""
    release = NEWEST_FIRST[0]
    then = MANUALS[release].get(name)
    if then is None or (then["files"], then["commands"]) != (page["files"], page["commands"]):
        return None
    return [expected_code(release, *each) for each in zip(then["commands"], then["codes"], strict=True)]


def mentioned_files(text, files):
    """The files that a command names, or whose folder or module it names, and those that these name in turn."""
    found = {}
    unread = [text]
    while unread:
        words = set(re.findall(r"[\w-]+", unread.pop()))
        for name in files:
            if name not in found and re.split(r"[/.]", name)[0] in words:
                found[name] = files[name]
                unread.append(files[name])
    return found


def commands_left():
    """By release and page: the commands that no newer page has with the same files, each with its exit code."""
    unchanged = [name for name, path in pages().items() if released_codes(name, as_kept(path))]
    seen = set()
    left = {}
    for release, manual in MANUALS.items():
        for name, page in manual.items():
            steps = list(zip(page["commands"], page["codes"], strict=True))
            keys = [json.dumps([*step, mentioned_files(step[0], page["files"])], sort_keys=True) for step in steps]
            is_new = [key not in seen for key in keys]
            seen.update(keys)
            if any(is_new) and not (release == NEWEST_FIRST[0] and name in unchanged):
                left[release, name] = _with_what_they_need(steps, is_new)
    return left


def _with_what_they_need(steps, is_new):
    """The new commands, and each earlier one that may write what one of them reads."""
    needed = []
    for step, new in reversed(list(zip(steps, is_new, strict=True))):
        if new or any(_may_depend(later, step[0]) for later, _ in needed):
            needed.insert(0, step)
    return needed


def _may_depend(command, earlier):
    file_names = re.compile(r"[\w-]+\.\w+")
    shared = set(file_names.findall(command)) & set(file_names.findall(earlier))
    return bool(shared or NEEDS_EARLIER_COMMANDS.search(command))
