"""The rules of the Paxos lab. They read the attribute `accepted` of every server."""

from playground import always


def init():
    return None


def step(chosen, op):
    """The first proposal is chosen, and every proposal is answered with it."""
    chosen = op.value if chosen is None else chosen
    return op.unknown or op.result == chosen, chosen


workload = {"propose": {"value": int}}
model = init, step


def news_of(server, memory):
    """The slot, ballot and value of each proposal that the server has accepted since the rule last looked."""
    form = f"{server.name}'s accepted must be a dict of slot: [ballot, value]"
    assert isinstance(server.accepted, dict), form
    before, memory[server.name] = memory.get(server.name, {}), server.accepted
    for slot, pair in server.accepted.items() if server.accepted != before else ():
        if before.get(slot) != pair:
            # A trip through JSON turns slots into strings, and tuples into lists.
            is_pair = str(slot).isdecimal() and isinstance(pair, list | tuple) and len(pair) == 2
            assert is_pair, form
            ballot, value = pair
            assert isinstance(value, int | None), f"{server.name} has accepted {value!r}, which is no client's number"
            yield int(slot), tuple(ballot) if isinstance(ballot, list | tuple) else (ballot,), value


def count_votes(servers, memory):
    """Note in memory["votes"], by slot and proposal, who has ever accepted it. Returns the slots that have changed.

    A vote that a restart has undone is dropped. If its server waited for the disk, nobody has heard of it.
    """
    votes, restarts, changed = memory.setdefault("votes", {}), memory.setdefault("restarts", {}), set()
    for server in servers:
        if restarts.get(server.name, 0) != server.restarts:
            restarts[server.name] = server.restarts
            kept = {slot: ballot for slot, ballot, _ in news_of(server, {})}
            for slot, proposals in votes.items():
                for (ballot, _), voters in proposals.items():
                    if server.name in voters and (slot not in kept or kept[slot] < ballot):
                        voters.remove(server.name)
                        changed.add(slot)
        for slot, ballot, value in news_of(server, memory):
            votes.setdefault(slot, {}).setdefault((ballot, value), set()).add(server.name)
            changed.add(slot)
    return sorted(changed)


def chosen_among(proposals, servers):
    """The ballots and values that a majority has accepted."""
    return [proposal for proposal, voters in proposals.items() if 2 * len(voters) > len(servers)]


def told(proposal, voters):
    ballot, value = proposal
    return f"{' and '.join(sorted(voters))} accepted {value} in ballot {list(ballot) if ballot[1:] else ballot[0]}"


@always
def agreement(servers, memory):
    """Once a majority has accepted a value, no other value is accepted in that ballot or in a higher one."""
    for slot in count_votes(servers, memory):
        proposals = memory["votes"][slot]
        for chosen in chosen_among(proposals, servers):
            for (ballot, value), voters in proposals.items():
                if voters and ballot >= chosen[0] and value != chosen[1]:
                    first, second = told(chosen, proposals[chosen]), told((ballot, value), voters)
                    raise AssertionError(f"in slot {slot}, {first}, so it is chosen; but {second}")
    return True


@always
def one_value_per_ballot(servers, memory):
    """A ballot belongs to one proposer, which uses it once, so it has only one value in a slot."""
    for slot in count_votes(servers, memory):
        by_ballot = {}
        for proposal, voters in memory["votes"][slot].items():
            if voters:
                vote = told(proposal, voters)
                first = by_ballot.setdefault(proposal[0], vote)
                assert first == vote, f"in slot {slot}, {first}, and {vote}; no ballot may be used twice"


@always
def ballots_never_fall(servers, memory):
    """An acceptor keeps every slot, and never goes back to a lower ballot, unless it learns that this was chosen."""
    held, votes = memory.setdefault("held", {}), memory.setdefault("votes", {})
    for server in servers:
        # A restart may undo a vote that nobody has heard of.
        own = held.setdefault((server.name, server.restarts), {})
        for slot, *proposal in news_of(server, memory.setdefault(server.restarts, {})):
            new, proposals = tuple(proposal), votes.setdefault(slot, {})
            old, own[slot] = own.get(slot, new), new
            if new[0] < old[0] and new not in chosen_among(proposals, servers):
                first, second = told(old, [server.name]), told(new, [server.name])
                raise AssertionError(
                    f"in slot {slot}, {first}, and later {second}, which is lower; accepting is a promise too"
                )
            proposals.setdefault(new, set()).add(server.name)
        assert len(server.accepted) >= len(own), f"{server.name} has dropped a slot from accepted"


@always
def validity(servers, requests, memory):
    """Only a value that a client has sent is accepted, or None to fill a gap in the log."""
    for server in servers:
        for slot, _, value in news_of(server, memory):
            assert any(
                value == request["value"] or (value is None and request["type"] == "append") for request in requests
            ), f"{server.name} has accepted {value} in slot {slot}, which no client has sent"


@always
def answers_are_chosen(servers, requests, memory):
    """A client hears of a value only when a majority has accepted it, and no restart undoes that."""
    changed, confirmed = count_votes(servers, memory), memory.setdefault("confirmed", {})
    for slot in changed:
        confirmed.pop(slot, None)
    for request in requests:
        reply, is_log = request["reply"], request["type"] == "append"
        if reply and reply["type"] != "error":
            slot, value = (reply.get("slot"), request["value"]) if is_log else (0, reply.get("value"))
            if slot not in confirmed:
                confirmed[slot] = [proposal[1] for proposal in chosen_among(memory["votes"].get(slot, {}), servers)]
            assert value in confirmed[slot], (
                f"{request['src']} was told that {value} is chosen in slot {slot}, but no majority has it in one ballot"
            )
