"""No word of a start line is dropped in silence."""

from pathlib import Path

import pytest

from playground.io.errors import BadInput
from playground.io.notices import listening
from playground.scripts.files.scenario import read_scenario
from playground.usercode.hosts.program.settings import programs
from playground.usercode.hosts.program.start_line import parse_start_line

BEFORE_REDIRECTIONS = "# Written by playground 0.5.0+3f1c09dc"
PLACES = ['program = "{}"', 'on = ["n1: {}"]', 'client.program = "{}"', 'client.c1.program = "{}"']


def read(settings, service="program", heading=""):
    """The start line that the runtime gets, and what the person is told."""
    Path("app.py").touch()
    Path("lines").touch()
    text = f"title = 'T'\n{heading}\n[cluster]\nservices = ['{service}']\n[cluster.{service}]\n{settings}"
    notices = []
    with listening(notices.append):
        (line,) = {*programs(read_scenario(text, "t", "t.toml").spec.services[0])}
    return parse_start_line(line), " ".join(notices)


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("arguments", ["> 3", "--op > --limit 3", "< 3", "< lines", "a & b 2>&1 | c ; d", ">"])
def test_a_scenario_that_was_saved_before_redirections_existed_passes_every_word(place, arguments):
    line, told = read(place.format(f"app.py {arguments}"), heading=BEFORE_REDIRECTIONS)
    assert (line.words, line.input, told) == (("app.py", *arguments.split()), "", "")


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("taken", ["> 3", ">>log", "2>&1", "&", "< lines"])
def test_words_that_are_taken_as_shell_syntax_are_reported(place, taken):
    line, told = read(place.format(f"app.py --op {taken} 4"))
    assert line.words == ("app.py", "--op", "4")
    assert f'"{taken}" is treated as' in told


def test_a_missing_input_is_refused_with_the_way_to_quote_it():
    with pytest.raises(BadInput, match=r""""< 3" redirects the input, but .* write it as '>'"""):
        read('program = "app.py < 3"')


@pytest.mark.parametrize(
    ("settings", "service", "heading"),
    [
        ('program = "ID=1 app.py < lines"', "program", BEFORE_REDIRECTIONS),
        ('runtime_edition = 1\nprogram = "app.py < lines"', "program", "# Written by playground 0.6.0+2b689db7"),
        ('program = "app.py < lines"', "trio_program", ""),
    ],
)
def test_a_redirection_in_an_older_scenario_stays_one(settings, service, heading):
    line, _ = read(settings, service, heading)
    assert (line.words, line.input) == (("app.py",), "lines")
