"""Tells from Redis' replies whether a client has got a job, other data, or nothing."""

from playground.serve import Intake

POLLS = frozenset((
    "BLMOVE", "BLMPOP", "BLPOP", "BRPOP", "BRPOPLPUSH", "BZMPOP", "BZPOPMAX", "BZPOPMIN", "LMOVE", "LMPOP", "LPOP",
    "RPOP", "RPOPLPUSH", "SPOP", "XREAD", "XREADGROUP", "ZMPOP", "ZPOPMAX", "ZPOPMIN", "ZRANGEBYSCORE",
))  # fmt: skip
"""The commands with which workers take jobs from a queue."""
READS = frozenset((
    "EXISTS", "GET", "GETDEL", "GETEX", "HEXISTS", "HGET", "HGETALL", "HKEYS", "HLEN", "HMGET", "HVALS", "KEYS",
    "LINDEX", "LLEN", "LRANGE", "MGET", "SCAN", "SCARD", "SISMEMBER", "SMEMBERS", "SRANDMEMBER", "XLEN", "XRANGE",
    "ZCARD", "ZRANGE",
))  # fmt: skip
SUBSCRIPTIONS = ("SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE")
BATCHES = ("EVAL", "EVALSHA", "EXEC")
"""Any command may be among theirs."""
WITHOUT_DATA = ("AUTH", "CLIENT", "CONFIG", "HELLO", "INFO", "MULTI", "PING", "QUIT", "SCRIPT", "SELECT", "XGROUP")

EMPTY_LIST = b"*0\r\n"
EMPTY_SCAN = b"*2\r\n$1\r\n0\r\n*0\r\n"


def note_reply(intake: Intake, kind: str, reply: bytes) -> None:
    """Enter the reply to a command of this kind."""
    if kind in WITHOUT_DATA or reply.startswith((b"-", b"+QUEUED")):
        return
    if kind in POLLS or (kind in BATCHES and reply == EMPTY_LIST):
        intake.poll = kind
        intake.has_job |= not _is_empty(kind, reply)
    elif kind in SUBSCRIPTIONS or (kind in READS and _is_empty(kind, reply)):
        intake.empty_read = kind
    else:
        intake.has_data = True
        intake.has_job |= kind in BATCHES and _has_text(reply)


def _has_text(reply: bytes) -> bool:
    return reply.count(b"$") > reply.count(b"$-1")


def _is_empty(kind: str, reply: bytes) -> bool:
    if reply.startswith(b":"):
        return reply == b":0\r\n"
    if kind == "XREADGROUP":  # Without pending entries, the reply still names each stream.
        return reply.count(b"$") == reply.count(EMPTY_LIST) or not _has_text(reply)
    return reply == EMPTY_SCAN or not _has_text(reply)
