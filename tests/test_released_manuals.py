"""The commands and examples of each released manual still end with the exit codes that their release gave."""

import json
from pathlib import Path

import pytest
from helpers.manual import ONLY_OUR_PLUGIN, run, write_files

RELEASED = Path(__file__).parent / "released"
BEFORE_0_4_0 = {"f575810", "0be8155", "49eb6c43", "28f93e45"}
NEWEST = "c06ae8ac"
MANUALS = {path.stem: json.loads(path.read_bytes()) for path in sorted(RELEASED.glob("manuals/*.json"))}

COSTLY = ("docs/guide/write-a-lab.md", "docs/guide/scenarios.md", "docs/guide/reports-and-verdicts.md")

CORRECTED = {}
"""By release and command: today's exit code, and the wrong result that was corrected. Nothing else is an excuse."""


def distinct_pages():
    """A page that several releases share runs once."""
    releases = sorted(MANUALS, key=lambda release: release == NEWEST)
    pages = {json.dumps(page): (release, name) for release in releases for name, page in MANUALS[release].items()}
    return [pytest.param(*page, marks=pytest.mark.long if is_long(*page) else ()) for page in pages.values()]


def is_long(release, name):
    """Whether the newest release has replaced the page, or it costs much, and today's tested pages do the same."""
    commands = MANUALS[release][name]["commands"]
    return release != NEWEST or name in COSTLY or any(command.startswith("playground test") for command in commands)


def test_every_release_from_0_4_0_on_has_its_manual():
    assert {path.parent.name for path in RELEASED.glob("*/README.md")} - BEFORE_0_4_0 == set(MANUALS)


@pytest.mark.slow
@pytest.mark.parametrize(("release", "name"), distinct_pages())
def test_the_commands_of_a_released_page_keep_their_exit_codes(release, name, tmp_path):
    page = MANUALS[release][name]
    write_files(page["files"], tmp_path)
    for command, released in zip(page["commands"], page["codes"], strict=True):
        expected, _wrong_result = CORRECTED.get((release, command), (released, None))
        ran = run(command, tmp_path, **ONLY_OUR_PLUGIN)
        assert ran.returncode == expected, f"$ {command}\n{ran.stdout}{ran.stderr}"
        assert "Traceback" not in ran.stderr, command  # Python's own exit code for a crash is 1, too.
