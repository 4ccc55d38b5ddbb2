"""What the sentences about the ring claim, in the form of `claims` and `step_claims`."""

import re
from collections import Counter

from algorithms.machine import Send
from algorithms.ring.table import placement
from helpers.screen.claims import are_full
from helpers.screen.patterns import anything, names_in
from helpers.screen.small_claims import is_about
from helpers.screen.step_claims import has

CHANGES = ("add node n6", "remove node {a}", "weight {a} 2")
"""Commands that come among the random faults."""


def are_estranged(f):
    pairs = [(a, b) for side in f.ring_sides for other in f.ring_sides if other != side for a in side for b in other]
    return f.is_estranged and all(f.believes(name, "dead", [watcher]) for watcher, name in pairs)


def side_hints(f, text):
    said = {frozenset(names_in(names)): int(count) for count, names in re.findall(r"(\d+) on ([\w+]+)", text)}
    return said == {frozenset(side): f.hints(side).total() for side in f.ring_sides} and f.is_estranged


def joins(f, text, moved, _):
    return ("weights" in text or (f.settings.placement == "modulo") != ("ring" in text)) and moved in (
        None,
        len(f.moves()),
    )


def all_know(f, names):
    doubted = any(f.believes(name, status, f.ring_sides[0]) for name in names for status in ("suspected", "dead"))
    return len(f.ring_sides) == 1 and all(map(f.runs, names)) and not doubted


def deliverable(f, targets=None):
    return sum(count for pair, count in f.hints(targets=targets).items() if f.talk(*pair))


def writers(f):
    return [{name for name in side if not are_full(f, [name])} for side in f.ring_sides]


def lacks_quorum(f, needed=None):
    return needed in (None, f.settings.w) and all(len(each) < f.settings.w for each in writers(f))


def some_keys_lack_quorum(f, needed):
    table, settings, sides = placement(f.ring.members, f.settings), f.settings, writers(f)
    homes = ({*table.homes(f"key {number}", settings.n)} for number in range(5_000))
    is_strict = not (settings.sloppy_quorum and settings.hinted_handoff)
    is_short = any(all(len(each & side) < settings.w for side in sides) for each in homes)
    return is_strict and is_short and needed in (None, settings.w)


def some_keys_are_offline(f):
    table = placement(f.ring.members, f.settings)
    return any(not any(map(f.runs, table.homes(f"key {number}", f.settings.n))) for number in range(5_000))


def cannot_end(f):
    """A receiver of copies or a majority of the members can save nothing, or most owners of some range do not run."""
    able = set().union(*writers(f))
    lacks_majority = 2 * len(able & {*f.ring.names}) <= len(f.ring.names)
    table = placement(f.ring.members, f.settings)
    owners = (table.preference_list_at(number, f.settings.n) for number in range(len(table.bounds)))
    lacks_source = any(sum(map(f.runs, each)) <= f.settings.n - f.settings.w for each in owners)
    return f.ring.coming and (lacks_majority or lacks_source or any(name not in able for _, name in f.moves()))


def waits_for(f, change, names):
    changing = {*f.ring.names} ^ {member.name for member in f.ring.coming}
    return cannot_end(f) and {*names_in(change or "")} <= changing and not any(map(f.runs, names))


def can_be_forced(f, way_back, name):
    has_majority = 2 * sum(map(f.runs, f.ring.names)) > len(f.ring.names) or f.settings.membership == "gossip"
    return has_majority and not any(map(f.runs, (name, *names_in(way_back or ""))))


def are_short(f, count, copies):
    held = Counter(key for name in f.up for key in f.state(name).storage.keys)
    short = sum(each < (copies or f.settings.n) for each in held.values())
    return short > 0 and count in (None, short)


def counts_down(f, name):
    return any(f.state(each).transition.plan and f.believes(name, "dead", [each]) for each in f.running)


def is_held_back(f, names, why):
    side = max(f.ring_sides, key=len)
    away = {*f.ring.names} - {*side}
    reasons = {
        "a majority is required": 2 * len(away) >= len(f.ring.names),
        "another change is running": f.ring.coming,
        f"each key needs {f.settings.n} nodes": len(f.ring.goal) <= f.settings.n,
        "that could lose writes": len(away) >= f.settings.w,
        "all others must be up": len(away) > 1,
    }
    return reasons[why] and all(f.believes(name, "dead") for name in names or ())


