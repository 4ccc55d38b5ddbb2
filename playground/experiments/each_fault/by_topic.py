"""Summarizes what the faults of `--each-fault` have done to each topic."""

from collections.abc import Iterator, Sequence

from playground.experiments.each_fault.effects import Effect
from playground.health import Work
from playground.io import visible
from playground.record import TopicFigures
from playground.text import lasting


def topic_sentences(effects: Sequence[Effect]) -> Iterator[str]:
    """Yield a sentence for each topic of a service that has several."""
    for service, name in dict.fromkeys((effect.service, name) for effect in effects for name in effect.figures.topics):
        own = [effect for effect in effects if effect.service == service and name in effect.figures.topics]
        yield visible(f"The topic `{name}` {_outcome(name, own)}.")


def _outcome(name: str, effects: Sequence[Effect]) -> str:
    tried = len({effect.fault for effect in effects if effect.fault.place})
    down = {effect.fault for effect in effects if _stays_down(effect.figures.topics[name], effect)}
    losing = {effect.fault for effect in effects if effect.figures.topics[name].lost_writes}
    failing = {effect.fault for effect in effects if effect.keeps_failing_in(name)} - down
    lagging = {effect.fault for effect in effects if _lags(effect.figures.topics[name], effect)}
    clauses = []
    if down:
        clauses.append(f"remains unavailable under {len(down):,} of {tried:,} faults")
    if failing:
        clauses.append(f"has requests that keep failing under {len(failing):,} of {tried:,} faults")
    if lagging:
        clauses.append(f"has consumers that keep lagging under {len(lagging):,} of {tried:,} faults")
    if losing:
        clauses.append(f"loses writes under {len(losing):,} of {tried:,} faults")
    if clauses:
        return " and ".join(clauses)

    if any(effect.lost and effect.figures.topics[name].lost_writes is None for effect in effects):
        return "never remains unavailable, but some lost writes could not be traced to a topic"
    if any(effect.is_undecided for effect in effects):
        return "always has the required servers, but some clients had not recovered when a run ended"
    longest = max(effect.figures.topics[name].longest_outage for effect in effects)
    return f"survives every fault, with {f'outages of up to {lasting(longest)}' if longest else 'no outages'}"


def _lags(topic: TopicFigures, effect: Effect) -> bool:
    """Return whether a consumer group lags on some partition of the topic for as long as the fault lasts."""
    return any(lag.shard in topic.shards for lag in effect.lasting_lags)


def _stays_down(topic: TopicFigures, effect: Effect) -> bool:
    """Return whether the servers cannot read or write some partition of the topic for as long as the fault lasts."""
    stopped = (down for down in effect.unavailabilities if down.work in (Work.WRITES, Work.READS))
    return any(not down.shards or not set(down.shards).isdisjoint(topic.shards) for down in stopped)
