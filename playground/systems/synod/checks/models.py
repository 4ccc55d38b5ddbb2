"""Small worlds of single-decree Paxos for exhaustive search."""

from collections.abc import Hashable
from functools import partial
from typing import Any

import msgspec

from algorithms.ballots import Ballot
from algorithms.machine import Machine
from algorithms.synod.machine import SynodMachine
from algorithms.synod.messages import Accepted, ProposeRequest
from algorithms.synod.settings import SynodSettings
from playground.experiments.model_checking import Envelope, Model, Situation, fingerprint_of
from playground.model import Spec, service_of
from playground.systems.synod.checks.stateright import REGISTER

ACCEPTORS = ("n1", "n2", "n3")
VALUES = {"c1": "red", "c2": "blue", "c3": "green"}
QUORUM = 2

RED_AT_N1 = (
    "n1 ProposeRequest c1", "n1 Prepare n1", "n2 Prepare n1", "n1 Promise n1", "n1 Promise n2", "n1 Accept n1",
)  # fmt: skip
"""A first ballot whose value only its own proposer accepts."""


def broken_safety(situation: Situation) -> str:
    """At most one value is chosen, and only that is learned. It is chosen once a quorum has accepted one proposal."""
    accepted: dict[tuple[Ballot, str], set[str]] = {}
    for source, _, message in situation.messages:
        if isinstance(message, Accepted):
            accepted.setdefault((message.ballot, message.value), set()).add(source)
    chosen = sorted(proposal for proposal, acceptors in accepted.items() if len(acceptors) >= QUORUM)
    values = {value for _, value in chosen}
    if len(values) > 1:
        return "two values are chosen: " + " and ".join(f"{value} in ballot {ballot}" for ballot, value in chosen)
    wrong = ((name, value) for name, value in situation.facts.items() if value and value not in values)
    return next((f"{name} has learned {value}, which is not chosen" for name, value in wrong), "")


def learned(machine: Machine) -> str | None:
    """The value that its learner takes for chosen."""
    assert isinstance(machine, SynodMachine)
    return machine.learner.chosen


def state_of(machine: Machine) -> Hashable:
    """The promises matter until phase 2 begins. Refusals and waiting clients change nothing that follows."""
    past = () if isinstance(machine, SynodMachine) and machine.proposer.phase == "prepare" else ("promises",)
    return fingerprint_of(machine, ("refusals", "accepts", "_waiting", "_asks", *past))


def may_arrive(learner: str, envelope: Envelope) -> bool:
    """What learners would learn can be read off the messages. Letting them hear those only multiplies the states."""
    return envelope.target == learner or not isinstance(envelope.message, Accepted)


def never(node: str, timer: str) -> bool:
    """A request that is sent again is one that arrives again, and the network does that already."""
    return False


def within(rounds: int, machine: Machine) -> bool:
    """Whether its proposer has kept to these rounds. One that has heard of the other's ballot begins in a later one."""
    return isinstance(machine, SynodMachine) and machine.proposer.ballot.round <= rounds


def proposals(
    title: str,
    at: tuple[str, ...] = ("n1", "n2"),
    phase_1: int = QUORUM,
    rounds: int = 2,
    learner: str = "",
    **own: Any,
) -> Model:
    """Three acceptors, and a client with a value of its own for each of the proposers `at`."""
    settings = SynodSettings(phase_1_quorum=phase_1, phase_2_quorum=QUORUM, allow_broken_quorums=phase_1 < QUORUM)
    synod = msgspec.structs.replace(service_of("synod"), settings=settings)
    asked = dict(zip(VALUES, at, strict=False))
    return Model(
        title=f"Paxos with three acceptors, {title}",
        machines={name: partial(SynodMachine, name, ACCEPTORS, settings) for name in ACCEPTORS},
        requests=tuple(
            Envelope(client, asked[client], ProposeRequest(f"{client}.1", 1, VALUES[client])) for client in asked
        ),
        spec=partial(Spec, ACCEPTORS, tuple(asked), (synod,)),
        commands=tuple(f"propose {VALUES[client]} at {node} on {client}" for client, node in asked.items()),
        violation=broken_safety,
        watched=(Accepted,),
        fact=learned,
        may_arrive=partial(may_arrive, learner),
        may_fire=never,
        within=partial(within, rounds),
        fingerprint=state_of,
        **own,
    )


def models() -> dict[str, Model]:
    """Each safety rule is needed in at least one of them."""
    return {
        "synod": proposals("two proposers and one ballot per proposer"),
        "synod-crash": proposals("two proposers limited to round 1, and a crash", rounds=1, crashes=1),
        "synod-restart": proposals("one proposer, two clients and a crash", ("n1", "n1"), crashes=1),
        "synod-third-ballot": proposals("two proposers and an earlier failed ballot", ACCEPTORS, prelude=RED_AT_N1),
        "synod-learner": proposals("two proposers limited to round 1, and a learner", rounds=1, learner="n3"),
        "synod-small-quorums": proposals(
            "using a phase 1 quorum of one",
            phase_1=1,
            fails="a phase 1 quorum of one need not intersect a phase 2 quorum of two",
        ),
        "stateright-paxos": REGISTER,
    }
