"""The templates for the notes of Paxos for one value."""

from __future__ import annotations

from playground.session.events.templates import Sentences

SYNOD = Sentences(
    events=(
        ("begins ballot {2.n1}", "@ start[s] ballot {2.n1} and ask[s] for promises."),
        (
            "proposes {red} in {2.n1}: none of {n1, n2} has accepted anything",
            "@ propose[s] {red} in ballot {2.n1}: the promises of {n1, n2} report no accepted value.",
        ),
        (
            "proposes {red} in {2.n1}: {n1, n2} report that it was accepted in {1.n2}",
            "@ must propose {red} in ballot {2.n1}: the promises of {n1, n2} show that {red} was accepted in ballot "
            "{1.n2}.",
        ),
        ("refuses {n1}'s {2.n1}: it has promised {3.n2}", "@ reject[s] {n1}'s ballot {2.n1}, having promised {3.n2}."),
        (
            "{n3 refuses 2.n1}: {3.n2} has begun; waits before it tries a higher one",
            "@ back[s] off before trying a ballot above {3.n2}: {n3 refuses 2.n1}.",
        ),
        (
            "{n3 refuses 2.n1}: {3.n2} has begun; tries a higher one at once",
            "@ immediately [tries|try] a ballot above {3.n2}: {n3 refuses 2.n1}.",
        ),
        (
            "{red} is chosen: {n1, n2} have accepted {2.n1}",
            "@ learn[s] that {red} is chosen: {n1, n2} accepted it in ballot {2.n1}.",
        ),
        (
            "{red} was accepted, and no answer shows whether it is chosen: proposes it",
            "@ cannot tell whether the accepted value {red} is chosen, and propose[s] it again.",
        ),
        ("{n1} has not answered; asks {n2}", "@ get[s] no answer from {n1} and [retries|retry] on {n2}."),
    ),
    phrases=(
        ("{n3} refuses {2.n1}", "{n3} has rejected ballot {2.n1}"),
        ("{2.n1} is overtaken", "ballot {2.n1} has been overtaken"),
    ),
)
