"""A walk through Raft's reaction tells the paper's steps, and each sentence is true of the run."""

import re

import pytest
from helpers.tiers import cases
from helpers.walks import Walk, started

from algorithms.raft.messages import AppendEntriesResponse, RequestVote
from playground.cluster.digest import Digest
from playground.systems.raft.narration.fault_walkthrough import election

BASIC = {"pre_vote": False, "check_quorum": False, "leader_stickiness": False}


def test_a_plain_election_is_the_papers_steps_under_their_standard_names():
    walk = Walk(started("raft", 2, **BASIC)).do("kill leader").run()
    parts = "Killed", "sends RequestVote", "up to date", "3 of 5 votes", "get AppendEntries", "commits"
    walk.assert_told(*parts)
    assert len(walk.texts) == len(parts)
    assert walk.follower.is_over


def test_the_messages_of_a_step_are_in_the_picture_when_it_is_told():
    walk = Walk(started("raft", 2, **BASIC)).do("kill leader")
    for words, label in (("RequestVote", "RequestVote"), ("vote for", "vote"), ("the leader of", "AppendEntries")):
        followed = walk.run(until=words).follower.followed()
        assert label in [each.label for each in followed.carriers]
        assert followed.acting[0] in followed.latest.text


def test_a_dead_follower_causes_no_election():
    walk = Walk(started("raft")).do("kill follower").run()
    assert len(walk.texts) == 2
    assert "still leads term 1" in walk.texts[1]
    assert "4 of 5" in walk.texts[1]


def test_without_a_majority_the_walk_says_why_and_goes_on_when_a_server_returns():
    walk = Walk(started("raft", is_idle=True, **BASIC)).do("kill leader", "kill any 2 of follower").run(5_000_000)
    assert walk.follower.is_resting
    assert "2 of the 5 voters" in walk.texts[-1]
    assert sum("RequestVote" in each for each in walk.texts) == 1, "Attempts that cannot succeed are told once."
    walk.do("restart all").run().assert_told("No leader can be elected", "Restarted", "becomes the leader")


def test_a_split_vote_is_told_with_its_refusals_and_the_next_term():
    session = started("raft", **BASIC)
    leader = session.leader("raft")
    one, two, three, _ = (each for each in session.spec.nodes if each != leader)
    walk = Walk(session).do(f"kill {leader} {three}", f"fire election on {one}", f"fire election on {two}").run()
    walk.assert_told("candidate", "candidate", "votes for", "voted in term 2 already", "split vote", "the leader of")


def test_candidates_that_stand_together_share_their_steps_and_endless_elections_are_cut_short():
    equal = {"election_timeout_shortest": 200_000, "election_timeout_longest": 200_000}
    walk = Walk(started("raft", until=0, is_idle=True, **equal, **BASIC)).run(3_000_000)
    walk.assert_told("n1, n2, n3, n4 and n5", "refuse any other candidate", "split vote", "no election has succeeded")
    assert len(walk.texts) <= 2 * election.MOST_TERMS + 1


def test_a_server_whose_disk_is_full_is_not_said_to_vote():
    walk = Walk(started("raft", is_idle=True, **BASIC)).do("disk all full", "kill leader").run(3_000_000)
    walk.assert_told("cannot write its vote")
    assert not any("RequestVote" in each or "vote for" in each for each in walk.texts)


def test_a_second_fault_in_the_middle_is_told_where_it_happens():
    walk = Walk(started("raft", 2, **BASIC)).do("kill leader").run(until="RequestVote")
    candidate = walk.follower.steps[-1].nodes[0]
    walk.do(f"kill {candidate}").run().assert_told("term 2", f"Killed {candidate}", "term 3", "the leader of term 3")


def test_an_old_leaders_log_is_cut_back_to_what_it_shares_with_the_new_one():
    session = started("raft", **BASIC)
    old = session.leader("raft")
    walk = Walk(session).do(f"isolate {old}").run()
    assert f"{old} still considers itself the leader" in walk.texts[-1]
    walk.run(1_000_000, stops_at_end=False).do("heal").run()
    walk.assert_told("Healed", f"{old} sees the later term 2", "deletes its conflicting entries", "matchIndex")


def test_a_leader_that_goes_back_entry_by_entry_is_told_in_a_few_steps():
    session = started("raft", fast_backup=False)
    session.do("kill n1")
    session.run_until(4_000_000)
    walk = Walk(session).do("restart n1").run()
    walk.assert_told("its log ends", "lowers nextIndex", "more tries", "matchIndex")
    assert len(walk.texts) <= 12


