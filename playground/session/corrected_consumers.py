"""Decides which clusters get the Kafka consumers that release 1.4.0 corrected.

The presets never change, so their consumers can still rebalance during a batch. A script or scenario that chooses how
its consumers behave is asking about them, and gets `CORRECTED_CONSUMERS` on top of its preset. The dashboard has those
as its defaults, and `production` has a rule of its own (`ProductionRules.rebalances_in_poll`).
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from fnmatch import fnmatchcase

from playground.io.errors import BadInput
from playground.session.editions import CONSUMER_RULES
from playground.session.real_names import key_of, shared_keys
from playground.session.set_option import apply_set_options
from playground.session.spec import ServiceSpec, Spec

CORRECTED_CONSUMERS = (
    f"{CONSUMER_RULES}=true",
    "broker.group_consumer_session_timeout=1.2s",
    "broker.group_consumer_heartbeat_interval=200ms",
)
"""Kafka's rules for rebalances, and for KIP-848 the timeouts that the presets give the classic protocol."""

CONSUMER_CHOICES = (
    "broker.client.group_protocol",
    "broker.client.group_remote_assignor",
    "broker.client.partition_assignment_strategy",
    "broker.client.static_membership",
    "broker.client.group_instance_id",
    "broker.client.revoke_time",
    "broker.client.process_time",
    "broker.client.max_poll_*",
    "broker.client.session_timeout",
    "broker.client.heartbeat_interval",
    "broker.client.rejoin_backoff",
    "broker.client.close_on_shutdown",
    "broker.client.*auto_commit*",
    "broker.group_consumer_*",
    "broker.group_initial_rebalance_delay",
    # No earlier release has declared topics, so there is no digest to keep.
    "topic.*",
    "broker.topic.*",
)
"""The patterns of the keys that choose how consumers behave, under any of their names and for any client."""


def with_chosen_consumers(spec: Spec, settings: Sequence[str], *, is_earlier_file: bool = False) -> Spec:
    """Return a cluster that `settings` have made from a preset, with the corrected consumers if those ask for them."""
    if spec.production or _consumed_service(spec) is None:
        return spec
    keys = shared_keys(spec, settings)
    is_choosing = any(fnmatchcase(key, pattern) for key in keys for pattern in CONSUMER_CHOICES)
    is_implied = is_choosing and not is_earlier_file and CONSUMER_RULES not in keys
    if is_implied or has_corrected_consumers(spec):
        return with_corrected_consumers(spec, keys)
    return spec


def has_corrected_consumers(spec: Spec) -> bool:
    """Return whether the cluster has the setting `CONSUMER_RULES` turned on."""
    service = _consumed_service(spec)
    return service is not None and getattr(service.client, _field_of(CONSUMER_RULES), False)


def with_corrected_consumers(spec: Spec, stated_keys: Collection[str] = ()) -> Spec:
    """Apply `CORRECTED_CONSUMERS`, except for the settings that are stated, or that real timings have changed."""
    service = _consumed_service(spec)
    if spec.production or service is None:
        return spec
    corrections = []
    for setting in CORRECTED_CONSUMERS:
        key = key_of(setting)
        record = service.client if key == CONSUMER_RULES else service.settings
        field = _field_of(key)
        if key not in stated_keys and getattr(record, field) == getattr(type(record)(), field):
            corrections.append(setting)
    try:
        return apply_set_options(spec, corrections)
    except BadInput:  # A stated heartbeat interval is too long for the shorter session.
        return apply_set_options(spec, [setting for setting in corrections if key_of(setting) == CONSUMER_RULES])


def settings_to_pin(stated_keys: Collection[str]) -> list[str]:
    """Return what a saved script with the corrected consumers must state besides these keys.

    The first setting implies the two timeouts. But a timeout is validated against the other one before that.
    """
    rules, *timeouts = CORRECTED_CONSUMERS
    has_timeout = any(key_of(timeout) in stated_keys for timeout in timeouts)
    needed = CORRECTED_CONSUMERS if has_timeout else (rules,)
    return [setting for setting in needed if key_of(setting) not in stated_keys]


def _consumed_service(spec: Spec) -> ServiceSpec | None:
    """Return the presets' service that has consumers, if the cluster still has it."""
    name, _, _ = CONSUMER_RULES.partition(".")
    return next((service for service in spec.services if service.name == service.kind == name), None)


def _field_of(key: str) -> str:
    return key.rpartition(".")[2]
