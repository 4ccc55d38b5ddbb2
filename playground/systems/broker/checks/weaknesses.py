"""What the brokers do not guarantee, depending on their settings and on those of the producers.

A power loss excuses a violation only if it took that very record from the broker that then led as the last replica in
sync. A transaction that hangs or ends the wrong way is excused only if its own marker, or its coordinator's record of
it, was lost like that.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from algorithms.broker.declared_topics import read_topics
from playground.checks.invariants import INVARIANTS
from playground.session.language.values import Ask, Command
from playground.session.plugin.checking import Weakness, erases_disks
from playground.session.spec import ServiceSpec
from playground.systems.broker.checks.checker import NAMES
from playground.systems.broker.checks.power_losses import UNSYNCED

LOSS = ("lost-write", "inconsistent-offsets", "nonmonotonic-send")
"""What clients see when records are lost, and their offsets are given out again."""
COMMITTED_LOSS = (
    *LOSS, "equal-replicas", "committed-stays", "high-watermark", "contiguous-offsets", "unseen", "nonmonotonic-poll",
    "committed-offsets", INVARIANTS,
)  # fmt: skip
"""The same for committed records, which replicas and consumers have already built on."""
RETRIES = ("duplicate", "nonmonotonic-send")
UNCLEAN = "an unclean election picks a leader that is missing records"


def weaknesses(service: ServiceSpec, workload: Any, commands: Sequence[Command]) -> Iterator[Weakness]:
    settings: Any = service.settings
    client: Any = service.client
    requests = [command.request for command in commands if isinstance(command, Ask)]
    # The other clients inherit their acks, and with them the setting that helps.
    deviating = [
        special.settings for special in service.special if getattr(special.settings, "acks", "") != client.acks
    ]
    for source in (workload, *requests, client, *deviating):
        if (acks := getattr(source, "acks", "")) in ("0", "1"):
            explanation = f"with acks={acks}, records can be lost, duplicated or reordered"
            yield Weakness((*LOSS, *RETRIES), explanation, "client.acks=all" if source is client else "")
    if not client.enable_idempotence:
        yield Weakness(RETRIES, "without idempotence, a retry can duplicate a record", "client.enable_idempotence=true")
    if settings.unclean_leader_election_enable or any(getattr(request, "unclean", False) for request in requests):
        prevention = "unclean_leader_election_enable=false" if settings.unclean_leader_election_enable else ""
        yield Weakness(COMMITTED_LOSS, UNCLEAN, prevention)
    for topic in read_topics(settings.topic_settings).values():
        if topic.unclean:
            yield Weakness(COMMITTED_LOSS, UNCLEAN, f"topic.{topic.name}.unclean=false")
    if settings.truncation != "leader_epoch":
        yield Weakness(COMMITTED_LOSS, "older Kafka truncates logs at the wrong offset", "truncation=leader_epoch")
    if not settings.fence_old_generations:
        checks = ("committed-offsets", "nonmonotonic-poll", INVARIANTS)
        yield Weakness(checks, "a replaced consumer can commit old offsets", "fence_old_generations=true")
    if erases_disks(commands):
        yield Weakness((*NAMES, INVARIANTS), "records and metadata are lost if their replicas' disks are lost")
    explanation = "records that are not yet synced can be lost on power failure"
    yield Weakness((*NAMES, INVARIANTS), explanation, "flush_messages=1", name=UNSYNCED, needs_evidence=True)
