"""What the sentences about the broker claim, in the form of `claims` and `step_claims`."""

import re

from helpers.screen.patterns import NAME, anything
from helpers.screen.step_claims import acts, has

CHANGES = ()
"""Commands that come among the random faults."""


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


def waits_for(w, names):
    """A leader that runs has the record, and these replicas do not."""
    return any(w.f.runs(name) and w.has(name) for name in w.leaders()) and w.lacks(*names)


STEPS = {
    "<n> holds the record until <*>": anything,
    "<n> (sends it|has no acknowledgement, so it sends the record) to <n>(, <*>| again)": lambda w, _, name, role: (
        not (role or "").startswith("the leader") or any(each.leading for each in w.f.state(name).replicas.values())
    ),
    "<n> appends the (record at offset <#>|retry as well, <*>)": has,
    "With acks=all, it answers only when in-sync <ns> {has} it too": lambda w, names: w.outcome is None,
    "Nobody else has it": lambda w: w.copies == 1,
    "With acks=1, it answers at once, without waiting for a follower": anything,
    "No other replica is in sync|With acks=0 it waits for nothing, and will never hear of a loss": anything,
    "Follower <n> gets the record that it has fetched from <n>, and appends it": has,
    "The (leader|high watermark) still waits for <ns>": waits_for,
    "Its next fetch tells the leader so": lambda w: any(w.f.talk(name, w.subject) for name in w.leaders()),
    "(Every in-sync replica has it|Only <n> is in sync), so the high watermark moves past the record: <*>": (
        lambda w, alone, _: w.copies >= (1 if alone else 2)
    ),
    "<ns> {is} no longer in sync, so <n> stops waiting for <ns>": lambda w, names, leader, _: (
        not (set(names) & set(w.replica(leader).leading.in_sync_replicas))
    ),
    "It is in <#> copies, <*>": lambda w, count, _: count <= w.copies,
    "(If <n> fails now, the|The) record may be lost": lambda w, name: not name or name in w.f.up,
    "The controller makes <n> the leader of <*>": acts,
    "<n> answers: <*>": anything,
    "<n> drops the (record|write): <*>": lambda w, name, _: w.lacks(name),
    "Consumer <n>( of the group billing)? fetches the record, and processes it": acts,
    "<n> (commits offset <*>|gets the record a second time <*>)": acts,
    "The record is above the high watermark": lambda w: all(
        it.high_watermark <= it.log.end_offset for name in w.f.up if (it := w.replica(name))
    ),
    "Only <ns> {has} (it|the record, and must drop it to follow the new leader)": lambda w, names: (
        w.has(*names) and len(names) == w.copies
    ),
    "No broker has got the record": lambda w: not w.copies,
    "The record is readable, but no consumer has fetched it yet": lambda w: w.copies,
    "billing has not committed the offset, and may read the record again": anything,
}
