"""The rules that Raft's notes cite. Ids never change: coverage, lessons and translations refer to them.

Sections are those of the paper (Ongaro and Ousterhout 2014, extended version); ids with `dissertation` in them name
sections of Ongaro's dissertation (2014).
"""

from __future__ import annotations

from algorithms.machine import Rule
from algorithms.replicated.rules import TORN_RECORD

# ---------------------------------------------------------------- elections

STALE_TERM = Rule(
    "raft.5.1.stale_term",
    "Raft 5.1",
    "@ reject[s] {leader}'s entries from term {old_term}: the current term is {term}.",
)
"""A request from an older term is refused."""
STALE_CANDIDATE = STALE_TERM.worded("the current term is {term}")
NEWER_TERM = Rule("raft.5.1.newer_term", "Raft 5.1", "{other} has the higher term {term}")
"""A server that hears of a newer term becomes a follower in it."""
STEP_DOWN = NEWER_TERM.worded("@ step[s] down: {reason}.")
GIVE_UP_CANDIDACY = NEWER_TERM.worded("@ give[s] up [its|their] candidacy: {reason}.")
GIVE_UP_PRE_VOTE = NEWER_TERM.worded("@ stop[s] requesting pre-votes: {reason}.")
CAMPAIGN = Rule("raft.5.2.campaign", "Raft 5.2", "@ start[s] an election for term {term}.")
"""A server that hears no leader raises its term and asks for votes."""
VOTE = Rule("raft.5.2.vote", "Raft 5.2, 5.4", "@ vote[s] for {candidate} in term {term}.")
"""A server votes for the first candidate of a term whose log is up to date."""
ONE_VOTE = Rule("raft.5.2.one_vote", "Raft 5.2", "the vote[|s] for this term [has|have] already gone to {other}")
"""A server votes once in a term."""
REFUSE_VOTE = ONE_VOTE.worded("@ refuse[s] to vote for {candidate} in term {term}: {reason}.")
WIN = Rule("raft.5.2.win", "Raft 5.2", "@ win[s] the election for term {term} with {votes} votes.")
"""A candidate with the votes of a majority leads."""
TALLY = WIN.worded("{count} of {voter_count}")
JOINT_TALLY = WIN.worded("{old_count} of {old_voter_count} old and {count} of {voter_count} new")
LOSE = Rule("raft.5.2.lose", "Raft 5.2", "{leader} has won term {term}")
"""A candidate that hears another leader of its term follows it."""
FOLLOW = Rule("raft.5.2.follow", "Raft 5.2", "@ follow[s] {leader} in term {term}.")
"""A server follows the leader of its term."""
TWO_LEADERS = Rule(
    "raft.5.2.two_leaders",
    "Raft 5.2",
    "@ find[s] that term {term} has a second leader, {leader}, so some server must have voted twice.",
)
"""Two servers lead one term. That happens only if a server has voted twice, after its disk lost a vote."""
UP_TO_DATE = Rule(
    "raft.5.4.1",
    "Raft 5.4.1",
    "the candidate's log is outdated (its last entry is from term {old_term}, and the voter's is from term {term})",
)
"""A candidate whose log is older than the voter's gets no vote."""
LOG_TOO_SHORT = UP_TO_DATE.worded("the candidate's log is too short (it ends at index {last}, not {index})")
STICKINESS = Rule(
    "raft.dissertation.4.2.3",
    "dissertation 4.2.3",
    "@ ignore[s] {candidate}'s vote request for term {term}, because [it|they] recently heard from leader {leader}.",
)
"""A server that hears a leader ignores campaigns."""
STICK_TO_UNKNOWN = STICKINESS.worded(
    "@ ignore[s] {candidate}'s vote request for term {term}, because the current leader may still be active."
)
STICK_TO_ITSELF = STICKINESS.worded(
    "@ [is|are] still the leader and ignore[s] {candidate}'s vote request for term {term}."
)
LEASE_MAY_RUN = STICKINESS.worded("a leader may still hold a lease")
CHECK_QUORUM = Rule(
    "raft.dissertation.6.2", "dissertation 6.2", "[it|they] heard from only {votes} voters within an election timeout"
)
"""A leader that hears no majority steps down."""
PRE_VOTE = Rule("raft.dissertation.9.6", "dissertation 9.6", "@ time[s] out and request[s] pre-votes for term {term}.")
"""A server asks whether it would win before it raises its term."""
ANSWER_PRE_VOTE = Rule(
    "raft.dissertation.9.6.answer",
    "dissertation 9.6",
    "@ reject[s] {candidate}'s pre-vote request for term {term}: {reason}.",
)
"""A server that hears a leader would not vote for another one."""
STILL_LEADS = ANSWER_PRE_VOTE.worded("[it|they] still consider[s] {leader} the leader")
MAY_STILL_LEAD = ANSWER_PRE_VOTE.worded("the current leader may still be active")

