"""The ring of a dozen named keys, against the servers' stores and the keys' hashes."""

import hashlib
import random
from collections import Counter
from contextlib import closing, suppress
from dataclasses import replace

import pytest
from helpers.screen.boards import LOOK, Watched
from helpers.screen.lectures import frames_to_stop, lecture_app, tile_and_caption, unseen_names
from helpers.screen.piloting import press, shown
from helpers.screen.started import at_work
from helpers.tiers import cases
from msgspec.structs import replace as replace_fields

from playground.config.default_cluster import lecture_cluster
from playground.io.errors import BadInput
from playground.scripts.files import Scenario, edited
from playground.systems.ring.lookup import store_of, table
from tui.dashboard.board import Board
from tui.drawing.canvas import Canvas
from tui.systems.ring.key_table import columns_of
from tui.systems.ring.lecture import caption
from tui.systems.ring.spread import take_spread
from tui.systems.ring.tile import draw_tile
from tui.systems.ring.travelling_keys import travellers_of

MS = 1_000
SIZES = (76, 16), (116, 28), (196, 52)
"""The tile's canvas on the lecture screen at 80x24, 120x36 and 200x60."""


def ring_alone(*settings, seed=1):
    spec = lecture_cluster()
    spec = edited(Scenario.of_spec(spec), settings).spec
    services = tuple(service for service in spec.services if service.name == "ring")
    return closing(Watched(run=at_work(replace_fields(spec, services=services), seed)))


def scene_of(board):
    return Board().take(board.run, board.view).scene("ring")


def drawn(board, size):
    picture = Board().take(board.run, board.view)
    canvas = Canvas.blank(*size, LOOK, picture.machines)
    draw_tile(canvas, replace(picture.scene("ring"), is_calm=False))
    return canvas


def labels_of(canvas):
    """Return each key's label outside the ring. The band's own targets are one cell wide."""
    labels = {}
    for target in canvas.marks.targets:
        if target.kind == "item" and target.width > 1:
            labels.setdefault(target.value, target)
    return labels


def text_of(canvas, target):
    return "".join(canvas.page.chars[target.y][target.x : target.x + target.width])


def holders(session):
    """Return the members that store each key."""
    found = {}
    for node in table(session.world, "ring").names:
        for key in store_of(session.world, "ring", node).copies:
            found.setdefault(key, set()).add(node)
    return found


def by_modulo(key, nodes, replicas):
    first = int.from_bytes(hashlib.md5(key.encode()).digest()[:8]) % len(nodes)
    return {nodes[(first + step) % len(nodes)] for step in range(replicas)}


def change_members(board, draws):
    """Add or remove a drawn node, and return the members before and after."""
    world = board.run.session.world
    before = list(table(world, "ring").names)
    if len(before) > 4 and draws.random() < 0.4:
        node = draws.choice(before)
        board.do(f"remove node {node}")
        return before, [name for name in before if name != node]
    node = f"n{1 + sum(name.startswith('n') for name in world.names)}"
    board.do(f"add node {node}")
    return before, [*before, node]


@pytest.mark.parametrize("replicas", [1, 3])
@pytest.mark.parametrize("seed", cases(quick=[], slow=[1, 2], long=range(3, 12)))
def test_the_drawn_owners_and_counts_are_those_of_the_stores_and_of_hash_mod_n(seed, replicas):
    draws = random.Random(seed)
    with ring_alone(f"ring.n={replicas}", seed=seed) as board:
        session = board.run.session
        for _ in range(4):
            held_before = holders(session)
            old_nodes, new_nodes = change_members(board, draws)
            board.do(then=2_000 * MS)
            held = holders(session)
            assert len(held) == 12

            scene = scene_of(board)
            spread = take_spread(scene.moment, scene.spec)
            ring, modulo = columns_of(spread, spread.change)
            assert {key: (set(old), set(new)) for key, old, new in ring.relocations} == {
                key: (held_before[key], held[key]) for key in held
            }
            assert {key: (set(old), set(new)) for key, old, new in modulo.relocations} == {
                key: (by_modulo(key, old_nodes, replicas), by_modulo(key, new_nodes, replicas)) for key in held
            }
            assert ring.moved == sum(len(held[key] - held_before[key]) for key in held)

            canvas = drawn(board, SIZES[0])
            tile = canvas.page.plain()
            assert f"{ring.moved} of {12 * replicas}" in tile
            assert f"{modulo.moved} of {12 * replicas}" in tile
            assert not unseen_names(tile, caption(scene, []), list(held)) - {*old_nodes} - {*new_nodes}
            for key, target in labels_of(canvas).items():
                label = text_of(canvas, target)
                assert any(f"{key} {node}" in label for node in held[key])
                assert ("●" in label) == (held[key] != held_before[key])


