"""The settings with which Kafka's producer does not start (`postProcessAndValidateIdempotenceConfigs`)."""

from collections.abc import Collection, Iterator

from algorithms.broker.client.sender import MOST_WITH_IDEMPOTENCE
from algorithms.broker.client_settings import BrokerClientSettings


def conflicts(client: BrokerClientSettings, stated: Collection[str]) -> Iterator[str]:
    """A remark if the client's settings rule out the idempotence that they ask for.

    Unless it is asked for, Kafka turns idempotence off for `acks` and `retries`, but not for the requests in flight.
    """
    if not client.enable_idempotence:
        return
    is_asked_for = "client.enable_idempotence" in stated or bool(client.transactional_id)
    needs = []
    if is_asked_for and client.acks != "all":
        needs.append("acks=all")
    if is_asked_for and client.retries == 0:
        needs.append("retries above 0")
    if client.max_in_flight > MOST_WITH_IDEMPOTENCE:
        needs.append(f"max.in.flight.requests.per.connection of at most {MOST_WITH_IDEMPOTENCE}")
    if needs:
        default = "" if is_asked_for else ", its default,"
        refusal = f"Kafka's producer would not start: enable.idempotence=true{default} needs {' and '.join(needs)}"
        yield refusal if client.acks == "all" else f"{refusal}. Ours runs without idempotence"
