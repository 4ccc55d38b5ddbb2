"""Sessions, paths and transactions in few characters, for messages and pictures."""

import re

from algorithms.keeper import txns
from algorithms.machine import Record

GUID = re.compile(r"^[^.]+\.\d+\.-?\d+-(?=.)")
"""The prefix by which a recipe finds its znode again: client, life and number."""

DIGITS = 10
"""Digits in the number of a sequential znode."""

MIN_DIGITS = 4

LONGEST = 24
"""The maximum length of a path within a sentence."""


def session_words(session_id: int) -> str:
    """The session's id in hexadecimal, shortened: `0x3`."""
    return f"0x{session_id & 0xFFFF:x}" if session_id else "-"


def is_sequential(name: str) -> bool:
    """Whether the name ends with a sequence number."""
    return len(name) >= DIGITS and name[-DIGITS:].isdigit()


def short_name(name: str) -> str:
    """Shorten a name: `lock-0000000007` becomes `lock-0007`, and a recipe's prefix is removed."""
    if not is_sequential(name):
        return name
    stem = name[:-DIGITS]
    number = name[-DIGITS:].lstrip("0")
    return f"{GUID.sub('', stem)}{number:0>{MIN_DIGITS}}"


def short_path(path: str) -> str:
    """Shorten the last part as in the tree. A long path loses its beginning."""
    words = "/".join(short_name(part) for part in path.split("/"))
    return words if len(words) <= LONGEST else "…/" + words.rpartition("/")[2]


def txn_words(txn: Record) -> str:
    """The effect of a transaction: `create /locks/a`."""
    match txn:
        case txns.Txn(body=body):
            return txn_words(body)
        case txns.CreateTxn(path=path):
            return f"create {short_path(path)}"
        case txns.DeleteTxn(path=path):
            return f"delete {short_path(path)}"
        case txns.SetDataTxn(path=path) | txns.SetAclTxn(path=path):
            return f"{'set' if isinstance(txn, txns.SetDataTxn) else 'setAcl'} {short_path(path)}"
        case txns.CreateSessionTxn(client=client):
            return f"session of {client}"
        case txns.CloseSessionTxn(expired=expired):
            return "session expires" if expired else "session ends"
        case txns.MultiTxn(txns=parts):
            return f"multi of {len(parts)}"
        case txns.ErrorTxn(error=error):
            return f"refused: {error.name}"
        case _:
            return type(txn).__name__.removesuffix("Txn").lower()
