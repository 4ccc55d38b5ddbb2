"""The sentences of a sequence diagram's rows, and the details of a selected one."""

from collections import Counter
from collections.abc import Iterator, Sequence

from algorithms.machine import counted
from nodes.faults import Fault, LinkFault, Partition
from playground.cluster.event_log import log_of, note_clause, reason_for_all_attempts, subject
from playground.debugger.sequence.rows import (
    Arrow,
    DeliveryStatus,
    Fold,
    Marks,
    Messages,
    Order,
    Row,
    phrase_of,
    speech_of,
)
from playground.debugger.why import Graph, Point, fault_words
from playground.io import visible
from playground.text import join_with_and, lasting

SLOW = 40_000
"""A message that has taken this long says so (us)."""
FATES = {
    DeliveryStatus.LOST: "lost",
    DeliveryStatus.HELD_UP: "lost, TCP tries again",
    DeliveryStatus.UNDER_WAY: "not arrived yet",
}
ORDERS = {Order.OVERTAKEN: "overtaken, sent", Order.CROSSED: "crossed, sent", Order.SENT_EARLIER: "sent"}
"""The most telling first."""


def seconds(at: int) -> str:
    """An instant as the rows give it: `1.250`."""
    return f"{at / 1e6:.3f}"


def words_of(row: Row) -> str:
    """What a row says. For messages, this leaves out who speaks, and the `remark_on` their way."""
    if not isinstance(row, Fold) and row.words:
        return row.words
    if isinstance(row, Messages):
        return phrase_of(row.arrows[0].flight)
    return _fold_words(row) if isinstance(row, Fold) else visible(reason_for_all_attempts(_mark_words(row)))


def action_words(graph: Graph, fault: Point, services: Sequence[str]) -> str:
    """`Killed n3. It was the leader.` The columns do not show who leads."""
    spec = graph.recording.spec
    words = fault_words(fault, spec.nodes)
    leaders = graph.leaders.get((fault.at, services[0])) if len(services) == 1 else None
    if not leaders:
        return words
    title = next(log_of(service.kind).leader_title for service in spec.services if service.name in services)
    if fault.node in leaders[1:]:
        return f"{words} It still took itself for the {title}, but {leaders[0]} had replaced it."
    if fault.node == leaders[0]:
        return f"{words} It was the {title}."
    servers = [node for node in graph.nodes if node not in spec.clients]
    if any(leaders[0] in _targets(action, servers) for action in fault.faults):
        return f"{words} The {title} was {leaders[0]}."
    return words


def _targets(fault: Fault, servers: Sequence[str]) -> Sequence[str]:
    """The nodes at which a fault is aimed. A split of the whole cluster in two is aimed at the smaller side."""
    if isinstance(fault, LinkFault):
        return fault.source, fault.target
    if not isinstance(fault, Partition):
        return [getattr(fault, "node", "")]
    if len(fault.groups) != 2:
        return servers
    few, many = sorted(fault.groups, key=lambda group: sum(node in servers for node in group))
    is_split = set(few).isdisjoint(many) and set(servers) <= {*few, *many}
    return few if is_split else (*few, *many)


def _mark_words(row: Marks) -> str:
    first = row.marks[0]
    if first.note is None:
        return first.text
    nodes = " ".join(row.nodes)
    clause = note_clause(first.point.system, nodes, first.note)
    return f"{clause}." if first.note.words else f"{subject(nodes)}: {clause}"


def _fold_words(fold: Fold) -> str:
    counts = {"message": len(fold.arrows), "event": len(fold.marks)}
    folded = ", ".join(counted(count, noun) for noun, count in counts.items() if count)
    return f"{lasting(fold.lasts)} elapsed; folded: {folded}" if fold.lasts >= SLOW else f"folded: {folded}"


def remark_on(arrows: list[Arrow], has_times: bool = True) -> str:
    """What is unusual about the way of these messages, in parentheses; empty if nothing is."""
    remarks = []
    if len({arrow.fate for arrow in arrows}) == 1 and arrows[0].fate in FATES:
        remarks.append(FATES[arrows[0].fate])
    if arrows[0].is_duplicate:
        remarks.append("duplicate")
    if unread_for := min(arrow.unread_for for arrow in arrows):
        remarks.append(f"read {lasting(unread_for)} later")
    # Without times, a late copy is told by how long it took. What it has passed on its way would only add words.
    ordered = [] if arrows[0].is_duplicate and not has_times else arrows
    for order, words in ORDERS.items():
        if early := [arrow for arrow in ordered if arrow.order is order and (not has_times or _is_notable(arrow))]:
            whose = f"{early[0].source}'s " if len({arrow.source for arrow in arrows}) > 1 else ""
            when = f"at {seconds(early[0].flight.at)}" if has_times else "earlier"
            words = "sent" if has_times and order is Order.CROSSED else words
            remarks.append(f"{whose}{words} {when}")
            break
    times = [arrow.at - arrow.flight.at for arrow in arrows if arrow.fate is DeliveryStatus.ARRIVED]
    if times and min(times) >= SLOW:
        remarks.append(f"took {lasting(min(times))}")
    return f"({', '.join(remarks)})" if remarks else ""


def _is_notable(arrow: Arrow) -> bool:
    """Quick messages pass each other all the time. Dashes are enough for that."""
    return arrow.order is Order.OVERTAKEN or arrow.at - arrow.flight.at >= SLOW


def details_of(row: Row) -> Iterator[str]:
    """Paragraphs with the real names, fields and numbers behind a row."""
    if isinstance(row, Messages):
        flight = row.arrows[0].flight
        yield speech_of(flight).details(flight.message)
        troubled_first = sorted(row.arrows, key=lambda arrow: arrow.fate is DeliveryStatus.ARRIVED)
        yield " ".join(map(_way_of, troubled_first))
    elif isinstance(row, Marks) and not row.marks[0].is_remark:
        point = row.point
        sources = join_with_and(list(dict.fromkeys(note.source for note in point.notes if note.source)))
        what = f"{point.node}: {point.trigger}" if point.turn else point.command
        yield visible(f"{point.at / 1e6:.6f} s  {what}" + (f"  [{sources}]" if sources else ""))
    elif isinstance(row, Fold):
        kinds = Counter(arrow.flight.kind for arrow in row.arrows)
        lost = sum(arrow.fate is DeliveryStatus.LOST for arrow in row.arrows)
        if kinds:
            counts = ", ".join(f"{count} {kind}" for kind, count in kinds.most_common())
            total = f"{counted(len(row.arrows), 'message')} from {seconds(row.arrows[0].at)} s on"
            yield visible(f"{total}, {lost or 'none'} of them lost: {counts}")


def _way_of(arrow: Arrow) -> str:
    flight = arrow.flight
    ends = {
        DeliveryStatus.ARRIVED: f"arrives at {arrow.at / 1e6:.4f}",
        DeliveryStatus.LOST: f"is lost: {flight.loss}",
        DeliveryStatus.HELD_UP: f"is held up by {counted(len(flight.setbacks), 'lost packet')}",
        DeliveryStatus.UNDER_WAY: "has not arrived by the end of the diagram",
    }
    order = f" ({ORDERS[arrow.order]} at {flight.at / 1e6:.4f})" if arrow.order in ORDERS else ""
    return f"#{flight.number} from {arrow.source} to {arrow.target}{order} {ends[arrow.fate]}."
