"""The templates for the notes of the keeper: Zab, sessions, and the recipes of clients."""

from __future__ import annotations

from playground.session.events.common_sentences import GATEWAYS
from playground.session.events.templates import Sentences

KEEPER = Sentences(
    shared=(GATEWAYS,),
    events=(
        # Election and discovery
        (
            "votes for {n3} in round {2}: its history ends at {0x1_0000000c}, epoch {1}",
            "@ vote[s] for {n3} in round {2}. {n3}'s last zxid is {0x1_0000000c}, and its epoch is {1}.",
        ),
        (
            "is elected in round {2}: asks a quorum for its epochs",
            "@ [is|are] elected in round {2} and wait[s] for a quorum of servers to report their accepted epochs.",
        ),
        ("follows {n3}, elected in round {2}", "@ follow[s] {n3}, which was elected in round {2}."),
        ("proposes epoch {2}", "@ propose[s] epoch {2}."),
        (
            "a quorum has promised epoch {2}: it begins with the history up to {0x1_0000000c}",
            "A quorum has accepted epoch {2} from @. It starts with the transactions up to zxid {0x1_0000000c}.",
        ),
        (
            "is established: epoch {2} begins, committed up to {0x1_0000000c}",
            "@ start[s] to lead epoch {2}, with everything up to zxid {0x1_0000000c} committed.",
        ),
        ("steps down: {it has heard no quorum for 5 ticks}", "@ step[s] down: {it has heard no quorum for 5 ticks}."),
        ("leaves {n3}: {it is silent}", "@ stop[s] following {n3}: {it is silent}."),
        ("has not heard {n2} for {5} ticks: drops it", "@ drop[s] {n2}, which has been silent for {5} tick(s)."),
        # Synchronisation
        (
            "sends {n2} a DIFF after {0x1_0000000c}: {3} transactions",
            "@ send[s] {n2} the {3} transaction(s) after zxid {0x1_0000000c} (DIFF).",
        ),
        (
            "sends {n2} a DIFF after {0x1_0000000c}: 0 transactions",
            "@ send[s] {n2} an empty DIFF: there are no transactions after zxid {0x1_0000000c}.",
        ),
        (
            "{n2} is at {0x1_0000000f}, which is not in our history: TRUNC to {0x1_0000000c}",
            "@ tell[s] {n2} to truncate its log to zxid {0x1_0000000c} (TRUNC): the leader's history lacks "
            "{0x1_0000000f}.",
        ),
        (
            "{n2} is at {0x1_00000003}, our log begins after {0x1_00000009}: SNAP at {0x1_0000000c}",
            "@ send[s] {n2} a snapshot at zxid {0x1_0000000c} (SNAP): {n2} is at {0x1_00000003}, and the "
            "leader's log starts after {0x1_00000009}.",
        ),
        (
            "truncates its log after {0x1_0000000c}: the rest is not in the leader's history",
            "@ truncate[s] [its log|their logs] after zxid {0x1_0000000c}: the rest is not in the leader's history.",
        ),
        (
            "installs the leader's snapshot at {0x1_0000000c}",
            "@ install[s] the leader's snapshot at zxid {0x1_0000000c}.",
        ),
        ("{n2} is synchronised: UPTODATE", "@ allow[s] {n2} to serve clients, now that {n2} is up to date (UPTODATE)."),
        (
            "is synchronised with {n3}, committed up to {0x1_0000000c}",
            "@ [is|are] in sync with {n3} and [has|have] committed everything up to zxid {0x1_0000000c}.",
        ),
        (
            "takes a snapshot at {0x1_0000000c}; its log now begins at {0x1_00000009}",
            "@ take[s] a snapshot at zxid {0x1_0000000c} and keep[s] the log from {0x1_00000009}.",
        ),
        (
            "drops the last record of its log, number {12}: it is torn, so it was never acked",
            "@ discard[s] log record {12}, which was only partly written and never acknowledged.",
        ),
        # Sessions
        (
            "refuses {c1}: {n1} has applied {0x1_00000009}, and the client has seen {0x1_0000000c}",
            "@ refuse[s] {c1}'s connection: {c1} has seen zxid {0x1_0000000c}, but the server has only applied "
            "{0x1_00000009}.",
        ),
        (
            "the session {0x7} has moved from {n1} to {n2}",
            "@ record[s] that session {0x7} has moved from {n1} to {n2}.",
        ),
        ("the session {0x7} of {c1} has expired", "@ expire[s] session {0x7} of {c1}."),
        (
            "removes {/locks}, which is no longer used",
            "@ delete[s] {/locks}, which is an empty container znode or an expired TTL znode.",
        ),
        (
            "shuts down: closes its connections, so that nobody has to wait for it",
            "@ close[s] [its|their] connections and shut[s] down.",
        ),
        ("is connected to {n1}, session {0x7}", "@ connect[s] to {n1} with the new session {0x7}."),
        ("is connected to {n1}, session {0x7}, as before", "@ reconnect[s] to {n1} and keep[s] session {0x7}."),
        (
            "is read-only connected to {n1}, session {0x7}",
            "@ connect[s] to {n1} in read-only mode, with the new session {0x7}.",
        ),
        (
            "is read-only connected to {n1}, session {0x7}, as before",
            "@ reconnect[s] to {n1} in read-only mode and keep[s] session {0x7}.",
        ),
        ("has lost {n1}: {n1 says quorum}", "@ lose[s] [its connection|their connections] to {n1}: {n1 says quorum}."),
        ("its session {0x7} has expired", "@ learn[s] that session {0x7} has expired."),
        ("is notified: {/config} {created}", "@ [is|are] notified by a watch that {/config} was {created}."),
        ("is notified: {/config} data changed", "@ [is|are] notified by a watch that the data of {/config} changed."),
        (
            "is notified: {/config} children changed",
            "@ [is|are] notified by a watch that the children of {/config} changed.",
        ),
        # Recipes
        (
            "has {/lock}: its znode {lock-0000000003} is {the lowest}, token {0x10000000c}",
            "@ acquire[s] {/lock} with fencing token {0x10000000c}: the sequence number of [its|their] znode "
            "{lock-0000000003} is {the lowest}.",
        ),
        ("loses the {lock} {/lock} with its session", "@ lose[s] the {lock} {/lock}, because the session has ended."),
        (
            "does not know whether it has a znode under {/lock}: creates another one",
            "@ cannot tell whether [its|their] znode under {/lock} was created, and create[s] another.",
        ),
        (
            "finds its own znode {lock-0000000003} again",
            "@ got no reply to a create request, but find[s] that [its|their] znode {lock-0000000003} was created.",
        ),
        (
            "replaces {/group/c1} of its former session",
            "@ delete[s] and recreate[s] the znode {/group/c1}, which [its|their] earlier session left behind.",
        ),
        (
            "{printer} rejects {c1}'s write: its token is older than one that it has seen",
            "@ reject[s] {c1}'s write to {printer}: the fencing token is out of date.",
        ),
    ),
    phrases=(
        ("it is silent", "no messages arrive from it any more"),
        ("it does not answer", "the server does not answer"),
        (
            "it is read-only, and {n2} has a quorum",
            "the client is leaving a read-only server for {n2}, which has a quorum",
        ),
        ("it was asked to connect elsewhere", "a command told the client to reconnect"),
        ("{n1} says quorum", "{n1} has no quorum"),
        ("{n1} says quorum is back", "{n1} has a quorum again and leaves read-only mode"),
        ("{n1} says it shuts down", "{n1} is shutting down"),
        ("{n1} says moved", "the session has moved to another server"),
        ("{n1} does not know the connection", "{n1} has reset the connection"),
        ("it has heard no quorum for {5} ticks", "contact with a quorum was lost {5} tick(s) ago"),
        ("{10} ticks were not enough for {discovery}", "the {discovery} phase did not finish within {10} tick(s)"),
        ("{n2} has accepted epoch {3}, which is newer than ours", "{n2} has accepted the newer epoch {3}"),
        (
            "{n2} is ahead, at {0x1_0000000c} of epoch {1}",
            "{n2} has a newer history, up to zxid {0x1_0000000c} in epoch {1}",
        ),
        (
            "its epoch {2} is older than {3}, which is accepted",
            "the proposed epoch {2} is older than epoch {3}, which is already accepted",
        ),
        (
            "it cannot truncate its log to {0x1_0000000c} and needs a snapshot",
            "the log cannot be truncated to zxid {0x1_0000000c}, so a snapshot is needed",
        ),
    ),
)