def are_evicted(f, names):
    return {*names} <= {each.name for each in f.ring.evicted} - {*f.ring.everyone}


RING = {
    "Unless <n> returns, it will be removed": counts_down,
    "<ns> stays? for now: one node is removed at a time": lambda f, names: all(
        f.believes(name, "dead") and name in f.ring.everyone for name in names
    ),
    "<n> will be removed once all other nodes respond and most agree": lambda f, name: any(
        (plan := f.state(each).transition.plan) and plan.change.node == name for each in f.running
    ),
    "(<ns> {is} not|No node is) removed: <*>": is_held_back,
    "Some keys are offline": some_keys_are_offline,
    "<ns> (was|were) removed as dead, but can rejoin later": are_evicted,
    "<ns> {is} back and about to rejoin": lambda f, names: are_evicted(f, names) and all(map(f.runs, names)),
    "under-replicated|<#> keys? {has} fewer than <#> replicas": are_short,
    "Each key belongs on <#> of the <#> nodes": lambda f, copies, count: (
        (copies, count) == (min(count, f.settings.n), len(f.ring.names))
        and not any(are_full(f, [name]) for name in f.ring.names)
        and all(len(f.reach(name, f.ring.names)) == count for name in f.ring.names)
    ),
    "no members running|No member is running": lambda f: not f.ring_sides,
    "no write quorum|A write needs <#> nodes?": lacks_quorum,
    "A write needs <#> nodes, but only <#> members? {is} running": lambda f, needed, count: (
        lacks_quorum(f, needed) and [count] == [len(each) for each in f.ring_sides]
    ),
    "some writes fail|Some key ranges do not have the <#> working replicas? a write needs": some_keys_lack_quorum,
    "disk full": lambda f: any(are_full(f, [name]) for name in f.running),
    "<ns> (has a full disk|have full disks)(, and cannot confirm writes)?": are_full,
    "No side has the <#> nodes that a write needs": lambda f, count: all(len(each) < count for each in f.ring_sides),
    "Some nodes have not yet declared the other side dead": lambda f: len(f.ring_sides) == 2 and not are_estranged(f),
    "Some nodes have not yet declared the other sides dead": lambda f: len(f.ring_sides) > 2 and not are_estranged(f),
    "The nodes disagree about the ring's membership": lambda f: (
        len({f.state(it).ring.everyone for it in f.running}) > 1
    ),
    "(Across the partition, t|T)he sides consider each other dead": are_estranged,
    "Hints kept on each side: <*>": side_hints,
    "<n> {misses} <ns> and saves writes for later .hinted handoff.": lambda f, name, targets: (
        not f.reach(name, targets) and all(f.hints([name], [each]) for each in targets)
    ),
    "The partition has healed|<ns> have reconnected": lambda f, names: all_know(f, names or f.ring.everyone),
    "The partition has healed, and the hints have been replayed": lambda f: (
        all_know(f, f.ring.everyone) and not f.hints(targets=f.ring.everyone)
    ),
    "<ns> {is} <why> but not yet suspected": lambda f, names, why: (
        f.is_absent(names, why) and all(f.believes(name, "alive", [it]) for name in names for it in f.ring_sides[0])
    ),
    "<n> has suspected <n> for <t>": lambda f, watcher, name, time: (
        f.believes(name, "suspected", [watcher])
        and is_about(time, f.world.now - f.world.timer(watcher, f.service, f"suspicion {name}").set_at)
    ),
    "the suspicion timeout is <t>": lambda f, time: any(
        timer.startswith("suspicion") and is_about(time, each.due - each.set_at)
        for name in f.running
        for (_, timer), each in f.world.node(name).timers.items()
    ),
    "<n> gets no response from <n> and suspects that it has failed": lambda f, watcher, name: (
        f.believes(name, "suspected", [watcher]) and f.has_timed_out(watcher)
    ),
    "<n> is still running but is declared dead by <n>": lambda f, name, watcher: (
        len(f.ring_sides) == 1 and f.runs(name) and f.believes(name, "dead", [watcher])
    ),
    "<ns> {has} not responded and {is} declared dead": lambda f, names: (
        len(f.ring_sides) == 1 and all(f.believes(name, "dead") and not f.runs(name) for name in names)
    ),
    "<ns> rejects? clients while starting or stopping": lambda f, names: all(
        f.runs(it) and f.state(it).phase != "serving" for it in names
    ),
    "<ns> {is} responding again and marked as up by all running nodes": all_know,
    "<ns> {is} up, but not all nodes have detected it yet": lambda f, names: all(
        f.runs(it) and not all_know(f, [it]) for it in names
    ),
    "The (others|nodes) hold <#> hints? .(a write|writes) saved for <ns>.": lambda f, count, names: (
        len(f.ring_sides) == 1
        and count == f.hints().total()
        and (count == f.hints(targets=names).total() or len(names) == 2 < len(f.servers) - len(f.running))
    ),
    "The (others|nodes) hold <#> hints, <#> of them for <ns>": lambda f, total, count, names: (
        len(f.ring_sides) == 1 and (total, count) == (f.hints().total(), f.hints(targets=names).total())
    ),
    "<n> drops hints that have expired according to its clock": lambda f, name: (
        f.world.node(name).clock.read(f.world.now) > f.settings.hint_lifetime
    ),
    "A deleted value of <*> is back": lambda f, key: any(
        not each.deleted for name in f.up for each in f.state(name).storage.get(key).siblings
    ),
    "<n> had dropped its tombstone": lambda f, name: name in f.up,
    "hints to replay": deliverable,
    "<#> hints? must still be replayed to <ns>": lambda f, count, _: count == deliverable(f),
    "The running nodes have replayed their hints to <ns>": lambda f, names: (
        all(map(f.runs, names)) and not f.hints(targets=names)
    ),
    "rebalancing|The change has not taken effect yet": lambda f: f.ring.coming,
    "changing members|The nodes are agreeing on a membership change": lambda f: any(
        f.state(it).proposal for it in f.up
    ),
    "A membership change is pending: <#> of <#> must agree": lambda f, needed, count: (
        (needed, count) == (count // 2 + 1, len(f.ring.names))
        and all(len(side & {*f.ring.names}) < needed for side in writers(f))
    ),
    "Some key ranges have no running replicas": some_keys_are_offline,
    "rebalance is blocked": cannot_end,
    "(The move|Change of weights|(Removal|Join|Replacement) of <*>) waits for <ns>": waits_for,
    "((restart|resume) <*>, or: )?remove node <n> --force": can_be_forced,
    "(restart|resume) <*>": lambda f, text: not any(map(f.runs, names_in(text))),
    "<ns> {is} removed by force, and no keys are copied first": lambda f, names: {*names}.isdisjoint(f.ring.everyone),
    "<*>, so <#>( of <#>)? replicas? must move": joins,
    "<#> of <#> replicas? {has} arrived": lambda f, count, total: (count, total) == (f.arrived(), len(f.moves())),
    "All <#> replicas have arrived": lambda f, count: count == f.arrived() == len(f.moves()),
    "the change has not taken effect yet": lambda f: f.ring.coming,
    "The new weights are in effect": lambda f: not f.ring.coming,
    "The store now has <#> nodes?": lambda f, count: count == len(f.ring.names) and not f.ring.coming,
    "<#> replica( was|s were) created( .<#> if placed by hash mod <#> instead of a ring.)?": lambda f, made, mod, n: (
        made == f.arrived() and (n is None or (n == len(f.ring.names) and mod > len(f.moves())))
    ),
    "Old owners delete moved keys once all replicas have them": lambda f: f.arrived() > 0,
    "The decommission of <n> fails, because <n> went down": lambda f, name, receiver: (
        name in f.ring.names and name not in f.ring.leaving and f.ring.failure.receiver == receiver
    ),
    "The membership change is rolled back, and the keys stay where they were": lambda f: not f.ring.coming,
}


def ring_waits(w, name, names):
    operations = [each for each in w.f.state(name).operations.values() if each.key == w.token]
    return any(not set(names) & set(each.responses) for each in operations)


def sent(w, name, kind):
    """By target: the messages of this kind in the node's turn, which is the latest."""
    sends = (each for each in w.f.turn.effects if type(each) is Send and w.f.turn.node == name)
    return {each.target: each.message for each in sends if type(each.message).__name__ == kind}


def operation_of(w, name):
    return [each for each in w.f.state(name).operations.values() if each.key == w.token][-1]


def asks(w, name, names, count, whom):
    own = operation_of(w, name)
    return {*names} <= {*own.asked} and count == own.wanted and (whom == "them") != bool(own.next_owners)


def hashes(w, name, percent, bucket, buckets):
    place = w.f.state(name).storage.position(w.token) / 2**64
    return percent == round(100 * place) if buckets is None else bucket == int(place * w.f.settings.buckets)


def answers(w, name, values):
    found = (each.versions.siblings for each in sent(w, name, "RingResponse").values())
    return values in ([each.value for each in siblings] for siblings in found)


def responds(w, name, reason):
    return any(reason in each.reason for each in sent(w, name, "RingResponse").values())


STEPS = {
    "There is no leader: any node can coordinate": anything,
    r"<n> hashes \w+ (to a point <#>% of the way round the ring|into bucket <#> of <#>)": hashes,
    "(Walking clockwise from there, it meets|Bucket .* leads to) <ns>: <*>": lambda w, names, _: any(
        tuple(names) == w.f.state(each).hash_ring.homes(w.token, w.f.settings.n) for each in w.f.up
    ),
    "<n> (sends the write to|asks) <ns>, and waits for [WR]=<#> of <*> to respond": asks,
    "<n> has too few responses in time, so it turns to (itself and |itself, )?<ns>": lambda w, name, names: (
        operation_of(w, name).asked_others and {*names} <= {*operation_of(w, name).silent}
    ),
    "<n> does not ask <ns>, which it considers down": lambda w, name, names: (
        {*names} <= {*(own := operation_of(w, name)).owners, *own.next_owners} - {*own.asked}
    ),
    "<ns> stands? in": lambda w, names: {*names} == {*operation_of(w, w.subject).stand_ins},
    "<n> has too few responses in time, so it turns to itself": lambda w, name: (
        operation_of(w, name).asked_others and name in operation_of(w, name).asked
    ),
    "That is <#> of W=<#>": lambda w, count, needed: count <= w.copies and count < needed == w.f.settings.w,
    "That is <#> of R=<#>": lambda w, count, needed: count <= needed == w.f.settings.r,
    "<ns> {has} confirmed it: W=2 is reached, so <n> responds( without waiting for <ns>)?": lambda w, names, _, rest: (
        len(names) >= 2 and all(w.has(name) or w.hint(name) for name in names) and not set(names) & set(rest or ())
    ),
    "That promises 2 replicas on disk, enough to survive the loss of 1": lambda w: w.copies >= 2,
    "<n> lacks the write, and <n> keeps it for <n> as a hint": lambda w, name, holder, _: (
        w.lacks(name) and w.hint(holder)
    ),
    "<n> keeps a hint for <n>, and does not know that <n> has the write": lambda w, holder, name, _: (
        w.hint(holder) and w.has(name)
    ),
    "<n> (receives the write|should keep a hint for <n>), but cannot store it on disk": lambda w, name, _: (
        are_full(w.f, [name]) or not w.f.world.node(name).up
    ),
    "<n> delivers its hint, so <n> has the write": lambda w, _, name: w.has(name),
    "<n> (now gets the write too|gets the write from <n>, as a repair|(compares its|takes over) keys <*>)": has,
    "<n> sees too few replicas( and stand-ins)? alive and rejects the (write|read)": lambda w, name: responds(
        w, name, "Unavailable"
    ),
    "<n> stops waiting: too few of the replicas that it needs have responded": lambda w, name: responds(
        w, name, "Timeout"
    ),
    "<ns> lacks? the write": lambda w, names: w.lacks(*names),
    "<ns> keeps? it as a hint": lambda w, names: w.hint(*names),
    # Reads. The only value that a token ever has is 1.
    "<n> has 1": lambda w, name: w.has(name) or w.hint(name),
    "<n> has nothing": lambda w, name: w.lacks(name),
    "<n> finds no version, and returns nothing( without waiting for <ns>)?": lambda w, name, _: answers(w, name, []),
    "<n> takes the newest of these versions, and returns <#>( without waiting for <ns>)?": lambda w, name, value, _: (
        answers(w, name, [value])
    ),
    "That response misses a write that <ns> had before the read began": lambda w, _: (
        w.copies and answers(w, w.f.turn.node, [])
    ),
    "<n> was behind, so <n> sends it what it lacked .read repair.": lambda w, name, by: name in sent(w, by, "Store"),
    "<n> applies the repair and now has 1": has,
    "The repair has not reached <ns>": lambda w, names: w.lacks(*names),
    "<n> still waits for <ns>, to repair any stale replicas": ring_waits,
}
