"""Reads the files and transcripts on a page of the manual, and runs their commands."""

import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

from helpers.warm import run_python

ROOT = Path(__file__).parents[2]

ONLY_OUR_PLUGIN = {
    "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
    "PYTEST_PLUGINS": "cluster_playground.pytest_plugin",
    "PYTEST_ADDOPTS": "",
}
"""The environment in which pytest starts quickly, and without the options of the pytest that runs the test."""
NO_SCAN_FOR_CONSTANTS = """
from hypothesis.internal.conjecture import providers

providers._get_local_constants = providers.Constants
"""
"""As in our own conftest.py. Parsing this checkout counts as slow input, which fails an example on a busy machine."""


def blocks(kind: str, text: str) -> list[str]:
    """The fenced blocks of this kind, in order."""
    return re.findall(rf"^```{kind}\n(.*?)^```$", text, re.DOTALL | re.MULTILINE)


PIECE = re.compile(r"^(`{3,})\w*\n(?s:.*?)^\1\n|^(?P<level>#+) (?P<heading>.*)\n|.*\n", re.MULTILINE)
"""A fenced block, a heading or another line. A block is one piece, since a script's comment looks like a heading."""


def sections(text: str) -> dict[str, str]:
    """The text under each `##` heading, by that heading. The text before the first one has the heading ""."""
    found = {"": ""}
    heading = ""
    for piece in PIECE.finditer(text):
        if piece["level"] == "##":
            heading = piece["heading"]
        found[heading] = found.get(heading, "") + piece[0]
    return found


def anchor_of(heading: str) -> str:
    """The anchor of a heading, as GitHub makes it. MkDocs also merges hyphens, and `make docs` checks its links."""
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def anchors(text: str) -> set[str]:
    """The anchors of a page's headings."""
    return {anchor_of(piece["heading"]) for piece in PIECE.finditer(text) if piece["level"]}


def files(text: str) -> dict[str, str]:
    """The blocks that follow "`NAME.EXTENSION`:", by that name, and the examples that the page uses."""
    found = re.findall(r"`((?:[\w-]+/)*[\w-]+\.\w+)`:\n\n(`{3,})\w+\n(.*?)^\2$", text, re.DOTALL | re.MULTILINE)
    folders = (ROOT / name for name in re.findall(r"a copy of the folder `(examples/\w+)`", text))
    copied = {path.name: path.read_text("utf-8") for folder in folders for path in sorted(folder.glob("*.py"))}
    copied |= {name: (ROOT / name).read_text("utf-8") for name in re.findall(r"\bexamples/[\w-]+\.txt", text)}
    return copied | {name: content for name, _, content in found}


def pages(root: Path = ROOT) -> dict[str, Path]:
    """The pages of the manual that have a transcript, by their path from the root."""
    paths = [root / "README.md", *sorted((root / "docs").rglob("*.md")), root / "examples" / "README.md"]
    return {path.relative_to(root).as_posix(): path for path in paths if blocks("console", path.read_text("utf-8"))}


def files_of(page: Path) -> dict[str, str]:
    """The files that the commands of a page need. The page of the examples has all of them."""
    if page.parent.name != "examples":
        return files(page.read_text("utf-8"))
    paths = (path for path in sorted(page.parent.rglob("*")) if path.is_file() and "__pycache__" not in path.parts)
    return {path.relative_to(page.parent).as_posix(): path.read_text("utf-8", "replace") for path in paths}


def write_files(contents: dict[str, str], folder: Path) -> None:
    for name, content in contents.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(content, encoding="utf-8")
    if any("from hypothesis import" in text for text in contents.values()):
        with (folder / "conftest.py").open("a", encoding="utf-8") as conftest:
            conftest.write(NO_SCAN_FOR_CONSTANTS)


PATH = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"


IS_PYTHON = re.compile(r"(playground|pytest) |python \w")
NEEDS_A_SHELL = re.compile(r"[|&;<>$`*?~#]")


def run(command: str, folder: Path, warm: bool = True, **variables: str) -> subprocess.CompletedProcess[str]:
    """As in a shell whose `playground` and `python` are this environment's. `warm` saves the playground's imports."""
    environment = {**os.environ, "PATH": PATH, "NO_COLOR": "1", "COLUMNS": "120", **variables}
    if warm and sys.platform != "win32" and IS_PYTHON.match(command) and not NEEDS_A_SHELL.search(command):
        program, *arguments = shlex.split(command)
        script = [] if program == "python" else [shutil.which(program, path=PATH)]
        return run_python(*script, *arguments, cwd=folder, env=environment)
    return subprocess.run(
        command, shell=True, cwd=folder, env=environment, capture_output=True, text=True, stdin=subprocess.DEVNULL
    )


def dialogues(block: str) -> list[tuple[str, list[str]]]:
    """Each command with the lines that are shown after it."""
    found: list[tuple[str, list[str]]] = []
    for line in block.splitlines():
        if line.startswith("$ "):
            found.append((line.removeprefix("$ "), []))
        elif line.strip() not in ("", "..."):
            found[-1][1].append(line.rstrip())
    return found
