"""A handmade frame of five services on five nodes: n2 has just been killed, and each service reacts differently."""

from __future__ import annotations

from msgspec.structs import replace

from helpers.screen.demo_frames import demo_frame, service_face
from playground.session.events.happening import Sort
from tui.drawing.glyphs import Role
from tui.frame.frame import (
    Asking,
    ClientLine,
    Frame,
    News,
    OverviewFrame,
    Performance,
    ServerLine,
    Square,
    Stretch,
)

SERVICES = (
    service_face("ring", "ring", "epoch 1"),
    service_face("raft", "raft", "no leader", False),
    service_face("paxos", "paxos", "n4 leads"),
    service_face("broker", "broker", "n1 controls, 2 under-replicated"),
    service_face("keeper", "keeper", "n3 recovers", False),
)

DOWN = Square(Role.DOWN, trouble=True)


def server(name: str, *squares: Square, **more: bool) -> ServerLine:
    flags = {"up": True, "frozen": False, "isolated": False} | more
    return ServerLine(name, squares=squares, **flags)  # type: ignore[arg-type]


def ring(keys: int, *more: str) -> Square:
    return Square(Role.MEMBER, (f"{keys} keys", *more))


def raft(role: Role = Role.FOLLOWER, term: int = 5, age: float = 1.0) -> Square:
    return Square(role, (f"T{term}", "i42"), age=age)


def paxos(role: Role = Role.FOLLOWER, ballot: str = "7.n4", age: float = 1.0) -> Square:
    return Square(role, (ballot, "s43"), age=age)


def broker(role: Role, led: int, hosted: int, synced: int) -> Square:
    return Square(role, (f"leads {led}", f"{synced}/{hosted} in sync"), trouble=synced < hosted)


def keeper(role: Role, zxid: str = "5_2a", age: float = 1.0) -> Square:
    return Square(role, (zxid,), age=age)


def performance(outage: int) -> Performance:
    """Thirteen seconds, of which the eighth has this many microseconds without a success."""
    calm, hit = Stretch(12, 8_000, 11_000), Stretch(12 - outage / 100_000, 9_000, 11_000 + outage, outage)
    whole = Stretch(11.5, 8_000, hit.p99, outage)
    return Performance(1_000_000, (*[calm] * 7, hit, *[calm] * 5), whole, (2, 1_021, 17, 0, outage // 300_000))


OVERVIEW = OverviewFrame(
    performances=tuple(map(performance, (0, 270_000, 220_000, 900_000, 600_000))),
    faults=((7_000_000, Sort.TROUBLE), (11_600_000, Sort.DOWN)),
    servers=(
        server("n1", ring(312), raft(), paxos(), broker(Role.CONTROLLER, 3, 5, 5), keeper(Role.LOOKING, age=0.2)),
        server("n2", DOWN, DOWN, DOWN, DOWN, DOWN, up=False),
        server("n3", ring(298, "3 hints"), raft(Role.CANDIDATE, 6, 0.1), paxos(), broker(Role.SERVING, 2, 4, 3),
               keeper(Role.PROSPECTIVE, age=0.1)),
        server("n4", ring(305), raft(), paxos(Role.LEADER, age=0.3), broker(Role.SERVING, 2, 4, 4),
               keeper(Role.SYNCHRONISING, "5_29", 0.0)),
        server("n5", ring(0), raft(Role.PRE_CANDIDATE), paxos(), broker(Role.FENCED, 0, 3, 2),
               keeper(Role.OBSERVING, "4_1f"), isolated=True),
    ),
    clients=(
        ClientLine("c1", True, (Asking(4_210, 2, 0, 1), Asking(1_021, 1, 2, 1), Asking(96), Asking(12_402),
                                Asking(210, 1, 1, 1, "suspended"))),
        ClientLine("c2", True, (Asking(96), Asking(12), Asking(3, 1), Asking(0), Asking(7))),
        ClientLine("c3", False, (None, None, None, None, None)),
    ),
    news=(
        News(12_010_000, "n3", "n3 suspects n2, which answers neither direct nor indirect probes."),
        News(12_402_000, "n3", "n3 starts an election for term 6."),
        News(12_210_000, "n4", "n4 becomes the leader in ballot 7.n4 with 3 promises."),
        News(11_900_000, "n1", "n1 fences broker n2, which sent no heartbeat within the session timeout."),
        News(12_390_000, "n3", "n3 is elected in round 4 and waits for a quorum to report its epochs."),
    ),
)  # fmt: skip


def overview(made: OverviewFrame = OVERVIEW, **more: object) -> Frame:
    frame = demo_frame(service="raft", services=SERVICES, overview=made, selected="n3")
    return replace(frame, **more)  # type: ignore[arg-type]
