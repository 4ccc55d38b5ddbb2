"""Each of the ring's invariants names a planted bug, in a run whose steps lead to it."""

from __future__ import annotations

import pytest

from algorithms.machine import Rule
from playground.experiments.sweeps.unmeasured import without_unused_meters
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.mutation import Mutation, planted
from playground.systems.ring.checks.progress import NeededTimers
from playground.systems.ring.lookup import servers

pytestmark = pytest.mark.slow

STRICT = "sloppy_quorum = false"
HINTED = 'let home = replica(x, 3)\nkill home\nwait 700ms\nput x "a" on c1\nwait 300ms'
KEYS = "\n".join(f'put k{number} "a" on c1' for number in range(12))
RUNS = {
    "writes": ('put x "a" on c1\nwait 50ms\nput x "b" on c2\nwait 50ms\nget x on c1\nwait 50ms\nput x "c" on c1', ""),
    "slow disks": ('disk all slow 100ms\nput x "a" on c1\nwait 130ms\nput x "b" on c1\nwait 30ms\nget x on c2', ""),
    "restarts": ('put x "a" on c1\nwait 50ms\nrestart c1 n1\nwait 50ms\nput x "b" on c1', ""),
    "hint": (f"{HINTED}\nget x on c2", ""),
    "strict hint": (HINTED, STRICT),
    "hint grows": (
        'let home = replica(x, 3)\ncut * -> home\nput x "a" on c1\nwait until hints(ring) > 0 within 2s\nheal\n'
        'delay home -> * 2s\nwait 600ms\ncut * -> home\nput x "b" on c1\nwait 2500ms',
        'anti_entropy = false\nprobe_interval = "100s"\nclient.coordinator = "n2"',
    ),
    "hint of a departed node": (f"kill n5\nwait 700ms\n{KEYS}\nwait 1s\nremove node n5\nwait 2s", STRICT),
    "hint and tombstone": (f"{HINTED}\ndelete x on c1\nwait 1s", 'tombstone_grace = "200ms"'),
    "join": (f"{KEYS}\nwait 100ms\nadd node n6\nwait 2s", ""),
    "join with late copies": (
        f"{KEYS}\nwait 100ms\nduplicate * -> * 100%\nadd node n6 --weight 3\nwait 2s",
        "transfer_chunk = 1",
    ),
    "write during a join": ("disk all slow 50ms\nadd node n6 --weight 9\n" + 'put x "a" on c1\nwait 30ms\n' * 16, ""),
    "change without a majority": ("kill n3 n4 n5\nweight n1 2\nwait 1500ms", ""),
    "silent server": ('cut * -> c1\nput x "a" on c1\nwait 3500ms', ""),
    "unanswered write": (
        "kill n2 n3 n4 n5\n" + 'put x "a" on c1\nwait 20ms\n' * 20 + "wait 500ms",
        'client.coordinator = "n1"',
    ),
    "dead node": ("kill n3 n4 n5\nwait 3s", ""),
    "missed write": (
        'let one = replica(x, 1)\nlet other = replica(x, 2)\nkill other\nput x "a" on c1\nwait 1s\nkill one\n'
        "restart other\nlet last = replica(x, 3)\ndisk last slow 300ms\nput y 1 on c2\nwait 10ms\nget x on c1\nwait 1s",
        f"{STRICT}\nhinted_handoff = false\nanti_entropy = false",
    ),
    # n1 has the old value, n2 has none and n3 has the new one. The repair of n2 is slower than the answer of n3.
    "two repairs": (
        'cut n1 -> n2\nput x "a" on c1\nwait 50ms\nheal\ncut n3 -> n1\ncut n3 -> n2\nput x "b" --w 1 on c2\nwait 50ms\n'
        "heal\ndelay n3 -> n1 70ms\ndelay n1 -> n2 40ms\ndisk n1 slow 200ms\nget x on c1\nwait 300ms",
        f"{STRICT}\nblocking_read_repair = true\nhinted_handoff = false\nanti_entropy = false\n"
        'client.c1.coordinator = "n1"\nclient.c2.coordinator = "n3"\nmembers = ["n1", "n2", "n3"]',
    ),
}
"""By name: the steps, and the ring's settings."""

