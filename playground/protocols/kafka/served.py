"""The reference's table of Kafka requests."""

from collections.abc import Iterator

from playground.protocols.kafka.adapter import CALLS, PURPOSES

COLUMNS = ("for", "served")

SERVED = {
    "api_keys": [
        {"api_key": key, "min_version": each.versions[0], "max_version": each.versions[1]}
        for key, each in CALLS.items()
    ]
}
"""The served versions in the form of an ApiVersions response."""


def rows() -> Iterator[tuple[str, str]]:
    """Each purpose, and its requests with their versions."""
    for purpose, calls in PURPOSES.items():
        names = (f"{it.__name__} {'-'.join(map(str, dict.fromkeys(it.versions)))}" for it in calls)
        yield purpose, ", ".join(names)