@pytest.mark.parametrize("seed", cases(quick=[], slow=[1, 2], long=range(3, 12)))
def test_every_key_and_node_has_a_whole_label_of_its_own_at_three_sizes(seed):
    draws = random.Random(seed)
    with ring_alone(seed=seed) as board:
        session = board.run.session
        keys = set(holders(session))
        board.view.client_panel.own_key = f"u{draws.randrange(1000)}"
        for _ in range(12):
            node = draws.choice(table(session.world, "ring").names)
            with suppress(BadInput):
                if draws.random() < 0.5:
                    change_members(board, draws)
                else:
                    board.do(draws.choice([f"kill {node}", f"isolate {node}", "calm", "calm"]))
            board.do(then=draws.choice([30, 80, 400]) * MS)

            for width, height in SIZES:
                canvas = drawn(board, (width, height))
                labels = labels_of(canvas)
                assert keys | {board.view.client_panel.own_key} == set(labels)
                assert all(key in text_of(canvas, target) for key, target in labels.items())

                targets = [target for target in canvas.marks.targets if target.width > 1]
                chips = [target for target in targets if target.kind == "node"]
                assert all(chip.value in text_of(canvas, chip) for chip in chips)
                assert {chip.value for chip in chips} >= set(scene_of(board).state.ring.names)
                cells = Counter((target.x + x, target.y) for target in targets for x in range(target.width))
                assert max(cells.values()) == 1
                assert all(0 <= x < width and 0 <= y < height for x, y in cells)


@pytest.mark.slow
def test_only_the_keys_that_change_owners_travel_and_the_others_stay_in_place():
    with ring_alone() as board:
        held_before = holders(board.run.session)
        places = {key: target[:3] for key, target in labels_of(drawn(board, SIZES[0])).items()}
        board.do("add node n6")
        ways = {}
        frames = []
        for _ in range(30):
            board.do(then=10 * MS)
            scene = scene_of(board)
            for traveller in travellers_of(scene, take_spread(scene.moment, scene.spec)):
                ways.setdefault((traveller.key, traveller.source, traveller.target), []).append(traveller.progress)
            frames.append(labels_of(drawn(board, SIZES[0])))

        moved = set(store_of(board.run.session.world, "ring", "n6").copies)
        assert moved
        assert set(ways) == {(key, *held_before[key], "n6") for key in moved}
        assert all(progress == sorted(progress) and len(set(progress)) > 4 for progress in ways.values())
        assert all(frame[key][:3] == places[key] for frame in frames for key in places.keys() - moved)


@pytest.mark.slow
async def test_a_join_takes_two_keys_and_each_caption_names_only_what_is_on_the_screen():
    app = lecture_app("ring")
    async with app.run_test(size=(80, 24)) as pilot:
        session = app.main.run.session
        keys = list(holders(session))
        captions = []
        travelling_frames = 0
        for key in ("f2", "n", "space"):
            await press(pilot, key)
            for _ in frames_to_stop(app):
                travelling_frames += any(key in store_of(session.world, "ring", "n6").keys for key in keys)
            await press(pilot, "f2")
            app.main.paint()
            await pilot.pause()
            tile, text = tile_and_caption(app)
            assert all(name in tile for name in keys)
            assert not unseen_names(tile, text, keys)
            captions.append(text)

        assert len(set(captions)) == 3
        assert travelling_frames >= 15, "The keys are on their way for long enough to be watched."
        old_nodes = session.spec.nodes
        moved = len(store_of(session.world, "ring", "n6").copies)
        rival = sum(by_modulo(key, old_nodes, 1) != by_modulo(key, [*old_nodes, "n6"], 1) for key in keys)
        assert f"{moved} of 12" in captions[-1]
        assert f"{rival} of 12" in captions[-1]
        assert "Add node" in shown(app).splitlines()[-1]


def test_an_invalid_preloaded_name_is_rejected():
    with pytest.raises(BadInput, match="a b"):
        edited(Scenario.of_spec(lecture_cluster()), ['ring.preloaded_names=["a b"]'])
