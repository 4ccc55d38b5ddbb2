"""The keeper's tree: a row for each znode, with its data, its owner, who watches it, and the copies that differ."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import islice
from typing import NamedTuple

from algorithms.keeper.tree.data_tree import DataTree
from algorithms.keeper.tree.paths import ROOT, child_of, name_of
from algorithms.keeper.tree.znode import Znode
from algorithms.machine import counted
from playground.io import visible
from playground.systems.keeper import DIGITS, is_sequential, short_name, zxid_words
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.glyphs import Kind
from tui.drawing.paper import clip
from tui.drawing.theme import ink, mix
from tui.frame.scene import Scene
from tui.systems.keeper.ensemble import Ensemble

MOST_ZNODES = 500
"""The user can select so many znodes in turn."""

LONGEST_DATA = 24

KINDS = {"container": "container", "ttl": "expires"}


class Branch(NamedTuple):
    """A row of the tree. `lines` connect it with the root. It has no `znode` if somebody waits for one to appear."""

    path: str
    lines: str
    znode: Znode | None
    has_whole_path: bool = False


def draw_tree(canvas: Canvas, ensemble: Ensemble, chosen: str, is_plain: bool = False) -> int:
    """Draw a heading and as many znodes as fit, the chosen one among them. Returns the rows used.

    A plain tree gives each znode its whole path and two rows, if all have room.
    """
    if not ensemble.shown:
        canvas.fitted(0, 0, "No servers are running.")
        return 1
    tree = ensemble.trees[ensemble.shown]
    branches = list(islice(_branches(tree, ROOT, ""), MOST_ZNODES))
    hidden = len(tree) - 1 - len(branches)
    branches += [Branch(path, "", None) for path in ensemble.watchers if tree.get(path) is None]
    canvas.marks.items += [branch.path for branch in branches if branch.znode is not None]
    _heading(canvas, ensemble, tree)
    if is_plain and 2 * len(branches) < canvas.height:
        branches = [branch._replace(has_whole_path=True) for branch in branches]
        column = _column(canvas, branches)
        for number, branch in enumerate(branches):
            _row(canvas.part(0, 1 + 2 * number, canvas.width, 2), ensemble, branch, column, branch.path == chosen)
        return 1 + 2 * len(branches)
    room = canvas.height - 1 - (len(branches) + hidden >= canvas.height)
    place = next((at for at, branch in enumerate(branches) if branch.path == chosen), 0)
    first = max(0, min(place - room // 2, len(branches) - room))
    shown = branches[first : first + max(0, room)]
    column = _column(canvas, shown)
    for y, branch in enumerate(shown, 1):
        _row(canvas.part(0, y, canvas.width, 1), ensemble, branch, column, branch.path == chosen)
    if left := len(branches) + hidden - len(shown):
        canvas.fitted(2, len(shown) + 1, f"and {left:,} more")
    return 1 + len(shown) + bool(left)


def _column(canvas: Canvas, shown: list[Branch]) -> int:
    """Where the words after the znodes' names begin."""
    return min(max((len(branch.lines + _title(branch)) for branch in shown), default=0) + 2, canvas.width * 3 // 5)


def _branches(tree: DataTree, path: str, above: str) -> Iterator[Branch]:
    """Sequential znodes are in the order of their numbers, which is that of a lock's queue."""
    parent = tree.get(path)
    names = sorted(parent.children if parent else (), key=lambda name: name[-DIGITS:] if is_sequential(name) else name)
    for name in names:
        child = child_of(path, name)
        is_last = name == names[-1]
        yield Branch(child, above + ("└ " if is_last else "├ "), tree.get(child))
        if len(above) < 80:  # Deeper ones would be outside any picture.
            yield from _branches(tree, child, above + ("  " if is_last else "│ "))


def _title(branch: Branch) -> str:
    return visible(branch.path if branch.znode is None or branch.has_whole_path else short_name(name_of(branch.path)))


def _heading(canvas: Canvas, ensemble: Ensemble, tree: DataTree) -> None:
    flow = Flow(canvas.part(0, 0, canvas.width, 1)).say("/", canvas.colors.text, bold=True)
    flow.say(f"the tree on {ensemble.shown}")
    if tree.last_zxid < max(other_tree.last_zxid for other_tree in ensemble.trees.values()):
        flow.say("is behind", canvas.colors.gold)
    elif len(tree) == 1:
        flow.say("is empty")
    _watchers(flow, ensemble.watchers.get(ROOT, ()))


def _row(row: Canvas, ensemble: Ensemble, branch: Branch, column: int, is_chosen: bool) -> None:
    colors = row.colors
    znode = branch.znode
    x = row.text(0, 0, branch.lines, colors.faint)
    ground = mix(row.ground, colors.bright, 0.22) if is_chosen else row.ground
    is_ephemeral = znode is not None and bool(znode.ephemeral_owner)
    style = ink(colors.dim if znode is None else colors.bright if is_chosen else colors.text, ground, not is_ephemeral)
    row.target(x, 0, row.put(x, 0, clip(_title(branch), column - x - 1), style) - x, "item", branch.path)
    flow = Flow(row.part(column, 0, row.width, row.height))
    if znode is None:
        _watchers(flow.say("absent"), ensemble.watchers[branch.path])
        return
    owner = ensemble.trees[ensemble.shown].sessions.get(znode.ephemeral_owner)
    if znode.path in ensemble.recipes:
        words, has = ensemble.recipes[znode.path]
        flow.say(words, colors.mint if has else "", has)
    elif znode.data:
        flow.facts([("", _quoted(znode.data, flow.canvas.width // 2))])
    if owner is not None and znode.path not in ensemble.recipes:
        flow.facts([("lives with", visible(owner.client))])
    _watchers(flow, ensemble.watchers.get(znode.path, ()))
    for words, names in _other_copies(ensemble, znode).items():
        flow.say(f"{words} on {' '.join(names)}", colors.gold)
    flow.say(KINDS.get(znode.kind, ""))


def _quoted(data: str, room: int) -> str:
    return f'"{clip(visible(data[: LONGEST_DATA + 1]), max(4, min(LONGEST_DATA, room)))}"'


def _watchers(flow: Flow, clients: tuple[str, ...]) -> None:
    if clients:
        canvas = flow.canvas
        sign = flow.canvas.look.glyphs.kinds[Kind.WATCH_EVENT]
        canvas.explain(sign, canvas.colors.gold, "a watch: its client is notified when the znode changes")
        who = " ".join(clients) if len(clients) <= 3 else counted(len(clients), "client")
        if canvas.height > 1:
            flow.line()
        verb = "" if canvas.width - flow.x < len(who) + 11 else " watches" if len(clients) == 1 else " watch"
        flow.say(f"{sign} {visible(who)}{verb}", canvas.colors.gold)


def _other_copies(ensemble: Ensemble, znode: Znode) -> Mapping[str, list[str]]:
    """The servers on which a client would read something else, by what it would read."""
    found: dict[str, list[str]] = {}
    for name, tree in ensemble.trees.items():
        other = tree.get(znode.path)
        if other is None or other.data != znode.data:
            found.setdefault("absent" if other is None else _quoted(other.data, 10), []).append(name)
    return found


def tell_stat(flow: Flow, scene: Scene, ensemble: Ensemble, path: str) -> None:
    """The chosen znode's stat, under ZooKeeper's names."""
    znode = ensemble.trees[ensemble.shown].get(path) if ensemble.shown else None
    if znode is None:
        return
    stat = znode.stat
    canvas = flow.canvas
    flow.gap(2).line(2).say(f"{canvas.look.glyphs.chosen} {visible(path)}", canvas.colors.bright, bold=True)
    zxids = (("czxid", stat.czxid), ("mzxid", stat.mzxid), ("pzxid", stat.pzxid)) if scene.shows("zxids") else ()
    flow.facts([("", znode.kind), ("version", str(stat.version)), *((name, zxid_words(zxid)) for name, zxid in zxids)])
    flow.facts(("ACL", visible(f"{acl.scheme}:{acl.id}:{acl.perms}")) for acl in znode.acl if scene.shows("acls"))
