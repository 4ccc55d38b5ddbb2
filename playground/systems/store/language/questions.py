"""Answers questions in conditions about any key-value store."""

from algorithms import kv
from playground.scripts.conditions import Answer, Inquiry


def _value(inquiry: Inquiry, key: str, where: str = "") -> kv.Value:
    """The value in the first service that has the key, or in the named service or node."""
    node = where if where and inquiry.subject(where) in inquiry.world.names else None
    services = inquiry.services("" if node else where)
    found = (
        inquiry.system(service_name).inspection.value(inquiry.world, service_name, key, node)
        for service_name in services
    )
    return next((value for value in found if value is not None), None)


ANSWERS: dict[str, Answer] = {"value": _value}
