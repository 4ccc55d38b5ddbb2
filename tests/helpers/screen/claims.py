"""Reads the values back from each sentence of the screen, and checks them against the `Facts`.

A sentence that no pattern knows is an error, so nobody can add one without saying when it is true. In a pattern, each
placeholder gives its check an argument, and parentheses only group.
"""

import re

from helpers.screen.patterns import NAME, anything, names_in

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
    "The leader <n> is <why>( from <ns>)?": lambda f, name, *values: (
        f.is_absent([name], *values) and (name not in f.up or f.leads(name))
    ),
    "<#> nodes? <why>": count_absent,
    "network is split": lambda f: len(f.ring_sides if f.service == "ring" else f.sides()) > 1,
    "<#> links? {is} cut": lambda f, count: count == broken_links(f),
    "<ns> cannot hear <ns>": lambda f, deaf, unheard: all(
        f.runs(one) and f.runs(other) and not f.hears(one, other) for one in deaf for other in unheard
    ),
    "No (server|node|broker) is running|no (server|node|broker) runs": lambda f: not f.running,
    "no client is served": lambda f: f.world.now - f.answered_at >= PATIENCE,
    "errors or timeouts": lambda f: any(f.world.now - at < SECOND for at in f.failed_at.values()),
    "(<n> is|<#> clients are) stuck": lambda f, name, count: name in f.stuck if name else count <= len(f.stuck),
    "(<n> leads, but no|No) request has succeeded for <t>": lambda f, name, time: (
        (not name or f.leads(name)) and f.world.now - f.answered_at >= 0.94 * time
    ),
    "<n> is not served": lambda f, name: name in f.waiting or name in f.failed_at,
    "<n> leads, but <n> cannot reach it": lambda f, name, client: f.leads(name) and not f.talk(name, client),
    "<n> leads now, but the clients have yet to get through": lambda f, name: f.leads(name),
    "<ns> {has} waited (up to )?<t> for an answer": lambda f, names, time: (
        set(names) <= set(f.stuck) and f.world.now - min(f.waiting.values()) >= 0.94 * time
    ),
    "Requests of <ns> have just failed or timed out": lambda f, names: all(
        f.world.now - f.failed_at[it] < SECOND for it in names
    ),
    "A request succeeds, after <t> in which none did": lambda f, time: (
        f.answered_at == f.world.now and f.world.now - f.answered_before >= 0.94 * time
    ),
    "<#> (more )?acknowledged writes? {is} lost: <*>": anything,  # These come from the checkers.
    "<#> lost writes? came back with a leader that had kept (it|them)": anything,
    "<n> has read stale data: <*>|That makes <#> stale reads, the last by <n>": anything,
}


def wins(f, name, term, votes, voters):
    counted = f.votes[name, term] | {name}
    is_counted = f.service != "raft" or votes <= len(counted)
    return f.works(name) and f.term(name) == term and is_counted and voters == len(f.voters) < 2 * votes


def needs(f, name, count, rivals):
    if f.service == "raft":
        count -= 3 - len(f.votes[name, f.term(name)] | {name})
        return not f.leads(name) and count in (0, 1) and all(f.state(each).role == "candidate" for each in rivals or ())
    return not f.leads(name) and f.has_majority(name)


