"""Which brokers get the replicas of a new partition (KIP-36).

Leaders are spread evenly over the brokers that are up, and the replicas of a partition evenly over the racks.
"""

from __future__ import annotations

from collections import Counter

from algorithms.broker.controller.draft import Draft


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
        fresh = [each for each in others if each not in chosen and image.brokers[each].rack not in racks]
        following = fresh[0] if fresh else next(each for each in others if each not in chosen)
        chosen.append(following)
        racks.append(image.brokers[following].rack)
    chosen += followers[count - 1 : factor - 1]
    if draft.settings.stripe_replicas and not _is_even(draft, chosen):
        return _striped(draft, leader, followers, factor)
    return tuple(chosen)


def _is_even(draft: Draft, chosen: list[str]) -> bool:
    """Whether no rack with a broker to spare has two replicas fewer than another."""
    brokers = draft.image.brokers
    held = Counter(brokers[name].rack for name in chosen)
    spare = (each for each in brokers.values() if each.name not in chosen and _is_usable(draft, each.name))
    return all(held[each.rack] + 1 >= max(held.values()) for each in spare)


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
