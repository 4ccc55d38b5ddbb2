"""The short texts of the notes of `algorithms/raft`."""

from algorithms.raft import rules

TEXTS = {
    rules.BACK_UP: "{follower}'s log does not agree at {index}: goes back to {next_index}",
    rules.COMMIT: "commit index -> {index}: a majority has it on disk",
    rules.NO_VOTER: "hears no leader, but has no vote: waits",
    rules.PRE_VOTE: "its timer ran out: asks who would vote for it in term {term}",
    rules.CAMPAIGN: "candidate of term {term}, votes for itself",
    rules.VOTE: "votes for {candidate} in term {term}",
    rules.CHANGE_DONE: "the change is done: the voters are {voters}",
    rules.FOLLOW: "follows {leader} in term {term}",
    rules.TWO_LEADERS: "{leader} leads term {term} as well: a server has voted twice",
    rules.STALE_TERM: "refuses {leader}'s entries of term {old_term}: the current term is {term}",
    rules.TRUNCATE: "truncates its log from index {index} on: {leader} has other entries there",
    rules.LOST_COMMIT: "{leader} overwrites entry {index}, which was thought committed!",
    rules.LEARN_COMMIT: "commit index -> {index}, as leader {leader} reports",
    rules.TAKE_SNAPSHOT: "takes a snapshot up to index {index}; its log begins at {first} now",
    rules.SEND_SNAPSHOT: (
        "sends {follower} the snapshot up to {index}: it needs entry {needed}, the log begins at {first}"
    ),
    rules.SNAPSHOT_SENT: "{follower} has installed the snapshot up to {index}",
    rules.RECEIVE_SNAPSHOT: "begins to receive {leader}'s snapshot up to index {index}",
    rules.STALE_CANDIDATE: "the current term is {term}",
    rules.NEWER_TERM: "{other} is in term {term}, we are in {old_term}",
    rules.STEP_DOWN: "steps down: {reason}",
    rules.GIVE_UP_CANDIDACY: "gives up: {reason}",
    rules.GIVE_UP_PRE_VOTE: "does not campaign: {reason}",
    rules.ONE_VOTE: "it has voted for {other}",
    rules.REFUSE_VOTE: "refuses {candidate} its vote in term {term}: {reason}",
    rules.WIN: "wins term {term} with {votes} votes",
    rules.TALLY: "{count} of {voter_count}",
    rules.JOINT_TALLY: "{old_count} of {old_voter_count} and {count} of {voter_count}",
    rules.LOSE: "{leader} has won term {term}",
    rules.UP_TO_DATE: "its log ends in term {old_term}, ours in {term}",
    rules.LOG_TOO_SHORT: "its log ends at index {last}, ours at {index}",
    rules.STICKINESS: "ignores {candidate}'s campaign for term {term}: it has just heard {leader}",
    rules.STICK_TO_UNKNOWN: "ignores {candidate}'s campaign for term {term}: it has just heard a leader",
    rules.STICK_TO_ITSELF: "ignores {candidate}'s campaign for term {term}: it has just heard itself",
    rules.LEASE_MAY_RUN: "a leader may still hold a lease",
    rules.CHECK_QUORUM: "it has heard only {votes} for an election timeout",
    rules.ANSWER_PRE_VOTE: "would not vote for {candidate} in term {term}: {reason}",
    rules.STILL_LEADS: "{leader} leads",
    rules.MAY_STILL_LEAD: "a leader leads",
    rules.CONSISTENCY_CHECK: (
        "refuses {leader}'s entries after index {index} of term {term}: its own log has term {old_term} there"
    ),
    rules.ENTRIES_MISSING: (
        "refuses {leader}'s entries after index {index} of term {term}: its own log ends at {last}"
    ),
    rules.BOOT: "boots in term {term} with a log up to {index}",
    rules.BOOT_FROM_SNAPSHOT: "boots in term {term} with a log up to {index}, and a snapshot up to {snapshot}",
    rules.TORN: "drops its last log record, {index}, which is torn and was never acknowledged",
    rules.INSTALL_SNAPSHOT: "installs the snapshot up to index {snapshot} and discards its log",
    rules.INSTALL_AND_KEEP: "installs the snapshot up to index {snapshot} and keeps the log after it, up to {index}",
    rules.ADOPT_CONFIGURATION: "the configuration is now {configuration}",
    rules.VOTERS: "{voters}",
    rules.JOINT_VOTERS: "{old} and {voters} together",
    rules.WITH_LEARNERS: "{configuration}, with {learners} learning",
    rules.REMOVED: "the new configuration is committed without it",
    rules.LEARNERS: "appends the configuration {configuration}; it is in effect from now on",
    rules.JOINT: "appends the configuration {configuration}; it is in effect from now on",
    rules.ROUNDS: "{follower} needed {milliseconds:g} ms for a round; round {round} begins",
    rules.CAUGHT_UP: "{follower} has caught up, up to index {index}",
    rules.GIVE_UP_CHANGE: "gives up making {voters} the voters: {obstacle}",
    rules.CANCEL_EARLIER_CHANGE: "the leader that wanted {learners} as voters is gone: they stop learning",
    rules.ONE_CHANGE: "does not make {voters} the voters yet: {obstacle}",
    rules.FORCED: (
        "makes {voters} the voters by force: whatever {lost} committed beyond the log of {server}, which ends at "
        "{index}, is lost"
    ),
    rules.BEING_FORCED: "the voters are being forced",
    rules.WIPED: "its log ends at index {last}, before the members changed",
}
