"""The rules of the lab on consistent hashing. They read the attribute `store` of every server."""

from playground import in_the_end

ENOUGH = 200
"""With fewer keys, shares are a matter of chance."""
LEAST, MOST = 0.5, 1.6
"""Of a fair share of the keys."""
ALLOWANCE = 1.6
"""So many times the keys that must move may move."""


def keys_of(server):
    """A trip through JSON turns keys into strings."""
    assert isinstance(server.store, dict), f"{server.name}'s store must be a dict of keys and values"
    return {str(key) for key in server.store}


@in_the_end
def each_key_has_one_home(servers, members, requests):
    """Every key that was written is in the store of exactly one member, and a server that has left has none."""
    stores = {server.name: keys_of(server) for server in servers}
    for name, keys in stores.items():
        assert name in members or not keys, f"{name} has left, but still has {len(keys)} keys"
    for request in requests:
        if request["reply"] and request["reply"]["type"] == "write_ok":
            homes = [name for name, keys in stores.items() if str(request["key"]) in keys]
            where = " and ".join(homes) or "no server"
            assert len(homes) == 1, f"the key {request['key']} is in the store of {where}"


@in_the_end
def keys_are_spread_evenly(servers, members):
    """Each member has between half and 1.6 times its fair share of the keys."""
    counts = {server.name: len(keys_of(server)) for server in servers if server.name in members}
    total = sum(counts.values())
    fair, shares = total / len(members), ", ".join(f"{name} has {count}" for name, count in counts.items())
    if total >= ENOUGH:
        assert max(counts.values()) < total, (
            f"one server has everything ({shares}); let each key's hash choose its home"
        )
        assert all(LEAST * fair <= count <= MOST * fair for count in counts.values()), (
            f"a fair share is {fair:.0f} keys, but {shares}; a few points cut the ring into arcs of very different "
            "lengths, so give each server 100 or more"
        )


@in_the_end
def few_keys_move(servers, members, memory):
    """When one of n servers joins or leaves, about 1/n of the keys move."""
    sizes, held = memory.setdefault("sizes", [len(members)]), memory.setdefault("held", {})
    if sizes[-1] != len(members):
        sizes.append(len(members))
    for server in servers:
        held.setdefault(server.name, set()).update(keys_of(server))
    keys = len(set().union(*held.values()))
    moves = sum(map(len, held.values())) - keys
    needed = sum(keys / max(sizes[change], sizes[change + 1]) for change in range(len(sizes) - 1))
    assert keys < ENOUGH or moves <= ALLOWANCE * needed, (
        f"{keys} keys have moved {moves} times, where about {needed:.0f} moves would do; a key's home must not depend "
        "on the number or the order of the members, as it does with hash mod n"
    )
