"""The commands and questions that Raft and Multi-Paxos add to those of the store.

They are used for grammar, help and completion, and import no algorithm.
"""

from playground.model import NUMBER, TRUTH, Flags, Form, Forms, Question

RULES = r"""
FORCE_FLAG.5: /--force(?=\s*($|#|(on|then|after|refused)\b))/
"""

FORMS = Forms(
    verbs="playground.systems.replicated.language.verbs",
    answers="playground.systems.replicated.language.questions",
    commands=(
        Form(
            "transfer",
            "[SERVICE:] transfer NODE",
            "transfer the leadership to this node",
            "raft: transfer n3",
            grammar='"transfer" node -> transfer',
        ),
        Form(
            "members",
            "[SERVICE:] members NODES [--force]",
            "set the voters, or a balancer's worker pool; "
            "rejected if a majority of them cannot be reached, unless forced; "
            "--force also recovers from a lost quorum, and may lose writes",
            "members n1 n2 n3",
            grammar='"members" nodes [FORCE_FLAG] -> members',
        ),
        Form(
            "endpoints",
            "[SERVICE:] endpoints NODES",
            "set the servers that one client connects to, until it restarts",
            "raft: endpoints n2 n3",
            grammar='"endpoints" nodes -> endpoints',
        ),
    ),
    questions=(
        Question(
            "commit",
            1,
            2,
            "commit(SERVICE | NODE)",
            "the commit index; for a service, the highest",
            "commit(raft) >= 10",
            gives=NUMBER,
        ),
        Question(
            "applied",
            1,
            2,
            "applied(SERVICE | NODE)",
            "the index of the last applied entry",
            "applied(n3) == commit(raft)",
            gives=NUMBER,
        ),
        Question(
            "last",
            1,
            2,
            "last(SERVICE | NODE)",
            "the index of the last entry in the log",
            "last(n3) < last(n1)",
            gives=NUMBER,
        ),
        Question(
            "snapshot",
            1,
            2,
            "snapshot(SERVICE | NODE)",
            "the index of the last entry in the snapshot",
            "snapshot(n5) > 0",
            gives=NUMBER,
        ),
        Question(
            "voter",
            1,
            2,
            "voter(NODE [, SERVICE])",
            "whether the node votes in the leader's configuration",
            "voter(n4)",
            gives=TRUTH,
        ),
        Question(
            "learner",
            1,
            2,
            "learner(NODE [, SERVICE])",
            "whether the node receives the log without a vote",
            "learner(n5)",
            gives=TRUTH,
        ),
        Question(
            "lease",
            1,
            2,
            "lease(NODE [, SERVICE])",
            'whether the node can serve reads without contacting a quorum, with `reads = "lease"`',
            "lease(n1)",
            gives=TRUTH,
        ),
        Question(
            "logs-equal",
            1,
            1,
            "logs-equal(SERVICE)",
            "whether all nodes that are up have the same log end, commit index and store",
            "logs-equal(raft)",
            gives=TRUTH,
        ),
    ),
    rules=RULES,
    terminals={"FORCE_FLAG": "--force"},
    flags={"FORCE_FLAG": Flags({"members": ("--force",)})},
)
