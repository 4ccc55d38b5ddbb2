"""The event log's sentence for a fault, from its description. `@` is the node that `fault_line` names."""

from collections.abc import Collection, Iterator, Sequence

from algorithms.machine import Rule, Words
from algorithms.wording import value_names
from nodes import faults
from nodes.faults import Fault, LinkFault
from playground.cluster.event_log.faults import LinkSet, fault_line, link_words, ways_of
from playground.language import values_of, wording_of
from playground.text import join_with_and


def says(sentence: str, /, **values: object) -> Words:
    """Words that cite no rule."""
    return Words(Rule("", "", sentence), values)


def fault_words(fault: Fault) -> Words:
    """What the event log says when the fault is injected."""
    if isinstance(fault, LinkFault):
        return links_words([fault])
    match fault:
        case faults.Partition(groups):
            return _partition(groups)
        case faults.When(_, action, what, then):
            clauses = ", and ".join(dict.fromkeys(_clauses(then)))
            opening = "A trigger is set: when [|one of ]@ {action} {what}, {then}."
            return says(opening, action=action, what=what, then=_whole(clauses))
        case _:
            return _described(fault)


def _described(fault: Fault) -> Words:
    """Only the values that the sentence names are kept, so that the same fault of two nodes has equal words."""
    sentence = wording_of(fault).event
    named = set(value_names(sentence))
    return says(sentence, **{name: value for name, value in values_of(fault).items() if name in named})


def _whole(text: str) -> tuple[str]:
    """As a value that is never shortened."""
    return (text,)


def _partition(groups: tuple[tuple[str, ...], ...]) -> Words:
    match groups:
        case (only,):
            sentence = (
                "The network partition has no effect: all the nodes that it names ({names}) are on the same side."
            )
            return says(sentence, names=only)
        case (one, other):
            return says("The network is partitioned: one side has {one}, the other {other}.", one=one, other=other)
        case (_, _, _):
            sides = tuple(f"({join_with_and(group)})" for group in groups)
            return says("The network is partitioned into three groups: {sides}.", sides=sides)
        case _:
            text = " | ".join(" ".join(group) for group in groups)
            return says("The network is partitioned into these groups: {sides}.", sides=_whole(text))


def _clauses(then: Sequence[Fault]) -> Iterator[str]:
    """The faults of a trigger, each in the words that it has when it happens. Links with one fault share a clause."""
    links: dict[str, list[LinkFault]] = {}
    for fault in then:
        node = fault_line(fault)[1]
        if isinstance(fault, LinkFault):
            links.setdefault(link_words(fault), []).append(fault)
        elif isinstance(fault, faults.LifeFault) and (future := wording_of(fault).future):
            yield f"{node} {future}"
        else:
            yield _as_clause(fault_words(fault), node)
    for alike in links.values():
        yield _as_clause(links_words(alike), "")


def _as_clause(words: Words, node: str) -> str:
    sentence = words.rule.sentence.removesuffix(".")
    return says(sentence[0].lower() + sentence[1:], **words.values).sentence(node)


# ---------------------------------------------------------------- links


def links_words(alike: Sequence[LinkFault], everyone: Collection[str] = ()) -> Words:
    """One sentence for the same fault of several links. `everyone` are all nodes, if they are too many to list."""
    fault = alike[0]
    words = _described(fault.fault if isinstance(fault, faults.OfKind) else fault)
    values = words.values | {"links": _whole(", and also ".join(_ways(ways_of(alike), everyone)))}
    if isinstance(fault, faults.OfKind):
        return says(words.rule.sentence.removesuffix(".") + ", for {kind} messages only.", kind=fault.kind, **values)
    return Words(words.rule, values)


def _ways(ways: list[LinkSet], everyone: Collection[str]) -> Iterator[str]:
    """All links within a group come as one, which names each node once."""
    group = (*ways[0].sources, *ways[0].targets)
    pairs = [LinkSet((name,), group[place:], True) for place, name in enumerate(group[:-1], 1)]
    if len(group) > 2 and ways[: len(pairs)] == pairs:
        yield "between any two nodes" if {*group} == {*everyone} else f"between any two of {join_with_and(group)}"
        ways = ways[len(pairs) :]
    hubs: set[str] = set()
    for sources, targets, both_ways in ways:
        if both_ways:  # A link between two hubs is listed only with the first.
            hubs.update(sources)
        ends = {*hubs, *targets} if both_ways else {*sources, *targets}
        if ends == {*everyone} and len(targets) > len(sources):
            start = f"between {sources[0]} and" if both_ways else f"from {join_with_and(sources)} to"
            yield f"{start} all other nodes"
        elif ends == {*everyone} and not both_ways and len(sources) > len(targets):
            yield f"to {join_with_and(targets)} from all other nodes"
        elif not both_ways:
            yield f"from {join_with_and(sources)} to {join_with_and(targets)}"
        elif len(targets) == 1:
            yield f"between {sources[0]} and {targets[0]}"
        else:
            yield f"between {sources[0]} and several nodes ({join_with_and(targets)})"
