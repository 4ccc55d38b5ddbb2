"""The folders of this user, by the XDG base directory specification."""

import os
from collections.abc import Mapping
from pathlib import Path

FOLDER = "cluster-playground"


def state_folder(environment: Mapping[str, str] | None = None) -> Path:
    """`$XDG_STATE_HOME/cluster-playground`: history, screenshots, saved runs. It may not exist yet."""
    return user_folder("XDG_STATE_HOME", ".local/state", environment)


def data_folder() -> Path:
    """`$XDG_DATA_HOME/cluster-playground`: the progress in lessons. It may not exist yet."""
    return user_folder("XDG_DATA_HOME", ".local/share")


def cache_folder() -> Path:
    """`$XDG_CACHE_HOME/cluster-playground`: downloads, and what can be made again. It may not exist yet."""
    return user_folder("XDG_CACHE_HOME", ".cache")


def user_folder(variable: str, usual: str, environment: Mapping[str, str] | None = None) -> Path:
    """The playground's folder inside the one that `variable` names, or inside `usual` below the home folder.

    A relative path in the variable is ignored, as the specification demands.
    """
    environment = os.environ if environment is None else environment
    given = Path(environment.get(variable, ""))
    return (given if given.is_absolute() else Path(environment.get("HOME") or Path.home()) / usual) / FOLDER