ELECTIONS = {
    "no {majority}": lambda f: not any(map(f.has_majority, f.running)),
    "no leader|Nobody leads|leader is (cut off|paused)|election, {term} <#>": lambda f, _: f.is_leaderless,
    "no spare {votes}": lambda f: any(f.leads(name) and len(f.reach(name, f.voters)) == 3 for name in f.running),
    "<n> leads {term} <#>( and reaches all <#> {voters})?": lambda f, name, term, count: (
        f.works(name) and f.term(name) == term and (not count or count == len(f.reach(name, f.voters)) == len(f.voters))
    ),
    "disk full": lambda f: any(f.world.node(name).disk.full for name in f.running),
    "<ns> (has a full disk|have full disks)(, so nothing new commits)?": lambda f, names: all(
        f.world.node(name).disk.full for name in names
    ),
    "<#> are behind": lambda f, count: count < len(f.running),
    "<ns> {is} behind": lambda f, names: all(map(f.runs, names)),
    "<n> still thinks that it leads": lambda f, name: f.leads(name) and f.runs(name),
    "<n> still leads, but hears no {majority} and commits nothing new": lambda f, name: (
        f.leads(name) and f.is_leaderless
    ),
    "The leader <n> is cut off from the {majority}, so nothing new commits": lambda f, name: (
        f.runs(name) and not f.has_majority(name) and f.is_leaderless
    ),
    "The leader <n> is <why>, so nothing new commits": lambda f, name, why: (
        f.is_absent([name], why) and f.is_leaderless
    ),
    "Only <#> of <#> {voters} can work together, and <#> are needed(, so nothing new commits)?": lambda f, most, *it: (
        most == max(len(f.reach(name, f.voters)) for name in f.voters) < 3 and it == (5, 3)
    ),
    "No server is running, so nothing new commits": lambda f: not any(map(f.runs, f.voters)),
    "<n> times out in <t>": lambda f, name, time: any(f.timer_in(name, it, time) for it in ("election", "zab silence")),
    "<n> asks whether the others have lost the leader too": lambda f, name: (
        f.state(name).role in ("pre_candidate", "probing")
    ),
    "<n> is elected, and brings its followers up to date": lambda f, name: f.state(name).leading is not None,
    "<n> has enough {votes} and is about to lead": lambda f, name: f.service != "raft" and not f.leads(name),
    "<n> needs <#> more {votes}(, and <ns> competes? with it)?": needs,
    "<n> wins {term} <#> with <#> of <#> {votes}": wins,
    "<n> reaches a {majority} again and goes on leading": lambda f, name: f.works(name),
    "<n> goes on leading without <ns>: <#> of 5 {voters} are (just )?enough": lambda f, name, gone, count: (
        f.works(name) and not f.reach(name, gone) and count == len(f.reach(name, f.voters))
    ),
    "<ns> follows? <n> and {has} caught up": lambda f, names, leader: all(
        f.state(name).leader == leader and f.talk(name, leader) for name in names
    ),
    "<n> learns that <n> leads {term} <#> and steps down": lambda f, name, leader, term: (
        not f.leads(name) and f.state(name).leader == leader and f.term(name) == term
    ),
    "<n> learns of the newer {term} <#> and steps down": lambda f, name, term: (
        not f.leads(name) and f.term(name) == term
    ),
    "<n> has heard no {majority} for too long and steps down": lambda f, name: (
        not f.leads(name) and f.has_timed_out(name)
    ),
    "<n> steps down": lambda f, name: not f.leads(name),
    "<n> calls an election, but reaches only <#> of 5 {voters} and cannot win": lambda f, name, count: (
        count == len(f.reach(name, f.voters)) < 3
    ),
    "<n> (has heard no leader( for <t>)?|times out) and calls an election": lambda f, name, _: f.has_timed_out(name),
    "<n> calls (an|the first) election|<n> tries {term} <#>": lambda f, one, other, _: f.has_sent(one or other),
    "(Nobody has won|<ns> split the {votes} of) {term} <#>, so <n> tries {term} <#>": lambda f, _, old, name, new: (
        old not in f.winners and new > old and f.has_sent(name)
    ),
    "<n> drops its uncommitted entries from index <#> on, and takes the leader's": lambda f, name, _: (
        f.turn.node == name
    ),
    "<n> drops the transactions that the new leader has never seen": lambda f, name: f.turn.node == name,
    "The session of <n> expires, and with it its locks and ephemeral znodes": lambda f, _: f.works(f.turn.node),
    "<ns> {has} no vote(: a new machine stays out until a change of members adds it| without a change of members)?": (
        lambda f, names: not set(names) & set(f.voters)
    ),
}


def side_hints(f, text):
    said = {frozenset(names_in(names)): int(count) for count, names in re.findall(r"(\d+) on ([\w+]+)", text)}
    return said == {frozenset(side): f.hints(side).total() for side in f.ring_sides} and f.is_estranged


def joins(f, text, moved, _):
    return (f.settings.placement == "modulo") != ("ring" in text) and moved in (None, len(f.moves()))


def all_know(f, names):
    doubted = any(f.believes(name, status, f.ring_sides[0]) for name in names for status in ("suspected", "dead"))
    return len(f.ring_sides) == 1 and all(map(f.runs, names)) and not doubted


def deliverable(f, targets=None):
    return sum(count for pair, count in f.hints(targets=targets).items() if f.talk(*pair))


