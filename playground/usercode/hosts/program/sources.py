"""What a recording says about its programs: hashes of their files, versions of their libraries, and portable paths."""

from __future__ import annotations

import hashlib
import re
import sys
from collections.abc import Iterable
from importlib import metadata
from typing import TYPE_CHECKING

from msgspec.structs import replace

from playground.io import borrowed_folders, own_sources
from playground.usercode.hosts.program.settings import ClientSettings, ServerSettings, portable_line, programs, scripts
from playground.usercode.hosts.program.start_line import parse_start_line

if TYPE_CHECKING:
    from playground.model import ServiceSpec


def fingerprint(service: ServiceSpec) -> tuple[dict[str, str], dict[str, str]]:
    """A hash of each of the program's files, and the version of each library that it needs."""
    sources = own_sources(scripts(service))
    hashes = {portable_line(source.path.as_posix(), is_path=True): _hash(source.content) for source in sources}
    modules = {name for source in sources for name in source.libraries}
    modules |= {word for line in programs(service) for word in parse_start_line(line).words[:2]}
    by_module = metadata.packages_distributions()
    wanted = [name for module in sorted(modules) for name in by_module.get(module.partition(".")[0], ())]
    return hashes, dict(sorted(_versions(wanted).items()))


def _hash(content: bytes) -> str:
    return hashlib.sha256(content.replace(b"\r\n", b"\n")).hexdigest()[:16]


def _versions(names: Iterable[str]) -> dict[str, str]:
    """The installed versions of these distributions, and of those that they need without their extras."""
    found: dict[str, str] = {}
    waiting = list(names)
    while waiting:
        name = re.sub(r"[-_.]+", "-", waiting.pop()).lower()
        if name in found or name == "cluster-playground":
            continue
        installed = next(iter(metadata.distributions(name=name, path=[*borrowed_folders(), *sys.path])), None)
        if installed is None:
            continue
        found[name] = installed.version
        waiting += [re.split(r"[^\w.-]", each)[0] for each in installed.requires or () if "extra" not in each]
    return found


def portable(service: ServiceSpec) -> ServiceSpec:
    """The service with paths that are relative to the working folder, so that a file tells nothing of this computer."""
    special = tuple(replace(each, settings=_portable(each.settings)) for each in service.special)
    return replace(service, settings=_portable(service.settings), client=_portable(service.client), special=special)


def _portable[S](settings: S) -> S:
    assert isinstance(settings, ServerSettings | ClientSettings), "These are the system's settings."
    changes: dict[str, object] = {
        "program": portable_line(settings.program),
        "path": portable_line(settings.path, is_path=True),
    }
    if isinstance(settings, ServerSettings):
        changes["rules"] = portable_line(settings.rules)
        exceptions = (each.partition(": ") for each in settings.on)
        changes["on"] = tuple(f"{node}: {portable_line(line)}" for node, _, line in exceptions)
    return replace(settings, **changes)
