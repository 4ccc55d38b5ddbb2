"""Chaos scripts that a seed draws, with one to four of all our faults."""

from random import Random

LASTING = (
    *["kill {a}"] * 4, "kill {a} {b}", "kill {a} {b} {c}", "shut down {a}", "power-loss {a}", "pause {a}",
    "pause {a} {b}", "stop {service} on {a}", "slow-node {a} 30ms", "drift {a} +300000ppm", "disk {a} slow 300ms",
    "disk {a} lie", "disk {a} full", "disk {a} {b} {c} full", "disk {a} unreadable", "partition {a} {b} | rest",
    "partition {a} {client} | *", "isolate {a}", "isolate {client}", "mute {a}", "deafen {a}", "cut {a} {b}",
    "cut {a} -> {b}", "cut {client} -- {a}", "hold {a} -> *", "slow {a} -- * 200ms", "slow {client} -- * 80ms",
    "delay * -- * 20ms..60ms", "lose {a} -- * 50%", "lose * -- * 15%", "lose {client} -- * 30%",
    "duplicate * -- * 20%", "reorder * -- * 30% within 30ms", "limit {a} -> * 2kB/s", "pause {client}", "load 3",
)  # fmt: skip
"""The faults that `for` can end."""
INSTANT = ("restart {a}", "skew {a} +2s", "disk {a} fail", "disk {a} corrupt")
SETTINGS = {
    "ring": ("ring.sloppy_quorum=false", "ring.w=3"),
    "raft": ("raft.check_quorum=false", "raft.reads=local"),
    "broker": ("broker.client.acks=1", "broker.default_replication_factor=2"),
}
IDLE = ("lose app1 -> app2 50%", "slow app2 -> app1 300ms", "lose c3 -- * 30%", "slow c3 -- * 200ms")
"""Clients never talk to each other, and c3 has no work."""


def drawn_script(seed, is_production=False):
    """The default cluster with all three systems, or three nodes of one real system with faults that last longer."""
    chance = Random(f"script {seed}")
    service = chance.choice(list(SETTINGS))
    scale = 5 if is_production else 1
    servers = [f"n{number}" for number in range(1, 4 if is_production else 6)]
    lines = [f"seed {seed}"]
    if is_production:
        lines += ["use production", f'set services=["{service}"]', "set nodes=3", "set workload.rate=4"]
    elif chance.random() < 0.5:
        lines.append(f"set {chance.choice(SETTINGS[service])}")
    at = 1_000
    for _ in range(chance.randint(1, 4)):
        a, b, c = chance.sample(servers, 3)
        form = chance.choice((*LASTING, *INSTANT))
        fault = form.format(a=a, b=b, c=c, service=service, client=chance.choice(("app1", "app2")))
        if form in LASTING and chance.random() < 0.6:
            fault += f" for {scale * chance.choice((500, 1_000, 2_000))}ms"
        lines.append(f"at {at}ms {fault}")
        at += scale * chance.choice((300, 700, 1_500))
    return "\n".join((*lines, f"wait {scale * 2}s\n"))


def with_idle_fault(script, seed):
    """The script with a further fault that touches no packet. It comes first, so that it replaces no other."""
    chance = Random(f"idle {seed}")
    fault = f"at {chance.randrange(1_000)}ms {chance.choice(IDLE)}"
    return script.replace("\nat ", f"\n{fault}\nat ", 1)


SLOWING = (
    *["limit {a} -> * {bandwidth}"] * 3, "limit * -- * {bandwidth}", "limit {a} -- {b} {bandwidth} queue 500kB",
    "limit {client} -> * {bandwidth}", *["slow {a} -- * {time}"] * 2, "slow * -> {a} {time}", "slow * -- * {time}",
    "delay {a} -> * exponential {time}", "reorder {a} -- * 50% within {time}", "disk {a} {b} slow {time}",
    "slow-node {a} {time}", "drift {a} -500000ppm", "load {surge}", "load 0.01", "kill {a}",
    "partition {a} {b} | rest",
)  # fmt: skip
"""Faults that pile work up, and two that do not."""
CLUSTERS = ("ring", "raft", "broker", "paxos", "keeper", "balancer", "primary_backup", "ring raft broker")
HEAVY_LOADS = (
    ("workload.rate=10",),
    ("workload.rate=150",),
    ("workload.kind=closed", "workload.concurrency=3", "workload.think=5ms"),
)


