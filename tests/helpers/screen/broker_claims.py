"""What the sentences about the broker claim, in the form of `claims`."""

import re

from algorithms.broker.groups.group import COMPLETING, PREPARING, REBALANCING
from algorithms.machine import Note
from helpers.screen.patterns import NAME

CHANGES = (
    "add consumer", "remove consumer", "pause c1", "restart c2", "consume orders --group audit on c7",
    "reassign orders/0 {a} {b} {c} --throttle 1kB/s", "reassign orders/1 {a} {b}", "reassign orders/0 cancel",
    "topic create news --partitions 2 --replicas 1", "topic alter orders --min-isr 3", "elect orders/2 --unclean",
    "shut down {a}",
)  # fmt: skip
"""Commands that come among the random faults."""

# ---------------------------------------------------------------- partitions


def named(f, text):
    """The partitions in `p1 and p2`, which needs a single topic, or in `orders/1 and news/0`."""
    is_alone = len({each.partition.topic for each in f.partitions()}) == 1
    form = "p{0.partition}" if is_alone else "{0.topic}/{0.partition}"
    known = {form.format(each.partition): each for each in f.partitions()}
    return [known[each] for each in re.split(", | and ", text)]


def each_of(f, text, holds):
    """Whether it holds of the partitions that the text names, or of as many as it counts."""
    if count := re.fullmatch(r"(\d+) partitions?", text):
        return int(count[1]) <= sum(bool(holds(each)) for each in f.partitions())
    return all(map(holds, named(f, text)))


def is_short(f, record):
    least = f.state(record.leader if record.leader in f.up else f.up[0]).min_in_sync(record.partition.topic)
    return len(record.in_sync_replicas) < min(least, len(record.replicas)) and bool(lagging(record))


def lagging(record):
    return {*record.replicas} - {*record.in_sync_replicas, *record.adding}


def leads_on(f, name, record):
    """The metadata name no leader, and this broker has all that it needs to commit."""
    own = f.replica(name, record.partition) if not record.leader and f.runs(name) else None
    in_sync = own.leading.in_sync_replicas if own and own.leading else ()
    least = in_sync and min(len(record.replicas), f.state(name).min_in_sync(record.partition.topic))
    return bool(in_sync) and len(in_sync) >= least and all(f.talk(name, each) for each in in_sync)


def is_stuck(f, record):
    is_zombie = any(leads_on(f, name, record) for name in record.replicas)
    return not is_zombie and (not f.can_commit(record) or is_short(f, record))


def counts_stuck(holds):
    """A headline counts every partition that takes no safe write, and what it says holds of each."""

    def check(f, count, total):
        found = [each for each in f.partitions() if is_stuck(f, each)]
        return (count, total) == (len(found), len(f.partitions())) and all(holds(f, each) for each in found)

    return check


def no_controller(f):
    return not any(map(f.has_majority, f.up))


def stuck(f, text):
    return each_of(f, text, lambda it: not f.can_commit(it))


def new_leaders(f, text):
    said = re.findall(rf"({NAME}) to lead (.+?)(?=, (?:and )?{NAME} |: |$)", text)
    return all(each_of(f, ps, lambda it, n=name: it.leader == n and f.is_led(it)) for name, ps in said)


def has_lagged(f, name, text, clock):
    def holds(it):
        return name in lagging(it) and (clock or not it.leader or not f.world.node(it.leader).clock.wrong)

    return each_of(f, text, holds)


def in_sync(f):
    return all(f.can_commit(each) and not lagging(each) for each in f.partitions())


def moving(f):
    return [each for each in f.partitions() if each.adding or each.removing]


def time_left(f, name, deadline):
    """The true time until this broker's clock shows the deadline."""
    clock = f.world.node(name).clock
    return (deadline - clock.read(f.world.now)) / (1 + clock.ppm / 1e6)


