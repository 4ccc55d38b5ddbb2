"""What guests wrote, by the key of their input. With it a run is repeated without them.

A key stands for a whole life up to that turn. So a transcript is a tree: a run that takes another path finds nothing in
it, and two branches of one run can share it.
"""

from __future__ import annotations

import zlib
from base64 import b64decode, b64encode
from functools import lru_cache
from hashlib import blake2b

import msgspec

from algorithms.maelstrom.protocol import MALFORMED
from playground.io import MB, BadInput, room_for, unpack
from playground.usercode.hosts.maelstrom.guests.guest import Output
from playground.usercode.hosts.maelstrom.settings import Setup

Transcript = dict[int, Output]

MOST = 250 * MB
"""Bytes of an unpacked transcript. Ordinary ones compress fivefold, so this fills a recording of the largest size."""
WHAT = "the transcript of what the nodes wrote"


def next_key(key: object, line: str, now: int) -> int:
    """The key of the input that follows the one with `key`."""
    return int.from_bytes(blake2b(f"{key} {now} {line}".encode(), digest_size=8).digest())


def packed(transcript: Transcript) -> str:
    """The transcript as the text of a setting."""
    return b64encode(zlib.compress(msgspec.msgpack.encode(transcript), 3)).decode()


def unpacked(text: str, most: int) -> bytes:
    """The encoded transcript in the text of a setting. Raises BadInput if it is damaged or has over `most` bytes."""
    return unpack(lambda: b64decode(text), most, WHAT)


def shared_transcript(setup: Setup) -> Transcript:
    """The transcript that all worlds of this run share: at first that of its recording. Raises BadInput."""
    return _recorded(setup) if setup.settings.transcript else _live(setup)


def forget_transcripts() -> None:
    """Let the guests be asked anew."""
    _live.cache_clear()
    _recorded.cache_clear()


@lru_cache(maxsize=8)
def _live(setup: Setup) -> Transcript:
    """These cannot be made again, so replays of recordings must not push them out of the cache."""
    return {}


@lru_cache(maxsize=4)
def _recorded(setup: Setup) -> Transcript:
    text = setup.settings.transcript
    try:
        return msgspec.msgpack.decode(unpacked(text, room_for(len(text), MOST)), type=Transcript)
    except MALFORMED:
        raise BadInput(f"{WHAT} is damaged") from None
