"""The commands and examples of each released manual still end with the exit codes that their release gave.

Most pages change little from one release to the next. So a command runs only in the newest manual that has it with the
same files, and `test_readme.py` compares the exit codes of the pages that are still as they were released.
"""

import pytest
from helpers.manual import ONLY_OUR_PLUGIN, run, write_files
from helpers.released_manuals import COSTLY_PAGES, MANUALS, RELEASED, commands_left, expected_code, mentioned_files
from helpers.tiers import cases

BEFORE_0_4_0 = {"f575810", "0be8155", "49eb6c43", "28f93e45"}
LEFT = commands_left()
LONG = [(release, name) for release, name in LEFT if name in COSTLY_PAGES]


def test_every_release_from_0_4_0_on_has_its_manual():
    assert {path.parent.name for path in RELEASED.glob("*/README.md")} - BEFORE_0_4_0 == set(MANUALS)


def test_a_command_depends_on_the_files_that_it_names_and_on_those_that_they_name():
    files = {"a.toml": 'run = "b.py"', "b.py": "import c", "c.py": "", "d.py": "", "lab/e.toml": ""}
    assert set(mentioned_files("playground run a.toml", files)) == {"a.toml", "b.py", "c.py"}
    assert set(mentioned_files("playground grade ./lab", files)) == {"lab/e.toml"}


@pytest.mark.parametrize(("release", "name"), cases(slow=[page for page in LEFT if page not in LONG], long=LONG))
def test_the_commands_of_a_released_page_keep_their_exit_codes(release, name, tmp_path):
    write_files(MANUALS[release][name]["files"], tmp_path)
    for command, released in LEFT[release, name]:
        ran = run(command, tmp_path, **ONLY_OUR_PLUGIN)
        assert ran.returncode == expected_code(release, command, released), f"$ {command}\n{ran.stdout}{ran.stderr}"
        assert "Traceback" not in ran.stderr, command  # Python's own exit code for a crash is 1, too.
