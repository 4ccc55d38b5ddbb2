"""The rules that Multi-Paxos' notes cite. Ids never change: coverage, lessons and translations refer to them.

Plain section numbers are those of "Paxos Made Simple" (Lamport 2001); `live` is "Paxos Made Live" (Chandra, Griesemer,
Redstone 2007), `smr` "Reconfiguring a State Machine" (Lamport, Malkhi, Zhou 2010), `dissertation` Ongaro's (2014).
"""

from __future__ import annotations

from algorithms.machine import Rule

# ---------------------------------------------------------------- electing a proposer

PRE_PREPARE = Rule("paxos.dissertation.9.6", "dissertation 9.6")
"""A server asks whether others miss the leader too before it makes a ballot."""
ANSWER_PRE_PREPARE = Rule("paxos.dissertation.9.6.answer", "dissertation 9.6")
"""A server that hears a leader, or expects one, advises against a new ballot."""
TOO_FEW_PROMISES = Rule("paxos.2.4", "Paxos Made Simple 2.4")
"""A proposer that gets too few promises in time gives up its ballot."""
OUTSIDER = Rule("paxos.smr.outsider", "Lamport, Malkhi, Zhou 2010")
"""A server that is no acceptor makes no ballots, and asks whether that has changed."""
CHECK_QUORUM = Rule("paxos.dissertation.6.2", "dissertation 6.2")
"""A leader that hears no quorum stops leading."""

# ---------------------------------------------------------------- phase 1

PHASE_1A = Rule("paxos.2.2.1a", "Paxos Made Simple 2.2, 3")
"""A proposer asks for promises, for all slots at once."""
PHASE_1B = Rule("paxos.2.2.1b", "Paxos Made Simple 2.2")
"""An acceptor promises to accept nothing below a ballot."""
P1A = Rule("paxos.2.2.p1a", "Paxos Made Simple 2.2")
"""An acceptor that has promised a higher ballot refuses a lower one."""
STICKINESS = Rule("paxos.live.5.2", "Paxos Made Live 5.2")
"""A server that hears a leader ignores new ballots."""
LEAD = Rule("paxos.3.lead", "Paxos Made Simple 3")
"""A proposer with the promises of a quorum leads."""
P2C = Rule("paxos.2.2.p2c", "Paxos Made Simple 3")
"""A leader proposes again what earlier ones may have chosen."""
HOLES = Rule("paxos.3.holes", "Paxos Made Simple 3")
"""Slots in which nothing was proposed are filled with no-ops."""

# ---------------------------------------------------------------- phase 2, and what is chosen

FOLLOW = Rule("paxos.2.2.follow", "Paxos Made Simple 2.2")
"""A server follows the leader with the highest ballot."""
LOST_DISK = Rule("paxos.2.2.lost_disk", "Paxos Made Simple 2.2")
"""Another server uses this server's ballot. That happens only if a disk was lost."""
TWO_VALUES = Rule("paxos.2.2.two_values", "Paxos Made Simple 2.2")
"""Two values are chosen in one slot. That happens only if quorums do not intersect, or a disk was lost."""
CHOSEN = Rule("paxos.2.2.chosen", "Paxos Made Simple 2.2")
"""A value that a quorum has accepted is chosen."""
IN_ORDER = Rule("paxos.3.in_order", "Paxos Made Simple 3")
"""A chosen slot is applied after all before it."""
LEARN = Rule("paxos.2.3.learn", "Paxos Made Simple 3")
"""A server learns from the leader what is chosen."""
CATCH_UP = Rule("paxos.2.3.catch_up", "Paxos Made Simple 3")
"""A server that has missed something asks another one for it."""

# ---------------------------------------------------------------- the disk, and snapshots

BOOT = Rule("paxos.2.5.boot", "Paxos Made Simple 2.5")
"""A server resumes with its promise and what it has accepted."""
TORN = Rule("paxos.2.5.torn", "")
"""A record that was being written during a crash is dropped."""
TAKE_SNAPSHOT = Rule("paxos.live.5.5.take", "Paxos Made Live 5.5")
"""A server replaces old slots by a snapshot."""
SEND_SNAPSHOT = Rule("paxos.live.5.5.send", "Paxos Made Live 5.5")
"""A server sends its snapshot to a learner that needs slots it no longer has."""
RECEIVE_SNAPSHOT = Rule("paxos.live.5.5.receive", "Paxos Made Live 5.5")
"""A learner begins to receive a snapshot."""
INSTALL_SNAPSHOT = Rule("paxos.live.5.5.install", "Paxos Made Live 5.5")
"""A learner replaces its state by a snapshot."""

# ---------------------------------------------------------------- changing the acceptors

ALPHA = Rule("paxos.3.alpha", "Paxos Made Simple 3")
"""A configuration counts alpha slots after the one in which it is chosen."""
FILL_ALPHA = Rule("paxos.3.fill", "Paxos Made Simple 3")
"""No-ops fill these slots, so that the change need not wait for commands."""
ONE_CHANGE = Rule("paxos.3.one_change", "Paxos Made Simple 3")
"""There is one change at a time, and none to quorums that would not intersect."""
CHANGE_DONE = Rule("paxos.3.change_done", "Paxos Made Simple 3")
"""A quorum of the new acceptors knows all that was chosen before them."""
REMOVED = Rule("paxos.3.removed", "Paxos Made Simple 3")
"""A server that is no longer an acceptor stops proposing."""
LEARN_FIRST = Rule("paxos.smr.learn_first", "Lamport, Malkhi, Zhou 2010")
"""New acceptors learn what is chosen before they count."""
GIVE_UP_CHANGE = Rule("paxos.smr.give_up", "Lamport, Malkhi, Zhou 2010")
"""A change is given up if the new acceptors do not catch up."""
FORCED = Rule("paxos.forced_recovery", "")
"""After the loss of a quorum, an operator names new acceptors. Chosen values may be lost."""
WIPED = Rule("paxos.wiped", "")
"""A server whose disk was wiped does not help to choose again under a configuration that has been replaced."""
