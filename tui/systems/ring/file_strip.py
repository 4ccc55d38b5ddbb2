"""A file on a ring store, as a strip: a column for each chunk, a row for each node, and one for the client."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import NamedTuple

from algorithms.machine import Failed, Record, Unknown, counted
from algorithms.ring.client import RingClient
from algorithms.ring.commands import FileFound, chunk_key
from playground.checks import client_of
from playground.io import visible
from playground.systems.ring import GetFile, PutFile, returned, spool_of
from tui.drawing.canvas import Canvas
from tui.drawing.theme import ink, mix
from tui.drawing.words import size_words
from tui.frame.scene import Scene
from tui.systems.ring.spread import Spread

LATEST = 200
"""A file is shown while its request is among so many of the user's latest."""

MOST_NODES = 8

CHUNK = re.compile(r"file/[^/]+/(\d{6})")


class File(NamedTuple):
    """The file of the user's latest `file put` or `file get`. `outcome` is None while that goes on."""

    name: str
    size: int
    chunks: int
    client: str
    is_read: bool
    outcome: Record | None


def file_of(scene: Scene) -> File | None:
    """The file to show, if one was stored."""
    answers = scene.session.answers
    asks = [call for call in list(answers.requests.values())[: -LATEST - 1 : -1] if call.service == scene.spec.name]
    latest = next((call for call in asks if isinstance(call.request, PutFile | GetFile)), None)
    if latest is None or not isinstance(latest.request, PutFile | GetFile):
        return None
    name = latest.request.name
    client = latest.client or ""
    put = next((call.request for call in asks if isinstance(call.request, PutFile) and call.request.name == name), None)
    manifest = spool_of(scene.session).manifest(put.sha256) if put is not None else None
    if manifest is None:
        return None
    _, outcome = answers.newest(scene.world, latest.request, client)
    if isinstance(outcome, FileFound):  # If the latest put has failed, that is an older file.
        manifest = outcome.manifest
    is_read = isinstance(latest.request, GetFile)
    return File(name, manifest.size, len(manifest.chunks), client, is_read, outcome)


def with_short_chunks(text: str) -> str:
    """The text with a number such as `#5` for each chunk's key, which is too long for a label."""
    return CHUNK.sub(lambda match: f"#{int(match[1]) + 1}", text)


def rows_of_file(scene: Scene) -> int:
    """The height of `draw_file`."""
    return min(MOST_NODES, len(scene.moment.servers)) + 3


