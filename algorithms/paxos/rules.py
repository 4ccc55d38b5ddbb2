"""The rules that Multi-Paxos' notes cite. Ids never change: coverage, lessons and translations refer to them.

Plain section numbers are those of "Paxos Made Simple" (Lamport 2001); `live` is "Paxos Made Live" (Chandra, Griesemer,
Redstone 2007), `smr` "Reconfiguring a State Machine" (Lamport, Malkhi, Zhou 2010), `dissertation` Ongaro's (2014).
"""

from __future__ import annotations

from algorithms.machine import Rule
from algorithms.replicated.rules import TORN_RECORD

# ---------------------------------------------------------------- electing a proposer

PRE_PREPARE = Rule(
    "paxos.dissertation.9.6",
    "dissertation 9.6",
    "@ time[s] out and ask[s] the others whether they have also stopped hearing from the leader.",
)
"""A server asks whether others miss the leader too before it makes a ballot."""
ANSWER_PRE_PREPARE = Rule(
    "paxos.dissertation.9.6.answer",
    "dissertation 9.6",
    "@ tell[s] {candidate} not to start a ballot: [it|they] still consider[s] {leader} the leader.",
)
"""A server that hears a leader, or expects one, advises against a new ballot."""
MAY_STILL_LEAD = ANSWER_PRE_PREPARE.worded(
    "@ tell[s] {candidate} not to start a ballot: the current leader may still be active."
)
JUST_PROMISED = ANSWER_PRE_PREPARE.worded(
    "@ tell[s] {candidate} not to start a ballot: another one ({promised}) has only just started."
)
TOO_FEW_PROMISES = Rule("paxos.2.4", "Paxos Made Simple 2.4", "too few acceptors promised in time")
"""A proposer that gets too few promises in time gives up its ballot."""
ABANDON_BALLOT = TOO_FEW_PROMISES.worded("@ abandon[s] ballot {ballot}: {reason}.")
STOP_TRYING = TOO_FEW_PROMISES.worded("@ stop[s] trying to become the leader: {reason}.")
OUTSIDER = Rule(
    "paxos.smr.outsider",
    "Lamport, Malkhi, Zhou 2010",
    "@ [has|have] lost contact with the leader, but [is|are] not among the acceptors and so cannot take over. "
    "[It asks|They ask] whether the acceptors have changed.",
)
"""A server that is no acceptor makes no ballots, and asks whether that has changed."""
NO_ACCEPTOR = OUTSIDER.worded("[it is not an acceptor|they are not acceptors]")
CHECK_QUORUM = Rule(
    "paxos.dissertation.6.2",
    "dissertation 6.2",
    "[it|they] heard from only {count} acceptor(s) within an election timeout, and need[s] {quorum}",
)
"""A leader that hears no quorum stops leading."""
STOP_LEADING = CHECK_QUORUM.worded("@ stop[s] leading in ballot {ballot}: {reason}.")

# ---------------------------------------------------------------- phase 1

