"""Which brokers get the replicas of a new partition (KIP-36).

The replicas of a partition are spread evenly over the racks. `place` spreads the leaders evenly over the brokers that
are up. Kafka spreads them over the racks, as `_by_racks` does, so a broker leads more the smaller its rack is.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import count as count_from
from itertools import zip_longest

from algorithms.broker.controller.draft import Draft
from algorithms.placement.hashing import blake2b_64


def placements(draft: Draft, factor: int) -> Iterator[tuple[str, ...]]:
    """The brokers of the next partitions, without end. The first of each is its leader."""
    image = draft.image
    first_turn = len(image.partitions)
    racks = {broker.rack for broker in image.brokers.values()}
    if draft.placement_seed is not None and len(racks) > 1:
        return _by_racks(draft, factor, f"{draft.placement_seed} {image.next_topic_id} {first_turn}")
    return (place(draft, turn, factor) for turn in count_from(first_turn))


def _by_racks(draft: Draft, factor: int, seed: str) -> Iterator[tuple[str, ...]]:
    """Let the racks lead in turn, and the brokers of each rack too, as StripedReplicaPlacer does.

    After as many partitions as there are active brokers, all orders are drawn anew. Otherwise the same brokers would
    always share their partitions, and one of them would inherit all that another has led.
    """
    image = draft.image
    active = image.active_brokers()
    for round_number in count_from():
        racks = _shuffled_racks(draft, f"{seed} {round_number}")
        for _ in active:
            lines = [sorted(rack, key=lambda name: name not in active) for rack in racks]
            in_turn = [name for layer in zip_longest(*lines) for name in layer if name is not None]
            leader = next(name for name in in_turn if name in active)
            followers = [name for name in in_turn if name != leader]
            followers.sort(key=lambda name: not _is_usable(draft, name))
            chosen = (leader, *followers[: factor - 1])
            yield chosen

            # The next partition begins at the next rack, and with the next broker of each rack that had its turn.
            for line in lines:
                if line[0] in chosen:
                    line.append(line.pop(0))
            racks = [*lines[1:], lines[0]]


def _shuffled_racks(draft: Draft, seed: str) -> list[list[str]]:
    """The registered brokers by rack, both in a random order."""
    by_rack: dict[str, list[str]] = {}
    for name in _shuffled(draft.image.brokers, seed):
        by_rack.setdefault(draft.image.brokers[name].rack, []).append(name)
    return [by_rack[rack] for rack in _shuffled(by_rack, seed)]


def _shuffled(names: Iterable[str], seed: str) -> list[str]:
    """Machines have no random numbers, so a hash stands in for them."""
    return sorted(names, key=lambda name: blake2b_64(f"{seed} {name}"))


def place(draft: Draft, turn: int, factor: int) -> tuple[str, ...]:
    """Choose the brokers of a partition. Racks alternate, and followers shift after each round of leaders."""
    image = draft.image
    brokers = _alternating(draft, image.active_brokers())
    count = len(brokers)
    leader = brokers[turn % count]
    shift = (turn // count) % max(1, count - 1)
    others = [brokers[(turn + 1 + (step + shift) % (count - 1)) % count] for step in range(count - 1)]
    down = _alternating(draft, tuple(sorted(name for name in image.brokers if name not in brokers)))
    followers = [*others, *(down[(turn + step) % len(down)] for step in range(len(down)))]
    chosen = [leader]
    racks = [image.brokers[leader].rack]
    while len(chosen) < min(factor, count):
        fresh = [broker for broker in others if broker not in chosen and image.brokers[broker].rack not in racks]
        following = fresh[0] if fresh else next(broker for broker in others if broker not in chosen)
        chosen.append(following)
        racks.append(image.brokers[following].rack)
    chosen += followers[count - 1 : factor - 1]
    if not _is_even(draft, chosen):
        return _striped(draft, leader, followers, factor)
    return tuple(chosen)


def _is_even(draft: Draft, chosen: list[str]) -> bool:
    """Whether no rack with a broker to spare has two replicas fewer than another."""
    brokers = draft.image.brokers
    held = Counter(brokers[name].rack for name in chosen)
    spare = (broker for broker in brokers.values() if broker.name not in chosen and _is_usable(draft, broker.name))
    return all(held[broker.rack] + 1 >= max(held.values()) for broker in spare)


def _striped(draft: Draft, leader: str, followers: list[str], factor: int) -> tuple[str, ...]:
    """Take one broker of each rack in turn, as StripedReplicaPlacer does. A rack that has only fenced brokers left
    gives one of those."""
    brokers = draft.image.brokers
    chosen = [leader]
    while len(chosen) < factor:
        held = Counter(brokers[name].rack for name in chosen)
        left = (name for name in followers if name not in chosen)
        chosen.append(min(left, key=lambda name: (not _is_usable(draft, name), held[brokers[name].rack])))
    return tuple(chosen)


def _is_usable(draft: Draft, name: str) -> bool:
    """Kafka places nothing on a broker that is handing over its partitions."""
    broker = draft.image.brokers[name]
    return broker.is_fenced or not broker.is_shutting_down


def _alternating(draft: Draft, brokers: tuple[str, ...]) -> list[str]:
    """One broker of each rack in turn."""
    by_rack: dict[str, list[str]] = {}
    for name in brokers:
        by_rack.setdefault(draft.image.brokers[name].rack, []).append(name)
    longest = max((len(names) for names in by_rack.values()), default=0)
    return [by_rack[rack][place] for place in range(longest) for rack in sorted(by_rack) if place < len(by_rack[rack])]
