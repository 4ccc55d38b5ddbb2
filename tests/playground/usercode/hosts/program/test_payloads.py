"""Traces show what programs send each other in few words."""

import pickle
import xmlrpc.client

import pytest

from playground.usercode.hosts.program.payloads import in_words


@pytest.mark.parametrize(
    ("data", "words"),
    [
        (b'{"type": "vote", "term": 2}\n', "vote(term=2)"),
        (b'\0\0\0\x0b{"term": 2}', "(term=2)"),
        (b'POST /vote HTTP/1.1\r\nHost: a\r\n\r\n{"term": 2}', "POST /vote (term=2)"),
        (b"HTTP/1.0 404 NOT FOUND\r\nServer: b\r\n\r\n", "404 NOT FOUND"),
        (b"VOTE\t2\n", "VOTE 2"),
        (b'{"cut": "of', '{"cut": "of'),
        (pickle.dumps({"term": 2, "ok": True}), "term 2 ok True"),
        (xmlrpc.client.dumps((2, "a"), "vote").encode(), "vote 2 a"),
        (b"\xff\x00\x1b", "3 bytes"),
    ],
)
def test_a_message_in_words(data, words):
    assert in_words(data, {}) == words
