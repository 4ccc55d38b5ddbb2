"""Migrates settings of the form `KEY=VALUE`, as in `--set`, a script's header, a link or a lesson."""

import re
import tomllib
from collections.abc import Iterable, Mapping
from typing import Any

from playground.migrations.retired import (
    FORMER_DASHBOARD,
    NO_BOUNDS,
    NO_LONGER_ZERO,
    PIN,
    PRODUCTION_EDITION,
    RENAMED_PRESETS,
    RETIRED_IN_SYSTEM,
    UNBOUNDED_TIMEOUTS,
    Dropped,
    drop_from_cluster,
    drop_from_service,
    note_on,
)


def migrate_settings(settings: Iterable[str], kinds: Mapping[str, str] | None = None) -> tuple[list[str], str]:
    """Return the settings without the retired ones, and the note about those.

    `kinds` has the system of each known service, so that a plug-in may reuse the name of a retired setting.
    """
    kept = []
    dropped = []
    for setting in settings:
        if retired := _as_retired(setting, kinds or {}):
            dropped += retired
        else:
            kept.append(setting)
    is_pinned = any(setting.path == PRODUCTION_EDITION for setting in dropped)
    if is_pinned and any(UNBOUNDED_TIMEOUTS.search(setting.partition("=")[0]) for setting in kept):
        kept = [*(f"broker.{key}={value}" for key, value in NO_BOUNDS.items()), *kept]
    return kept, note_on(dropped)


def is_retired(setting: str) -> bool:
    """Return whether `migrate_settings` drops this setting. A key without a value is judged by its name."""
    return bool(_as_retired(setting, {}))


def migrate_arguments(typed: str) -> str:
    """Return a sweep's stored arguments without the edition that releases 1.0.0 to 1.4.0 appended to them."""
    return re.sub(rf" --set {PRODUCTION_EDITION}=\d+$", "", typed)


def migrate_preset(name: str, source: str = "") -> tuple[str, tuple[str, ...]]:
    """Return today's name of a preset, and the settings to apply to it before any others.

    `source` is the text that names the preset. If it pins an edition, its settings count from the preset of that time.
    """
    if name == "dashboard" and PIN.search(source):
        return name, FORMER_DASHBOARD
    return RENAMED_PRESETS.get(name, (name, ()))


def migrate_link(pins: dict[str, Any]) -> dict[str, Any]:
    """Return the first line of a script's link with its editions as settings, for `migrate_settings` to drop."""
    editions = pins.get("editions")
    settings = pins.get("settings", [])
    if not (isinstance(editions, dict) and isinstance(settings, list) and all(map(is_retired, editions))):
        return pins
    others = {key: value for key, value in pins.items() if key != "editions"}
    return others | {"settings": [*(f"{key}={edition}" for key, edition in editions.items()), *settings]}


def _as_retired(setting: str, kinds: Mapping[str, str]) -> list[Dropped]:
    key, _, text = setting.partition("=")
    path, _, field = key.strip().removeprefix("cluster.").rpartition(".")
    table = {field: _parsed(text.strip())}
    if not path:
        return drop_from_cluster(table)

    service = path.partition(".")[0]
    systems = [kinds[service]] if service in kinds else [*RETIRED_IN_SYSTEM, *NO_LONGER_ZERO]
    return [dropped for system in systems for dropped in drop_from_service(table, system, path)]


def _parsed(text: str) -> object:
    try:
        return tomllib.loads(f"value = {text}")["value"]
    except ValueError, RecursionError:
        return text
