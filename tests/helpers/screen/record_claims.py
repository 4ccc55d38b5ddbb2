"""What the steps of a followed record claim, in the form of `step_claims`."""

from algorithms.broker.client.partitioner import partition_of_key
from algorithms.broker.messages import OffsetCommitResponse, ProduceResponse
from algorithms.machine import Answer, Send
from helpers.screen.broker_claims import consumers
from helpers.screen.step_claims import has


def place(w):
    """The replica and the offset of the record, at each broker that is up and has it."""
    for replica in filter(None, map(w.replica, w.f.up)):
        for batch in replica.log.batches:
            records = zip(batch.offsets(), batch.records, strict=True)
            yield from ((replica, offset) for offset, each in records if each.key == w.token)


def home(w):
    """The metadata of the record's partition."""
    numbers = [replica.partition.partition for replica, _ in place(w)]
    return w.f.partitions(numbers[:1] or [partition_of_key(w.token, len(w.f.image.of_topic("orders")))])[0]


def has_read(w, name, *_):
    answers = [each for each in w.f.turn.effects if type(each) is Answer]
    return (w.f.turn.node == name and w.token in repr(answers)) or is_past(w, w.f.machine(name).consumer, "position")


def is_past(w, consumer, field):
    own = {each.partition: getattr(each, field) for each in consumer.consumed_view()}
    return any(own.get(replica.partition, -1) > offset for replica, offset in place(w))


def has_received(w, kind, source=None):
    """Of several turns at one instant, only the last is known."""
    turn = w.f.turn
    if isinstance(getattr(turn.event, "message", None), kind):
        return source in (None, turn.event.source)
    heard = (w.f.heard[name] for name in w.f.session.spec.clients)
    return any(at == w.f.world.now and source in (None, name) for each in heard for name, at in each.items())


def answers_at_once(w):
    """After a full disk, the answer has waited with the write."""
    turn = w.f.turn
    sent = [type(each.message) for each in turn.effects if type(each) is Send]
    return not w.f.is_out_of_space(w.subject) and (w.token not in repr(turn.event) or ProduceResponse in sent)


def is_transactional(w):
    return all(it.is_transactional for replica, _ in place(w) for it in replica.log.batches if w.token in repr(it))


STEPS = {
    "<n> has hashed the key <*>, which puts the record into partition <#> of the <#> in <*>": (
        lambda w, _, key, number, count, topic: (
            (key, count) == (w.token, len(w.f.image.of_topic(topic))) and number == partition_of_key(key, count)
        )
    ),
    "<n> holds the record until <*>": lambda w, *_: not w.copies,
    "<n> (sends it|has no acknowledgement, so it sends the record) to <n>(, <*>| again)": lambda w, _, name, role: (
        not (role or "").startswith("the leader") or any(each.leading for each in w.f.state(name).replicas.values())
    ),
    "<n> appends the record at offset <#>": has,
    "<n> gets the record again, and appends a duplicate at offset <#>": lambda w, name, offset: (
        offset in [at for it, at in place(w) if it is w.replica(name)][1:]
    ),
    "Idempotence would have prevented that": lambda w: w.replica(w.subject).log.batches[-1].producer_id < 0,
    "With acks=all, it waits for the in-sync followers: <ns>": lambda w, names: w.outcome is None,
    "Nobody else has it": lambda w: w.copies == 1,
    "With acks=1, it does not wait for a follower": answers_at_once,
    "No other replica is in sync": lambda w: w.replica(w.subject).leading.in_sync_replicas == (w.subject,),
    "With acks=0 it waits for no response, and cannot notice a loss": lambda w: w.outcome.offset < 0,
    "<n> gets the record, but cannot store it on disk": lambda w, name: w.lacks(name),
    "It counts only if its transaction commits": is_transactional,
    "Follower <n> gets the record that it has fetched from <n>, and appends it": has,
    "Followers confirm by fetching again": lambda w: any(w.leaders()),
    "The record is deleted, with its topic": lambda w: any(
        "topic delete" in it.text for it in w.f.session.interventions
    ),
    "The record is deleted, as the log now starts at offset <#>": lambda w, start: all(
        at < start for _, at in place(w)
    ),
    "(Every in-sync replica has confirmed|Only <n> is in sync), so the high watermark moves past the record: <*>": (
        lambda w, alone, _: w.copies >= (1 if alone else 2)
    ),
    "<ns> {is} no longer in sync, so <n> stops waiting for <ns>": lambda w, names, leader, _: (
        not (set(names) & set(w.replica(leader).leading.in_sync_replicas))
    ),
    "It is on <#> in-sync replicas, <*>": lambda w, count, _: count == sum(map(w.has, home(w).in_sync_replicas)),
    "A new leader without it would lose it": lambda w: not w.has(*home(w).replicas),
    "The controller makes <n> the leader of <*>/<#>": lambda w, name, topic, number: any(
        it.leading and (key.topic, key.partition) == (topic, number) for key, it in w.f.state(name).replicas.items()
    ),
    "<n> responds: <*>": lambda w, name, _: w.f.service != "broker" or has_received(w, ProduceResponse, name),
    "<n> drops the (record|write): <*>": lambda w, name, _: w.lacks(name),
    "Consumer <n>( of the group <*>)? processes the record, which it has fetched": has_read,
    "<n> gets the record a second time <*>": has_read,
    "<n> commits offset <#>, the next to read, so <*>": lambda w, _, committed, __: (
        has_received(w, OffsetCommitResponse) and min((offset for _, offset in place(w)), default=0) < committed
    ),
    "The record is above the high watermark": lambda w: all(it.high_watermark <= offset for it, offset in place(w)),
    "Only <ns> {has} the record, and must drop it to follow the new leader": lambda w, names: (
        w.has(*names) and len(names) == w.copies
    ),
    "It is on <ns>": lambda w, names: w.has(*names) and len(names) == w.copies,
    "No broker has the record": lambda w: not w.copies,
    "The record is below the high watermark, but <*> {has} not read it": lambda w, text: (
        w.copies and not any(it.group in text and is_past(w, it, "committed") for it in consumers(w.f))
    ),
    "<n> {misses} <n>, the leader of <*>": lambda w, name, leader, _: (
        not w.f.talk(name, leader) and leader in w.leaders()
    ),
    "<n> still considers <n> the leader of <*>": lambda w, name, old, _: any(
        w.f.machine(name).session.leader(it.partition) == old != it.leader for it, _ in place(w)
    ),
    "<*> has no working leader": lambda w, _: not w.f.is_led(home(w)) or not w.f.runs(home(w).leader),
    "No running consumer reads <*> for <*>": lambda w, _, group: (
        not any(it.group == group and home(w).partition in it.reading() for it in consumers(w.f))
    ),
    "<n> has skipped it": lambda w, name: is_past(w, w.f.machine(name).consumer, "position"),
    "<n> has older records to read first": lambda w, name: not is_past(w, w.f.machine(name).consumer, "position"),
    "An open transaction holds <n> back": lambda w, _: any(it.last_stable_offset <= at for it, at in place(w)),
    "<*> {has} not committed the offset, and may read the record again": lambda w, text: (
        not any(it.group in text and is_past(w, it, "committed") for it in consumers(w.f))
    ),
}
