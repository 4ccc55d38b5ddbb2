"""A report lists the records that a `consume` step has received."""

import pytest
from helpers.measured import flowing, script

pytestmark = pytest.mark.slow

BROKER = 'services=["broker"]'


def test_a_produced_record_appears_beside_the_consume_step():
    _, result = script("wait 1s\nconsume orders\nwait 500ms\nproduce orders k1 hello\nwait 1s", BROKER)
    assert "k1 = hello" in flowing(result)


def test_a_consumer_that_was_only_added_to_the_group_lists_no_records():
    _, result = script("wait 1s\nadd consumer\nwait 1s\nproduce orders k1 hello\nwait 1s", BROKER)
    assert "k1 = hello" not in flowing(result)