RING = {
    "Each key lives on <#> of the <#> nodes": lambda f, copies, count: (
        (copies, count) == (f.settings.n, len(f.ring.names))
        and all(len(f.reach(name, f.ring.names)) == count for name in f.ring.names)
    ),
    "no write quorum|A write needs 2 nodes, and only 1 can work together": lambda f: len(f.running) < 3,
    "No side has the <#> nodes that a write needs": lambda f, count: all(len(each) < count for each in f.ring_sides),
    "The sides have yet to declare each other dead": lambda f: len(f.ring_sides) > 1 and not f.is_estranged,
    "(No answer crosses the split, so t|T)he sides take each other for dead": lambda f: f.is_estranged,
    "Each side keeps its own hints: <#> in all": lambda f, count: count == f.hints().total(),
    "Each side keeps its own hints: <*>": side_hints,
    "<n> cannot reach <ns>, and keeps the missed writes as hints": lambda f, name, targets: (
        not f.reach(name, targets) and all(f.hints([name], [each]) for each in targets)
    ),
    "(The sides|<ns>) have found each other again": lambda f, names: all_know(f, names or f.ring.everyone),
    "The sides have found each other again, and have handed over their hints": lambda f: (
        all_know(f, f.ring.everyone) and not deliverable(f)
    ),
    "<ns> {is} <why>, and not suspected yet": lambda f, names, why: (
        f.is_absent(names, why) and all(f.believes(name, "alive", [it]) for name in names for it in f.ring_sides[0])
    ),
    "<n> suspects <n>, and declares it dead in <t>": lambda f, watcher, name, time: (
        f.believes(name, "suspected", [watcher]) and f.timer_in(watcher, f"suspicion {name}", time)
    ),
    "<n> gets no answer from <n>, and suspects it": lambda f, watcher, name: f.believes(name, "suspected", [watcher]),
    "<ns> {has} stayed silent, and {is} declared dead": lambda f, names: (
        len(f.ring_sides) == 1 and all(f.believes(name, "dead") for name in names)
    ),
    "<ns> answers? again, and every running node knows it": all_know,
    "<ns> runs?, but not every node knows that yet": lambda f, names: all(
        f.runs(it) and not all_know(f, [it]) for it in names
    ),
    "The others keep <#> hints?: (a write|writes) for <ns>": lambda f, count, names: (
        len(f.ring_sides) == 1
        and (count == f.hints(targets=names).total() or len(names) == 2 < len(f.servers) - len(f.running))
    ),
    "<ns> stands? in for <ns>: the missed writes are kept as hints": lambda f, holders, targets: (
        len(f.ring_sides) == 1 and all(f.hints([name], targets) for name in holders)
    ),
    "hints to hand back": deliverable,
    "<#> hints? must still go to <ns>": lambda f, count, _: count == deliverable(f),
    "<ns> {is} back, and the running nodes have handed over (its|their) hints": lambda f, names: (
        all(map(f.runs, names)) and not f.hints(targets=names)
    ),
    "rebalancing|rebalance is stuck|The nodes complete the change": lambda f: f.ring.coming,
    "changing members|The nodes are agreeing on a change of members": lambda f: any(
        f.state(it).proposal for it in f.up
    ),
    "<ns> {is} <why> and cannot join": lambda f, *values: f.is_absent(*values),
    "<*>, so <#> of the <#> copies of keys must move": joins,
    "<#> of <#> copies {has} arrived": lambda f, count, total: (count, total) == (f.arrived(), len(f.moves())),
    "All <#> copies have arrived": lambda f, count: count == f.arrived() == len(f.moves()),
    "the nodes complete the change": lambda f: f.ring.coming,
    "The keys are on <#> nodes now": lambda f, count: count == len(f.ring.names) and not f.ring.coming,
    "<#> cop(y|ies) {has} moved": lambda f, count: count == len(f.moves()),
    "Without a ring .node = hash mod <#>., <#> would have": lambda f, count, moved: (
        count == len(f.ring.names) and moved > len(f.moves())
    ),
    "The change of members is taken back, and the keys stay where they were": lambda f: not f.ring.coming,
}


def no_controller(f):
    return not any(map(f.has_majority, f.running))


