"""The questions that only Multi-Paxos has among the replicated logs.

They are used for grammar, help and completion, and import no algorithm.
"""

from playground.model import NUMBER, Forms, Question

FORMS = Forms(
    answers="playground.systems.paxos.language.questions",
    questions=(
        Question(
            "no-ops",
            1,
            1,
            "no-ops(SERVICE)",
            "the number of slots that a leader has filled with a no-op",
            "no-ops(paxos) > 0",
            gives=NUMBER,
        ),
    ),
)
