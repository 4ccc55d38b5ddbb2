"""The templates for what all replicated logs note: clients, reads and the transfer of leadership."""

from __future__ import annotations

from playground.session.events.templates import Sentences
from playground.systems.store.sentences import STORE

REPLICATED = Sentences(
    shared=(STORE,),
    events=(
        # Clients
        ("begins life {2} as client {c1.2.1}", "@ start[s] again, with a new session."),
        ("begins life 1 as client {c1.1.1}", "@ start[s]."),
        (
            "{get k1}: no answer from {n1} in {200 ms}, tries {n2}",
            "@ get[s] no answer from {n1} in {200 ms} and [retries|retry] [its|their] {get k1} on {n2}.",
        ),
        (
            "{get k1}: no answer from {n1} in {200 ms}, tries it again",
            "@ get[s] no answer from {n1} in {200 ms} and [retries|retry] [its|their] {get k1} on the same server.",
        ),
        (
            "{get k1}: {n1} does not lead, redirected to {n2}",
            "@ [is|are] redirected from {n1} to the leader {n2} for [its|their] {get k1}.",
        ),
        (
            "{get k1}: {n1} does not lead and names no leader, waits a little",
            "@ will retry [its|their] {get k1} shortly: {n1} knows of no leader.",
        ),
        (
            "{get k1}: {n1} has expired the session, retries in a new one",
            "@ [retries|retry] [its|their] {get k1} in a new session: {n1} has expired the old one.",
        ),
        (
            "{transfer n2}: refused by {n1}: {another change is under way}; an earlier try may be the reason, "
            "retries later",
            "@ will retry [its|their] {transfer n2}, because an earlier attempt may have taken effect and "
            "caused {n1}'s refusal: {another change is under way}.",
        ),
        (
            "{transfer n2}: refused by {n1}: {another change is under way}; that will pass, retries in {50 ms}",
            "@ wait[s] {50 ms} before retrying [its|their] {transfer n2}. {n1} refused it because "
            "{another change is under way}.",
        ),
        (
            "{transfer n2} failed: {n1}: {another change is under way}",
            "@ give[s] up [its|their] {transfer n2}: {n1} answered that {another change is under way}.",
        ),
        (
            "{transfer n2} may or may not be done: {n1}: {another change is under way}",
            "@ cannot tell whether [its|their] {transfer n2} took effect. The last answer, from {n1}, was that "
            "{another change is under way}.",
        ),
        # Reads
        (
            "answers a read of {k1} from its own store, which may be stale",
            "@ answer[s] a read of {k1} from [its|their] local state, which may be stale.",
        ),
        (
            "holds a read of {k1} until the log is committed up to {12}",
            "@ delay[s] a read of {k1} until log entry {12} is committed.",
        ),
        ("answers a read of {k1} under its lease", "@ answer[s] a read of {k1} under [its|their] leader lease."),
        (
            "asks a quorum whether it still leads, for a read at index {12}",
            "@ confirm[s] [its|their] leadership with a quorum before serving a read at index {12}.",
        ),
        # Leadership transfer and shutdown
        (
            "is asked to shut down: tries to hand over to {n2} first",
            "@ [tries|try] to transfer leadership to {n2} before shutting down.",
        ),
        (
            "takes no new requests until {n2} leads, or an election timeout has passed",
            "@ start[s] to transfer leadership to {n2} and accept[s] no requests meanwhile.",
        ),
        (
            "{n2} has the whole log: tells it to campaign now",
            "@ tell[s] {n2}, which has the whole log, to start an election now.",
        ),
        (
            "is to take over from {n1}: does not wait for its timer",
            "@ start[s] an election at once, because {n1} is transferring leadership.",
        ),
        (
            "{n2} has not taken over within an election timeout: leads on",
            "@ remain[s] the leader: {n2} did not take over within an election timeout.",
        ),
        ("shuts down", "@ shut[s] down."),
        (
            "drops its last log record, {12}, which is torn and was never acknowledged",
            "@ discard[s] log record {12}, which was only partly written and never acknowledged.",
        ),
    ),
    phrases=(
        ("cas {k1} {red} {blue}", "compare-and-set of {k1} from {red} to {blue}"),
        ("cas {k1} null {blue}", "compare-and-set of {k1} from empty to {blue}"),
        ("append {k1} {blue}", "append of {blue} to {k1}"),
        ("members {n1 n2 n3}", "request to make {n1 n2 n3} the members"),
        ("members {n1 n2 n3} --force", "request to make {n1 n2 n3} the members by force"),
        ("transfer {n2}", "request to make {n2} the leader"),
        ("no server accepted it in {3} tries", "no server accepted it in {3} attempts"),
        ("no server accepted it in 1 try", "no server accepted it"),
        ("{n1 n2} could not be reached", "{n1 n2} could not be reached"),
    ),
)
