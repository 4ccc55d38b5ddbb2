"""Reads the values back from each sentence of the screen, and checks them against the `Facts`.

A sentence that no pattern knows is an error, so nobody can add one without saying when it is true. In a pattern, each
placeholder gives its check an argument, and parentheses only group.
"""

PATIENCE, SECOND = 100_000, 1_000_000


def broken_links(f):
    names = [name for name in f.running if f.service != "ring" or name in f.ring.everyone]
    return sum(not f.talk(one, other) for one in names for other in names if one < other)


def count_absent(f, count, why):
    nodes = f.world.names
    absent = [name for name in nodes if f.is_absent([name], why, f.running)]
    is_fair = "cut off" not in why or 2 * count < len(f.running)
    return count <= len(absent) and is_fair


COMMON = {
    "healthy": lambda f: f.running and all(f.world.now - at < SECOND for at in f.waiting.values()),
    "starting": lambda f: f.world.now < 3 * SECOND,
    "recovering": lambda f: f.running and f.world.now - f.answered_at >= PATIENCE,
    "catching up": lambda f: len(f.running) > 1,
    "(The (old leader|primary) )?<ns> ({is} )?<why>( from <ns>)?": lambda f, *values: f.is_absent(*values),
    "The leader <n> is <why>( from <ns>)?": lambda f, name, *values: f.is_absent([name], *values) and f.leads(name),
    "<#> nodes? <why>": count_absent,
    "network is split": lambda f: len(f.ring_sides if f.service == "ring" else f.sides()) > 1,
    "a link is cut": lambda f: broken_links(f) == 1,
    "links are cut": lambda f: broken_links(f) > 1,
    "<ns> cannot talk to <ns>": lambda f, ones, others: (
        not any(f.hears(one, other) or f.hears(other, one) for one in ones for other in others)
    ),
    "<ns> cannot hear <ns>": lambda f, deaf, unheard: all(
        f.runs(one) and f.runs(other) and not f.hears(one, other) for one in deaf for other in unheard
    ),
    "No (server|node|broker) is running|no (server|node|broker)s running": lambda f: not f.running,
    "outage|requests stalled": lambda f: f.world.now - f.answered_at >= PATIENCE,
    "errors or timeouts": lambda f: any(f.world.now - at < SECOND for at in f.failed_at.values()),
    "(<n> is|<#> clients are) waiting": lambda f, name, count: name in f.stuck if name else count <= len(f.stuck),
    "(<n> leads, but )?<ns> {has} not been served for <t>": lambda f, name, clients, time: (
        (not name or f.leads(name))
        and f.world.now - f.answered_at >= 0.94 * time
        and all(each in f.waiting or each in f.failed_at for each in clients)
    ),
    "Client requests have been failing for <t>": lambda f, time: (
        f.failed_at and f.world.now - f.answered_at >= 0.94 * time
    ),
    "<ns> {is} cut off from every running server": lambda f, clients: (
        not any(f.talk(each, name) for each in clients for name in f.running)
    ),
    "unavailable to <n>": lambda f, name: name in f.waiting or name in f.failed_at,
    "<n> leads, but <ns> cannot reach it": lambda f, name, clients: (
        f.leads(name) and not f.reach(name, clients) and not all(f.hears(name, each) for each in clients)
    ),
    "<n> leads, but <ns> cannot hear it": lambda f, name, clients: (
        f.leads(name) and not any(f.hears(each, name) for each in clients)
    ),
    "<n> leads now, but clients are not being served yet": lambda f, name: f.leads(name),
    "A request from <n> has been pending for <t>": lambda f, name, time: (
        name in f.stuck and f.world.now - f.waiting[name] >= 0.94 * time
    ),
    "Requests from <ns> have just failed or timed out": lambda f, names: all(
        f.world.now - f.failed_at[it] < SECOND for it in names
    ),
    "A request from <n> succeeds": lambda f, name: f.turn.node == name and f.answered_at == f.world.now,
    "A request from <n> succeeds after an outage of <t>": lambda f, name, time: (
        f.turn.node == name and f.answered_at == f.world.now and f.world.now - f.answered_before >= 0.94 * time
    ),
    "<n> has read stale data: <*>": lambda f, name, _: (
        f.service not in ("raft", "paxos") and (f.turn.node, f.answered_at) == (name, f.world.now)
    ),
    "This run has had <#> stale reads, most recently by <n>": lambda f, count, name: count > 1 and f.heard[name],
}


