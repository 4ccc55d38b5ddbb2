"""The commands and questions of every key-value store: on a replicated log, on a ring, on a primary with backups.

They are used for grammar, help and completion, and import no algorithm.
"""

from playground.model import Flags, Form, Forms, Question

RULES = r"""
reach: (REACH_FLAG INTEGER)*
REACH_FLAG.4: /--[nrw](?=\s+\d+(?![\w.%]))/
"""

FORMS = Forms(
    verbs="playground.systems.store.language.verbs",
    answers="playground.systems.store.language.questions",
    commands=(
        Form(
            "put",
            "[SERVICE:] put KEY VALUE [--n N] [--w W] [on CLIENT]",
            "set a key; a ring sends it to N nodes, and W of them must store it",
            "put x 1",
            grammar='"put" key value reach -> put',
        ),
        Form(
            "get",
            "[SERVICE:] get KEY [--n N] [--r R] [on CLIENT]",
            "read a key; a ring queries N nodes, and R of them must respond",
            "get x --r 1 on c1",
            grammar='"get" key reach -> get',
        ),
        Form(
            "cas",
            "[SERVICE:] cas KEY OLD NEW [on CLIENT]",
            "set a key to NEW if its current value is OLD (compare-and-set)",
            "cas x 1 2",
            grammar='"cas" key value value -> cas',
        ),
        Form(
            "append",
            "[SERVICE:] append KEY TEXT [on CLIENT]",
            "append a string to the value of a key",
            'append x "abc"',
            grammar='"append" key value -> append',
        ),
    ),
    questions=(
        Question(
            "value",
            1,
            2,
            "value(KEY [, SERVICE | NODE])",
            "the value in the most up-to-date store; for a ring, the merged value of all replicas (siblings as a|b)",
            "value(x) == 1",
        ),
    ),
    rules=RULES,
    terminals={"REACH_FLAG": "--n, --r or --w with a number"},
    names={"put": ("KEY",), "get": ("KEY",), "cas": ("KEY",), "append": ("KEY",)},
    flags={"REACH_FLAG": Flags({"put": ("--n 3", "--w 1"), "get": ("--n 3", "--r 1")})},
)
