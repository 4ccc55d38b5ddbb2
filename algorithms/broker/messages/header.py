"""The fields that all requests and responses have.

A response repeats the request's `client_id` and `correlation_id`. `client_id` names one life of one client or
broker (`c1.3`), so an answer to an earlier life is never mistaken for one to this.
"""

from __future__ import annotations

from algorithms.broker.errors import Error
from algorithms.machine import Record


class Request(Record, frozen=True):
    """`correlation_id` numbers the requests of one `client_id`, from 1."""

    client_id: str
    correlation_id: int


class Response(Record, frozen=True):
    """`error` applies to the request as a whole; `message`, if not empty, replaces the error's general sentence. `hint`
    names another broker to ask, if one is known."""

    client_id: str
    correlation_id: int
    error: Error = Error.NONE
    message: str = ""
    hint: str = ""