def wins(f, name, term, votes, voters):
    counted = f.votes[name, term] | {name}
    is_counted = f.service != "raft" or votes <= len(counted)
    is_enough = voters == len(f.voters_of(name)) and (f.halves(name)[1:] or voters < 2 * votes)
    return f.works(name) and f.term(name) == term and is_counted and is_enough


def needs(f, name, count, rivals):
    if f.service == "raft":
        count -= len(f.voters_of(name)) // 2 + 1 - len(f.votes[name, f.term(name)] | {name})
        return not f.leads(name) and count in (0, 1) and all(f.state(each).role == "candidate" for each in rivals or ())
    return not f.leads(name) and f.has_majority(name)


def is_asking(f, name):
    return getattr(f.state(name), "role", "") in ("pre_candidate", "probing")


def is_tight(f, name):
    return any(not f.is_quorum(name, {*f.reach(name)} - {each}) for each in f.reach(name))


def reached(f, name):
    return len(f.reach(name, f.voters_of(name))), len(f.voters_of(name))


def too_few(f, count, total, needed):
    halves = [half for name in f.up for half in f.halves(name) if len(half) == total]
    return count < needed == total // 2 + 1 and count in [max(len(f.reach(it, half)) for it in half) for half in halves]


def are_full(f, names):
    return all(f.world.node(name).disk.full for name in names)


def lack_room(f, names):
    hopes = list(filter(f.works, f.running)) or f.running
    able = {name: [each for each in f.reach(name) if not are_full(f, [each])] for name in hopes}
    return are_full(f, names) and not any(f.is_quorum(name, each) for name, each in able.items())


