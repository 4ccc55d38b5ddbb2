"""What the sentences about the ring claim, in the form of `claims` and `step_claims`."""

import re

from helpers.screen.patterns import anything, names_in
from helpers.screen.step_claims import acts, has

CHANGES = ("add node n6", "remove node {a}")
"""Commands that come among the random faults."""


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


def ring_waits(w, name, names):
    operations = [each for each in w.f.state(name).operations.values() if each.key == w.token]
    return any(not set(names) & set(each.responses) for each in operations)


STEPS = {
    "<n> has (nothing|1)|<n> takes the newest of these versions, and answers <*>": anything,
    "There is no leader: any machine can coordinate": anything,
    "<n> hashes <*>": acts,
    "(Walking clockwise from there, it meets|Bucket .* leads to) <ns>: <*>": lambda w, names, _: any(
        tuple(names) == w.f.state(each).hash_ring.homes(w.token, w.f.settings.n) for each in w.f.up
    ),
    "<n> (sends the write to|asks) <ns>, and waits for [WR]=2 of <*> to answer": acts,
    "That is <#> of [WR]=2": lambda w, count: count <= 2,
    "<ns> {has} confirmed it: W=2 is reached, so <n> answers( without waiting for <ns>)?": lambda w, names, _, rest: (
        len(names) >= 2 and all(w.has(name) or w.hint(name) for name in names) and not set(names) & set(rest or ())
    ),
    "The write is on 2 disks or more, so it survives the loss of 1": lambda w: w.copies >= 2,
    "<n> lacks the write, so <n> keeps it for <n> as a hint": lambda w, name, holder, _: (
        w.lacks(name) and w.hint(holder)
    ),
    "<n> keeps a hint for <n>, and does not know that <n> has the write": lambda w, holder, name, _: (
        w.hint(holder) and w.has(name)
    ),
    "<n> delivers its hint, so <n> has the write": lambda w, _, name: w.has(name),
    "<n> (gets the write (a little later|from <n>, as a repair)|(compares its|takes over) keys <*>)": has,
    "<n> sees too few replicas alive for a quorum, and refuses the (write|read)": acts,
    "<n> stops waiting: too few of the replicas that it needs have answered": acts,
    "<ns> lacks? the write": lambda w, names: w.lacks(*names),
    "<ns> keeps? a hint": lambda w, names: w.hint(*names),
    "Only a repair can bring it": lambda w: (
        not any(w.hint(each) and w.f.hints([each], [w.subject]) for each in w.f.running)
    ),
    "<n> still waits for <ns>, to repair what is behind": ring_waits,
}
