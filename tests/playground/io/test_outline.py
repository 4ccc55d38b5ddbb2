"""A long message is shortened by whole fields."""

import pytest

from algorithms.machine import Record
from playground.text.values import field_words, outline


class Stat(Record, frozen=True):
    created: int
    modified: int


class Data(Record, frozen=True):
    text: str
    stat: Stat


class Reply(Record, frozen=True):
    result: Data
    xid: int


REPLY = Reply(Data("hello", Stat(1, 2)), 7)


def test_a_message_that_fits_is_complete():
    assert outline(REPLY, len(field_words(REPLY))) == field_words(REPLY)


@pytest.mark.parametrize("most", range(len("result Data, xid 7"), len(field_words(REPLY)), 6))
def test_a_nested_record_loses_whole_fields_before_the_message_does(most):
    text = outline(REPLY, most)
    assert len(text) <= most
    assert text.endswith("xid 7")
    assert text.count("(") == text.count(")")