PHASE_1A = Rule(
    "paxos.2.2.1a",
    "Paxos Made Simple 2.2, 3",
    "@ start[s] ballot {ballot} and send[s] Prepare requests for slot {slot} and all later slots.",
)
"""A proposer asks for promises, for all slots at once."""
OWN_HIGHER_BALLOT = PHASE_1A.worded("[it is|they are] starting a higher ballot")
PHASE_1B = Rule("paxos.2.2.1b", "Paxos Made Simple 2.2", "@ promise[s] to reject all ballots lower than {ballot}.")
"""An acceptor promises to accept nothing below a ballot."""
HIGHER_BALLOT = PHASE_1B.worded("{other} has started the higher ballot {promised}")
P1A = Rule(
    "paxos.2.2.p1a",
    "Paxos Made Simple 2.2",
    "@ refuse[s] to promise ballot {ballot}, having already promised the higher ballot {promised}.",
)
"""An acceptor that has promised a higher ballot refuses a lower one."""
REFUSE_LEADER = P1A.worded(
    "@ reject[s] a message from {candidate} (ballot {ballot}), having already promised the higher ballot {promised}."
)
OTHER_HAS_PROMISED = P1A.worded("{other} has promised the higher ballot {promised}")
STICKINESS = Rule(
    "paxos.live.5.2",
    "Paxos Made Live 5.2",
    "@ ignore[s] {candidate}'s ballot {ballot}, because the leader {leader} is still active.",
)
"""A server that hears a leader ignores new ballots."""
LEAD = Rule("paxos.3.lead", "Paxos Made Simple 3", "@ become[s] the leader in ballot {ballot} with {count} promise(s).")
"""A proposer with the promises of a quorum leads."""
P2C = Rule("paxos.2.2.p2c", "Paxos Made Simple 3", "@ re-propose[s] any values that the promises report in {slots}.")
"""A leader proposes again what earlier ones may have chosen."""
HOLES = Rule(
    "paxos.3.holes", "Paxos Made Simple 3", "@ propose[s] no-ops to fill the empty slots in the log ({holes})."
)
"""Slots in which nothing was proposed are filled with no-ops."""

# ---------------------------------------------------------------- phase 2, and what is chosen

FOLLOW = Rule("paxos.2.2.follow", "Paxos Made Simple 2.2", "@ follow[s] {leader} in ballot {ballot}.")
"""A server follows the leader with the highest ballot."""
OTHER_LEADS = FOLLOW.worded("{other} leads in ballot {promised}")
LOST_DISK = Rule(
    "paxos.2.2.lost_disk",
    "Paxos Made Simple 2.2",
    "@ find[s] that [its|their] own ballot {ballot} is also being used by {leader}. Two servers can share a "
    "ballot only after a disk has been lost.",
)
"""Another server uses this server's ballot. That happens only if a disk was lost."""
TWO_VALUES = Rule(
    "paxos.2.2.two_values",
    "Paxos Made Simple 2.2",
    "@ find[s] a conflict in slot {slot}: one command ({chosen}) has already been chosen there, but a "
    "different command ({proposed}) is now proposed.",
)
"""Two values are chosen in one slot. That happens only if quorums do not intersect, or a disk was lost."""
CHOSEN = Rule(
    "paxos.2.2.chosen", "Paxos Made Simple 2.2", "@ commit[s] up to slot {slot}, which a quorum has accepted."
)
"""A value that a quorum has accepted is chosen."""
IN_ORDER = Rule(
    "paxos.3.in_order",
    "Paxos Made Simple 3",
    "@ know[s] that slot {slot} is chosen, but cannot apply it until slot {earlier} is chosen too.",
)
"""A chosen slot is applied after all before it."""
LEARN = Rule(
    "paxos.2.3.learn", "Paxos Made Simple 3", "@ learn[s] from {leader} that all slots up to {slot} are chosen."
)
"""A server learns from the leader what is chosen."""
CATCH_UP = Rule("paxos.2.3.catch_up", "Paxos Made Simple 3", "@ catch[es] up on the chosen values up to slot {slot}.")
"""A server that has missed something asks another one for it."""

# ---------------------------------------------------------------- the disk, and snapshots