def test_the_first_loss_at_a_cut_is_told_with_its_direction_and_none_at_a_dead_server():
    session = started("raft", is_idle=True, **BASIC)
    candidate, dead, unreached, unheard = session.state("raft").in_role("follower")
    for fault in (f"kill {dead}", f"cut {candidate} -> {unreached}", f"cut {unheard} -> {candidate}"):
        session.do(fault)
    walk = Walk(session).do(f"fire election on {candidate}").run(50_000)
    (loss,) = (each for each in walk.follower.steps if "does not reach" in each.text)
    assert loss.text.startswith(f'The message "RequestVote" from {candidate} does not reach {unreached}: ')


def test_following_an_action_changes_no_run():
    digests = []
    for is_followed in (True, False):
        session, digest = started("raft"), Digest()
        session.world.add_observer(digest.observe)
        walk = Walk(session) if is_followed else None
        session.do("isolate leader")
        (walk.follower if walk else session).run_until(3_000_000)
        digests.append(digest.hexdigest())
    assert digests[0] == digests[1]


def test_a_service_without_a_tracer_is_told_by_its_notes():
    walk = Walk(started("primary_backup")).do("kill primary").run()
    assert walk.follower.is_over
    assert any(step.rule and step.nodes for step in walk.follower.steps[1:])


# ---------------------------------------------------------------- each sentence against the run

NAMES = r"(n\d(?:(?:, | and )n\d)*)"


class History:
    """What each server's state and messages showed after each of its turns, taken without the walk's help."""

    def __init__(self, session):
        self.world, self.states, self.requests, self.rejections = session.world, [], set(), set()
        session.world.add_observer(self.observe)

    def observe(self, seen):
        machine = self.world.machine(seen.node, "raft") if hasattr(seen, "effects") else None
        if hasattr(state := getattr(machine, "state", None), "voted_for"):
            log = state.log
            terms = tuple(log.term_at(index) for index in range(log.last_index + 1))
            leading = state.leading.progress.items() if state.leading else ()
            self.states.append({
                "node": seen.node, "term": state.current_term, "role": state.role, "voted": state.voted_for,
                "leader": state.leader, "commit": state.commit_index, "terms": terms,
                "votes": sum(state.votes.values()), "next": {name: each.next_index for name, each in leading},
            })  # fmt: skip
            sent, got = [getattr(each, "message", None) for each in seen.effects], getattr(seen.event, "message", None)
            if any(isinstance(each, AppendEntriesResponse) and not each.success for each in sent):
                self.rejections.add((seen.node, got.leader_id, got.prev_log_index, got.prev_log_term))
            self.requests |= {(seen.node, each.term, each.pre_vote) for each in sent if isinstance(each, RequestVote)}

    def of(self, node, **fields):
        wanted = {"node": node, **fields}.items()
        return [each for each in self.states if all(each[key] == value for key, value in wanted)]


def names(text):
    return re.findall(r"n\d", text)


CLAIMS = []


def claim(pattern):
    """Registers a check of the sentences that match. It gets the history, and the pattern's groups."""
    return lambda check: CLAIMS.append((re.compile(pattern), check))


@claim(NAMES + r" .*?becomes? (?:a )?candidates? in term (\d+)")
def _(history, nodes, term):
    return all(
        history.of(each, term=term, voted=each) and (each, term, False) in history.requests for each in names(nodes)
    )


@claim(r"(n\d) sees the later term (\d+) in (n\d)'s")
def _(history, node, term, sender):
    return bool(history.of(node, term=term, role="follower") and history.of(sender, term=term))


@claim(r"Term (\d+) was a split vote")
def _(history, term):
    standing = {node for node, each, is_pre_vote in history.requests if each == term and not is_pre_vote}
    return len(standing) > 1 and not any(each["role"] == "leader" and each["term"] == term for each in history.states)


@claim(NAMES + r" votes? for (n\d): .* in term (\d+) yet")
def _(history, nodes, candidate, term):
    log = history.of(candidate, term=term)[0]["terms"]
    votes = [history.of(each, term=term, voted=candidate) for each in names(nodes)]
    return all(each and (log[-1], len(log)) >= (each[0]["terms"][-1], len(each[0]["terms"])) for each in votes)


