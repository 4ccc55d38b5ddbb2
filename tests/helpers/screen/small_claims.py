"""What the sentences about primaries, the balancer and the synod claim, in the form of `claims` and `step_claims`."""

from helpers.screen.claims import are_full
from helpers.screen.patterns import anything
from helpers.screen.step_claims import has

DISKS = {
    "disk full": lambda f: any(are_full(f, [name]) for name in f.running),
    "<ns> (has a full disk|have full disks)": are_full,
}


def is_about(said, time):
    return abs(said - time) <= (1_000 if said < 1e6 else 50_000)


def unheard(f, name):
    backups, settings = f.machine(name).backups, f.settings
    return [it for it in backups if backups[it].silent * settings.heartbeat_interval > settings.takeover_timeout]


def promoted_after(f, name):
    epoch = f.state(name).configuration.epoch
    return [each.node for each in f.session.timelines[f.service].leaderships if each.term > epoch]


PRIMARIES = {
    **DISKS,
    "split brain|two primaries": lambda f: len(f.primaries) > 1,
    "no primary": lambda f: not any(map(f.leads, f.up)),
    "No primary is running": lambda f: not f.primaries,
    "primary is paused": lambda f: not f.primaries and any(map(f.leads, f.up)),
    "<#> backups? silent": lambda f, count: count == len(unheard(f, *f.primaries)),
    "<n> is the primary, and has not heard <ns> lately": lambda f, name, names: (
        f.primaries == [name] and names == unheard(f, name)
    ),
    "too few replicas": lambda f: len(f.reach(*f.primaries)) <= f.settings.min_replicas_to_write,
    "<n> reaches <#> replicas?, and needs <#> to go on taking writes": lambda f, name, count, needed: (
        len(f.reach(name)) - 1 == count < needed == f.settings.min_replicas_to_write
    ),
    "No primary runs, and failover is off": lambda f: not f.primaries and not f.settings.failover,
    "No primary runs, and too few replicas are in touch to promote one": lambda f: (
        not f.primaries and not any(map(f.has_majority, f.running))
    ),
    "<ns> each act as primary(, on their own data)?": lambda f, names: {*names} <= {*f.primaries} and f.primaries[1:],
    "<n> has the newest epoch": lambda f, name: all(
        f.state(each).configuration.epoch <= f.state(name).configuration.epoch for each in f.primaries
    ),
    "outdated primary": lambda f: promoted_after(f, *f.primaries),
    "<n> acts as primary, but <n> was promoted in a newer epoch": lambda f, name, heir: (
        f.primaries == [name] and heir in promoted_after(f, name)
    ),
    "<n> is the primary": lambda f, name: f.primaries == [name],
    "<n> is the primary and copies its (state|writes) to the (backups?|replicas)": lambda f, name: (
        f.primaries == [name] and f.reach(name) == f.servers and not DISKS["disk full"](f)
    ),
    "<n> waits to hear a primary, and its timer has <t> left": lambda f, name, time: (
        not any(f.hears(name, each) for each in f.primaries)
        and any(f.timer_in(name, it, time) for it in ("takeover", "down"))
        and (f.service == "primary_backup" or f.has_majority(name))
    ),
    "<n> waits to hear a primary, and its timer has run out": lambda f, name: any(
        (timer := f.world.timer(name, f.service, it)) and timer.due <= f.world.now for it in ("takeover", "down")
    ),
    "Failover is off": lambda f: not f.settings.failover,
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


def queues(f):
    return [len(f.machine(name).queue) for name in f.reach(router(f), f.machine(router(f)).pool)]


BALANCER = {
    "no balancer|No balancer is running": lambda f: not router(f),
    "(no worker for )?<n>( can talk to none of its workers)?": lambda f, name: not f.reach(name, f.machine(name).pool),
    "<n> gets no response from <ns>, but keeps (it|them) in rotation": lambda f, name, names: (
        not f.reach(name, names) and not any(out(f, name, [each]) for each in names)
    ),
    "overloaded": lambda f: sum(queues(f)) >= 5 * len(queues(f)) > 0,
    "Requests pile up at <ns>": lambda f, names: all(len(f.machine(name).queue) >= 5 for name in names),
    "<n>'s pool is now <ns>": lambda f, name, names: {*names} <= {*f.machine(name).pool},
    "No running worker has a backlog now": lambda f: all(
        len(getattr(f.machine(name), "queue", ())) <= 1 for name in f.up
    ),
    "<#> of <#> workers": lambda f, count, _: (
        count == sum(not out(f, router(f), [it]) for it in f.machine(router(f)).pool)
    ),
    "<ns> {is} out of rotation( at <n>)?": lambda f, names, at: out(f, at or router(f), names),
    "<ns> {has} missed <#> probes, and <n> takes (it|them) out of rotation": lambda f, names, _, it: out(f, it, names),
    "<n> takes <ns> back into rotation": lambda f, name, names: all(
        not out(f, name, [each]) and f.heard[name].get(each, -1) > f.world.node(name).booted_at for each in names
    ),
    "<ns> spreads? requests over <#> workers": lambda f, names, count: all(
        count == len(f.reach(name, f.machine(name).pool)) for name in names
    ),
    "a balancer is missing": lambda f: len(f.running) < len(f.servers),
    "<n> gets no response and fails over to the next balancer": lambda f, name: f.has_timed_out(name),
}


def accepted(f, value):
    return [name for name in f.servers if f.stores(name, repr(value))]


SYNOD = {
    **DISKS,
    "no quorum|Quorum is lost .<#> of 5 acceptors available, 3 required.": lambda f, count: (
        count in (None, most := max(len(f.reach(name)) for name in f.servers)) and most < 3
    ),
    "The value <*> is chosen(: <ns> {has} accepted it in ballot <*>)?": lambda f, value, names, _: (
        len(accepted(f, value)) >= 3 and set(names or ()) <= set(accepted(f, value))
    ),
    "No value (is chosen yet|has a quorum)": lambda f: all(f.machine(name).view().chosen is None for name in f.up),
    "<ns> tr(y|ies) to get a value chosen": lambda f, names: all(
        f.runs(it) and f.machine(it).view().phase != "idle" for it in names
    ),
    "proposers compete": lambda f: sum(f.machine(name).view().phase != "idle" for name in f.running) > 1,
    "<n> begins ballot <*> (and asks for promises|to find out whether a value is chosen)": lambda f, name, it: (
        str(f.machine(name).view().ballot) == it
    ),
    "value lost|A value was chosen, but no server has it any more": lambda f: all(
        f.machine(name).view().chosen is None for name in f.up
    ),
    "<n> has <#> promises and (proposes <*>|must propose <*>, which an acceptor has accepted before)": (
        lambda f, name, count, own, other: (
            f.machine(name).view().proposing == (own or other) and 3 <= count <= len(f.heard[name]) + 1
        )
    ),
}


STEPS = {
    "<n> (sets <*> at once, and saves its state|gets the primary's state with the write, and saves it)": has,
    "<n> carries out the write, and waits for no replica": has,
    "Replica <n> gets the write": has,
    "Redis does not promise that the write outlives its primary": anything,
    "<n> hears no primary, and takes over|The replicas promote <n> to primary": lambda w, *names: w.f.leads(
        names[0] or names[1]
    ),
    "<ns> {has} saved the write too, so <n> decides to respond": lambda w, names, _: w.has(*names),
    "<n> decides to respond without waiting for <ns>": lambda w, name, names: (
        w.has(name) and all(w.f.machine(name).backups[each].version < w.f.state(name).version for each in names)
    ),
    "<n> decides to respond although no backup has the write": lambda w, name: (
        w.has(name) and all(map(w.f.leads, filter(w.has, w.f.up)))
    ),
    "A write is lost if a server that lacks it takes over": lambda w: w.copies < len(w.f.voters),
    "Every server has the write": lambda w: w.has(*w.f.voters),
    "<n> drops the write: <*>": lambda w, name, _: w.token not in repr(w.f.state(name).log.entries),
    "<n> adopts the new primary's state, and drops the write": lambda w, name: w.token not in repr(w.f.state(name)),
}
