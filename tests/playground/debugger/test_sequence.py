"""Sequence diagrams are true to their runs. They are held against an observer that knows nothing of graphs."""

from __future__ import annotations

import re
from collections import Counter
from random import Random

import pytest
from helpers.releases import playground
from helpers.tiers import cases
from rich.cells import cell_len

from algorithms.machine import Received
from nodes.observation import Lost, Turn
from playground.cli.handlers.causes import traced
from playground.cluster.session import Session, replay
from playground.debugger.sequence.arranging import arranged, everything
from playground.debugger.sequence.formats import MERMAID_HEADING, SEQUENCE_HEADING
from playground.debugger.sequence.layout import OTHERS, Layout
from playground.debugger.sequence.reaction import latest_reaction
from playground.debugger.sequence.reasons import of_answer
from playground.debugger.sequence.rows import DeliveryStatus, Fold, Marks, Messages, Order, phrase_of
from playground.debugger.time_travel.keyframes import Keyframes
from playground.debugger.why.why import explain_subject
from playground.io.errors import BadInput
from playground.model.spec import Spec
from playground.scripts.files.scenario import load

ACTED = 700_000


def played(folder, service, *commands, seed=1, nodes=5, lasts=500_000):
    """The recording, and all that the world has reported from the commands on."""
    script = folder / "cluster.chaos"
    script.write_text(f'use side-by-side\nset services=["{service}"]\nset nodes={nodes}\nwait 1s\n')
    session, seen = Session(load(str(script)).spec, seed), []
    session.run_until(ACTED - 1)
    session.world.add_observer(seen.append)
    session.run_until(ACTED)
    for each in commands:
        session.do(each)
    session.run_until(ACTED + lasts)
    return session.recording(), seen


def reaction(folder, service, *commands, **options):
    return latest_reaction(played(folder, service, *commands, **options)[0], Keyframes(), service)


def drawn_faults(random):
    one, other, *rest = random.sample(["n1", "n2", "n3", "n4", "n5"], 5)
    faults = (f"kill {one}", f"pause {other}", f"partition {one} {other} | {' '.join(rest)}", "lose * -> * 20%")
    links = (f"delay {rest[0]} -> * by 150ms", "delay * -> * by 1ms..30ms", "duplicate * -> * 30%")
    return random.choice(faults), random.choice(links)


@pytest.mark.parametrize(
    "seed",
    cases(quick=map(pytest.param, range(3)), slow=map(pytest.param, range(3, 9)), long=map(pytest.param, range(9, 90))),
)
def test_each_arrow_and_each_order_is_that_of_the_run(tmp_path, seed):
    service = ("raft", "ring", "broker")[seed % 3]
    recording, seen = played(tmp_path, service, *drawn_faults(Random(seed)), seed=seed)
    stretch, choice = latest_reaction(recording, Keyframes(), service)
    seen = [each for each in seen if each.at <= stretch.until]
    turns = [each for each in seen if type(each) is Turn]
    arrivals = [it for it in turns if type(it.event) is Received and it.event.source != it.node]
    losses = [(it.at, it.source, it.target, it.message) for it in seen if type(it) is Lost]
    for chosen in (choice, everything(stretch)):
        diagram = arranged(stretch, chosen)
        folded = [each for row in diagram.rows if isinstance(row, Fold) for each in row.arrows]
        arrows = [*diagram.arrows(), *folded]
        told = Counter((it.at, it.source, it.target, repr(it.flight.message)) for it in arrows if it.arrival)
        assert told == Counter((it.at, it.event.source, it.node, repr(it.event.message)) for it in arrivals)
        assert all(
            (it.at, it.source, it.target, it.flight.message) in losses
            for it in arrows
            if it.fate is DeliveryStatus.LOST
        )
        for node in diagram.nodes:
            assert_column_is_in_order(diagram, node, iter(each for each in turns if each.node == node))
    assert not folded


def assert_column_is_in_order(diagram, node, real_turns):
    """Reads a column from the top, as a person would: a solid arrow leaves after all that is drawn above it."""
    latest, latest_at, arrived = None, 0, Counter()
    for row in diagram.rows:
        arrows = row.arrows if isinstance(row, Messages) else []
        assert len({phrase_of(each.flight) for each in arrows}) <= 1
        assert min(len({it.source for it in arrows}), len({it.target for it in arrows})) <= 1
        points = [each.arrival for each in arrows if each.target == node and each.arrival]
        points += [each.point for each in row.marks if node in each.nodes] if isinstance(row, Marks) else []
        for each in (it for it in arrows if it.source == node):
            assert each.flight.at >= latest_at or row.is_dashed
            assert (each.order is Order.OVERTAKEN) == (arrived[each.target] > each.flight.number)
            arrived[each.target] = max(arrived[each.target], each.flight.number if each.arrival else 0)
            latest_at = max(latest_at, each.flight.sender.at)
        for point in (each for each in points if each.turn and each is not latest):
            assert point.turn in real_turns  # This uses up the turns before it.
            assert point.at >= latest_at, "An arrow above was sent after this."
            latest, latest_at = point, point.at


