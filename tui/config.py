"""Settings of the screen: a file, overridden by the environment, overridden by flags.

A wrong setting is reported in one sentence that says where it is and what the nearest valid one would be.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import dataclass, field, fields, replace
from pathlib import Path

from playground.io import DEBUG, WITHHELD, BadInput, nearest, read_text, read_toml, user_folder, visible, written
from tui.input.keys import rebound
from tui.terminal.abilities import needs_ascii

PREFIX = "PLAYGROUND_"
_OTHER_VARIABLES = (
    "STORE", "LAB_SECRET", "RUN_PROGRAMS", "READ_FILES", "LIBRARIES", "MEMORY_GIB", "SITE",
    "APPROVED_PROGRAMS", "SANDBOX", "UNFILTERED_SANDBOX",
    "COMPUTE_SECONDS", "NO_LONG_COMPUTATIONS",
    "CONTROL", "TOKEN", "NODE", "NODES", "SIMULATED", "NO_REAL_IO",
)  # fmt: skip
NO_SETTINGS = (DEBUG, *(PREFIX + name for name in _OTHER_VARIABLES))
"""Variables that other parts of the playground read."""

Plain = str | int | float | bool


@dataclass(frozen=True, slots=True)
class Config:
    """The settings and their defaults. In the environment, `speed` is PLAYGROUND_SPEED, and so on."""

    speed: float = 0.0
    """Virtual seconds per real second; at 0, time slows down by itself for whatever is worth watching."""
    hurry: float = 20.0
    """How many times faster time runs while no message is under way; 1 turns this off."""
    glyphs: str = "unicode"
    """`unicode` or `ascii`. The default is `ascii` where the terminal or the locale lacks Unicode."""
    theme: str = ""
    """The name of a theme (ctrl+p lists them); empty for the one chosen last, or one that suits the terminal."""
    frames: int = 30
    """Frames per second, 5 to 60."""
    paused: bool = False
    """Start paused."""
    coach: bool = True
    """Whether `playground` without a command opens with the tour."""
    keys: Mapping[str, str] = field(default_factory=dict)
    """Other keys for actions, as in `kill = "K,delete"`. Only the file can set them."""


USUAL = Config()


CHOICES: Mapping[str, tuple[str, ...]] = {"glyphs": ("unicode", "ascii")}

LIMITS: Mapping[str, tuple[float, float]] = {"speed": (0.0, float("inf")), "hurry": (1.0, 1_000.0), "frames": (5, 60)}

TRUTHS = {"1": True, "true": True, "yes": True, "0": False, "false": False, "no": False}
"""Words for a boolean in the environment."""

DEFAULTS: Mapping[str, Plain] = {
    field.name: field.default for field in fields(Config) if isinstance(field.default, Plain)
}


def load(environment: Mapping[str, str] | None = None, usual: Config = USUAL) -> Config:
    """The user's settings: `usual`, overridden by `config.toml` and then by the environment. Raises BadInput."""
    environment = os.environ if environment is None else environment
    if needs_ascii(environment):
        usual = replace(usual, glyphs="ascii")
    path = config_file(environment)
    config = from_file(path, usual) if path.is_file() else usual
    return from_environment(config, environment)


def config_file(environment: Mapping[str, str]) -> Path:
    """`$XDG_CONFIG_HOME/cluster-playground/config.toml`."""
    return user_folder("XDG_CONFIG_HOME", ".config", environment) / "config.toml"


def from_file(path: Path, usual: Config = USUAL) -> Config:
    """`usual`, overridden by one TOML file."""
    table = dict(read_toml(read_text(path), visible(str(path))).values)
    keys = table.pop("keys", {})
    if not isinstance(keys, dict) or not all(isinstance(binding, str) for binding in keys.values()):
        raise BadInput(f'{path}: "keys" must be a table of actions and keys, as in kill = "K"')
    try:
        rebound(keys)
    except BadInput as mistake:
        raise BadInput(f"{path}: {mistake}") from None
    return over(replace(usual, keys=keys), {name: (value, str(path)) for name, value in table.items()})


def _is_setting(variable: str) -> bool:
    return variable not in NO_SETTINGS and not variable.endswith("_HOSTS") and not variable.startswith(WITHHELD)


def from_environment(config: Config, environment: Mapping[str, str]) -> Config:
    """`config`, overridden by the variables PLAYGROUND_... ."""
    ours = {name: text for name, text in environment.items() if name.startswith(PREFIX)}
    said = {name: text for name, text in ours.items() if _is_setting(name)}
    found = {name.removeprefix(PREFIX).lower(): (text, f"environment variable {name}") for name, text in said.items()}
    return over(config, {name: (_parsed(name, *value), value[1]) for name, value in found.items()})


def over(config: Config, given: Mapping[str, tuple[object, str]]) -> Config:
    """`config`, overridden by `given`: for each name, a value and where it comes from. Raises BadInput."""
    checked = {name: _checked(name, value, where) for name, (value, where) in given.items()}
    return replace(config, **checked)  # type: ignore[arg-type]


def _checked(name: str, value: object, where: str) -> Plain:
    if name not in DEFAULTS:
        raise BadInput(f'{where}: unknown setting "{name}"{nearest(name, DEFAULTS)}')
    usual = DEFAULTS[name]
    if isinstance(usual, float) and type(value) is int:
        value = float(value)
    if type(value) is not type(usual):
        raise BadInput(f'{where}: "{name}" must be {_kind(usual)}, not {written(value)}')
    assert isinstance(value, str | int | float | bool)
    return _within(name, value, where)


def _within(name: str, value: Plain, where: str) -> Plain:
    if name in CHOICES and value not in CHOICES[name]:
        raise BadInput(f'{where}: "{name}" must be {" or ".join(CHOICES[name])}{nearest(str(value), CHOICES[name])}')
    if name in LIMITS and not LIMITS[name][0] <= float(value) <= LIMITS[name][1]:
        minimum, maximum = LIMITS[name]
        raise BadInput(f'{where}: "{name}" must be between {minimum:g} and {maximum:g}, not {value}')
    return value


def _parsed(name: str, text: str, where: str) -> object:
    """Convert text from the environment to the type of this setting."""
    match DEFAULTS.get(name):
        case bool():
            return TRUTHS.get(text.lower(), text)
        case int() | float() as usual:
            return _number(text, type(usual), f'{where}: "{name}" must be {_kind(usual)}, not {written(text)}')
        case _:
            return text


def _number(text: str, kind: type[int] | type[float], sentence: str) -> float:
    try:
        return kind(text)
    except ValueError:
        raise BadInput(sentence) from None


def _kind(usual: Plain) -> str:
    match usual:
        case bool():
            return "true or false"
        case int():
            return "a whole number"
        case float():
            return "a number"
        case str():
            return "a string"
