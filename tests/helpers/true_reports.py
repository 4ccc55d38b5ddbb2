"""Holds a run's report against the run. Each function yields what it finds untrue."""

from algorithms.units import SECOND
from nodes.observation import Turn, Watch
from playground.health.state import WHOLE
from playground.language import faults_of, parse
from playground.meters.outages.sampling import DiagnosisCache, diagnose
from playground.record.fault_spans import span_of
from playground.record.measured.history import Quality
from playground.record.measured.intervals import covered
from playground.record.measured.requests import Kind
from playground.record.words.outages import main_phases
from playground.report import outage_table
from playground.report.results import results_of
from playground.runner.leaving_out import Rerun

CELLS = 70


def served_while_down(result):
    """The requests that a shard has served during an interval in which it is said to be down for them."""
    for experience in result.overview.experiences.values():
        log = experience.log
        served = [each for each in experience.requests if each.is_served and each.kind is Kind.PLAIN]
        for client, intervals in (("", [*log.outages, *log.unasked]), *log.of_clients.items()):
            for interval in intervals:
                for request in served:
                    is_same = interval.shard in (WHOLE, *request.shards) and interval.is_read == request.is_read
                    if is_same and client in ("", request.client) and interval.since < request.ended < interval.until:
                        yield interval, request


def untold_outages(result):
    """The cells of strips that show an outage, although no step lists an incident for that time."""
    overview = result.overview
    steps = results_of(overview).steps
    cell = overview.until / CELLS
    for service, experience in overview.experiences.items():
        incidents = [incident for step in steps for incident in step.reactions[service].incidents]
        told = [it.period for it in incidents if (it.is_outage or it.work) and outage_table.is_listed(it, overview)]
        for history in (experience.history, *experience.client_histories.values()):
            for place, quality in enumerate(history.slices(CELLS, 0, overview.until + 1)):
                is_told = any(period.since - cell <= place * cell <= period.until + cell for period in told)
                if quality in (Quality.OUTAGE, Quality.PARTLY_DOWN) and not is_told:
                    yield service, round(place * cell)


def wrongly_blamed(run):
    """The causes without whose faults more than half of their outage stays, although no other fault takes their place.

    Another has taken it if what stays has a cause that misses other nodes, or in another way, or has no cause at all.
    It must then go once the other faults are left out too.
    """
    faults = faults_by_nodes(run)
    runs = {}

    def stays(without, service, period, phase):
        if without not in runs:
            runs[without] = Rerun.of(run, without).play()[0]
        return _time_down(runs[without], service, period, phase) > _time_down(run, service, period, phase) / 2

    for service, figures in run.figures().items():
        for period in figures.periods:
            for phase in main_phases(period):
                nodes = {name for each in phase.cause.missing for name in (each.node, *each.peers)}
                # A cause names nodes. A second fault of the same nodes may keep it true after the first has ended.
                named = tuple(span for span, own in faults.items() if span.since < phase.until and own & nodes)
                if not named or not stays(named, service, period, phase):
                    continue
                if _has_same_cause(runs[named], service, phase) or stays(tuple(faults), service, period, phase):
                    yield service, phase


def _has_same_cause(run, service, phase):
    periods = run.experiences(service)[service].figures.periods
    alike = (other for period in periods for other in period.phases if other.cause.is_like(phase.cause))
    return any(min(other.until, phase.until) - max(other.since, phase.since) > phase.length / 2 for other in alike)


def faults_by_nodes(run):
    """Each fault of the run, with the nodes that it is aimed at."""
    end = run.recording_before_settling.until
    return {span_of(given, end): _nodes_of(given) for given in run.given_commands() if given.is_fault}


def _nodes_of(given):
    """The nodes that a command is aimed at. A fault of all the links of a node is aimed at that node."""
    found = faults_of(parse(given.recorded.text))
    links = [{fault.source, fault.target} for fault in found if hasattr(fault, "source")]
    if links:
        return set.intersection(*links) or set.union(*links)
    groups = (getattr(fault, "groups", None) or [[getattr(fault, "node", "")]] for fault in found)
    return {name for own in groups for group in own for name in group}


def _time_down(run, service, period, phase):
    """Of the period's shards during the phase, added up."""
    log = run.experiences(service)[service].log
    intervals = [*log.outages, *log.unasked, *log.of_clients.get(period.client, ())]
    shards = period.shards or {each.shard for each in intervals}
    return sum(covered(phase.since, phase.until, (it for it in intervals if it.shard == shard)) for shard in shards)


def watch_for_stale_diagnoses(run, found):
    """Add to `found` each time at which a diagnosis that was kept differs from a new one."""
    for service, timeline in run.session.timelines.items():
        cache = DiagnosisCache(timeline)
        looks = [0]

        def observe(seen, cache=cache, timeline=timeline, looks=looks):
            if type(seen) is not Turn:
                cache.forget()
            elif seen.at >= looks[-1] + SECOND / 10:
                looks.append(seen.at)
                kept, new = cache.diagnosis(), diagnose(timeline.state())
                found.extend((seen.at, seen.service, a, b) for a, b in zip(kept, new, strict=True) if a != b)

        run.session.world.add_observer(Watch(observe, service, after_faults=cache.forget))