def has_waited(f, role, name, part, limit, awaited):
    """A wrong clock must be named. Without a `part`, the limit is past."""
    awaited, clock = name if awaited == "its broker" else awaited, f.world.node(name).clock
    if awaited in f.servers:
        timers = [(f.state(name).active.contact[awaited], f.settings.broker_session_timeout)] * f.works(name)
    else:
        own = (it for broker, group in coordinated(f) if broker == name for it in group.members.values())
        timers = [(it.deadline - it.session_timeout, it.session_timeout) for it in own if it.client == awaited]
    waits = [clock.read(f.world.now) - since for since, timeout in timers if timeout == limit]
    is_read = any(each > limit if part is None else part == each // 1_000 for each in waits)
    title = "By its clock," if clock.wrong else "Controller" if awaited in f.servers else "Coordinator"
    return is_read and role == title and not f.hears(name, awaited)


def fenced(controller, text):
    return re.findall(NAME, text) + [controller] * ("its own broker" in text)


def is_silent(f, name, text, time, clock):
    """Unless the sentence blames the clock, the silence has really lasted so long."""
    contact, own = f.state(name).active.contact, f.world.node(name).clock
    since = (own.read(f.world.now) if clock else f.world.now) - time
    is_timed = (clock or not own.wrong) and all(contact[each] < since for each in fenced(name, text))
    return f.works(name) and name not in re.findall(NAME, text) and is_timed


# ---------------------------------------------------------------- groups


def coordinated(f, name=None):
    """The broker and the group, for each broker that thinks that it coordinates the group, or any group."""
    parts = ((broker, part) for broker in f.up for part in f.state(broker).groups.coordinated.values())
    return [(broker, group) for broker, part in parts for group in part.values() if name in (None, group.name)]


def groups(f, name=None):
    return [group for _, group in coordinated(f, name)]


def members(f, name=None):
    return [each for group in groups(f, name) for each in group.members.values()]


def consumers(f):
    clients = map(f.machine, filter(f.runs, f.session.spec.clients))
    return [each.consumer for each in clients if hasattr(each, "consumer")]


def has_left(f, names, name):
    return any(all(each.client not in names for each in group.members.values()) for group in groups(f, name))


def is_assigned(f, group, name, text):
    owned = [each.assignment for each in members(f, group) if each.client == name]
    return ([] if text == "nothing" else [each.partition for each in named(f, text)]) in map(sorted, owned)


def counts_shares(f, name, busy, partitions, idle):
    sizes = ([len(each.assignment) for each in group.members.values()] for group in groups(f, name))
    return (busy + (idle or 0), partitions, idle or 0) in [(len(it), sum(it), it.count(0)) for it in sizes]


def own_logs(f):
    return [each for key, each in f.image.partitions.items() if key.topic == "__consumer_offsets"]


def cannot_rebalance(f, name=None):
    return any(each.state in REBALANCING for each in groups(f, name)) and any(
        replica and replica.leading and len(replica.leading.in_sync_replicas) < 2
        for replica in (f.replica(each.leader, each.partition) for each in own_logs(f))
    )


def unread(f, name=None):
    """By the members' own positions, or else the committed offsets. Each view of the group has a figure."""
    for group in groups(f, name):
        clients = filter(None, (f.machine(each.client) for each in group.members.values()))
        places = [(it.partition, it.position) for each in clients for it in each.view().consumed]
        places += [(key, each.offset) for key, each in group.offsets.items()]
        lag = 0
        for key in (each.partition for each in f.partitions() if each.partition.topic == "orders"):
            end = max((it.high_watermark for broker in f.up if (it := f.replica(broker, key))), default=0)
            if (own := f.replica(f.image.partitions[key].leader, key)) and own.leading:
                end = min(end, own.log.end_offset)
            lag += max(0, end - next((offset for each, offset in places if each == key and offset >= 0), 0))
        yield lag


def still_belong(f, names, why, group, text):
    own = [it for it in members(f, group) if it.client in names]
    is_theirs = not text or each_of(f, text, lambda it: any(it.partition in each.assignment for each in own))
    is_unheard = any(not any(f.hears(broker, name) for name in names) for broker, _ in coordinated(f, group))
    return f.is_absent(names, why) and {it.client for it in own} == {*names} and is_theirs and is_unheard


def is_awaited(f, group, text):
    """A member that is not called old must be its client's present life."""
    late = [each for each in members(f, group) if each.joining is None]
    lives = {(bool((it := f.machine(m.client)) and it.session.client_id != m.client_id), m.client) for m in late}
    return all((bool(old), name) in lives for old, name in re.findall(rf"(the old )?({NAME})", text))


BROKER = {
    "some writes blocked": lambda f: not in_sync(f),
    "<#> of <#> blocked": counts_stuck(lambda f, _: not in_sync(f)),
    "<#> of <#> leaderless": counts_stuck(lambda f, each: not f.is_led(each)),
    "<#> of <#> below minimum": counts_stuck(is_short),
    "<#> under-replicated": lambda f, count: (
        count == sum(bool(lagging(it)) for it in f.partitions()) and all(map(f.can_commit, f.partitions()))
    ),
    "no broker can write": lambda f: not f.running and any(map(f.is_out_of_space, f.up)),
    "no controller": lambda f: not any(map(f.works, f.up)),
    "The brokers have no working controller": lambda f: not any(map(f.works, f.up)) and not no_controller(f),
    "No controller has a majority of the voters .<ns>.": lambda f, names: (
        no_controller(f) and any({*names} <= {*f.state(it).raft.configuration.voters} for it in f.up)
    ),
    "The brokers can no longer elect a controller, so leaders cannot fail over": no_controller,
    "<*> <n> has waited (<#> of|over) <t> for <*>'s heartbeat": has_waited,
    "The controller has not unfenced <ns> yet": lambda f, names: not any(map(f.image.is_active, names)),
    "The controller <n> {misses} <ns>": lambda f, name, names: f.works(name) and not f.reach(name, names),
    "The controller <n> declares <*> dead .fenced.: no heartbeat for over <t>( by its <*>)?": is_silent,
    "The controller marks <n> as alive again .unfenced.": lambda f, name: not f.image.brokers[name].is_fenced,
    "The controller elects a replica that is not in sync|Any records missing from it are lost": lambda f: (
        f.works(f.turn.node) and any(type(each) is Note and each.rule == "broker.kip-106" for each in f.turn.effects)
    ),
    "The brokers elect <n> as their controller": lambda f, name: f.works(name),
    "<ns> {is} <why>( from <ns>)?, but still listed as in sync, which blocks <*>": lambda f, names, why, whence, ps: (
        f.is_absent(names, why, whence)
        and stuck(f, ps)
        and each_of(f, ps, lambda it: {*names} & {*it.in_sync_replicas})
    ),
    "<n> {misses} <ns>, which blocks <*>": lambda f, name, names, ps: (
        not f.reach(name, names) and each_of(f, ps, lambda it: it.leader == name and {*names} <= {*it.in_sync_replicas})
    ),
    "<n> {misses} <n>, which is not in sync": lambda f, leader, name: (
        not f.talk(leader, name) and any(it.leader == leader and name in lagging(it) for it in f.partitions())
    ),
    "No in-sync replica can lead <*> now": lambda f, ps: each_of(
        f, ps, lambda it: not f.is_led(it) and is_stuck(f, it)
    ),
    "<n> is fenced, but still acts as the leader of <*>": lambda f, name, ps: (
        f.image.brokers[name].is_fenced and each_of(f, ps, lambda it: leads_on(f, name, it))
    ),
    "a leader is fenced": lambda f: any(leads_on(f, name, it) for it in f.partitions() for name in it.replicas),
    "<ns> {has} restarted and must register before leading": lambda f, names: all(
        f.state(it).is_fenced for it in names
    ),
    "Writes .acks=all. to <*> need more in-sync replicas": lambda f, ps: each_of(f, ps, lambda it: is_short(f, it)),
    "Writes .acks=all. and the rebalance need more in-sync replicas": lambda f: (
        cannot_rebalance(f) and any(is_short(f, each) for each in f.partitions())
    ),
    "Enough replicas are in sync, but <ns> {is} <why>( from <ns>)?": lambda f, *values: (
        all(f.is_led(it) and not is_short(f, it) for it in f.partitions()) and f.is_absent(*values)
    ),
    "<ns> {is} out of sync for at least one partition": lambda f, names: all(
        f.runs(name) and not f.is_shut_down(name) and any(name in lagging(it) for it in f.partitions())
        for name in names
    ),
    "<n> has fallen behind on <*>( by the leader's <*>)? and is out of sync .not in the ISR.": has_lagged,
    "<ns> {is} back in sync": lambda f, names: not any(lagging(it) & {*names} for it in f.partitions()),
    "metadata differ|<ns> {has} metadata that the controller <n> has lost": lambda f, *_: (
        sum("wipe" in each.text for each in f.session.interventions) > 1
    ),
    "All replicas are listed as in sync( again)?": lambda f: in_sync(f) and not moving(f),
    "All replicas but the new ones are listed as in sync again": in_sync,
    "<leaders>": new_leaders,
    "no topic|<n> is trying to write, but no topic exists|The brokers are up, and there is no topic": lambda f, _: (
        not f.partitions()
    ),
    "The topic <*> is deleted": lambda f, topic: topic not in f.image.topics,
    "The topic <*> is recreated": lambda f, topic: topic in f.image.topics,
    "<n> is now a broker": lambda f, name: name in f.image.brokers,
    "Existing partitions move to it only by reassignment": lambda f: any(
        all(name not in it.in_sync_replicas for it in f.partitions()) for name in f.image.brokers
    ),
    "a producer is waiting": lambda f: any(len(f.reach(name)) < len(f.running) for name in f.session.spec.clients),
    # Reassignments.
    "moving <#> partitions?": lambda f, count: count == len(moving(f)),
    "A reassignment is requested to copy <*> to <ns>": lambda f, ps, names: all(
        any(name in it.replicas for it in named(f, ps)) for name in names
    ),
    "A reassignment is requested to remove replicas from <*>": lambda f, ps: each_of(f, ps, lambda it: not it.adding),
    "<n> is copying <*>: <#> of <#> records?": lambda f, name, ps, copied, records: (
        copied < records <= sum(it.log.end_offset for p in named(f, ps) if (it := f.replica(p.leader, p.partition)))
        and each_of(f, ps, lambda it: name in it.adding and f.talk(name, it.leader))
    ),
    "<n> is not listed as in sync yet": lambda f, n: any(n in {*p.adding} - {*p.in_sync_replicas} for p in moving(f)),
    "Moving <*> needs more in-sync replicas": lambda f, ps: each_of(f, ps, lambda it: it in moving(f) and lagging(it)),
    "reassignment is stuck": lambda f: any(
        len(f.reach(name)) < len(f.running) or f.is_shut_down(name) for it in moving(f) for name in it.replicas
    ),
    "The reassignment is blocked: <ns> {is} <why>( from <ns>)?": lambda f, *values: moving(f) and f.is_absent(*values),
    "The reassignment is blocked: <n> {misses} <n>": lambda f, *pair: moving(f) and not f.talk(*pair),
    "The reassignment is complete: <*> is now on <ns>": lambda f, ps, names: (
        not moving(f) and each_of(f, ps, lambda it: {*it.replicas} == {*names})
    ),
    "The reassignment is complete(: <ns> {has} gained replicas of <*>)?": lambda f, names, ps: (
        not moving(f) and all(any(name in it.replicas for it in named(f, ps)) for name in names or ())
    ),
    "The reassignment of <*> is cancelled": lambda f, _: (
        not moving(f) and sum("reassign" in each.text for each in f.session.interventions) > 1
    ),
    # Groups.
    '<n> takes over as the coordinator of "<*>"': lambda f, name, group: name in dict(coordinated(f, group)),
    'no coordinator|The group "<*>" has no coordinator: its log has no leader': lambda f, _: (
        not all(map(f.is_led, own_logs(f)))
    ),
    '<ns> {is} <why>, but still in the group "<*>"(, with <*>)?': still_belong,
    'The coordinator times out waiting for <ns>( by its clock)?, so the group "<*>" (rebalances|is empty)': (has_left),
    'rebalance is stuck|The group "<*>" cannot rebalance: too few in-sync replicas': cannot_rebalance,
    '<ns> {has} missed the rebalance timeout( by the .* clock)?, so the group "<*>" (rebalances|is empty)': has_left,
    '<ns> leaves? the group "<*>", which (rebalances|is empty)': lambda f, names, group: (
        has_left(f, names, group)
        and all(any(f.world.now - f.heard[it].get(name, 0) < 500_000 for it, _ in coordinated(f)) for name in names)
    ),
    '<ns> replaces? <ns> in the group "<*>"': lambda f, names, old, group: (
        has_left(f, old, group) and {*names} <= {each.client for each in members(f, group)}
    ),
    '<ns> joins? the group "<*>", which rebalances': lambda f, names, group: (
        {*names} <= {each.client for each in members(f, group)}
    ),
    "<ns> {has} released all partitions .an eager rebalance.(, and needs? <t> to clean up and rejoin)?": (
        lambda f, names, pause: (
            not any(f.machine(name).view().consumed for name in names if f.runs(name))
            and (
                pause is None
                or any(f.machine(name).session.settings.revoke_time == pause for name in names if f.runs(name))
            )
        )
    ),
    '(The group "<*>" is stable: )?(the old )?<n> gets <*>': is_assigned,
    '(The group "<*>" is stable: )?<n> reads <*>': lambda f, group, name, ps: (
        f.runs(name) and is_assigned(f, group, name, ps)
    ),
    'The group "<*>" is stable: <#> consumers? (read|get)s? <#> partitions?(, and <#> {is} idle)?(, including .+)?': (
        counts_shares
    ),
    'a member is gone|The group "<*>" still includes <*>': lambda f, group, text: is_awaited(f, group, text or ""),
    'The group "<*>" is waiting for <*> to rejoin': is_awaited,
    'The group "<*>" is waiting briefly for more members': lambda f, name: any(
        it.state == PREPARING and time_left(f, broker, it.join_opens) > -100_000 for broker, it in coordinated(f, name)
    ),
    'The group "<*>" is replicating its new assignment': lambda f, name: any(it.is_writing for it in groups(f, name)),
    'no consumers|The group "<*>" has no consumers and is <#> records? behind': lambda f, name, count: (
        not all(it.members for it in groups(f, name)) and count in (None, *unread(f, name))
    ),
    "group is rebalancing": lambda f: (
        any(it.state in REBALANCING for it in groups(f)) or any(it.state_word == "syncing" for it in consumers(f))
    ),
    "consumers lagging": lambda f: max(unread(f)) > 5,
    'The group "<*>" is <#> records behind': lambda f, name, count: count in unread(f, name),
    'The group "<*>" has caught up': lambda f, name: 0 in unread(f, name),
    'The group "<*>" has nearly caught up: its lag is <#>': lambda f, name, lag: lag <= 30 and lag in unread(f, name),
    "a consumer is waiting": lambda f: (
        any(it.state_word not in ("", "stable") for it in consumers(f))
        or any(not f.talk(broker, name) for broker, _ in coordinated(f) for name in f.session.spec.clients)
    ),
    'The members of "<*>" are receiving their partitions': lambda f, name: (
        (name, "syncing") in [(it.group, it.state_word) for it in consumers(f)]
    ),
    "<n> {misses} <n>, the leader of <*>": lambda f, name, leader, ps: (
        f.runs(name) and not f.talk(name, leader) and each_of(f, ps, lambda it: it.leader == leader)
    ),
    "<n> still treats <n> as the leader of <*>": lambda f, name, old, ps: each_of(
        f, ps, lambda it: f.machine(name).session.leader(it.partition) == old != it.leader
    ),
    '<n> is waiting to join "<*>"': lambda f, name, _: f.runs(name) and f.machine(name).consumer.state_word != "stable",
    '<n> {misses} <n>, the coordinator of "<*>"': lambda f, name, it, group: (
        f.runs(name) and not f.talk(name, it) and it in dict(coordinated(f, group))
    ),
    'The group "<*>" is waiting for (the <*> )?<n> to assign partitions': lambda f, group, old, name: (
        f.runs(name)
        and is_awaited(f, group, f"the old {name}" if old else name)
        and any(
            it.state == COMPLETING and not it.is_writing and it.members[it.leader].client == name for it in groups(f)
        )
    ),
}
