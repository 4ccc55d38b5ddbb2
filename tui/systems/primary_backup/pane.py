"""The pane of a primary and its backups: the usual table, with the data that each server holds."""

from __future__ import annotations

from msgspec.structs import replace

from algorithms.machine import Record
from algorithms.primary_backup.messages import Acknowledgement, StateUpdate
from algorithms.primary_backup.view import BackupView, PrimaryBackupView
from algorithms.replicated.client_view import LogClientView
from playground.session.spec import ServiceSpec
from tui.drawing.glyphs import Kind, Role
from tui.frame.frame import ServiceFace
from tui.frame.moment import Moment
from tui.systems import replicated
from tui.systems.pane import NOTHING, Inspection, Label, Pane
from tui.systems.primary_backup.tile import draw_tile
from tui.systems.usual import Facts, Row, TableFrame, table_frame

ROLES = {"primary": Role.LEADER, "backup": Role.FOLLOWER}


def frame(moment: Moment, spec: ServiceSpec) -> TableFrame:
    """Each server with its data, so that differences between two primaries are visible."""
    table, views = table_frame(moment, spec), moment.views(spec.name)
    servers, clients = (tuple(_row(row, views[row.node]) for row in rows) for rows in (table.servers, table.clients))
    return replace(table, servers=servers, clients=clients)


def _row(row: Row, view: Record | None) -> Row:
    match view:
        case PrimaryBackupView():
            return Row(row.node, ROLES[view.role], (*_facts(view), *_store(view)))
        case LogClientView():
            return Row(row.node, Role.CLIENT, (("asks", view.believed_leader or "anyone"), ("done", str(view.done))))
        case _:
            return row


def _facts(view: PrimaryBackupView) -> Facts:
    backups = tuple((each.name, _backup(each, view)) for each in view.backups)
    return ("role", view.role), ("epoch", str(view.epoch)), ("version", str(view.version)), *backups


def _backup(backup: BackupView, view: PrimaryBackupView) -> str:
    if backup.given_up:
        return "given up"
    return "has it" if backup.version == view.version else f"has {backup.version}"


def _store(view: PrimaryBackupView) -> Facts:
    return tuple((f"{pair.key} =", str(pair.value)) for pair in view.store.pairs[: replicated.MAX_PAIRS])


def summary(name: str, table: TableFrame) -> ServiceFace:
    """The service is healthy with one primary, and not with two."""
    primaries = [row.node for row in table.servers if row.role is Role.LEADER]
    words = f"{primaries[0]} is primary" if len(primaries) == 1 else f"{len(primaries) or 'no'} primaries"
    return ServiceFace(name, table.kind, words, len(primaries) == 1)


def inspect(view: Record) -> Inspection:
    """A server or a client."""
    match view:
        case PrimaryBackupView():
            return Inspection(_facts(view), store=_store(view))
        case LogClientView():
            return replicated.inspect_client(view)
        case _:
            return NOTHING


PANE = Pane(
    name="primary_backup",
    title="primary and backups",
    help="What each server holds. A primary also shows how far its backups are, and which of them it has given up.",
    tile=draw_tile,
    frame=frame,
    summary=summary,
    led=True,
    inspect=inspect,
    messages={
        StateUpdate: Label(Kind.APPEND, lambda update: f"state {update.version}"),
        Acknowledgement: Label(Kind.ACK, lambda acknowledgement: f"has {acknowledgement.version}"),
        **replicated.MESSAGES,
    },
)