# ---------------------------------------------------------------- log replication

CONSISTENCY_CHECK = Rule(
    "raft.5.3.consistency_check",
    "Raft 5.3",
    "@ reject[s] {leader}'s entries after index {index}: entry {index} is from term {old_term} on @, but from "
    "term {term} on {leader}.",
)
"""A follower refuses entries if its log differs just before them."""
ENTRIES_MISSING = CONSISTENCY_CHECK.worded(
    "@ reject[s] {leader}'s entries after index {index}: [its|their] own log[ ends|s end] at index {last}."
)
BACK_UP = Rule(
    "raft.5.3.back_up",
    "Raft 5.3",
    "@ find[s] that {follower}'s log is behind or different, and resend[s] the entries from index {next_index} on.",
)
"""After a refusal, the leader goes back to where the logs may agree."""
TRUNCATE = Rule(
    "raft.5.3.truncate",
    "Raft 5.3",
    "@ truncate[s] [its log|their logs] from index {index}, where the leader {leader} has different entries.",
)
"""A follower drops entries that conflict with the leader's."""
COMMIT = Rule("raft.5.3.commit", "Raft 5.3, 5.4", "@ commit[s] up to index {index}, which a majority has on disk.")
"""An entry of the current term that a majority has on disk is committed."""
LEARN_COMMIT = Rule(
    "raft.5.3.learn_commit", "Raft 5.3", "@ learn[s] from {leader} that the log is committed up to index {index}."
)
"""A follower learns from the leader what is committed."""
LOST_COMMIT = Rule(
    "raft.5.4.2.lost_commit",
    "Raft 5.4.2, Figure 8",
    "@ lose[s] committed data: {leader} overwrites the entry at index {index}.",
)
"""A committed entry is overwritten. That happens only with a safety rule switched off, or a lost disk."""

# ---------------------------------------------------------------- the disk, and snapshots

BOOT = Rule("raft.figure_2.boot", "Raft, Figure 2", "@ boot[s] in term {term}, with a log that ends at index {index}.")
"""A server resumes with its term, its vote and its log."""
BOOT_FROM_SNAPSHOT = BOOT.worded(
    "@ boot[s] in term {term}, with a snapshot up to index {snapshot} and a log that ends at index {index}."
)
TORN = Rule("raft.figure_2.torn", "", TORN_RECORD)
"""A record that was being written during a crash is dropped."""
TAKE_SNAPSHOT = Rule(
    "raft.7", "Raft 7", "@ take[s] a snapshot up to index {index} and discard[s] the log before index {first}."
)
"""A server replaces old entries by a snapshot."""
SEND_SNAPSHOT = Rule(
    "raft.figure_13.send",
    "Raft 7, Figure 13",
    "@ send[s] {follower} a snapshot up to index {index}, because {follower} needs entry {needed}, which is no "
    "longer in the log.",
)
"""A leader sends its snapshot to a follower that needs entries it no longer has."""
SNAPSHOT_SENT = Rule(
    "raft.figure_13.sent",
    "Raft 7, Figure 13",
    "@ learn[s] that {follower} has installed the snapshot up to index {index}.",
)
"""A follower has installed the leader's snapshot."""
RECEIVE_SNAPSHOT = Rule(
    "raft.figure_13.receive", "Raft 7, Figure 13", "@ start[s] to receive {leader}'s snapshot up to index {index}."
)
"""A follower begins to receive a snapshot."""
INSTALL_SNAPSHOT = Rule(
    "raft.figure_13.install",
    "Raft 7, Figure 13",
    "@ install[s] the snapshot up to index {snapshot} and discard[s] [its log|their logs].",
)
"""A follower replaces its state by a snapshot."""
INSTALL_AND_KEEP = INSTALL_SNAPSHOT.worded(
    "@ install[s] the snapshot up to index {snapshot} and keep[s] the later entries, up to index {index}."
)

