"""A walk through single-decree Paxos tells both phases, and each sentence is true of the run."""

import pytest
from helpers.step_claims import NODES, Evidence, false_steps, names
from helpers.tiers import cases
from helpers.walks import FAULTS, Walk, started
from msgspec.structs import replace

from algorithms.synod.machine import SynodMachine
from algorithms.synod.messages import Accept, Accepted, Nack, Prepare, Promise
from playground.cluster.session import Session
from playground.narration.follow.follower import Follower
from playground.systems.synod import following

PHASES = "asks n1", "Phase 1a", "Phase 1b", "Phase 2a", "Phase 2b", "learn that red is chosen"


def test_a_proposal_has_the_same_steps_as_a_request_and_as_an_action():
    walk = Walk(started("synod")).do("propose red at n1").run()
    walk.assert_told(*PHASES)
    session = started("synod")
    request = Follower(session, session.do("propose red at n1").request_id)
    request.run_until(session.world.now + 100_000)
    assert [each.text for each in request.steps][: len(PHASES)] == walk.texts[: len(PHASES)]
    assert (request.is_over, request.followed().answer, len(request.steps)) == (True, "red", len(PHASES) + 1)


def test_each_phase_stops_with_its_message_in_the_picture():
    walk = Walk(started("synod")).do("propose red at n1")
    for phase, name in (("1a", "Prepare"), ("1b", "Promise"), ("2a", "Accept"), ("2b", "Accepted")):
        assert name in [each.label for each in walk.run(until=f"Phase {phase}").follower.carriers()]


def test_a_later_proposer_says_why_it_drops_its_own_value():
    walk = Walk(started("synod")).do("kill n5", "propose red at n1").run()
    walk.do("restart n5", "propose blue at n5").run()
    walk.assert_told("report red, accepted in 1.n1", "red instead of blue", "told that red is chosen")


def test_without_a_majority_the_walk_says_what_it_waits_for_and_goes_on_when_that_comes():
    walk = Walk(started("synod")).do("kill n1 n2 n3", "propose red at n4").run(100_000)
    assert walk.follower.is_resting
    walk.do("restart n3").run().assert_told("only 2 of the 5", "Restarted n3", "Phase 1b: n3", "red is chosen")


@pytest.mark.slow
def test_an_endless_duel_has_a_last_step():
    session = Session(replace(started("synod", backoff=False).spec, quiet=True), 1)
    session.do("slow * -- * 40ms")
    walk = Walk(session).do("propose red at n1 on c1", "propose blue at n2 on c2").run(until="still trying")
    walk.assert_told("gives up 1.n1", "omitted", "refuse Accept", "n1 and n2 are still trying")


def _read(server):
    state = server.acceptor.state
    return {"promised": state.promised, "accepted": state.accepted, "value": state.value, "view": server.view()}


def _promised(run, nodes, ballot, value, accepted):
    def fits(turn, message):
        has = (turn.after.value, str(turn.after.accepted))
        return (
            str(message.ballot) == ballot and turn.before.promised <= message.ballot and has == (value, accepted or "-")
        )

    return all(any(fits(*each) for each in run.sent(node, Promise)) for node in names(nodes))


def _proposed(run, proposer, nodes, report, value):
    def fits(turn, message):
        got = [each for each in run.of(proposer) if type(each.got) is Promise and each.got.ballot == message.ballot]
        promises = [each.got for each in got if each.source in names(nodes)]
        if len({each.source for each in got} & {*names(nodes)}) < max(3, len(names(nodes))) or message.value != value:
            return False
        highest = max(promises, key=lambda each: each.accepted)
        return f"is {highest.value} in {highest.accepted}" in report if highest.value else "none" in report

    return any(fits(*each) for each in run.sent(proposer, Accept))


def _accepted(run, nodes, value, ballot):
    return all(
        any((each.value, str(each.ballot)) == (value, ballot) for _, each in run.sent(node, Accepted))
        for node in names(nodes)
    )


def _refused(run, nodes, promised, kind, ballot):
    def fits(turn, nack):
        return (type(turn.got).__name__, str(nack.ballot), str(turn.after.promised)) == (kind, ballot, promised)

    return all(any(fits(*each) for each in run.sent(node, Nack)) for node in names(nodes))


def _learned(run, nodes, value, ballot):
    def fits(message):
        return (message.value, str(message.ballot)) == (value, ballot)

    return all(len(run.senders(node, Accepted, fits)) >= 3 for node in names(nodes))


CLAIMS = {
    r"1a: (n\d) begins ballot (\S+)": lambda run, node, ballot: any(
        str(each.ballot) == ballot for _, each in run.sent(node, Prepare)
    ),
    rf"1b: {NODES} had .* promises? (\S+), and reports? (?:no accepted value|(\w+), accepted in (\S+))": _promised,
    rf"2a: (n\d) has promises from {NODES}, and (.*), so .* with (?:its own, )?(\w+)": _proposed,
    rf"2b: {NODES} had .* accepts? (\w+) in (\S+),": _accepted,
    rf"{NODES} had promised the higher ballot (\S+), so \w+ refuses? (\w+) (\S+)": _refused,
    rf"{NODES} learns? that (\w+) is chosen: .* ballot (\S+) from 3": _learned,
    r"(n\d) learns of the higher ballot (\S+), so it gives up (\S+)": lambda run, node, higher, own: any(
        higher in (str(getattr(each.got, "promised", "")), str(getattr(each.got, "ballot", "")))
        and str(each.before.view.ballot) == own
        for each in run.of(node)
    ),
    r"(n\d) waits for \w+: it reaches only (\d)": lambda run, node, count: len(run.reach(node)) == int(count) < 3,
    r"Every running server knows that (\w+)": lambda run, value: all(
        each.view.chosen == value for each in run.working().values()
    ),
    r"No running server knows": lambda run: all(
        (each.view.chosen, each.view.phase) == (None, "idle") for each in run.working().values()
    ),
}
ACTIONS = (*FAULTS, *(f"propose {value} at n{n}" for n, value in enumerate(("red", "blue", "green") * 2, 1)), "learn")


def untrue_steps(seed):
    session = started("synod", seed, until=0, backoff=seed % 3 > 0)
    evidence = Evidence(session, SynodMachine, _read)
    session.run_until(10_000)

    def drive(walk):
        walk.do(f"propose red at n{seed % 5 + 1}").run(seed % 8 * 1_000)
        walk.under_random_faults(seed, ACTIONS, count=12, pauses=(0, 1_000, 2_000, 4_000, 600_000))

    return false_steps(session, evidence, CLAIMS, drive)


@pytest.mark.parametrize("seed", cases(quick=range(4), slow=range(4, 20), long=range(20, 80)))
def test_each_sentence_on_a_ballot_is_true_under_random_faults(seed):
    assert untrue_steps(seed) == []


def test_the_property_catches_a_walk_that_names_an_acceptor_too_many(monkeypatch):
    listed = following.listed
    monkeypatch.setattr(following, "listed", lambda nodes, *most: listed(sorted({"n1", *nodes}), *most))
    assert any(untrue_steps(seed) for seed in range(20))