def stuck(f, numbers, count=None):
    blocked = [each.partition.partition for each in f.partitions() if not f.can_commit(each)]
    return set(numbers or ()) <= set(blocked) and (count or 0) <= len(blocked)


def new_leaders(f, text):
    said = re.findall(rf"({NAME}) (?:now )?leads ((?:p\d+(?:, | and )?)+)", text)
    led = [(name, each) for name, ps in said for each in f.partitions([int(it) for it in re.findall(r"\d+", ps)])]
    is_whole = "every partition is led" not in text or all(map(f.is_led, f.partitions()))
    return all(each.leader == name and f.is_led(each) for name, each in led) and is_whole


def has_left(f, names):
    return any(not set(names) & set(each) for each in f.members())


def reads(f, name, numbers):
    owned = ([key.partition for key in each[name].assignment] for each in f.members() if name in each)
    return (numbers or []) in map(sorted, owned)


def lags(f, name):
    return [it.partition.partition for it in f.partitions() if name in it.replicas and name not in it.in_sync_replicas]


def in_sync(f):
    return all(len(each.in_sync_replicas) == len(each.replicas) for each in f.partitions())


BROKER = {
    "<#> of <#> cannot commit": lambda f, count, _: (
        count == sum(not f.can_commit(each) or len(each.in_sync_replicas) < 2 for each in f.partitions())
    ),
    "<#> of <#> leaderless": lambda f, count, _: count == sum(not f.is_led(each) for each in f.partitions()),
    "<#> of <#> below minimum": lambda f, count, _: count == sum(len(it.in_sync_replicas) < 2 for it in f.partitions()),
    "<#> under-replicated": lambda f, count: count == sum(len(it.in_sync_replicas) < 3 for it in f.partitions()),
    "no controller": lambda f: not any(map(f.works, f.running)),
    "The brokers must first elect a new controller": lambda f: (
        not any(map(f.works, f.running)) and not no_controller(f)
    ),
    "No controller (has|can get) a majority, so no <*>": lambda f, _: no_controller(f),
    "The controller declares <ns> dead (in <t>|soon)": lambda f, names, _: any(
        f.works(each) and not any(f.hears(each, name) for name in names) for each in f.running
    ),
    "The controller <n> cannot reach <ns>": lambda f, name, names: f.works(name) and not f.reach(name, names),
    "The controller <n> declares <ns> dead .fenced.: no heartbeat for over <t>": lambda f, name, *_: f.leads(name),
    "The controller hears <n> again, and takes it back": lambda f, name: not f.image.brokers[name].is_fenced,
    "The brokers elect <n> as their controller": lambda f, name: f.works(name),
    "<ns> {is} <why>( from <ns>)?, so nothing commits in (<ps>|<#> partitions) until <*> acts": (
        lambda f, names, why, whence, numbers, count, _: f.is_absent(names, why, whence) and stuck(f, numbers, count)
    ),
    "<n> cannot reach <ns>, so commits in <ps> wait": lambda f, name, names, numbers: (
        not f.reach(name, names) and stuck(f, numbers)
    ),
    "<n> cannot reach <n>, which is not in sync": lambda f, leader, name: not f.talk(leader, name) and not in_sync(f),
    "No in-sync replica can lead (<ps>|<#> partitions) now": lambda f, numbers, _: (
        not any(map(f.is_led, f.partitions(numbers or ())))
    ),
    "<ns> {has} restarted, and must register before leading": lambda f, names: all(
        f.state(it).is_fenced for it in names
    ),
    "A safe write to (<ps>|<#> partitions) needs more in-sync replicas": lambda f, numbers, _: all(
        len(each.in_sync_replicas) < 2 for each in f.partitions(numbers or ())
    ),
    "Every partition has a leader, but <ns> {is} <why>( from <ns>)?": lambda f, *values: (
        all(map(f.is_led, f.partitions())) and f.is_absent(*values)
    ),
    "<ns> {is} missing from the in-sync replicas": lambda f, names: all(lags(f, it) for it in names),
    "<n> had fallen behind in (<ps>|<#> partitions), and no longer counts as in sync": lambda f, name, numbers, count: (
        set(numbers or ()) <= set(lags(f, name)) and (count or 0) <= len(lags(f, name))
    ),
    "All replicas (of the 6 partitions are in sync|(but the new ones )?are in sync again)": lambda f: (
        in_sync(f) and all(map(f.can_commit, f.partitions()))
    ),
    "<leaders>": new_leaders,
    "<n> is a broker now": lambda f, name: name in f.image.brokers,
    "It gets existing partitions only on request": anything,
    "<n> takes over as the coordinator of billing": lambda f, name: any(f.state(name).groups.coordinated.values()),
    "<ns> {is} <why>, so nobody reads (<ps>|<#> partitions)": lambda f, names, why, *_: (
        f.is_absent(names, why) and not any(map(f.reach, names))
    ),
    "The group billing does not know yet|the group notices that (in <t>|soon)": lambda f, _: any(f.members()),
    "The coordinator has not heard <ns> for too long, so the group billing (rebalances|is empty)": has_left,
    "rebalance is stuck|The group's own log lacks in-sync replicas, so no rebalance can end": lambda f: any(
        key.topic == "__consumer_offsets" and len(each.in_sync_replicas) < 2 for key, each in f.image.partitions.items()
    ),
    "<ns> ({has} missed the rebalance timeout, so the group billing|leaves? the group "
    "billing, which) (rebalances|is empty)": has_left,
    "<ns> joins? the group billing, which rebalances": lambda f, names: any(
        set(names) <= set(it) for it in f.members()
    ),
    "<ns> {has} given up all partitions, so nobody reads until the rebalance ends": anything,
    "(The group billing is stable: )?<n> reads (<ps>|nothing)": reads,
    "(The group billing is stable: )?<n> reads <#> partitions": lambda f, name, count: any(
        name in each and len(each[name].assignment) == count for each in f.members()
    ),
    "The group waits for <ns> to join again": lambda f, names: any(
        all(name in each and each[name].joining is None for name in names) for each in f.members()
    ),
    "no consumer|The group billing has no consumer": lambda f: not all(f.members()),
    # `Truth` compares the lags, on the tile, where a second figure stands beside them.
    "group rebalances|consumers lag|<#> records are unread|The group billing (is|has|waits) <*>": anything,
    "a consumer waits|The members of billing receive their partitions": anything,
    "<n> cannot reach <n>, the leader of <ps>": lambda f, name, leader, numbers: (
        not f.talk(name, leader) and f.partitions(numbers)[0].leader == leader
    ),
    "<n> still takes <n> for the leader of <ps>, and gets nothing new": lambda f, name, old, numbers: all(
        f.machine(name).session.leader(each.partition) == old != each.leader for each in f.partitions(numbers)
    ),
    "<n> waits to join billing": lambda f, name: f.runs(name) and f.machine(name).consumer.state_word != "stable",
    "<n> cannot reach <n>, the coordinator of billing": lambda f, name, it: f.runs(name) and not f.talk(name, it),
    "<n> assigns the partitions for the new generation": lambda f, name: any(name in each for each in f.members()),
}