ELECTIONS = {
    "changing members|<n> leads {term} <#> and is changing the membership": lambda f, *_: any(
        f.works(name) and f.halves(name)[1:] for name in f.running
    ),
    "The {voters} are now <ns>": lambda f, names: sorted(names) == f.voters,
    "<#> {is} needed": lambda f, count: count == len(f.voters) // 2 + 1,
    "<ns> {is} copying the log from <n> and cannot vote yet": lambda f, names, leader: (
        f.works(leader) and not {*names} & {*f.voters}
    ),
    "<n> needs a {majority} of both the old and the new {voters}": lambda f, name: f.halves(name)[1:],
    "<n> is no longer a voter and steps down": lambda f, name: not f.leads(name) and name not in f.voters_of(name),
    "<n> cannot reach enough of its known {voters} .<ns>.": lambda f, name, names: (
        sorted(names) == f.voters_of(name) and f.runs(name) and not any(map(f.has_majority, f.running))
    ),
    "No (old |new )?(voter|acceptor) is running": lambda f: any(
        not any(map(f.runs, half)) for name in f.up for half in (f.voters, *f.halves(name))
    ),
    "no {majority}|The {majority} is lost|No voter can reach a quorum of the {voters} in its configuration": lambda f: (
        not any(map(f.has_majority, f.running))
    ),
    "no leader|There is no leader|leader is (cut off|paused)": lambda f: f.is_leaderless,
    "election, {term} <#>": lambda f, term: f.is_leaderless and (f.service != "raft" or term in map(f.term, f.running)),
    "election, pre-vote": lambda f: f.is_leaderless and any(is_asking(f, name) for name in f.running),
    "just enough {voters}": lambda f: any(f.works(name) and is_tight(f, name) for name in f.running),
    "<n> leads {term} <#>( and can reach all <#> {voters})?": lambda f, name, term, count: (
        f.works(name) and f.term(name) == term and (not count or count == len(f.reach(name, f.voters)) == len(f.voters))
    ),
    "a link or server fault is active": lambda f: (
        any(not it.plain or it.latency != it.usual for it in f.world.network.links())
        or any(it.service_time or it.disk.latency > it.disk.usual_latency for it in f.world.nodes.values())
    ),
    "disk full": lambda f: any(f.world.node(name).disk.full for name in f.running),
    "<ns> (has a full disk|have full disks)": are_full,
    "<ns> (has a full disk|have full disks), and too few others can commit": lack_room,
    "<#> are (behind|not following)": lambda f, count: count < len(f.running),
    "<ns> {is} behind": lambda f, names: all(
        f.runs(name) and f.committed(name) < max(map(f.committed, f.up)) for name in names
    ),
    "<ns> {is} not following": lambda f, names: (
        not any(
            (f.state(name).leader or name) == max(filter(f.works, f.up), key=f.term)
            and getattr(f.state(name), "phase", "broadcast") == "broadcast"
            for name in names
        )
    ),
    "stale leader": lambda f: sum(map(f.leads, f.running)) > 1,
    "<n> still acts as leader": lambda f, name: f.leads(name) and f.runs(name),
    "<n> is still leader but has no working {majority}": lambda f, name: f.leads(name) and f.is_leaderless,
    "The leader <n> is cut off from the {majority}, so writes are blocked": lambda f, name: (
        f.runs(name) and not f.has_majority(name) and f.is_leaderless
    ),
    "The leader <n> is <why>, so writes are blocked": lambda f, name, why: f.is_absent([name], why) and f.is_leaderless,
    "Quorum is lost .<#> of <#> (old |new )?{voters} available, <#> required.": too_few,
    "<n> times out in <t>": lambda f, name, time: any(f.timer_in(name, it, time) for it in ("election", "zab silence")),
    "<n> is checking whether it could win an election .pre-vote.": is_asking,
    "<n> has been elected and is syncing its followers": lambda f, name: f.state(name).leading is not None,
    "<n> has enough {votes} to lead": lambda f, name: f.service != "raft" and not f.leads(name),
    "<n> needs <#> more {votes}(, and <ns> {is} competing with it)?": needs,
    "<n> wins {term} <#> with <#> of <#> {votes}": wins,
    "<n> reaches a {majority} again": lambda f, name: f.works(name),
    "<n> remains leader without <ns>: <#> of <#> {voters} are (just )?enough": lambda f, name, gone, *counts: (
        f.works(name) and not f.reach(name, gone) and counts == reached(f, name)
    ),
    "The leader <n> has lost contact with <ns>": lambda f, name, gone: f.leads(name) and not f.reach(name, gone),
    "<ns> {is} following <n> and {has} caught up": lambda f, names, leader: all(
        f.state(name).leader == leader and f.talk(name, leader) for name in names
    ),
    "<n> learns that <n> has won {term} <#> and steps down": lambda f, name, leader, term: (
        not f.leads(name) and f.state(name).leader == leader and f.term(name) == term
    ),
    "<n> learns of the newer {term} <#> and steps down": lambda f, name, term: (
        not f.leads(name) and f.term(name) == term
    ),
    "<n> times out waiting for a {majority} and steps down": lambda f, name: (
        not f.leads(name) and f.has_timed_out(name)
    ),
    "<n> steps down": lambda f, name: not f.leads(name),
    "<n> cannot win an election: it can reach only <#> of <#> {voters}, including itself": lambda f, name, *counts: (
        counts == reached(f, name) and not f.has_majority(name) and 2 * counts[0] <= counts[1] == len(f.voters)
    ),
    "<n> cannot win an election: it can reach too few {voters}, including itself": lambda f, name: (
        not f.has_majority(name)
    ),
    "<n> (has not heard from a leader( for <t>)?|times out) and starts an election": lambda f, name, _: (
        f.has_timed_out(name) and not is_asking(f, name)
    ),
    "<n> (has not heard from a leader( for <t>)?|times out) and starts a pre-vote": lambda f, name, _: (
        f.has_timed_out(name) and is_asking(f, name)
    ),
    "<n> starts a pre-vote": is_asking,
    "<n> starts (an|the first) election|<n> retries in {term} <#>": lambda f, one, other, _: f.has_sent(one or other),
    "There is no leader yet, so <n> retries in {term} <#>": lambda f, name, _: f.is_leaderless and f.has_sent(name),
    "The {votes} in {term} <#> are split, so <n> retries in {term} <#>": lambda f, old, name, new: (
        old not in f.winners and new > old and f.has_sent(name)
    ),
    "<n> replaces its (uncommitted |committed )?entries from index <#> onward with the leader's": lambda f, name, _: (
        f.turn.node == name
    ),
    "<n> drops the transactions that the new leader has never seen": lambda f, name: f.turn.node == name,
    "(The|An old) session of <n> expires, releasing its locks and ephemeral znodes": lambda f, _: any(
        each.zxid <= f.state(name).last_committed and getattr(each.txn.body, "expired", False)
        for name in filter(f.works, f.up)
        for each in f.state(name).log.transactions
    ),
    '<ns> {has} no vote( until the command "[^"]*members[^"]*" adds it)?': lambda f, names: (
        not set(names) & set(f.voters) and f.service != "keeper"
    ),
    "<ns> {has} no vote, but thinks? (it does|they do)": lambda f, names: all(
        name not in f.voters and name in f.voters_of(name) for name in names
    ),
    "<n> is an observer, which has no vote": lambda f, name: f.service == "keeper" and name not in f.voters,
}
