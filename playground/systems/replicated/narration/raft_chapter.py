"""Raft's chapter of `playground events`. It is here because the broker's controllers run Raft too."""

from types import ModuleType

from playground.model import Chapter, rules_in


def raft_chapter(rules: ModuleType) -> Chapter:
    """The caller passes Raft's module `rules`, which shared code may not import."""
    return Chapter(
        "raft",
        rules_in(rules),
        "Raft, as in etcd. A voter is a member that counts towards a majority, and a learner only receives the "
        "log. A pre-vote asks whether a server could win an election, before it raises its term. In joint "
        "consensus, a decision needs a majority of both the old and the new voters. A configuration is the list of "
        "voters and learners: the leader appends it to the log, and the followers adopt it.",
        {
            "configuration": "the voters are n1, n2 and n5",
            "last": 9,
            "next_index": 9,
            "old": ("n1", "n3"),
            "old_count": 2,
            "old_voter_count": 3,
            "voter_count": 5,
            "votes": "3 of 5",
        },
    )
