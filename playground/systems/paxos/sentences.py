"""The templates for the notes of Multi-Paxos."""

from __future__ import annotations

from playground.session.events.templates import Sentences
from playground.systems.replicated.sentences import REPLICATED

PAXOS = Sentences(
    shared=(REPLICATED,),
    events=(
        # Phase 1
        (
            "its timer ran out: asks who misses a leader as well",
            "@ time[s] out and ask[s] the others whether they have also stopped hearing from the leader.",
        ),
        (
            "hears no leader, and is no acceptor: asks whether that is still so",
            "@ [is not an acceptor|are not acceptors] and hear[s] from no leader, so [it asks|they ask] the others "
            "whether the configuration has changed.",
        ),
        (
            "advises {n2} to make no new ballot: it hears {n1}",
            "@ tell[s] {n2} not to start a ballot: {n1} is still the leader.",
        ),
        (
            "advises {n2} to make no new ballot: it hears a leader",
            "@ tell[s] {n2} not to start a ballot: a leader may still be active.",
        ),
        (
            "advises {n2} to make no new ballot: it has just promised {2.n1}",
            "@ tell[s] {n2} not to start a ballot: @ [has|have] just promised ballot {2.n1}.",
        ),
        (
            "prepares ballot {2.n1} for all slots from {12} on",
            "@ ask[s] for promises for ballot {2.n1}, covering all slots from {12} on.",
        ),
        (
            "promises {2.n1}: it will accept nothing below, in any slot",
            "@ promise[s] to accept no ballot below {2.n1}, in any slot.",
        ),
        (
            "refuses to prepare {2.n1}: it has promised {3.n2}",
            "@ refuse[s] to promise ballot {2.n1}, having promised {3.n2}.",
        ),
        (
            "ignores {n1}'s ballot {2.n1}: it was wiped, and knows nothing of these slots",
            "@ ignore[s] {n1}'s ballot {2.n1}: after a disk wipe, [it does|they do] not know what [it|they] accepted "
            "before.",
        ),
        (
            "ignores {n1}'s ballot {2.n1}: it has just heard {n2}",
            "@ ignore[s] {n1}'s ballot {2.n1}, because the leader {n2} is still active.",
        ),
        (
            "leads in ballot {2.n1}: {3} have promised it, for all slots",
            "@ become[s] the leader in ballot {2.n1} with {3} promise(s).",
        ),
        ("follows {n1} in ballot {2.n1}", "@ follow[s] {n1} in ballot {2.n1}."),
        (
            "stops leading in ballot {2.n1}: {n2 prepares 3.n2}",
            "@ step[s] down as the leader of ballot {2.n1}: {n2 prepares 3.n2}.",
        ),
        (
            "gives up in ballot {2.n1}: {too few have promised in time}",
            "@ abandon[s] ballot {2.n1}: {too few have promised in time}.",
        ),
        ("gives up in ballot -: {n2 prepares 3.n2}", "@ stop[s] trying to become the leader: {n2 prepares 3.n2}."),
        # Phase 2
        (
            "proposes again what it has found in {slots 9-12}",
            "@ re-propose[s] the values that acceptors reported for {slots 9-12}.",
        ),
        (
            "nothing was reported for {10, 11}: no-ops fill the holes",
            "@ propose[s] a no-op for each slot with no reported value: {10, 11}.",
        ),
        (
            "refuses {n1}'s ballot {2.n1}: it has promised {3.n2}",
            "@ reject[s] {n1}'s ballot {2.n1}, having promised {3.n2}.",
        ),
        (
            "{n1} proposes in this server's own ballot {2.n2}: a disk was lost",
            "@ receive[s] a proposal from {n1} in ballot {2.n2}, which is not {n1}'s ballot. Some server must have "
            "lost its disk.",
        ),
        (
            "{no-op} is chosen in slot {12}, not {Write}!",
            '@ receive[s] a conflicting proposal for slot {12}: it is "{Write}", but "{no-op}" is already chosen.',
        ),
        (
            "slot {12} is chosen, and waits for slot {11}",
            "@ know[s] that slot {12} is chosen, but cannot apply it until slot {11} is chosen too.",
        ),
        (
            "commit index -> {12}: a quorum has accepted it, on disk",
            "@ commit[s] up to slot {12}, which a quorum has accepted.",
        ),
        ("commit index -> {12}, as leader {n1} reports", "@ learn[s] from {n1} that all slots up to {12} are chosen."),
        ("commit index -> {12}: learns what it has missed", "@ catch[es] up on the chosen values up to slot {12}."),
        # Restarts and snapshots
        (
            "boots: has promised {2.n1}, has accepted up to slot {12}",
            "@ start[s] with a promise for ballot {2.n1} and accepted values up to slot {12}.",
        ),
        (
            "boots: has promised -, has accepted up to slot {12}",
            "@ start[s] with accepted values up to slot {12}, but with no promise.",
        ),
        (
            "boots: has promised {2.n1}, has accepted up to slot {12}, and a snapshot up to {9}",
            "@ start[s] with a promise for ballot {2.n1}, a snapshot up to slot {9} and accepted values up to "
            "slot {12}.",
        ),
        (
            "takes a snapshot up to slot {12}; its log begins at {9} now",
            "@ take[s] a snapshot up to slot {12} and keep[s] the log from slot {9}.",
        ),
        (
            "sends {n2} the snapshot up to {12}: it needs slot {3}, the log begins at {9}",
            "@ send[s] {n2} a snapshot up to slot {12}: {n2} needs slot {3}, but the sender's log starts at {9}.",
        ),
        ("begins to receive {n1}'s snapshot up to slot {12}", "@ start[s] to receive {n1}'s snapshot up to slot {12}."),
        ("installs the snapshot up to slot {12}", "@ install[s] the snapshot up to slot {12}."),
        # Reconfiguration
        (
            "refuses to make {n1 n2} the acceptors: {at least one server must be an acceptor}",
            "@ refuse[s] to change the acceptors to {n1 n2}: {at least one server must be an acceptor}.",
        ),
        (
            "does not make {n1 n2} the acceptors yet: {another change is under way}",
            "@ wait[s] to make {n1 n2} the members: {another change is under way}.",
        ),
        (
            "{n3 n4} must learn what is chosen before they count",
            "@ wait[s] for {n3 n4} to catch up before changing the acceptors.",
        ),
        (
            "gives up making {n1 n2} the acceptors: {n2 could not be reached}",
            "@ stop[s] trying to make {n1 n2} the members: {n2 could not be reached}.",
        ),
        (
            "proposes acceptors {n1 n2} in slot {12}, to count from {20}",
            "@ propose[s] in slot {12} that {n1 n2} be the acceptors from slot {20} on.",
        ),
        (
            "acceptors {n1 n2} is chosen in slot {12}: it counts from slot {20} on",
            "@ learn[s] that a new configuration is chosen in slot {12}: from slot {20} on, the acceptors are {n1 n2}.",
        ),
        (
            "fills {slots 13-19} with no-ops, so that the configuration may count",
            "@ fill[s] {slots 13-19} with no-ops, so that the new configuration takes effect.",
        ),
        (
            "acceptors {n1 n2}: from slot {20} on, and all before it is chosen",
            "@ switch[es] to the acceptors {n1 n2}, as all slots before {20} are chosen.",
        ),
        ("the change is done: acceptors {n1 n2}", "@ complete[s] the reconfiguration: the acceptors are {n1 n2}."),
        (
            "makes {n1 n2} the acceptors by force: whatever {n3 n4} chose beyond the log of {n7}, which ends "
            "at {12}, is lost",
            "@ make[s] {n1 n2} the acceptors by force. Any values that {n3 n4} chose after slot {12} are lost.",
        ),
    ),
    phrases=(
        ("{n2} prepares {3.n2}", "{n2} has started the higher ballot {3.n2}"),
        ("too few have promised in time", "too few acceptors promised in time"),
        ("makes a higher ballot", "[it starts|they start] a higher ballot"),
        (
            "it has heard {2} for an election timeout, and a quorum of phase 2 is {3}",
            "[it|they] heard from {2} acceptor(s) within an election timeout, and a quorum is {3}",
        ),
        ("the configuration in force is without it", "the current configuration no longer includes [it|them]"),
        ("the acceptors are being forced", "the acceptors are being replaced by force"),
        ("{n3 n4} could not be reached, or did not catch up", "{n3 n4} could not be reached or did not catch up"),
        (
            "{n1 n2} could not be reached, and {1} of {3} acceptors is not a quorum",
            "{n1 n2} could not be reached, and {1} of {3} acceptors is not a quorum",
        ),
    ),
)