PRIMARIES = {
    "split brain|two primaries": lambda f: len(f.primaries) > 1,
    "no primary": lambda f: not f.primaries,
    "No primary runs, and fail-over is off": lambda f: not f.primaries and not f.settings.failover,
    "No primary runs, and too few replicas are in touch to promote one": lambda f: (
        not f.primaries and not any(map(f.has_majority, f.running))
    ),
    "<ns> each act as primary": lambda f, names: set(names) <= set(f.primaries) and len(f.primaries) > 1,
    "only one's data will survive": anything,
    "only <n>'s data will survive": lambda f, name: all(
        f.state(each).configuration.epoch <= f.state(name).configuration.epoch for each in f.primaries
    ),
    "<n> is the primary( and copies its (state|writes) to the (backups|replicas))?": lambda f, name: (
        f.primaries == [name]
    ),
    "<n> hears no primary and (takes over|tries to take over) in <t>": lambda f, name, time: (
        not any(f.hears(name, each) for each in f.primaries)
        and any(f.timer_in(name, it, time) for it in ("takeover", "down"))
        and (f.service == "primary_backup" or f.has_majority(name))
    ),
    "Nothing replaces it": lambda f: not f.settings.failover,
    "The (backups|replicas) wait for its heartbeats": lambda f: f.running and not f.primaries,
    "<n> (has heard no primary for <t> and takes over|becomes the first primary)": lambda f, name, _: (
        f.leads(name) and f.has_timed_out(name)
    ),
    "<ns> do(es)? not know that yet": lambda f, names: all(map(f.leads, names)),
    "<n> takes over, but <ns> {is} primary too: a split brain": lambda f, name, names: all(
        map(f.leads, (name, *names))
    ),
    "<n> gives way to <n> and drops any writes that <n> lacks": lambda f, name, other, _: (
        not f.leads(name) and f.state(name).primary == other
    ),
    "<n> has not heard <ns> for too long, and stops waiting": lambda f, name, names: all(
        f.machine(name).backups[each].silent > 1 for each in names
    ),
    "The replicas promote <n> to primary": lambda f, name: f.leads(name),
    "<n> learns that it was replaced, and refuses writes": lambda f, name: not f.leads(name),
    "<n> takes all data from <n>, and discards <#> writes? that <n> does not have": lambda f, name, *_: (
        f.turn.node == name
    ),
}


