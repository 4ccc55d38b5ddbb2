"""Keeps the manual of a release as a fixture: `python -P tests/release_manual.py tests/released/manuals/COMMIT.json`.

Run it with the Python in which a clone of the release is installed. For each page it saves the files, the commands, and
the exit codes that the release gives.
"""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

import playground

sys.path.append(str(Path(__file__).parent))

from helpers.manual import ONLY_OUR_PLUGIN, blocks, dialogues, files, run, write_files

RELEASE = Path(playground.__file__).parents[1]
EXAMPLES = RELEASE / "examples"


def examples():
    names = subprocess.check_output(["git", "ls-files"], cwd=EXAMPLES, text=True).splitlines()
    return {name: (EXAMPLES / name).read_text("utf-8") for name in names}


def recorded(page):
    text = page.read_text("utf-8")
    contents = examples() if page.parent == EXAMPLES else files(text)
    commands = [line for block in blocks("console", text) for line, _ in dialogues(block) if line != "echo $?"]
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryDirectory() as home:
        write_files(contents, Path(folder))
        variables = {f"XDG_{kind}_HOME": home for kind in ("CONFIG", "STATE", "DATA")} | ONLY_OUR_PLUGIN
        codes = [run(command, Path(folder), **variables).returncode for command in commands]
    return {"files": contents, "commands": commands, "codes": codes}


def main(target):
    pages = [RELEASE / "README.md", *sorted((RELEASE / "docs").rglob("*.md")), EXAMPLES / "README.md"]
    with_commands = [page for page in pages if blocks("console", page.read_text("utf-8"))]
    manual = {page.relative_to(RELEASE).as_posix(): recorded(page) for page in with_commands}
    target.write_text(json.dumps(manual, indent=1, ensure_ascii=False) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
