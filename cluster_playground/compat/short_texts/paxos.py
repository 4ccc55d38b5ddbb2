"""The short texts of the notes of `algorithms/paxos`."""

from algorithms.paxos import rules

TEXTS = {
    rules.PHASE_1B: "promises {ballot}: it will accept nothing below, in any slot",
    rules.WIPED: "ignores {candidate}'s ballot {ballot}: it was wiped, and knows nothing of these slots",
    rules.STICKINESS: "ignores {candidate}'s ballot {ballot}: it has just heard {leader}",
    rules.FOLLOW: "follows {leader} in ballot {ballot}",
    rules.LOST_DISK: "{leader} proposes in this server's own ballot {ballot}: a disk was lost",
    rules.PRE_PREPARE: "its timer ran out: asks who misses a leader as well",
    rules.OUTSIDER: "hears no leader, and is no acceptor: asks whether that is still so",
    rules.LEAD: "leads in ballot {ballot}: {count} have promised it, for all slots",
    rules.CHOSEN: "commit index -> {slot}: a quorum has accepted it, on disk",
    rules.IN_ORDER: "slot {slot} is chosen, and waits for slot {earlier}",
    rules.LEARN: "commit index -> {slot}, as leader {leader} reports",
    rules.CATCH_UP: "commit index -> {slot}: learns what it has missed",
    rules.PHASE_1A: "prepares ballot {ballot} for all slots from {slot} on",
    rules.LEARN_FIRST: "{learners} must learn what is chosen before they count",
    rules.TAKE_SNAPSHOT: "takes a snapshot up to slot {slot}; its log begins at {first} now",
    rules.SEND_SNAPSHOT: (
        "sends {follower} the snapshot up to {slot}: it needs slot {needed}, the log begins at {first}"
    ),
    rules.RECEIVE_SNAPSHOT: "begins to receive {leader}'s snapshot up to slot {slot}",
    rules.INSTALL_SNAPSHOT: "installs the snapshot up to slot {slot}",
    rules.ANSWER_PRE_PREPARE: "advises {candidate} to make no new ballot: it hears {leader}",
    rules.MAY_STILL_LEAD: "advises {candidate} to make no new ballot: it hears a leader",
    rules.JUST_PROMISED: "advises {candidate} to make no new ballot: it has just promised {promised}",
    rules.TOO_FEW_PROMISES: "too few have promised in time",
    rules.ABANDON_BALLOT: "gives up in ballot {ballot}: {reason}",
    rules.STOP_TRYING: "gives up in ballot {ballot}: {reason}",
    rules.CHECK_QUORUM: "it has heard {count} for an election timeout, and a quorum of phase 2 is {quorum}",
    rules.STOP_LEADING: "stops leading in ballot {ballot}: {reason}",
    rules.HIGHER_BALLOT: "{other} prepares {promised}",
    rules.OWN_HIGHER_BALLOT: "makes a higher ballot",
    rules.OTHER_LEADS: "{other} leads in ballot {promised}",
    rules.NO_ACCEPTOR: "it is not an acceptor",
    rules.P1A: "refuses to prepare {ballot}: it has promised {promised}",
    rules.REFUSE_LEADER: "refuses {candidate}'s ballot {ballot}: it has promised {promised}",
    rules.OTHER_HAS_PROMISED: "{other} has promised {promised}",
    rules.P2C: "proposes again what it has found in {slots}",
    rules.HOLES: "nothing was reported for {holes:,}: no-ops fill the holes",
    rules.TWO_VALUES: "{chosen} is chosen in slot {slot}, not {proposed}!",
    rules.BOOT: "boots: has promised {promised}, has accepted up to slot {slot}",
    rules.BOOT_FROM_SNAPSHOT: (
        "boots: has promised {promised}, has accepted up to slot {slot}, and a snapshot up to {snapshot}"
    ),
    rules.TORN: "drops its last log record, {index}, which is torn and was never acknowledged",
    rules.ALPHA: "proposes acceptors {acceptors} in slot {slot}, to count from {start}",
    rules.CONFIGURATION_CHOSEN: "acceptors {acceptors} is chosen in slot {slot}: it counts from slot {start} on",
    rules.CONFIGURATION_IN_FORCE: "acceptors {acceptors}: from slot {start} on, and all before it is chosen",
    rules.FILL_ALPHA: "fills {slots} with no-ops, so that the configuration may count",
    rules.ONE_CHANGE: "does not make {acceptors} the acceptors yet: {obstacle}",
    rules.IMPOSSIBLE_CHANGE: "refuses to make {acceptors} the acceptors: {obstacle}",
    rules.CHANGE_DONE: "the change is done: acceptors {acceptors}",
    rules.REMOVED: "the configuration in force is without it",
    rules.NO_LONGER_ACCEPTOR: "it has learned that it is no longer an acceptor",
    rules.GIVE_UP_CHANGE: "gives up making {acceptors} the acceptors: {obstacle}",
    rules.FORCED: (
        "makes {acceptors} the acceptors by force: whatever {lost} chose beyond the log of {server}, which ends at "
        "{slot}, is lost"
    ),
    rules.BEING_FORCED: "the acceptors are being forced",
}
