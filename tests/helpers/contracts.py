"""The import contracts of `pyproject.toml`."""

import tomllib
from pathlib import Path

PROJECT = tomllib.loads((Path(__file__).parents[2] / "pyproject.toml").read_text(encoding="utf-8"))
CONTRACTS = PROJECT["tool"]["importlinter"]["contracts"]
(EXTRAS,) = (each["protected_modules"] for each in CONTRACTS if each["type"] == "protected")


def is_extra(module):
    """Whether the contract that keeps the core free of the extras names this module or a package above it."""
    return any(f"{module}.".startswith(f"{extra}.") for extra in EXTRAS)
