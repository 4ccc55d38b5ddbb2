"""The import contracts of `.importlinter`."""

from configparser import ConfigParser
from pathlib import Path


def read_contracts():
    """Read each contract as a dict. As in the linter, a value that spans several lines is a list."""
    config = ConfigParser()
    config.read_string((Path(__file__).parents[2] / ".importlinter").read_text(encoding="utf-8"))
    contracts = []
    for section in config.sections():
        if section.startswith("importlinter:contract:"):
            contracts.append({key: _parsed(value) for key, value in config[section].items()})
    return contracts


def _parsed(value):
    return value.strip().splitlines() if "\n" in value else value


CONTRACTS = read_contracts()
(EXTRAS,) = (each["protected_modules"] for each in CONTRACTS if each["type"] == "protected")


def is_extra(module):
    """Whether the contract that keeps the core free of the extras names this module or a package above it."""
    return any(f"{module}.".startswith(f"{extra}.") for extra in EXTRAS)
