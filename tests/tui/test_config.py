"""Settings come from the file, then the environment, then flags. Errors state the place and the nearest name."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from playground.io.errors import BadInput
from playground.io.folders import state_folder
from tui.config import Config, config_file, from_environment, from_file, load, over


def written(folder: Path, text: str) -> Path:
    path = folder / "cluster-playground" / "config.toml"
    path.parent.mkdir(parents=True)
    path.write_text(text)
    return path


def test_without_a_file_the_defaults_hold(tmp_path: Path) -> None:
    assert load({"XDG_CONFIG_HOME": str(tmp_path)}) == Config()


def test_the_environment_stands_over_the_file(tmp_path: Path) -> None:
    written(tmp_path, 'speed = 0.5\nglyphs = "ascii"\n')
    config = load({"XDG_CONFIG_HOME": str(tmp_path), "PLAYGROUND_SPEED": "2"})
    assert (config.speed, config.glyphs) == (2.0, "ascii")


def test_flags_stand_over_both() -> None:
    assert over(Config(speed=0.5), {"speed": (3, "--speed")}).speed == 3.0


def test_an_unknown_setting_is_answered_with_the_nearest_one(tmp_path: Path) -> None:
    path = written(tmp_path, "sped = 1.0\n")
    with pytest.raises(BadInput, match='unknown setting "sped"; did you mean "speed"') as caught:
        from_file(path)
    assert str(path) in str(caught.value)


def test_the_screen_opens_with_every_variable_that_the_playground_reads() -> None:
    sources = (Path(__file__).parents[2] / "playground").rglob("*.py")
    names = {name for path in sources for name in re.findall(r'"(PLAYGROUND_\w+)"', path.read_text(encoding="utf-8"))}
    assert "PLAYGROUND_READ_FILES" in names
    assert from_environment(Config(), dict.fromkeys(names, "1")) == Config()


def test_an_unknown_variable_is_answered_too() -> None:
    with pytest.raises(BadInput, match='PLAYGROUND_GLYPH: unknown setting "glyph"; did you mean "glyphs"'):
        from_environment(Config(), {"PLAYGROUND_GLYPH": "ascii"})


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ('speed = "fast"', 'config.toml: "speed" must be a number'),
        ("frames = 500", '"frames" must be between 5 and 60, not 500'),
        ('glyphs = "asci"', 'must be unicode or ascii; did you mean "ascii"'),
        ("speed = nan", '"speed" must be between'),
        ("paused = 1", '"paused" must be true or false'),
        ('keys = "x"', '"keys" must be a table of actions and keys'),
        ('keys.kil = "K"', 'config.toml: unknown action "kil"; did you mean "kill"'),
        ('keys.kill = "delet"', 'unknown key "delet"; did you mean "delete"'),
        ('keys.kill = ""', 'unknown key ""'),
        ('keys = {faster = "+", kill = "+"}', '"plus" is bound to both faster and kill'),
        ("speed = ", "is not valid TOML"),
    ],
)
def test_an_impossible_setting_is_a_sentence(tmp_path: Path, text: str, sentence: str) -> None:
    with pytest.raises(BadInput, match=sentence):
        from_file(written(tmp_path, text))


def test_a_relative_folder_in_the_environment_is_ignored(tmp_path: Path) -> None:
    assert config_file({"XDG_CONFIG_HOME": "here", "HOME": str(tmp_path)}) == (
        tmp_path / ".config" / "cluster-playground" / "config.toml"
    )
    assert state_folder({"HOME": str(tmp_path)}) == tmp_path / ".local" / "state" / "cluster-playground"
