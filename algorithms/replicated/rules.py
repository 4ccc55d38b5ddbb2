"""The rules that notes cite about requests and clients, whichever consensus orders the log.

Sections are those of Ongaro's dissertation (2014). Ids never change: coverage, lessons and translations refer to them.
"""

from __future__ import annotations

from algorithms.machine import Rule

# ---------------------------------------------------------------- handing leadership over

TRANSFER = Rule(
    "replicated.3.10.transfer",
    "dissertation 3.10",
    "@ start[s] to transfer leadership to {target} and accept[s] no requests meanwhile.",
)
"""A leader that hands over takes no new requests."""
TIMEOUT_NOW = Rule(
    "replicated.3.10.timeout_now",
    "dissertation 3.10",
    "@ tell[s] {target}, which now has the whole log, to start an election at once.",
)
"""Once its successor has the whole log, the leader tells it to campaign."""
TAKE_OVER = Rule(
    "replicated.3.10.take_over",
    "dissertation 3.10",
    "@ start[s] an election at once, because {leader} is handing over the leadership.",
)
"""The successor campaigns at once."""
TRANSFER_ABORTED = Rule(
    "replicated.3.10.aborted",
    "dissertation 3.10",
    "@ remain[s] the leader: {target} did not take over within an election timeout.",
)
"""If nothing comes of it within an election timeout, the leader leads on."""
SHUT_DOWN = Rule("replicated.3.10.shut_down", "dissertation 3.10", "@ shut[s] down.")
"""A leader that is asked to stop hands over first."""
HAND_OVER_FIRST = SHUT_DOWN.worded("@ [tries|try] to transfer leadership to {target} before shutting down.")

# ---------------------------------------------------------------- reads that do not pass through the log

LOCAL_READ = Rule(
    "replicated.6.4.local",
    "dissertation 6.4",
    "@ serve[s] a read of {key} from [its|their] local state, which may be stale.",
)
"""A server answers from its own store, which may be stale."""
HELD_READ = Rule(
    "replicated.6.4.held", "dissertation 6.4", "@ delay[s] a read of {key} until log entry {index} is committed."
)
"""A new leader holds reads until it knows all that is committed."""
READ_INDEX = Rule(
    "replicated.6.4.read_index",
    "dissertation 6.4",
    "@ need[s] a quorum to confirm [its|their] leadership before serving a read at index {index}.",
)
"""A leader asks a quorum whether it still leads before it answers a read."""
LEASE_READ = Rule(
    "replicated.6.4.1", "dissertation 6.4.1", "@ serve[s] a read of {key} under [its|their] leader lease."
)
"""Under a lease it need not ask, as no other leader can have been elected."""

# ---------------------------------------------------------------- requests that reach a follower

PUBLISHED = Rule(
    "replicated.publish",
    "etcd's publishV3",
    "@ [has|have] applied [its|their] own publish entry, and now accept[s] clients.",
)
"""A member of etcd has caught up after its start."""
FORWARD_REQUEST = Rule(
    "replicated.6.2.forward", "dissertation 6.2", "@ forward[s] a request for {key} to the leader {leader}."
)
"""A server that does not lead passes a request on to the leader, and the answer back."""
HOLD_REQUEST = FORWARD_REQUEST.worded("@ hold[s] a request for {key} until a leader is known.")

# ---------------------------------------------------------------- clients

FIND_LEADER = Rule(
    "replicated.6.2",
    "dissertation 6.2",
    "@ get[s] no response from {server} in {milliseconds:g} ms and [retries|retry] [its|their] {request} on {target}.",
)
"""A client tries one server after the other, and follows their hints, until it finds the leader."""
TRY_THE_SAME = FIND_LEADER.worded(
    "@ get[s] no response from {server} in {milliseconds:g} ms and [retries|retry] [its|their] {request} on the "
    "same server."
)
RETRY_AT_BUSY = FIND_LEADER.worded("@ [retries|retry] [its|their] {request} on {server}, which is busy with others.")
REDIRECTED = FIND_LEADER.worded(
    "@ [retries|retry] [its|their] {request} on {target}: {server} says that {target} is the leader."
)
NO_LEADER_KNOWN = FIND_LEADER.worded("@ will retry [its|their] {request} shortly: {server} rejected it.")
GET = FIND_LEADER.worded("read of {key}")
PUT = FIND_LEADER.worded("write of the value {value} to {key}")
COMPARE_AND_SET = FIND_LEADER.worded("compare-and-set of {key} (from {old_value} to {value})")
SET_IF_ABSENT = FIND_LEADER.worded("compare-and-set of {key} (from no value to {value})")
APPEND = FIND_LEADER.worded("request to append the value {value} to {key}")
CHANGE_MEMBERS = FIND_LEADER.worded("request to change the members to {voters}")
FORCE_MEMBERS = FIND_LEADER.worded("forced membership change (new members: {voters})")
ADD_MEMBER = FIND_LEADER.worded("request to add the member {server}")
REMOVE_MEMBER = FIND_LEADER.worded("request to remove the member {server}")
MAKE_LEADER = FIND_LEADER.worded("request to make {target} the leader")
NEW_SESSION = Rule("replicated.6.3.new_session", "dissertation 6.3", "Client[|s] @ start[s].")
"""Every life of a client has a session of its own."""
SESSION_AFTER_RESTART = NEW_SESSION.worded("Client[|s] @ restart[s] with a new session.")
SESSION_EXPIRED = Rule(
    "replicated.6.3.expired",
    "dissertation 6.3",
    "@ [retries|retry] [its|their] {request} in a new session: {server} says that the old session has expired.",
)
"""A client whose session has expired opens a new one, if no earlier try can have been applied."""
UNKNOWN_OUTCOME = Rule(
    "replicated.6.3.unknown", "dissertation 6.3", "@ cannot tell whether [its|their] {request} took effect: {failure}."
)
"""Without an answer, a client cannot know whether its command was applied."""
REFUSED = Rule("replicated.refused", "", "@ give[s] up on [its|their] {request}: {failure}.")
"""A request failed, or is refused for now. No paper is the source of that."""
REFUSED_FOR_NOW = REFUSED.worded("@ will wait {milliseconds:g} ms and then retry [its|their] {request}: {reason}.")
REFUSED_BY_OWN_TRY = REFUSED.worded(
    "@ will retry [its|their] {request}: {reason}. The cause may be @'s own earlier attempt."
)
ANSWERED = REFUSED.worded("{server} responded that {obstacle}")

TORN_RECORD = "@ discard[s] log record {index}, which was only partly written."
"""The sentence of a rule that each algorithm has under an id of its own."""
