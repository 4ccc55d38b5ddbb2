"""Seeded commands for redis_server. Every command that writes is among them."""

from __future__ import annotations

WORDS = {
    "STR": ["s1"] * 6 + ["s2"] * 3 + ["l1"],
    "LIST": ["l1"] * 6 + ["l2"] * 3 + ["s1"],
    "SET": ["e1"] * 6 + ["e2"] * 3 + ["h1"],
    "HASH": ["h1"] * 9 + ["z1"],
    "ZSET": ["z1"] * 6 + ["z2"] * 3 + ["l1"],
    "ANY": ["s1", "s2", "l1", "l2", "e1", "h1", "z1", "z2"],
    "VAL": ["x", "y", "z", "1", "20", "-3"],
    "INT": ["0", "1", "2", "-1", "-2", "5"],
    "POS": ["1", "2", "3"],
    "NUM": ["0", "1", "2.5", "-1", "7"],
    "END": ["-inf", "+inf", "0", "(1", "3"],
    "SIDE": ["LEFT", "RIGHT"],
    "EDGE": ["MIN", "MAX"],
    "ID": [f"{number}-1" for number in range(1, 12)],
    "WHO": ["ann", "bob", "cy"],
    "TTL": ["900000", "800000", "900000", "-1", "0"],
    "WHEN": ["4000000000", "4000000000", "1"],
    "IF": ["NX", "XX"],
    "BIT": ["0", "1"],
}
COMPARED = """
SET STR VAL | SET STR VAL NX | SET STR VAL XX GET | SET STR VAL PX 900000000 | GET STR | GETDEL STR | APPEND STR VAL
INCR STR | DECRBY STR INT | INCRBYFLOAT STR NUM | MSET STR VAL STR VAL | MGET ANY ANY | STRLEN STR | SETNX STR VAL
SET STR VAL NX EX 900000 | SET STR VAL KEEPTTL | SETEX STR 900000 VAL | PSETEX STR 900000000 VAL | GETSET STR VAL
GETEX STR EX 900000 | GETEX STR PERSIST | GETEX STR | DECR STR | INCRBY STR INT | MSETNX STR VAL STR VAL
SETRANGE STR POS VAL | GETRANGE STR 0 INT | SETBIT b1 POS BIT | BITFIELD b1 SET u4 0 POS | BITOP OR b2 b1 b3
PFADD p1 VAL | PFMERGE p2 p1 | PFCOUNT p2 | DEL b1 p1
DEL ANY | EXISTS ANY ANY | TYPE ANY | EXPIRE ANY TTL | PERSIST ANY | RENAME s1 s2 | TOUCH ANY | DBSIZE
UNLINK ANY ANY | PEXPIRE ANY 900000000 IF | EXPIREAT ANY WHEN | PEXPIREAT ANY 4000000000000 | RENAMENX l1 l2
COPY z1 z2 | COPY s1 s2 REPLACE | COPY ANY other DB 1 REPLACE | MOVE ANY 1 | SORT LIST ALPHA STORE l2 | SORT LIST ALPHA
LPUSH LIST VAL VAL | RPUSH LIST VAL | LPOP LIST | RPOP LIST POS | LRANGE LIST INT INT | LLEN LIST | LREM LIST INT VAL
LTRIM LIST INT -1 | LINDEX LIST INT | LMOVE LIST LIST SIDE SIDE | RPOPLPUSH LIST LIST | LINSERT LIST BEFORE VAL VAL
LSET LIST INT VAL | LPOS LIST VAL | BRPOP LIST LIST 0.001 | BLMOVE LIST LIST SIDE SIDE 0.001 | LMPOP 2 LIST LIST SIDE
LPUSHX LIST VAL | RPUSHX LIST VAL | BLPOP LIST 0.001 | BRPOPLPUSH LIST LIST 0.001 | BLMPOP 0.001 1 LIST SIDE COUNT POS
LPUSH LIST VAL VAL | RPUSH LIST VAL VAL VAL
SADD SET VAL VAL | SREM SET VAL | SMEMBERS SET | SISMEMBER SET VAL | SCARD SET | SINTER SET SET | SUNIONSTORE e2 SET SET
SINTERSTORE e2 SET SET | SDIFFSTORE e2 SET SET | SADD one x | SPOP one | SMISMEMBER SET VAL VAL | SADD SET VAL
SMOVE SET SET VAL | HSET HASH VAL VAL | HGET HASH VAL | HGETALL HASH | HDEL HASH VAL | HINCRBY HASH VAL INT
HMGET HASH VAL VAL | HSETNX HASH VAL VAL | HLEN HASH | HEXISTS HASH VAL | HMSET HASH VAL VAL | HKEYS HASH
HINCRBYFLOAT HASH VAL NUM
ZADD ZSET NUM VAL | ZADD ZSET NX NUM VAL | ZADD ZSET GT CH NUM VAL | ZINCRBY ZSET NUM VAL | ZREM ZSET VAL | ZCARD ZSET
ZSCORE ZSET VAL | ZRANGE ZSET INT INT WITHSCORES | ZRANGEBYSCORE ZSET END END | ZREMRANGEBYSCORE ZSET END END
ZREVRANGEBYSCORE ZSET END END WITHSCORES LIMIT 0 POS | ZPOPMIN ZSET | ZPOPMAX ZSET POS | BZPOPMIN ZSET 0.001
ZRANK ZSET VAL | ZCOUNT ZSET END END | ZUNIONSTORE z2 2 z1 z2 | ZADD ZSET XX INCR NUM VAL | ZINTERSTORE z2 2 z1 z2
ZDIFFSTORE z2 2 z1 z2 | ZRANGESTORE z2 ZSET 0 INT | ZREMRANGEBYRANK ZSET INT INT | ZREMRANGEBYLEX flat - [x
ZMPOP 2 ZSET ZSET EDGE | BZMPOP 0.001 1 ZSET EDGE | BZPOPMAX ZSET 0.001 | ZADD ZSET NUM VAL NUM VAL
GEOADD g1 POS POS VAL | GEOSEARCHSTORE g2 g1 FROMLONLAT 1 1 BYRADIUS 130 km | GEORADIUS g1 1 1 130 km STORE g2
GEORADIUSBYMEMBER g1 x 130 km STORE g2 | ZADD flat 0 VAL
XADD log ID f VAL | XADD log ID f VAL | XLEN log | XRANGE log - + COUNT POS | XDEL log ID | XTRIM log MAXLEN POS
XGROUP CREATE log g 0 MKSTREAM | XREADGROUP GROUP g WHO COUNT POS STREAMS log > | XREADGROUP GROUP g WHO STREAMS log 0
XACK log g ID | XPENDING log g | XAUTOCLAIM log g WHO 0 0 | XREAD COUNT POS STREAMS log ID | DEL log
XADD log MAXLEN 2 ID f VAL | XGROUP CREATECONSUMER log g WHO | XGROUP DELCONSUMER log g WHO | XGROUP SETID log g 0
XCLAIM log g WHO 0 ID ID ID | XGROUP DESTROY log h | XGROUP CREATE log h $ | XGROUP CREATE log g 0 MKSTREAM
XREADGROUP GROUP g WHO BLOCK 1 STREAMS log >
MULTI | EXEC | EXEC | EXEC | DISCARD | WATCH ANY | PUBLISH news VAL | PING | ECHO VAL | WATCH ANY log | SWAPDB 0 1
BITFIELD_RO STR GET u8 POS | MODULE LIST | ACL WHOAMI | CLIENT GETREDIR | CLIENT CACHING YES | CLIENT TRACKING OFF
"""
"""Redis 7.0 has these, and gives the same answers each time."""
OTHERS = """
SPOP SET | SPOP SET POS | XADD auto * f VAL | SET STR VAL PX 50 | PEXPIRE ANY 50 | FLUSHDB | FLUSHALL
HEXPIRE HASH TTL FIELDS 1 VAL | HPEXPIRE HASH 50 FIELDS 2 VAL VAL | HEXPIREAT HASH WHEN FIELDS 1 VAL
HPEXPIREAT HASH 4000000000000 FIELDS 1 VAL | HPERSIST HASH FIELDS 1 VAL | HGETDEL HASH FIELDS 1 VAL
HGETEX HASH PX 900000 FIELDS 2 VAL VAL | HGETEX HASH PERSIST FIELDS 1 VAL | HSETEX HASH EX 900 FIELDS 1 VAL VAL
MSETEX 1 STR VAL EX 900 | LMOVEM LIST LIST SIDE SIDE | BLMOVEM LIST LIST SIDE SIDE 0.001 | DELEX STR | INCREX STR
XACKDEL log g IDS 1 ID | XDELEX log IDS 1 ID | XNACK log g FAIL IDS 1 ID | XCFGSET log IDMP-DURATION 5
XIDMPRECORD log p i ID | RESTORE ANY 0 nonsense
"""
SCRIPTS = [
    "return {1, 2.7, 'x', true, false, nil, 3}",
    "return redis.call('GET', KEYS[1])",
    "return redis.pcall('LPOP', KEYS[1])",
    "return redis.call('ZRANGE', 'z1', 0, -1, 'WITHSCORES')",
    "return redis.call('SET', KEYS[1], 3 / 2)",
    "return {pcall(redis.call, 'INCR', KEYS[1])}",
    "return redis.error_reply('MINE no')",
    "return redis.status_reply('FINE')",
    "return redis.call('nonsense')",
    "undeclared = 1",
    "return undeclared",
    "error('mine')",
    "return cjson.encode({1, 'a/b', {x = cjson.null}, {}, 0.1})",
    'return cjson.decode(\'[1, "é", {"a": [2]}]\')[2]',
    "return cmsgpack.pack({1, 'a', {b = -300}}, 1.1)",
    "return {cmsgpack.unpack(cmsgpack.pack({1, 'a'}, 'b'))}",
    "return {struct.unpack('>Hc0s', struct.pack('>Hc0s', 2, 'ab', 'c'))}",
    "return {bit.band(12, 10), bit.lshift(1, 31), bit.bxor(-1, 5), bit.tohex(255), bit.rshift(-1, 28)}",
    "return redis.sha1hex(KEYS[1])",
]


def patterns(*tables: str) -> list[list[str]]:
    return [pattern.split() for table in tables for pattern in table.strip().replace("\n", "|").split("|")]


def any_command(rng, choices: list[list[str]]) -> list[str]:
    if rng.random() < 0.05:
        return ["EVAL", rng.choice(SCRIPTS), "1", rng.choice(WORDS["ANY"])]
    name, *words = rng.choice(choices)
    keeps = name == "BITFIELD"  # Its SET is an option, and stands for no key.
    return [name, *(word if keeps and word == "SET" else rng.choice(WORDS.get(word, [word])) for word in words)]
