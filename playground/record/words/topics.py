"""Formats the metrics of a service's topics."""

from __future__ import annotations

from collections.abc import Collection

from algorithms.machine import counted
from playground.io.escaping import visible
from playground.record.figures import ServiceFigures, TopicFigures
from playground.record.words.labels import written
from playground.text.phrases import listed
from playground.text.values import join_with_and

MOST_NAMED = 4
"""The number of topics that one sentence names."""


def outage_length(topic: TopicFigures) -> str:
    """Format the topic's longest outage, as a lower bound if it has not ended."""
    is_open = topic.outage is not None and topic.outage.is_open
    return written("longest_outage", topic.longest_outage, is_open)


def topics_of(shards: Collection[str], figures: ServiceFigures) -> str:
    """Divide shards among their topics, as in "4 in clicks and 1 in orders"; empty unless there are several topics."""
    counts = {name: len(set(shards).intersection(topic.shards)) for name, topic in figures.topics.items()}
    hit = {name: count for name, count in counts.items() if count}
    if len(hit) > MOST_NAMED:
        return f"in {counted(len(hit), 'topic')}"
    if len(hit) == 1:
        return f"in {visible(next(iter(hit)))}"
    return visible(join_with_and([f"{count:,} in {name}" for name, count in hit.items()])) if hit else ""


def topic_outages_sentence(figures: ServiceFigures) -> str:
    """State the longest outage of each topic, the worst first; empty if none had one."""
    ranked = sorted(figures.topics.items(), key=lambda item: -item[1].longest_outage)
    down = [f"{outage_length(topic)} for {name}" for name, topic in ranked if topic.outage]
    if not down:
        return ""
    sentence = f"By topic, the longest outage was {join_with_and(down[:MOST_NAMED])}"
    if len(down) > MOST_NAMED:
        sentence += f"; {counted(len(down) - MOST_NAMED, 'more topic')} had an outage too"
    if spared := [name for name, topic in ranked if not topic.outage]:
        sentence += f"; {listed(spared, MOST_NAMED)} had none"
    return visible(f"{sentence}.")
