"""A run has one digest, whoever looks at it: the checkers, the screen, a walk, or a user who goes back in time."""

import random
from contextlib import closing

import pytest
from helpers.play import MS, random_play
from helpers.screen.boards import Watched
from helpers.screen.hunting import spec_of
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.ring.ownership import Ownership
from playground.cluster.digest import Digest
from playground.cluster.saved_files import keep_recording
from playground.cluster.session import Session, play_again, replay
from playground.config.default_cluster import PRODUCTION, named_cluster, showcase
from playground.debugger.saved_runs.loading import playable
from playground.debugger.saved_runs.saving import origin_of
from playground.debugger.time_travel.keyframes import Keyframe
from playground.model.catalogue import BUILT_IN
from playground.narration.follow.action import ActionFollower
from playground.scripts.files.scenario import load
from tui.capture.log import ScreenLog
from tui.dashboard import layout
from tui.live.pace import AUTOMATIC
from tui.live.runs import new_cluster_run, run_at_moment

CLUSTERS = (*BUILT_IN, "first screen", PRODUCTION)
SIZES = ((26, 14), (40, 24), (120, 36))


def cluster(name):
    if name == "first screen":
        return showcase()
    if name == PRODUCTION:
        return named_cluster(PRODUCTION, "")
    if name == "maelstrom":
        return replace(load("maelstrom-broadcast").spec, nodes=("n0", "n1", "n2", "n3", "n4"))
    return spec_of(name, ())


def unwatched(recording):
    digest = Digest()
    replay(recording, observers=(digest.observe,))
    return digest.hexdigest()


def through_keyframes(recording, count):
    """The digest of a run that goes on in a restored copy of itself, at so many instants."""
    digest = Digest()
    session = Session(recording.spec, recording.seed, (digest.observe,))
    for at in sorted(random.Random(recording.seed).sample(range(recording.until), count)):
        play_again(session, recording, at)
        session, _ = Keyframe(session, ()).restore()
        session.world.add_observer(digest.observe)
    play_again(session, recording)
    return digest.hexdigest()


class History:
    """All that the screen's event log observes. A log that a keyframe has restored writes on from its own place."""

    def __init__(self, patch):
        self._seen = []
        observe = ScreenLog.__call__

        def noting(log, observation):
            place = vars(log).get("place", 0)
            self._seen[place : place + 1] = [observation]
            log.place = place + 1
            observe(log, observation)

        patch.setattr(ScreenLog, "__call__", noting)

    def digest(self, run):
        digest = Digest()
        for observation in self._seen[: run.log.place]:
            digest.observe(observation)
        return digest.hexdigest()


def look_at_everything(board, chance):
    world = board.run.session.world
    for service in board.run.log.services:
        board.view.tiles = (service,)
        board.view.service = service
        board.view.node = chance.choice(world.names)
        board.text(service, chance.choice(SIZES))
        for name in world.names:
            world.view(name, service)
    board.text(chance.choice((layout.HEADER, layout.MACHINES, layout.STORY, layout.NODE, layout.CHARTS)), SIZES[-1])


def watch_until(board, end, chance, walks=()):
    """Look often at first, since a machine that has just booted has computed least."""
    stride = 10 * MS
    while board.run.now < end:
        board.run.run_to(min(end, board.run.now + chance.randint(1, stride)))
        look_at_everything(board, chance)
        for walk in walks:
            walk.look()
        stride *= 4


def on_screen(recording):
    """Return the digests by the way in which the screen has played the run, and the screen's own recording."""
    chance = random.Random(recording.seed)
    found = {}
    with pytest.MonkeyPatch.context() as patch:
        history = History(patch)
        with closing(Watched(run=new_cluster_run(recording.spec, recording.seed, AUTOMATIC, paused=True))) as board:
            walks = []
            for command in recording.interventions:
                watch_until(board, command.at, chance, walks)
                run = board.run
                walks = walks or [ActionFollower(run.session, name, monitor=run.monitor) for name in run.log.services]
                if chance.random() < 0.4:
                    run.save_keyframe()
                run.do(command.text)
            watch_until(board, recording.until, chance, walks)
            found["drawn"] = history.digest(board.run)

            board.run = run_at_moment(board.run, chance.randrange(recording.until))
            board.run.arrive(within=recording.until)
            watch_until(board, recording.until, chance)
            found["gone back and forth"] = history.digest(board.run)
            return found, board.run.session.recording()


def digests_of(recording):
    """By the way in which the run was played."""
    found, shown = on_screen(recording)
    found |= {"unwatched": unwatched(recording), "restored often": through_keyframes(recording, 10)}
    origin = origin_of(shown)
    found["checked"] = origin.digest
    divergence = playable(str(keep_recording(shown, origin))).saved_run
    found["saved and opened"] = divergence[0] if divergence else origin.digest
    return found


@pytest.mark.parametrize(
    ("name", "seed", "moves"),
    cases(slow=[(name, 1, 4) for name in CLUSTERS], long=[(name, seed, 8) for name in CLUSTERS for seed in (2, 3, 4)]),
)
def test_random_play_has_one_digest_however_it_is_watched(name, seed, moves):
    digests = digests_of(random_play(cluster(name), seed, moves))
    assert len(set(digests.values())) == 1, digests


@pytest.mark.slow
def test_a_restored_ring_node_knows_that_its_repair_is_still_under_way():
    """A slow node's exchanges outlast the interval of anti-entropy, and it must not begin a second one."""
    session = Session(cluster("ring"), 1)
    session.do("slow-node n5 30ms")
    session.run_until(6_000 * MS)
    assert through_keyframes(session.recording(), 40) == unwatched(session.recording())


@pytest.mark.slow
def test_a_view_that_decides_the_order_of_messages_is_noticed(monkeypatch):
    """A node returns to a ring that has changed meanwhile, so it has keys to hand over just after its start."""
    session = Session(cluster("ring"), 1)
    for at, command in ((500, "kill n5"), (850, "add node n6"), (3_000, "calm")):
        session.run_until(at * MS)
        session.do(command)
    session.run_until(4_500 * MS)
    recording = session.recording()
    assert len(set(digests_of(recording).values())) == 1
    monkeypatch.setattr(Ownership, "strays", property(Ownership.strays_to_send))
    digests, _ = on_screen(recording)
    assert digests["drawn"] != unwatched(recording)