def draw_file(canvas: Canvas, scene: Scene, spread: Spread, file: File, row_pitch: int = 1) -> None:
    """Where a row has fewer columns than the file has chunks, each column shows the first chunk of its part."""
    colors = canvas.colors
    servers = scene.moment.servers[:MOST_NODES]
    left = max(len(file.client), *map(len, servers)) + 3
    room = max(1, canvas.width - left - (9 if canvas.width > 45 else 0))
    pitch = max(1, min(4, room // max(1, file.chunks)))
    columns = min(file.chunks, room)
    numbers = [column * file.chunks // columns for column in range(columns)]
    # Neighbours in a narrow strip have no gap between them, so their sign must bring its own.
    block = "▮" if pitch == 1 else "▆" * (pitch - 1)
    x = canvas.fitted(0, 0, visible(file.name), colors.bright, bold=True)
    sample = f", {columns} shown" if columns < file.chunks else ""
    canvas.fitted(x + 1, 0, f"{size_words(file.size)} in {counted(file.chunks, 'chunk')}{sample}")
    for column, number in enumerate(numbers):
        if row_pitch > 1 and chunk_key(file.name, number) == scene.chosen:
            canvas.text(left + column * pitch, 1, f"↓#{number + 1}", colors.bright, bold=True)
    for row, name in enumerate(servers, 1):
        y = row * row_pitch
        canvas.chip(0, y, name)
        for column, number in enumerate(numbers):
            cell = canvas.part(left + column * pitch, y, len(block), 1)
            _copy(cell, block, spread, name, chunk_key(file.name, number))
        if room < canvas.width - left:
            held = sum(chunk_key(file.name, number) in spread.stored[name] for number in range(file.chunks))
            canvas.text(left + columns * pitch + 1, y, spread.idle.get(name, f"has {held}"))
    y = (len(servers) + 1) * row_pitch
    states = _progress(scene, file)
    canvas.chip(0, y, file.client)
    for column, number in enumerate(numbers):
        _transferred(canvas.part(left + column * pitch, y, len(block), 1), block, states.get(number, ""))
    if scene.shows("notes") or scene.shows("table"):  # An older result would seem to answer a scene's question.
        canvas.fitted(0, y + row_pitch, *_result(canvas, scene, file, states), bold=True)


def _copy(cell: Canvas, block: str, spread: Spread, node: str, name: str) -> None:
    glyphs = cell.look.glyphs
    color = cell.color_of(node)
    homes = spread.new.homes(name, spread.settings.n) if name in spread.keys else ()
    if name in spread.stored[node]:
        if node in spread.idle:
            cell.sign(0, 0, "✕" * cell.width, cell.colors.faint, "a chunk on a node that is not running")
        elif homes and node not in homes:
            cell.sign(0, 0, glyphs.compacted * cell.width, color, "a chunk that this node is transferring")
        else:
            cell.sign(0, 0, block, color, "a chunk that this node holds")
    elif node in homes:
        cell.sign(0, 0, glyphs.open_block, color, "a chunk assigned to this node that has not arrived yet")
    else:
        cell.text(0, 0, glyphs.missing, cell.colors.line)


def _progress(scene: Scene, file: File) -> dict[int, str]:
    """By chunk: `done`, `asked` or `lost`."""
    if isinstance(file.outcome, FileFound):
        return {number: "lost" if chunk is None else "done" for number, chunk in enumerate(file.outcome.chunks)}
    if file.outcome is not None:
        return {} if isinstance(file.outcome, Failed | Unknown) else dict.fromkeys(range(file.chunks), "done")
    client = client_of(scene.world, file.client, scene.spec.name) if file.client else None
    transfer = client.transfer_of(file.name, file.is_read) if isinstance(client, RingClient) else None
    return transfer.progress() if transfer is not None else {}


def _transferred(cell: Canvas, block: str, state: str) -> None:
    colors = cell.colors
    if state == "done":
        style = ink(mix(cell.ground, colors.text, 0.85), cell.ground)
        cell.put(0, 0, block, style)
        cell.explain(block[:1], style, "a chunk that the client has written or read")
    elif state == "asked":
        cell.sign(0, 0, "▃" * cell.width, colors.gold, "a chunk that the client is waiting for")
    elif state == "lost":
        cell.sign(0, 0, "✕" * cell.width, colors.vermilion, "a chunk that the client has abandoned")
    else:
        cell.text(0, 0, cell.look.glyphs.missing, colors.line)


def _result(canvas: Canvas, scene: Scene, file: File, states: Mapping[int, str]) -> tuple[str, str]:
    colors = canvas.colors
    done = sum(state == "done" for state in states.values())
    if file.outcome is None:
        return f"{'Reading' if file.is_read else 'Writing'}: {done} of {counted(file.chunks, 'chunk')}", colors.gold
    if isinstance(file.outcome, Failed | Unknown):
        what = "Not read" if file.is_read else "Not stored" if type(file.outcome) is Failed else "Perhaps not stored"
        return f"✕ {what}: {file.outcome.reason}", colors.vermilion
    if not file.is_read:
        return "Stored.", colors.text
    if returned(file.name, file.outcome, scene.session)[0]:
        proof = ": the SHA-256 matches" if scene.shows("table") else ""
        return f"✓ Read back whole{proof}.", colors.mint
    if done == file.chunks:
        return "✕ The SHA-256 does not match.", colors.vermilion
    return f"✕ {file.chunks - done} of {counted(file.chunks, 'chunk')} did not come back.", colors.vermilion