BOOT = Rule(
    "paxos.2.5.boot",
    "Paxos Made Simple 2.5",
    "@ boot[s], having promised ballot {promised} and accepted values up to slot {slot}.",
)
"""A server resumes with its promise and what it has accepted."""
BOOT_FROM_SNAPSHOT = BOOT.worded(
    "@ boot[s] from a snapshot up to slot {snapshot}, having promised ballot {promised} and accepted values up "
    "to slot {slot}."
)
TORN = Rule("paxos.2.5.torn", "", TORN_RECORD)
"""A record that was being written during a crash is dropped."""
TAKE_SNAPSHOT = Rule(
    "paxos.live.5.5.take",
    "Paxos Made Live 5.5",
    "@ take[s] a snapshot up to slot {slot} and discard[s] the log before slot {first}.",
)
"""A server replaces old slots by a snapshot."""
SEND_SNAPSHOT = Rule(
    "paxos.live.5.5.send",
    "Paxos Made Live 5.5",
    "@ send[s] {follower} a snapshot up to slot {slot}, because {follower} needs slot {needed}, which is no "
    "longer in the log.",
)
"""A server sends its snapshot to a learner that needs slots it no longer has."""
RECEIVE_SNAPSHOT = Rule(
    "paxos.live.5.5.receive", "Paxos Made Live 5.5", "@ start[s] to receive {leader}'s snapshot up to slot {slot}."
)
"""A learner begins to receive a snapshot."""
INSTALL_SNAPSHOT = Rule("paxos.live.5.5.install", "Paxos Made Live 5.5", "@ install[s] the snapshot up to slot {slot}.")
"""A learner replaces its state by a snapshot."""

# ---------------------------------------------------------------- changing the acceptors

ALPHA = Rule(
    "paxos.3.alpha",
    "Paxos Made Simple 3",
    "@ propose[s] a new configuration in slot {slot}: from slot {start} on, the acceptors will be {acceptors}.",
)
"""A configuration counts alpha slots after the one in which it is chosen."""
CONFIGURATION_CHOSEN = ALPHA.worded(
    "@ learn[s] that a new configuration is chosen in slot {slot}: from slot {start} on, the acceptors are {acceptors}."
)
CONFIGURATION_IN_FORCE = ALPHA.worded(
    "@ switch[es] to the new acceptors {acceptors}, now that all slots before {start} are chosen."
)
FILL_ALPHA = Rule(
    "paxos.3.fill", "Paxos Made Simple 3", "@ fill[s] {slots} with no-ops, so that the new configuration takes effect."
)
"""No-ops fill these slots, so that the change need not wait for commands."""
ONE_CHANGE = Rule(
    "paxos.3.one_change", "Paxos Made Simple 3", "@ postpone[s] changing the members to {acceptors}: {obstacle}."
)
"""There is one change at a time, and none to quorums that would not intersect."""
IMPOSSIBLE_CHANGE = ONE_CHANGE.worded("@ refuse[s] to change the acceptors to {acceptors}: {obstacle}.")
CHANGE_DONE = Rule(
    "paxos.3.change_done", "Paxos Made Simple 3", "@ complete[s] the reconfiguration: the acceptors are {acceptors}."
)
"""A quorum of the new acceptors knows all that was chosen before them."""
REMOVED = Rule("paxos.3.removed", "Paxos Made Simple 3", "the current configuration no longer includes [it|them]")
"""A server that is no longer an acceptor stops proposing."""
NO_LONGER_ACCEPTOR = REMOVED.worded("[it is no longer an acceptor|they are no longer acceptors]")
LEARN_FIRST = Rule(
    "paxos.smr.learn_first",
    "Lamport, Malkhi, Zhou 2010",
    "@ wait[s] for {learners} to catch up before changing the acceptors.",
)
"""New acceptors learn what is chosen before they count."""
GIVE_UP_CHANGE = Rule(
    "paxos.smr.give_up",
    "Lamport, Malkhi, Zhou 2010",
    "@ abandon[s] the change of members to {acceptors}, because {obstacle}.",
)
"""A change is given up if the new acceptors do not catch up."""
FORCED = Rule(
    "paxos.forced_recovery",
    "",
    "@ force[s] a new configuration, with {acceptors} as the only acceptor(s). Any values that {lost} chose "
    "after slot {slot} are lost.",
)
"""After the loss of a quorum, an operator names new acceptors. Chosen values may be lost."""
BEING_FORCED = FORCED.worded("an operator is forcing a new configuration")
WIPED = Rule(
    "paxos.wiped",
    "",
    "@ ignore[s] {candidate}'s ballot {ballot}: after a disk wipe, @ no longer know[s] which values [it|they] "
    "had accepted.",
)
"""A server whose disk was wiped does not help to choose again under a configuration that has been replaced."""
