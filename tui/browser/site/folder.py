"""Puts the static folder together: the page, Pyodide, xterm.js, fonts, Python's files and the licences.

A teacher's own lessons and scenarios are checked before they go into it.
"""

from __future__ import annotations

import gzip
import json
import re
from pathlib import Path

from playground.io import BadInput, cache_folder, read_text, require_writable_directory, visible
from playground.scripts.files import load
from playground.teaching.lessons import EDGE, Course
from tui.browser.site.bundle import archive, compiled, python_files, standard_zip, write_files
from tui.browser.site.packages import Files, Package, fetch, pinned, program
from tui.control.refusals import refuse_programs
from tui.filming.animation import animation, pictures
from tui.screens.shelves import COURSE

PAGE = Path(__file__).parents[1] / "page"
MARK = b'data-made-by="playground web"'
TAKEN = {
    "pyodide": ("pyodide", "pyodide.mjs", "pyodide.asm.mjs", "pyodide.asm.wasm", "pyodide-lock.json"),
    "@xterm/xterm": ("xterm", "lib/xterm.mjs", "css/xterm.css"),
    "@xterm/addon-fit": ("xterm", "lib/addon-fit.mjs"),
    "@xterm/addon-webgl": ("xterm", "lib/addon-webgl.mjs"),
    "dejavu-fonts-ttf": ("fonts", "ttf/DejaVuSansMono.ttf", "ttf/DejaVuSansMono-Bold.ttf", "ttf/DejaVuSans.ttf"),
}
"""For each package from npm: a folder, and the files that go there."""
DOWNLOADS = ("app.bin", "standard.zip", "python.bin")
"""What the progress bar counts. The two .bin files are gzip, since a static host need not compress anything."""

LICENCE = re.compile(r"(.*\.dist-info/(.*/)?)?(LICEN[CS]E|COPYING)[^/]*")
PYODIDE = """Mozilla Public License 2.0: https://mozilla.org/MPL/2.0/
Its source is at https://github.com/pyodide/pyodide.
It contains CPython, under the Python Software Foundation License: https://docs.python.org/3/license.html
"""
"""Its package has no file with a licence."""


def write_site(folder: str, course: str | None = None) -> int:
    """Write the folder, or update one that was written before. Returns its size in bytes. Raises BadInput."""
    _refuse_other_folder(folder)
    require_writable_directory(folder)
    own = {} if course is None else course_files(course)
    program("npm")
    cache = cache_folder() / "browser"
    packages = fetch(pinned(), cache)
    npm = {package.name: files for package, files in packages.items() if package.registry == "npm"}
    site = {path.name: path.read_bytes() for path in PAGE.iterdir()}
    for name, (place, *paths) in TAKEN.items():
        site |= {f"{place}/{_served_name(path)}": npm[name][path] for path in paths}
    wheels = (files for package, files in packages.items() if package.registry == "pypi")
    pyodide = next(package for package in packages if package.name == "pyodide")
    sources = python_files(wheels, npm["pyodide"]["python_stdlib.zip"])
    python = compiled(sources, site, cache / f"bytecode-{pyodide.version}")
    site["python.bin"] = gzip.compress(site.pop("pyodide/pyodide.asm.wasm"), 6, mtime=0)
    site["standard.zip"] = standard_zip(python)
    site["app.bin"] = gzip.compress(archive(python | own), 6, mtime=0)
    site["sizes.json"] = json.dumps({name: len(site[name]) for name in DOWNLOADS}).encode()
    site["picture.svg"] = animation([next(pictures())]).encode()
    site["licences.txt"] = "\n\n".join(_licence(*entry) for entry in packages.items()).encode("utf-8-sig")
    write_files(Path(folder), site)
    return sum(map(len, site.values()))


def _served_name(path: str) -> str:
    """nginx knows no media type for .mjs, and a browser refuses a module that comes without one."""
    return Path(path).name.replace(".mjs", ".js")


def _refuse_other_folder(folder: str) -> None:
    path = Path(folder)
    index = Path(folder, "index.html")
    if not folder or path.is_file():
        raise BadInput(f'--static needs a folder, and "{visible(folder)}" is not one')
    is_empty = all(child.name.startswith(".") for child in path.glob("*"))
    if not is_empty and not (index.is_file() and MARK in index.read_bytes()):
        raise BadInput(f"{visible(folder)} has files that --static did not write; name a new or empty folder")


def _licence(package: Package, files: Files) -> str:
    texts = [text.decode(errors="replace") for name, text in files.items() if LICENCE.fullmatch(name)]
    if package.name == "pyodide":
        texts.append(PYODIDE)
    assert texts, f"{package.name} comes with its licence."
    return "\n".join((f"======== {package.name} {package.version}\n", *texts))


def course_files(folder: str) -> Files:
    """The lessons, their translations and the scenarios, by their paths in the page. Raises BadInput.

    Other files stay behind, since a teacher's folder may also hold solutions and grades.
    """
    course = Course(folder)
    root = Path(folder)
    lessons = [file for file in sorted(root.glob("*.md")) if read_text(file).startswith(EDGE)]
    scenarios = sorted(root.glob("*.toml"))
    if not lessons and not scenarios:
        raise BadInput(f"{visible(folder)} has no lesson (.md with front matter) and no scenario (.toml)")
    for path in lessons:
        for page in course.original(str(path)).pages:
            if page.setup is not None:
                refuse_programs(page.setup.spec, visible(str(path)))
    for path in scenarios:
        refuse_programs(load(str(path)).spec, visible(str(path)))
    names = {lesson.stem for lesson in lessons}
    translations = [file for file in root.glob("*/*.toml") if file.stem in names]
    paths = (*lessons, *scenarios, *translations)
    return {(COURSE / file.relative_to(root)).as_posix(): file.read_bytes() for file in paths}
