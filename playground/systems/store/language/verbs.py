"""The requests that every key-value store supports, as sentences and as values."""

import json

from lark import Token

from algorithms import kv
from playground.io import SOME
from playground.language import GrammarError, Words, quote, write_key, write_value
from playground.model import Reach, Request, its_value

Flags = tuple[tuple[Token, Token], ...]
Reaching = tuple[kv.Command, Reach]


class Verbs(Words):
    """Builds the sentences; each method is named after its rule in the grammar."""

    def put(self, key: str, value: kv.Value, flags: Flags) -> Reaching:
        return kv.Put(key, value), read_reach(flags, "put", "nw")

    def get(self, key: str, flags: Flags) -> Reaching:
        return kv.Get(key), read_reach(flags, "get", "nr")

    def reach(self, *parts: Token) -> Flags:
        return tuple(zip(parts[::2], parts[1::2], strict=True))

    def cas(self, key: str, old: kv.Value, new: kv.Value) -> kv.Command:
        return kv.CompareAndSet(key, old, new)

    def append(self, key: str, value: kv.Value) -> kv.Command:
        return kv.Append(key, value if isinstance(value, str) else json.dumps(value))


def read_reach(flags: Flags, verb: str, known: str) -> Reach:
    """Read the numbers of quorum flags. Each flag may appear once, and only if the verb supports it."""
    found: dict[str, int] = {}
    for flag, number in flags:
        letter = flag.removeprefix("--")
        if letter not in known:
            raise GrammarError(
                flag, f"{verb} does not accept {flag}; valid flags: {' and '.join(f'--{option}' for option in known)}"
            )
        if letter in found:
            raise GrammarError(flag, f"{flag} is specified twice")
        if int(number) not in SOME:
            raise GrammarError(number, f"{flag} must be at least 1, not {number}")
        found[letter] = int(number)
    return Reach(**found)


REQUESTS = {
    kv.Put: Request("put", lambda request: f"put {write_key(request.key)} {write_value(request.value)}"),
    kv.Get: Request("get", lambda request: f"get {write_key(request.key)}", answer=its_value),
    kv.CompareAndSet: Request(
        "cas",
        lambda request: f"cas {write_key(request.key)} {write_value(request.old)} {write_value(request.new)}",
        answer=its_value,
    ),
    kv.Append: Request("append", lambda request: f"append {write_key(request.key)} {quote(request.value)}"),
}
