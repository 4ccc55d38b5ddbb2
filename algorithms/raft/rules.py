"""The rules that Raft's notes cite. Ids never change: coverage, lessons and translations refer to them.

Sections are those of the paper (Ongaro and Ousterhout 2014, extended version); ids with `dissertation` in them name
sections of Ongaro's dissertation (2014).
"""

from __future__ import annotations

from algorithms.machine import Rule

# ---------------------------------------------------------------- elections

STALE_TERM = Rule("raft.5.1.stale_term", "Raft 5.1")
"""A request from an older term is refused."""
NEWER_TERM = Rule("raft.5.1.newer_term", "Raft 5.1")
"""A server that hears of a newer term becomes a follower in it."""
CAMPAIGN = Rule("raft.5.2.campaign", "Raft 5.2")
"""A server that hears no leader raises its term and asks for votes."""
VOTE = Rule("raft.5.2.vote", "Raft 5.2, 5.4")
"""A server votes for the first candidate of a term whose log is up to date."""
ONE_VOTE = Rule("raft.5.2.one_vote", "Raft 5.2")
"""A server votes once in a term."""
WIN = Rule("raft.5.2.win", "Raft 5.2")
"""A candidate with the votes of a majority leads."""
LOSE = Rule("raft.5.2.lose", "Raft 5.2")
"""A candidate that hears another leader of its term follows it."""
FOLLOW = Rule("raft.5.2.follow", "Raft 5.2")
"""A server follows the leader of its term."""
TWO_LEADERS = Rule("raft.5.2.two_leaders", "Raft 5.2")
"""Two servers lead one term. That happens only if a server has voted twice, after its disk lost a vote."""
UP_TO_DATE = Rule("raft.5.4.1", "Raft 5.4.1")
"""A candidate whose log is older than the voter's gets no vote."""
STICKINESS = Rule("raft.dissertation.4.2.3", "dissertation 4.2.3")
"""A server that hears a leader ignores campaigns."""
CHECK_QUORUM = Rule("raft.dissertation.6.2", "dissertation 6.2")
"""A leader that hears no majority steps down."""
PRE_VOTE = Rule("raft.dissertation.9.6", "dissertation 9.6")
"""A server asks whether it would win before it raises its term."""
ANSWER_PRE_VOTE = Rule("raft.dissertation.9.6.answer", "dissertation 9.6")
"""A server that hears a leader would not vote for another one."""

# ---------------------------------------------------------------- log replication

CONSISTENCY_CHECK = Rule("raft.5.3.consistency_check", "Raft 5.3")
"""A follower refuses entries if its log differs just before them."""
BACK_UP = Rule("raft.5.3.back_up", "Raft 5.3")
"""After a refusal, the leader goes back to where the logs may agree."""
TRUNCATE = Rule("raft.5.3.truncate", "Raft 5.3")
"""A follower drops entries that conflict with the leader's."""
COMMIT = Rule("raft.5.3.commit", "Raft 5.3, 5.4")
"""An entry of the current term that a majority has on disk is committed."""
LEARN_COMMIT = Rule("raft.5.3.learn_commit", "Raft 5.3")
"""A follower learns from the leader what is committed."""
LOST_COMMIT = Rule("raft.5.4.2.lost_commit", "Raft 5.4.2, Figure 8")
"""A committed entry is overwritten. That happens only with a safety rule switched off, or a lost disk."""

# ---------------------------------------------------------------- the disk, and snapshots

BOOT = Rule("raft.figure_2.boot", "Raft, Figure 2")
"""A server resumes with its term, its vote and its log."""
TORN = Rule("raft.figure_2.torn", "")
"""A record that was being written during a crash is dropped."""
TAKE_SNAPSHOT = Rule("raft.7", "Raft 7")
"""A server replaces old entries by a snapshot."""
SEND_SNAPSHOT = Rule("raft.figure_13.send", "Raft 7, Figure 13")
"""A leader sends its snapshot to a follower that needs entries it no longer has."""
SNAPSHOT_SENT = Rule("raft.figure_13.sent", "Raft 7, Figure 13")
"""A follower has installed the leader's snapshot."""
RECEIVE_SNAPSHOT = Rule("raft.figure_13.receive", "Raft 7, Figure 13")
"""A follower begins to receive a snapshot."""
INSTALL_SNAPSHOT = Rule("raft.figure_13.install", "Raft 7, Figure 13")
"""A follower replaces its state by a snapshot."""

# ---------------------------------------------------------------- membership changes

ADOPT_CONFIGURATION = Rule("raft.6.adopt", "Raft 6")
"""A configuration is in effect as soon as it is in the log."""
REMOVED = Rule("raft.6.removed", "Raft 6")
"""A leader that is not in the new configuration steps down once that is committed."""
NO_VOTER = Rule("raft.dissertation.4.2.1.no_voter", "dissertation 4.2.1")
"""A server without a vote does not campaign."""
LEARNERS = Rule("raft.dissertation.4.2.1.learners", "dissertation 4.2.1")
"""New servers receive the log before they vote."""
ROUNDS = Rule("raft.dissertation.4.2.1.rounds", "dissertation 4.2.1")
"""New servers catch up in rounds, until one is short."""
GIVE_UP_CHANGE = Rule("raft.dissertation.4.2.1.give_up", "dissertation 4.2.1")
"""A change is given up if the new servers do not catch up."""
ONE_CHANGE = Rule("raft.dissertation.4.3.one_change", "dissertation 4.1 and its errata")
"""There is one change at a time, and none before an entry of the term is committed."""
JOINT = Rule("raft.dissertation.4.3.joint", "dissertation 4.3")
"""Old and new voters decide together for a while."""
CHANGE_DONE = Rule("raft.dissertation.4.3.done", "dissertation 4.3")
"""The new voters decide alone."""
FORCED = Rule("raft.forced_recovery", "")
"""After the loss of a majority, an operator names new voters. Committed entries may be lost."""
WIPED = Rule("raft.wiped", "")
"""A server whose disk was wiped does not help to elect a leader under a configuration that has been replaced."""