@claim(NAMES + r" ha\w+ voted in term (\d+) already")
def _(history, nodes, term):
    return all(any(state["voted"] for state in history.of(each, term=term)) for each in names(nodes))


@claim(r"(n\d) has (\d) of 5 votes, a majority, so it becomes the leader of term (\d+)")
def _(history, node, votes, term):
    won = history.of(node, term=term, role="leader")
    return bool(won) and won[0]["votes"] == votes >= 3


@claim(NAMES + r" gets? \w+ from (n\d), the leader of term (\d+)")
def _(history, nodes, leader, term):
    return all(history.of(each, term=term, leader=leader) for each in names(nodes))


@claim(r"A majority has stored (n\d)'s first entry, an empty one at index (\d+)")
def _(history, node, index):
    leader = history.of(node, role="leader")[-1]
    holders = {each["node"] for each in history.states if each["terms"][index : index + 1] == (leader["term"],)}
    return len(holders) >= 3 and leader["terms"].index(leader["term"]) == index <= leader["commit"]


@claim(NAMES + r" rejects? (n\d)'s AppendEntries, which expects term (\d+) at index (\d+)")
def _(history, nodes, leader, term, index):
    return all((each, leader, index, term) in history.rejections for each in names(nodes))


@claim(r"(n\d) lowers nextIndex (.*)")
def _(history, leader, rest):
    lowered = [(int(to), name) for to, some in re.findall(r"to (\d+) for " + NAMES, rest) for name in names(some)]
    return all(any(each["next"].get(name) == to for each in history.of(leader)) for to, name in lowered)


@claim(NAMES + r"(?:'s log)? agrees? with (n\d)'s up to index (\d+), so \w+ delete")
def _(history, nodes, leader, index):
    def has_replaced(logs):
        before = next(each for each in reversed(logs) if each[: index + 2] != logs[-1][: index + 2])
        return len(before) > index + 1 and before[: index + 1] == history.of(leader)[-1]["terms"][: index + 1]

    return all(has_replaced([state["terms"] for state in history.of(each)]) for each in names(nodes))


@claim(NAMES + r" ha\w+ confirmed that .* (n\d)'s up to index (\d+)")
def _(history, nodes, leader, index):
    return len({history.of(each)[-1]["terms"][: index + 1] for each in (*names(nodes), leader)}) == 1


@claim(r"(n\d) still leads term (\d+)")
def _(history, node, term):
    return history.of(node)[-1] in history.of(node, role="leader", term=term)


@claim(r"No leader can be elected")
def _(history):
    world, carries = history.world, history.world.network.carries
    working = [
        each for each in names(" ".join(world.names)) if world.machine(each, "raft") and not world.node(each).paused
    ]
    return all(sum(one == two or (carries(one, two) and carries(two, one)) for two in working) < 3 for one in working)


def verdicts_on(text, history):
    for pattern, check in CLAIMS:
        if found := pattern.search(text):
            yield text, bool(check(history, *(int(each) if each.isdigit() else each for each in found.groups())))


def untrue_steps(seed):
    session = started("raft", seed, until=0, **(BASIC if seed % 2 else {}))
    history, verdicts = History(session), []
    session.run_until(600_000)

    def check(walk, step):
        verdicts.extend(verdicts_on(step.text, history))
        citing = {each.node for each in walk.notes if each.note.rule == step.rule}
        assert not step.rule or citing & {*step.nodes, *names(step.text)}, step

    walk = Walk(session, check).under_random_faults(seed, count=4, pauses=(2_000, 200_000, 400_000, 700_000))
    assert walk.follower.is_over, walk.texts
    assert [each.at for each in walk.follower.steps] == sorted(each.at for each in walk.follower.steps)
    assert any(verdict for _, verdict in verdicts)
    return [text for text, verdict in verdicts if not verdict]


@pytest.mark.parametrize("seed", cases(quick=[1], slow=[3, 4], long=[0, 2, *range(5, 40)]))
def test_each_sentence_is_true_of_the_run_under_random_faults(seed):
    assert untrue_steps(seed) == []


@pytest.mark.slow
def test_the_property_catches_a_walk_that_credits_a_server_which_has_not_acted(monkeypatch):
    they = election.they
    monkeypatch.setattr(election, "they", lambda nodes, *verbs: they(sorted({"n1", "n2", *nodes}), *verbs))
    assert any(untrue_steps(seed) for seed in range(3))
