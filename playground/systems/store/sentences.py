"""The templates that the key-value stores share: what their clients ask for, and how a request ends."""

from __future__ import annotations

from playground.session.events.common_sentences import GATEWAYS
from playground.session.events.templates import Sentences

STORE = Sentences(
    title="clients of the key-value stores (raft, paxos, primary_backup and ring)",
    terms=("k1 is a key, and blue is a value."),
    shared=(GATEWAYS,),
    client_events=(
        (
            "{get k1} failed: {no answer from n1 in 3 tries}",
            "@ give[s] up on [its|their] {get k1}: {no answer from n1 in 3 tries}.",
        ),
        (
            "{put k1 blue} may or may not be done: {no answer from n1 in 3 tries}",
            "@ cannot tell whether [its|their] {put k1 blue} took effect: {no answer from n1 in 3 tries}.",
        ),
    ),
    phrases=(
        ("get {k1}", "read of {k1}", "{} failed: no answer from n1 in 3 tries"),
        ("put {k1} {blue}", "write of the value {blue} to {k1}", "{} failed: no answer from n1 in 3 tries"),
        ("no answer from {n1, n2} in {3} tries", "{n1, n2} did not answer in {3} attempts", "get k1 failed: {}"),
        ("no answer from {n1, n2} in 1 try", "{n1, n2} did not answer", "get k1 failed: {}"),
    ),
)
