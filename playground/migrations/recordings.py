"""Migrates the decoded JSON of recordings, share lines and saved failures.

Files from commit f575810 state neither a format nor a version. Versions 1 to 13 differ only in the settings that they
may contain, so one migration serves them all. Version 14 has no editions, and adds the report and the notes.
"""

from collections.abc import Iterator
from typing import Any

import msgspec

from playground.io import RELEASE_0BE8155, RELEASE_F575810, Release
from playground.migrations.retired import (
    LOAD_EDITION,
    PRODUCTION_EDITION,
    PROTOCOL_EDITION,
    RETIRED_IN_CLUSTER,
    ZONE_EDITION,
    Dropped,
    drop_from_cluster,
    drop_from_service,
    former_defaults,
    imposed_for_real_clients,
    note_on,
    tables_in,
)

_SCOPE_PHRASES = {"checks": "the check ", "workloads": "the workload ", "faults": "the fault "}


def stores_scripts(writer: Release) -> bool:
    """Return whether this release's recordings hold the script that they were made from."""
    return not writer.is_before("2.1.0")


def migrate_origin(document: dict[str, Any]) -> None:
    """Migrate what a recording says about its run, in place. This never depends on the recipe being valid."""
    origin = document.get("origin")
    if origin is None:  # The first two releases did not name themselves.
        release = RELEASE_0BE8155 if "format" in document else RELEASE_F575810
        document["origin"] = {"release": msgspec.to_builtins(release)}
    elif isinstance(origin, dict) and origin.get("verdict") == "fail":
        # Release 0.2.0 stored "fail" for a run whose checks had passed or were undecided.
        verdicts = [check.get("verdict") for check in tables_in(origin.get("checks"))]
        if "unknown" in verdicts and "fail" not in verdicts:
            origin["verdict"] = "undecided"


def migrate_recording(document: dict[str, Any], writer: Release) -> str:
    """Migrate the recipe of a recording that `writer` saved, in place, and return the note."""
    document.setdefault("plant", "")  # The field's default would be the bug that is planted right now.
    spec = document.get("spec")
    if not isinstance(spec, dict):
        return ""

    overridden = _overridden_switches(spec)
    dropped = _drop_editions(spec)
    for service in tables_in(spec.get("services")):
        dropped += _migrate_service(service, writer, has_gateways=bool(spec.get("gateways")))
    return note_on([setting for setting in dropped if setting.path.rpartition(".")[2] not in overridden])


def _overridden_switches(spec: dict[str, Any]) -> list[str]:
    """Return the switches whose stored value had no effect on this cluster. A recording lists all its settings."""
    edition = spec.get(PRODUCTION_EDITION, 1)
    switches = []
    if edition in (1, RETIRED_IN_CLUSTER[PRODUCTION_EDITION]):  # The first had no TCP, which the rule needs.
        switches.append("publish_before_serving")
    if edition == RETIRED_IN_CLUSTER[PRODUCTION_EDITION]:
        switches += ["rebalance_in_poll", "throttle_per_broker"]
    if spec.get("gateways") and spec.get(PROTOCOL_EDITION) == RETIRED_IN_CLUSTER[PROTOCOL_EDITION]:
        switches += ["exact_cleaning", "full_commit_validation", "retention_rolls_segment"]
        switches += ["offsets_commit_timeout", "static_rejoin_ignores_topics"]
    return switches


def _drop_editions(spec: dict[str, Any]) -> list[Dropped]:
    """Remove the cluster's editions, and return those that had an effect. A recording has even those without one."""
    load = spec.get("load")
    if not isinstance(load, dict):
        load = {}
    has_effect = {
        LOAD_EDITION: load.get("capacity"),
        PRODUCTION_EDITION: spec.get("production") or spec.get(PRODUCTION_EDITION, 1) != 1,
        PROTOCOL_EDITION: spec.get("gateways"),
        ZONE_EDITION: spec.get("zones"),
    }
    dropped = [*drop_from_cluster(spec), *drop_from_cluster(load)]
    return [edition for edition in dropped if has_effect.get(edition.path, True)]


def _migrate_service(service: dict[str, Any], writer: Release, *, has_gateways: bool) -> list[Dropped]:
    system = str(service.get("kind"))
    name = str(service.get("name"))
    server_defaults = former_defaults(system, writer, of_clients=False)
    client_defaults = former_defaults(system, writer, of_clients=True)
    if system == "broker" and has_gateways:
        client_defaults["kafka_version"] = "2.3"  # The only version that was served before the setting existed.

    dropped = []
    for settings in tables_in([service.get("settings")]):
        dropped += drop_from_service(settings, system, name)
        _fill_in(settings, server_defaults)
        if has_gateways:
            settings |= imposed_for_real_clients(system, writer)
    for settings in _client_settings(service):
        dropped += drop_from_service(settings, system, f"{name}.client")
        _fill_in(settings, client_defaults)
    return dropped


def _client_settings(service: dict[str, Any]) -> Iterator[dict[str, Any]]:
    yield from tables_in([service.get("client")])
    yield from tables_in([override.get("settings") for override in tables_in(service.get("special"))])


def _fill_in(settings: dict[str, Any], defaults: dict[str, Any]) -> None:
    for key, value in defaults.items():
        settings.setdefault(key, value)


def migrate_failure_recipe(recipe: dict[str, Any]) -> None:
    """Migrate, in place, the data with which `playground test` replays a saved failure against edited code."""
    phrases = recipe.pop("scope", None)  # Release 0.6.0 stored phrases, such as "the workload lin-kv".
    if isinstance(phrases, list) and not recipe.get("tested"):
        recipe["tested"] = {field: _after(prefix, phrases) for field, prefix in _SCOPE_PHRASES.items()}


def _after(prefix: str, phrases: list[Any]) -> list[str]:
    return [phrase.removeprefix(prefix) for phrase in map(str, phrases) if phrase.startswith(prefix)]
