"""The commands and questions of single-decree Paxos.

They are used for grammar, help and completion, and import no algorithm.
"""

from playground.model import NODE, NUMBER, Form, Forms, Gives, Question

FORMS = Forms(
    verbs="playground.systems.synod.language.verbs",
    answers="playground.systems.synod.language.questions",
    commands=(
        Form(
            "propose",
            "[SERVICE:] propose VALUE [at NODE] [on CLIENT]",
            "make this server propose a value; returns the chosen value",
            "propose red at n1",
            grammar='"propose" value ["at" NAME] -> propose',
        ),
        Form(
            "learn",
            "[SERVICE:] learn [at NODE] [on CLIENT]",
            "ask a server which value was chosen; if the acceptors' replies are inconclusive, the server proposes one",
            "learn at n3",
            grammar='"learn" ["at" NAME] -> learn',
        ),
    ),
    questions=(
        Question(
            "chosen",
            1,
            2,
            "chosen(SERVICE | NODE)",
            "the chosen value (two as a|b); for a node, the value that it has learned",
            "chosen(synod) == red",
        ),
        Question(
            "ballot",
            1,
            2,
            "ballot(SERVICE | NODE)",
            "the newest round that the node itself has started; for a service, the highest",
            "ballot(synod) < 10",
            gives=NUMBER,
        ),
        Question(
            "promised",
            1,
            2,
            "promised(NODE [, SERVICE])",
            "the round of the ballot that the node has promised",
            "promised(n2) == 1",
            gives=NUMBER,
        ),
        Question(
            "accepted",
            1,
            2,
            "accepted(NODE [, SERVICE])",
            "the value that the node accepted last",
            "accepted(n2) == red",
        ),
        Question(
            "acceptors",
            1,
            2,
            "acceptors(VALUE [, SERVICE])",
            "the acceptors that have accepted this value",
            "count(acceptors(red)) == 3",
            gives=NODE,
        ),
        Question(
            "phase",
            1,
            2,
            "phase(NODE [, SERVICE])",
            "the phase of the proposer: idle, prepare, accept or waiting",
            "phase(n1) == accept",
            gives=Gives("word", ("idle", "prepare", "accept", "waiting")),
        ),
    ),
)
