"""Bugs that other testers have found in other implementations of Raft, restated for this one.

Where a report tells only the symptom, the change is the simplest one that has it.
"""

from __future__ import annotations

from algorithms.raft import rules
from algorithms.replicated import rules as shared
from playground.system_api import Mutation

FOUND_ELSEWHERE = (
    Mutation(
        name="followers-apply-nothing",
        forgets="Only the leader applies entries to its store.",
        breaks="Every change of leader loses all data.",
        source="RedisLabs/redisraft #14",
        rule=rules.LEARN_COMMIT,
        target="algorithms.raft.replication:_learn_commit_index",
        old="apply_committed(state)",
        new="state.last_applied = index",
        checks=("same-store", "linearizable"),
    ),
    Mutation(
        name="voters-removed-alone",
        forgets="A leader removes voters without asking anybody.",
        breaks="A leader that is cut off shrinks the cluster until it is a majority.",
        source="RedisLabs/redisraft #17",
        rule=rules.JOINT,
        target="algorithms.raft.membership:begin_change",
        old="_probe_voters(state, leading, change)",
        new="change.joint = True\n        _append(state, leading, Configuration(change.voters), rules.JOINT)",
        checks=("lemmas", "leader-completeness"),
    ),
    Mutation(
        name="unknown-told-as-failed",
        forgets="A write for which no leader is found is reported as failed, though an earlier leader may have it.",
        breaks="It is committed after all, and others read what was reported as not done.",
        source="RedisLabs/redisraft #23",
        rule=shared.FIND_LEADER,
        target="algorithms.replicated.client:LogClient._give_up",
        old=" if has_failed else Unknown(reason)",
        new="",
        checks=("linearizable",),
    ),
    Mutation(
        name="snapshot-not-loaded",
        forgets="A server boots at the index of its snapshot, but with an empty store.",
        breaks="Once it leads, reads find nothing.",
        source="RedisLabs/redisraft #30",
        rule=rules.BOOT,
        target="algorithms.raft.recovery:_restore_snapshot",
        old="    state.state_machine.restore(snapshot.contents)\n",
        new="",
        checks=("same-store", "linearizable"),
    ),
    Mutation(
        name="log-cut-before-the-snapshot",
        forgets="A server cuts its log before it writes the snapshot.",
        breaks="After a crash in between there is a gap between the two, and it cannot boot.",
        source="RedisLabs/redisraft #43",
        rule=rules.TAKE_SNAPSHOT,
        target="algorithms.raft.snapshots:_take",
        old="state.effects.append(Trim(",
        new="state.effects.insert(-1, Trim(",
        checks=("lemmas", "exception"),
    ),
    Mutation(
        name="snapshots-voters-ignored",
        forgets="A follower installs a snapshot, and keeps the voters that it knew before.",
        breaks="Servers disagree about what a majority is.",
        source="RedisLabs/redisraft #44",
        rule=rules.INSTALL_SNAPSHOT,
        target="algorithms.raft.snapshots:_install",
        old="log.reset(index, term, snapshot.configuration)",
        new="log.reset(index, term, log.configuration)",
        checks=("lemmas", "election-safety"),
    ),
    Mutation(
        name="pre-vote-in-the-old-term",
        forgets="A server grants a pre-vote in its own older term, which the candidate ignores.",
        breaks="A majority that has a server with an old term elects nobody.",
        source="etcd-io/etcd #8243",
        rule=rules.ANSWER_PRE_VOTE,
        target="algorithms.raft.election:_answer_pre_vote",
        old="else message.term",
        new="else state.current_term + 1",
        checks=("liveness", "lemmas"),
    ),
    Mutation(
        name="old-pre-vote-unanswered",
        forgets="A server drops the request for a pre-vote from an older term in silence.",
        breaks="The server with the better log never learns the newer term, and nobody is elected.",
        source="etcd-io/etcd #8501",
        rule=rules.STALE_TERM,
        target="algorithms.raft.election:_answer_pre_vote",
        old="    if _hears_leader(state):",
        new="    if message.term <= state.current_term:\n        return\n    if _hears_leader(state):",
        checks=("liveness", "lemmas"),
    ),
    Mutation(
        name="a-third-elects",
        forgets="A candidate takes more than a third of the votes for a majority.",
        breaks="Two of five servers elect a leader, and so do two others.",
        source="Gulcan et al., Model-Guided Fuzzing of Distributed Systems, 2025",
        rule=rules.WIN,
        target="algorithms.raft.log:has_majority",
        old="agreed(configuration, votes) > 0",
        new="sum(votes.values()) > len(configuration.voters) // 3",
        checks=("elected-by-majority", "election-safety"),
    ),
)