def out(f, balancer, names):
    return all(f.machine(balancer).pool[name] > f.settings.unhealthy_after for name in names)


def router(f):
    return next((name for name in f.running if hasattr(f.machine(name), "pool")), "")


BALANCER = {
    "no balancer|No balancer is running, so no request reaches a worker": lambda f: not router(f),
    "(no worker for )?<n>( reaches none of its workers)?": lambda f, name: not f.reach(name, f.machine(name).pool),
    "<n> cannot reach <ns>, but still sends jobs there": lambda f, name, names: (
        not f.reach(name, names) and not any(out(f, name, [each]) for each in names)
    ),
    "overloaded|The backlog is gone": anything,
    "Requests (pile up at <#> workers?|arrive faster than the workers finish them)": lambda f, _: (
        sum(bool(f.reach(router(f), it.tried[-1:])) for it in f.machine(router(f)).pending.values()) >= 5
    ),
    "<#> of <#> workers": lambda f, count, _: (
        count == sum(not out(f, router(f), [it]) for it in f.machine(router(f)).pool)
    ),
    "<ns> {is} out of rotation": lambda f, names: out(f, router(f), names),
    "<ns> {has} missed <#> probes, and <n> takes (it|them) out of rotation": lambda f, names, _, it: out(f, it, names),
    "<n> takes <ns> back into rotation": lambda f, name, names: all(
        not out(f, name, [each]) and f.heard[name].get(each, -1) > f.world.node(name).booted_at for each in names
    ),
    "<ns> spreads? the requests over <#> workers": lambda f, names, count: all(
        count == len(f.reach(name, f.machine(name).pool)) for name in names
    ),
    "a balancer is missing": lambda f: len(f.running) < len(f.servers),
    "<n> gets no answer and turns to the next balancer": lambda f, name: f.has_timed_out(name),
}


def accepted(f, value):
    return [name for name in f.servers if f.stores(name, repr(value))]


SYNOD = {
    "no quorum|Only <#> of 5 acceptors can work together, and 3 are needed": lambda f, count: (
        count in (None, most := max(len(f.reach(name)) for name in f.servers)) and most < 3
    ),
    "The value <*> is chosen(: <ns> {has} accepted it in ballot <*>)?": lambda f, value, names, _: (
        len(accepted(f, value)) >= 3 and set(names or ()) <= set(accepted(f, value))
    ),
    "No value (is chosen yet|has a quorum)": lambda f: all(f.machine(name).view().chosen is None for name in f.up),
    "<ns> tr(y|ies) to get a value chosen": lambda f, names: all(
        f.runs(it) and f.machine(it).view().phase != "idle" for it in names
    ),
    "<n> begins ballot <*> and asks for promises": lambda f, name, it: str(f.machine(name).view().ballot) == it,
    "<n> has <#> promises and (proposes <*>|must propose <*>, which an acceptor has accepted before)": (
        lambda f, name, count, own, other: (
            f.machine(name).view().proposing == (own or other) and 3 <= count <= len(f.heard[name]) + 1
        )
    ),
}

TABLES = {
    **dict.fromkeys(("raft", "paxos", "keeper"), (ELECTIONS, COMMON)),
    **dict.fromkeys(("primary_backup", "redis_server"), (PRIMARIES, COMMON)),
    "ring": (RING, COMMON),
    "broker": (BROKER, COMMON),
    "balancer": (BALANCER, COMMON),
    "synod": (SYNOD, COMMON),
}