def slowing_script(seed):
    """One system, or three side by side, under faults that slow it down, and often under a heavy load."""
    chance = Random(f"slowing {seed}")
    services = CLUSTERS[seed % len(CLUSTERS)].split()
    lines = [f"seed {seed}", f"set services={services}".replace("'", '"')]
    lines += [f"set {setting}" for setting in chance.choice(HEAVY_LOADS)]
    surge = 3 if "set workload.rate=150" in lines else 8  # A higher load would exceed the limit on the traffic.
    at = 500
    for _ in range(chance.randint(1, 3)):
        a, b = chance.sample(("n1", "n2", "n3", "n4", "n5"), 2)
        fault = chance.choice(SLOWING).format(
            a=a,
            b=b,
            surge=surge,
            client=chance.choice(("app1", "app2")),
            bandwidth=chance.choice(("100B/s", "1kB/s", "5kB/s")),
            time=chance.choice(("300ms", "1900ms", "4s", "40s")),
        )
        if chance.random() < 0.6:
            fault += f" for {chance.choice((500, 1_000, 2_000))}ms"
        lines.append(f"at {at}ms {fault}")
        at += chance.choice((300, 700))
    return "\n".join((*lines, "wait 1s\n"))


CHANGES = (
    *["add node"] * 4, *["remove node {node}"] * 3, "add consumer", "kill {node}", "kill {node} for 1s",
    "pause {node} for 500ms", "isolate {node} for 1s",
)  # fmt: skip


def members_script(seed):
    """Two to four steps that add and remove members, often before the last move has ended, with a few faults."""
    chance = Random(f"members {seed}")
    servers = [f"n{number}" for number in range(1, chance.choice((3, 5, 5, 7)) + 1)]
    lines = [f"seed {seed}", f"set nodes={len(servers)}"]
    newest = len(servers)
    at = 1_000
    for number in range(chance.randint(2, 4)):
        form = chance.choice(CHANGES if number else CHANGES[:7])
        node = chance.choice(servers)
        lines.append(f"at {at}ms {form.format(node=node)}")
        if form == "add node":
            newest += 1
            servers.append(f"n{newest}")
        elif form.startswith("remove") and len(servers) > 1:
            servers.remove(node)
        at += chance.choice((200, 600, 2_000))
    return "\n".join((*lines, f"wait {chance.choice((300, 3_000, 3_000))}ms\n"))


OVERLAPPING = (
    *["kill {a}"] * 5, *["pause {a}"] * 2, *["isolate {a}"] * 2, "kill {a} {b}", "power-loss {a}", "shut down {a}",
    "partition {a} {b} | rest", "cut {a} {b}", "mute {a}", "isolate {client}", "disk {a} full", "disk {a} slow 300ms",
    "slow {a} -- * 200ms", "lose {a} -- * 50%", "stop {service} on {a}",
)  # fmt: skip
MEMBER_CHANGES = ("add node", "remove node {a}")


def overlapping_script(seed):
    """One system under two to four faults that mostly overlap, often 50 to 500 ms apart, with changes of members."""
    chance = Random(f"overlapping {seed}")
    service = chance.choice(list(SETTINGS))
    is_production = seed % 5 == 0
    scale = 4 if is_production else 1
    count = chance.choice((3, 5, 5))
    lines = ["use production", "set workload.rate=6"] if is_production else []
    lines += [f"seed {seed}", f'set services=["{service}"]', f"set nodes={count}"]

    servers = [f"n{number}" for number in range(1, count + 1)]
    changed_at = chance.randrange(8)
    at = 1_500
    for number in range(chance.randint(2, 4)):
        a, b = chance.sample(servers, 2)
        form = chance.choice(MEMBER_CHANGES[: 1 + (count > 3)] if number == changed_at else OVERLAPPING)
        fault = form.format(a=a, b=b, service=service, client=chance.choice(("app1", "app2")))
        if form in OVERLAPPING and chance.random() < 0.7:
            fault += f" for {scale * chance.choice((700, 1_500, 3_000))}ms"
        lines.append(f"at {at}ms {fault}")
        at += chance.choice((chance.randint(50, 500), scale * chance.randint(500, 1_500)))
    return "\n".join((*lines, f"wait {scale * 2}s\n"))


def with_needless_step(script, seed):
    """The script with a step that repairs what is not broken."""
    chance = Random(f"needless {seed}")
    lines = script.splitlines()
    times = {index: int(line.split()[1].removesuffix("ms")) for index, line in enumerate(lines) if line[:3] == "at "}
    at = chance.randrange(500, max(times.values()))
    steps = ["load 1", "resume c1"]
    if not any(word in script for word in ("isolate", "partition", "cut", "mute", "--")):
        steps.append("heal")
    place = min(index for index, time in times.items() if time > at)
    lines.insert(place, f"at {at}ms {chance.choice(steps)}")
    return "\n".join((*lines, ""))