# ---------------------------------------------------------------- membership changes

ADOPT_CONFIGURATION = Rule("raft.6.adopt", "Raft 6", "@ adopt[s] a new configuration: {configuration}.")
"""A configuration is in effect as soon as it is in the log."""
VOTERS = ADOPT_CONFIGURATION.worded("the voters are {voters}")
JOINT_VOTERS = ADOPT_CONFIGURATION.worded("the old voters are {old}, and the new voters are {voters} (joint consensus)")
WITH_LEARNERS = ADOPT_CONFIGURATION.worded("{configuration}, with {learners} as learner(s)")
REMOVED = Rule("raft.6.removed", "Raft 6", "the committed configuration no longer includes [it|them]")
"""A leader that is not in the new configuration steps down once that is committed."""
NO_VOTER = Rule(
    "raft.dissertation.4.2.1.no_voter",
    "dissertation 4.2.1",
    "@ [has|have] lost contact with the leader, and must wait: only voters can start an election.",
)
"""A server without a vote does not campaign."""
LEARNERS = Rule(
    "raft.dissertation.4.2.1.learners", "dissertation 4.2.1", "@ append[s] a new configuration: {configuration}."
)
"""New servers receive the log before they vote."""
ROUNDS = Rule(
    "raft.dissertation.4.2.1.rounds",
    "dissertation 4.2.1",
    "@ start[s] round {round} of copying the log to the new member {follower}. The previous round took "
    "{milliseconds:g} ms.",
)
"""New servers catch up in rounds, until one is short."""
CAUGHT_UP = ROUNDS.worded("@ see[s] that the new member {follower} has caught up to index {index}.")
GIVE_UP_CHANGE = Rule(
    "raft.dissertation.4.2.1.give_up",
    "dissertation 4.2.1",
    "@ abandon[s] the change of members to {voters}, because {obstacle}.",
)
"""A change is given up if the new servers do not catch up."""
REFUSE_CHANGE = GIVE_UP_CHANGE.worded("@ refuse[s] to change the members to {voters} ({obstacle}).")
CANCEL_EARLIER_CHANGE = GIVE_UP_CHANGE.worded("@ cancel[s] an earlier leader's attempt to add {learners} as voter(s).")
ONE_CHANGE = Rule(
    "raft.dissertation.4.3.one_change",
    "dissertation 4.1 and its errata",
    "@ postpone[s] changing the members to {voters}: {obstacle}.",
)
"""There is one change at a time, and none before an entry of the term is committed."""
JOINT = Rule(
    "raft.dissertation.4.3.joint",
    "dissertation 4.3",
    "@ change[s] the voters, with immediate effect: {configuration}.",
)
"""Old and new voters decide together for a while."""
CHANGE_DONE = Rule(
    "raft.dissertation.4.3.done", "dissertation 4.3", "@ complete[s] the membership change: the voters are {voters}."
)
"""The new voters decide alone."""
FORCED = Rule(
    "raft.forced_recovery",
    "",
    "@ force[s] a new configuration, with {voters} as the only voter(s). Any entries that {lost} committed "
    "after index {index} are lost.",
)
"""After the loss of a majority, an operator names new voters. Committed entries may be lost."""
BEING_FORCED = FORCED.worded("an operator is forcing a new configuration")
WIPED = Rule("raft.wiped", "", "the candidate's log ends at index {last} and lacks the latest membership change")
"""A server whose disk was wiped does not help to elect a leader under a configuration that has been replaced."""
