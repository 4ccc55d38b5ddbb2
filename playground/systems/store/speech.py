"""What the clients of a key-value store ask, and what they are told."""

from typing import assert_never

from algorithms import kv
from algorithms.listing import KeysListed, ListKeys
from playground.system_api import Saying, Sayings, few, literal, shortened_name

NO_VALUE = "Done; no value to return."
"""An answer does not name its command, so this must suit a write as well as a read that has found nothing."""

LISTING: Sayings = {
    ListKeys: Saying("List your keys.", asks=True),
    KeysListed: Saying(lambda page: f"I found {few(page.keys, 'key')}.", answers=True),
}


def command_phrase(command: kv.Command) -> str:
    """`Set x to 5.`"""
    key = shortened_name(command.key)
    match command:
        case kv.Get():
            return f"What is {key}?"
        case kv.Put():
            return f"Set {key} to {literal(command.value)}."
        case kv.Append():
            return f"Append {literal(command.value)} to {key}."
        case kv.CompareAndSet():
            return f"If {key} is {literal(command.old)}, set it to {literal(command.new)}."
        case _:
            assert_never(command)


def result_phrase(value: kv.Value) -> str:
    """`The result is 5.`"""
    return NO_VALUE if value is None else f"The result is {literal(value)}."
