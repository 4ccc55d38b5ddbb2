"""How the screen shows the keeper."""

from __future__ import annotations

from algorithms.keeper.client.commands import FENCED
from algorithms.keeper.commands import Create, Elect, Guarded, Lock, SetData
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.txns import CreateTxn, SetDataTxn, Txn
from algorithms.keeper.view import view_of
from algorithms.keeper.zxid import zxid_of
from algorithms.machine import Failed, Ok, Record
from nodes.world import World
from playground.io import visible
from playground.systems.keeper import carried, zxid_words
from tui.drawing.canvas import Canvas
from tui.frame.scene import Scene
from tui.systems.display import Display, LogAccess, LogReading
from tui.systems.keeper.words import MESSAGES, alias
from tui.systems.log_lecture import log_lecture


def light_view(world: World, node: str, service: str) -> Record | None:
    """A server's view without its tree, which is expensive."""
    machine = world.machine(node, service)
    if isinstance(machine, KeeperMachine):
        return view_of(machine.state, tree=False)
    return machine.view() if machine is not None else None


def result(request: Record, outcome: Record) -> str:
    """A fencing token has the form that the pictures give a zxid. A refusal's own reason has another form."""
    match request, outcome:
        case Lock() | Elect(), Ok(int(token)):
            return f"ok, with token {zxid_words(zxid_of(token))}"
        case Guarded(), Failed(reason) if reason.startswith(FENCED):
            return f"failed, {FENCED}: the resource has seen a newer token"
        case _:
            return ""


def _draw_tile(canvas: Canvas, scene: Scene) -> None:
    from tui.systems.keeper.tile import draw_tile  # The first screen hides this tile.

    draw_tile(canvas, scene)


def write_label(request: Record) -> str:
    """See `LogAccess.label`."""
    return visible(f"{request.path}={request.data}") if isinstance(request, Create | SetData) else ""


def find_write(machine: object, request: Record, after: int) -> LogReading | None:
    """See `LogAccess.read`. A position is the number of a zxid."""
    if not isinstance(machine, KeeperMachine) or not isinstance(request, Create | SetData):
        return None
    state = machine.state.zab.state
    epochs = {}
    for transaction in state.log.between(max(zxid_of(after), state.log.floor), state.log.last_zxid):
        body = transaction.txn.body if isinstance(transaction.txn, Txn) else None
        if isinstance(body, CreateTxn | SetDataTxn) and (body.path, body.data) == (request.path, request.data):
            epochs[transaction.zxid.number] = transaction.zxid.epoch
    return LogReading(epochs, state.last_committed.number, state.log.floor.number)


LOG = LogAccess(write_label, find_write, place=lambda zxid: "")  # The tile shows zxids only on request.

DISPLAY = Display(
    name="keeper",
    help="Shows the nodes, the client sessions, and the selected node's tree with its watches and locks. In the logs "
    "below, each column is an entry and each cell shows its epoch. Numbering restarts in each epoch, so zxid 2_5 "
    "is entry 5 of epoch 2. Click a znode or press Up or Down to see its details.",
    picture=_draw_tile,
    view=light_view,
    result=result,
    messages=MESSAGES,
    alias=alias,
    unwrap=carried,
    log=LOG,
    lecture=log_lecture(LOG, "tree", "sessions"),
    main_fields=("role", "phase", "leader", "current_epoch", "last_logged", "last_committed", "sessions", "znodes"),
)