BUGS = [
    ("writes", "versions:join", "not covers(other.clock, version.dot)", "False", "the merge of what it had"),
    ("writes", "client:RingClient._succeed", "message.versions.clock", "NEVER_SEEN", "without replacing all"),
    ("writes", "client:RingClient._succeed", "live_values(message.versions)", "live_values(message.versions)[:1]",
     "differ from the server's reply"),
    ("hint grows", "handoff:delivered", "hint.versions == parcel.sent[message.key]", "True", "the undelivered hint"),
    ("slow disks", "reads:fetch", "commit_log.blocks_reads(state)", "False", "that it has not synced"),
    ("restarts", "client:RingClient._start", '{self._name}.{life}', "{self._name}", "for two different requests"),
    ("restarts", "machine:boot", "state.tombstones.round = life", "_ = life", "reuses request numbers"),
    ("hint", "writes:store", "counted=state.settings.sloppy_quorum", "counted=False", "may let that hint expire"),
    ("strict hint", "writes:_replace", " if state.settings.sloppy_quorum else None", "", "though quorums are strict"),
    ("hint of a departed node", "handoff:_turn_into_strays", "state.join(hint.key, hint.versions)", "pass",
     "drops the undelivered hint"),
    ("hint and tombstone", "tombstones:_needs_tombstone", "return state.hints.keeps(key)\n", "return False\n",
     "keeps a copy that needs it"),
    ("hint and tombstone", "tombstones:_may_go", "not any(key in keys for keys in tombstones.kept.values())", "True",
     "may have an older value"),
    ("join", "anti_entropy:differ", "if ours.get(key) != digest]\n    if not", "if key in ours]\n    if not",
     "ends an exchange without"),
    ("join", "range_transfer:_mark_held", " and _is_complete(state, moving, place)", "", "takes over a range without"),
    ("join", "range_transfer:resume", "if moving.done:", "if any(moving.held):", "has not synced all of them"),
    ("join", "ranges:Moving.load", "bits >> place & 1", "bits", "list of transferred ranges"),
    ("join", "epochs:settle_if_all_hold", "all(node in", "any(True or node in", "holds its ranges"),
    ("join", "agreement:accepted", "len(proposal.accepts)", "len(proposal.accepts) + 1", "before a majority has"),
    ("join", "epochs:_settled", ", ring.changes, ring.evicted, ring.expelled)", ")", "omits a completed request"),
    ("join with late copies", "strays:confirmed", " or parcel.number != message.step", "", "mistakes a late reply"),
    ("write during a join", "coordinator:restart_all", "_find_owners(state, operation)", "pass", "the former owners"),
    ("change without a majority", "epochs:proposal_timed_out", '"uncertain"', '"refused"', "may still be chosen"),
    ("silent server", "client:RingClient._give_up", "request.is_read", "True", "was not refused"),
    ("dead node", "swim:_shuffled", "name != state.name", "name != state.name and state.is_alive(name)",
     "out of its round of probes"),
    ("dead node", "anti_entropy:timed_out", "del state.exchanges[number]", "pass", 'needs its timer "exchange'),
    # These two timers were found running before they fired, so they must be checked a second time.
    ("hint", "strays:hand_over", 'state.set_timer("strays", state.settings.hint_interval)',
     'state.now > 700_000 or state.set_timer("strays", state.settings.hint_interval)', 'needs its timer "strays"'),
    ("unanswered write", "coordinator:timed_out",
     'state.set_timer(f"op {operation.number}", max(1, operation.until - state.now))', "pass", 'needs its timer "op '),
    ("missed write", "reads:_found", "join(found, versions, state.last_write_wins)", "found or versions",
     "the merge of the replicas' replies"),
    ("two repairs", "reads:repaired", "_is_ambiguous(operation, source)", "False", "as if n2 had been repaired"),
    ("two repairs", "reads:_is_held", "operation.responses[node] ==", "found ==", "before R replicas have"),
]  # fmt: skip
"""The run, a function, a piece of it, what replaces that, and what the finding says."""


def scenario_text(run: str) -> str:
    steps, settings = RUNS[run]
    text = f'title = "t"\nsteps = """\nwait 200ms\n{steps}\nwait 300ms\n"""\n[cluster]\nservices = ["ring"]\n'
    return text + f"clients = 2\n[cluster.ring]\nvirtual_nodes = 4\n{settings}"


def failures(run: str) -> dict[str, str]:
    checks = Run(without_unused_meters(read_scenario(scenario_text(run), "t", "t"))).play().result().checks
    failed = (each for each in checks if each.verdict == "fail")
    return {each.name: " ".join(one.sentence for one in each.findings) for each in failed}


def failures_with(run: str, function: str, old: str, new: str) -> dict[str, str]:
    with planted(Mutation("m", "", "", "", Rule("", ""), f"algorithms.ring.{function}", old, new, ())):
        return failures(run)


@pytest.mark.parametrize("run", RUNS)
def test_a_correct_ring_keeps_its_invariants(run: str) -> None:
    assert not failures(run).keys() & {"lemmas", "strict-reads", "acknowledged-writes"}


@pytest.mark.parametrize(("run", "function", "old", "new", "sentence"), BUGS, ids=[each[-1] for each in BUGS])
def test_an_invariant_names_a_planted_bug(run: str, function: str, old: str, new: str, sentence: str) -> None:
    assert sentence in failures_with(run, function, old, new)["lemmas"]


def test_a_running_timer_is_named_again_only_after_it_has_stopped() -> None:
    state = servers(Run(read_scenario(scenario_text("writes"), "t", "t")).session.world, "ring")["n1"]
    state.operations.update(dict.fromkeys((7, 8, 9)))
    timers = NeededTimers(state.settings)
    assert {"probe", "op 7", "op 8", "op 9"} <= set(timers.unchecked(state, ()))
    assert not list(timers.unchecked(state, ()))

    timers.stopped("op 8")
    timers.stopped("probe")
    assert list(timers.unchecked(state, ())) == ["probe", "op 8"]


def test_a_stale_read_under_strict_quorums_has_a_check_of_its_own() -> None:
    found = failures_with("missed write", "reads:_found", "join(found, versions, state.last_write_wins)", "NOTHING")
    assert "found no value" in found["strict-reads"]


def test_a_discarded_sibling_is_lost_even_if_the_next_write_seems_to_replace_it() -> None:
    found = failures_with("writes", "versions:join", "not covers(other.clock, version.dot)", "False")
    assert "is lost" in found["acknowledged-writes"]
