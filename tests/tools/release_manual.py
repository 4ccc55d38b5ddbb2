"""Keeps the manual of a release as a fixture.

    python -P tests/tools/release_manual.py tests/released/manuals/COMMIT.json

Run it with the Python in which a clone of the release is installed. For each page it saves the files, the commands, and
the exit codes that the release gives.
"""

import json
import sys
import tempfile
from pathlib import Path

import playground

sys.path.append(str(Path(__file__).parents[1]))

from helpers.manual import ONLY_OUR_PLUGIN, as_kept, pages, run, write_files

RELEASE = Path(playground.__file__).parents[1]


def recorded(path):
    page = as_kept(path)
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryDirectory() as home:
        write_files(page["files"], Path(folder))
        variables = {f"XDG_{kind}_HOME": home for kind in ("CONFIG", "STATE", "DATA")} | ONLY_OUR_PLUGIN
        codes = [run(command, Path(folder), **variables).returncode for command in page["commands"]]
    return page | {"codes": codes}


def main(target):
    manual = {name: recorded(path) for name, path in pages(RELEASE).items()}
    target.write_text(json.dumps(manual, indent=1, ensure_ascii=False) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]))