def test_an_election_shows_the_votes_of_a_majority_before_the_win(tmp_path):
    for seed in range(4):
        recording, _ = played(tmp_path, "raft", "kill leader(raft)", seed=seed)
        session = replay(recording)
        winner = session.timelines["raft"].elected[1]
        lines = list(Layout(arranged(*latest_reaction(recording, Keyframes(), "raft")), 200).sentences())
        win = f"{winner.node} wins the election for term {winner.term}"
        place = next(at for at, line in enumerate(lines) if line.startswith(win))
        vote = f" to {winner.node}: You have my vote in term {winner.term}"
        senders = " ".join(line.partition(vote)[0] for line in lines[:place] if vote in line)
        assert len({winner.node, *(node for node in session.spec.nodes if node in senders)}) == 3


@pytest.mark.parametrize(("fault", "fate"), [("kill n3", DeliveryStatus.LOST), ("pause n3", DeliveryStatus.UNDER_WAY)])
def test_the_rings_silence_is_drawn_as_the_probe_that_got_no_answer(tmp_path, fault, fate):
    diagram = arranged(*reaction(tmp_path, "ring", fault, lasts=900_000))
    assert ("Ping", "n3", fate) in {(each.flight.kind, each.target, each.fate) for each in diagram.arrows()}


def test_a_new_controller_is_drawn_with_the_timeout_that_began_its_election(tmp_path):
    text = Layout(arranged(*reaction(tmp_path, "broker", "delay controller(broker) -> * by 2s")), 200).text()
    assert re.search(r"times? out.*Vote for me.*becomes the active controller", text, re.S)


def test_why_tells_no_loss_before_the_cut_that_caused_it():
    session = Session(Spec(), 1)
    session.run_until(ACTED)
    leader = session.leader("raft")
    for command in ("slow * -- * 60ms", f"isolate {leader}"):
        session.do(command)
        session.run_until(session.world.now + ACTED)
    answer = explain_subject(session.recording(), f"role({leader})")
    before, _, after = (
        Layout(arranged(*of_answer(answer, is_short=True)), 200).text().partition(f"Partitioned {leader}")
    )
    assert "lost" not in before
    assert "lost" in after


def test_two_messages_that_pass_each_other_are_marked_as_crossed(tmp_path):
    commands = ("kill leader(raft)", "delay * -> * by 100ms")
    stretch, _ = reaction(tmp_path, "raft", *commands)
    arrows = [each for each in arranged(stretch, everything(stretch)).arrows() if each.arrival]
    passing = {
        it
        for it in arrows
        for other in arrows
        if (other.source, other.target) == (it.target, it.source) and it.flight.at < other.at < it.at - 20_000
    }
    assert {each.order for each in passing} == {Order.CROSSED}


def test_nodes_that_do_not_fit_share_a_column_and_are_named(tmp_path):
    layout = Layout(arranged(*reaction(tmp_path, "raft", "kill leader(raft)", nodes=15)), 79)
    assert layout.columns[-1].name == OTHERS
    assert all(node in layout.text() for node in layout.columns[-1].nodes)
    assert max(map(cell_len, layout.text().splitlines())) <= 79


def test_a_diagram_ends_within_mermaids_limit_and_says_so(tmp_path):
    mermaid = traced(played(tmp_path, "broker", lasts=1_500_000)[0], "mermaid", "0s", None, "", unfolds=True)
    assert len(mermaid) <= 50_000
    assert "no room" in mermaid.splitlines()[-1]


def test_both_formats_have_the_same_rows_and_markup_stays_text(tmp_path):
    value = "<b>;#1;%%`*$$"
    recording, _ = played(tmp_path, "raft", f'put x "{value}"', "kill n1")
    text, mermaid = (traced(recording, form, "700ms", None, "") for form in ("text", "mermaid"))
    labels = [line.partition(": ")[2] for line in mermaid.splitlines()]
    assert not set(re.sub(r"#\d+;", "", "".join(labels))) & set("<>;#%`*$")
    spoken = re.findall(
        r"^ +p\d+-.*?: (.*?)(?: \(.*\))?$", re.sub(r"#(\d+);", lambda it: chr(int(it[1])), mermaid), re.M
    )
    assert any(value in each for each in spoken)
    assert all(each in text for each in spoken)
    with pytest.raises(BadInput, match="nothing in this time range matches"):
        traced(recording, "text", "700ms", None, "zebra")


@pytest.mark.parametrize(
    ("words", "heading", "warns"),
    [
        ("x.mmd", MERMAID_HEADING, False),
        ("x.TXT", SEQUENCE_HEADING, False),
        ("x.png", "<svg", True),
        ("x.md --format mermaid", MERMAID_HEADING, False),
    ],
)
def test_the_extension_chooses_the_format_and_an_unknown_one_gets_a_warning(words, heading, warns, tmp_path):
    name, *options = words.split()
    ran = playground("trace", "raft-leader-crash", "--until", "300ms", "-o", tmp_path / name, *options)
    assert heading in (tmp_path / name).read_text("utf-8")
    assert ("--format" in ran.err) == warns
