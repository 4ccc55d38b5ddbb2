"""Ways to answer a case of practice without knowing its rule. Each returns a line to type."""

import re
from collections import Counter


def number(pattern, case):
    return int(re.search(pattern, case.given)[1])


def said(items):
    return " ".join(map(str, items)) or "none"


def yes_if(condition):
    return lambda case: "yes" if condition(case) else "no"


# ---------------------------------------------------------------- the ring


def distance(one, other):
    return min((one.position - other.position) % 100, (other.position - one.position) % 100)


def nearest_nodes(case):
    tokens = sorted(case.picture.tokens, key=lambda token: distance(token, case.picture.keys[0]))
    return said(list(dict.fromkeys(token.name for token in tokens))[: number(r"N=(\d)", case)])


def first_nodes(case):
    return said(list(dict.fromkeys(token.name for token in case.picture.tokens))[: number(r"N=(\d)", case)])


def nearest_keys(case):
    node = re.search(r"Now (n\d)", case.given)[1]
    tokens = [token for token in (*case.picture.tokens, *case.picture.joining) if token.name == node]
    return said(min(case.picture.keys, key=lambda key: distance(key, token)).name for token in tokens)


def replicas_with_the_write(case):
    return sum(row[1:] == ("yes", "yes") for row in case.picture.rows)


def quorums_need_not_overlap(case):
    return number(r"R=(\d)", case) + number(r"W=(\d)", case) <= number(r"N=(\d)", case)


# ---------------------------------------------------------------- logs


def lengths(case):
    return [len(row.entries) for row in case.picture.rows]


def terms(case):
    return [int(re.search(r"term (\d)", row.remark)[1]) for row in case.picture.rows]


def best_by(measure):
    def shortcut(case):
        up = {row.node: measure(row.entries) for row in case.picture.rows if row.remark != "down"}
        return said(name for name in up if up[name] == max(up.values()))

    return shortcut


def sent(case):
    return re.findall(r"\d", case.given.rpartition(", of ")[2])


def on_a_majority(case):
    return sorted(int(row.remark[-1]) for row in case.picture.rows if "matchIndex" in row.remark)[-2]


def beyond_the_shortest_log(case):
    return said(range(min(lengths(case)), max(lengths(case)) + 1))


def in_turn(case):
    members = case.answer.consumers
    return [members[place % len(members)] for place in range(len(case.answer.right))]


# ---------------------------------------------------------------- Paxos


def never_reject(case):
    if "accept" in case.answer.options:
        return "accept"
    return "empty" if case.picture.rows[0][2] == "nothing" else "value"


def own(case):
    return re.search(r"proposes (\w+) if", case.given)[1]


def reported(case):
    """The values in the promises, from the top; the proposer's own if there is none."""
    promises = [accepted for _, accepted, promise in case.picture.rows if promise == "has arrived"]
    return [accepted.split()[0] for accepted in promises if accepted != "nothing"] or [own(case)]


def newest_anywhere(case):
    return max((row[1].split() for row in case.picture.rows if row[1] != "nothing"), key=lambda words: words[-1])[0]


SHORTCUTS = {
    "ring-replicas": {"the nearest nodes": nearest_nodes, "the first nodes after 0": first_nodes},
    "ring-moves": {"the nearest key": nearest_keys},
    "ring-read": {
        "yes if R=1": yes_if(lambda case: number(r"R=(\d)", case) == 1),
        "yes if R<3": yes_if(lambda case: number(r"R=(\d)", case) < 3),
        "yes if W>R": yes_if(lambda case: number(r"W=(\d)", case) > number(r"R=(\d)", case)),
        "yes if R+W<=N": yes_if(quorums_need_not_overlap),
        "yes if sloppy": yes_if(lambda case: "sloppy" in case.given),
        "yes if it timed out": yes_if(lambda case: "timed out" in case.given),
        "yes if one replica has it": yes_if(lambda case: replicas_with_the_write(case) == 1),
    },
    "raft-vote": {
        "yes if the log is as long": yes_if(lambda case: lengths(case)[0] >= lengths(case)[1]),
        "yes if the term is newer": yes_if(lambda case: terms(case)[0] > terms(case)[1]),
        "yes unless it has voted": yes_if(lambda case: "voted for" not in case.picture.rows[1].remark),
        "yes from a follower": yes_if(lambda case: "follower" in case.picture.rows[1].remark),
    },
    "raft-winners": {
        "the longest logs": best_by(len),
        "the newest last term": best_by(max),
        "all that are up": best_by(bool),
    },
    "raft-append": {
        "unchanged": lambda case: said(case.picture.rows[0].entries),
        "append at the end": lambda case: said([*case.picture.rows[0].entries, *sent(case)]),
        "overwrite": lambda case: said([*case.picture.rows[0].entries[: number(r"Index=(\d)", case)], *sent(case)]),
    },
    "raft-commit": {
        "unchanged": lambda case: str(number(r"commitIndex was (\d)", case)),
        "what a majority has": lambda case: str(on_a_majority(case)),
        "the shortest log": lambda case: str(min(lengths(case))),
    },
    "broker-watermark": {
        "the shortest log": lambda case: str(min(lengths(case))),
        "the second shortest log": lambda case: str(sorted(lengths(case))[1]),
        "the longest log": lambda case: str(max(lengths(case))),
    },
    "broker-write": {
        "no, none": lambda case: "no none",
        "yes, all that somebody lacks": lambda case: f"yes {beyond_the_shortest_log(case)}",
    },
    "broker-assignment": {
        "in turn": lambda case: said(in_turn(case)),
        "in runs": lambda case: said(sorted(in_turn(case))),
    },
    "paxos-acceptor": {"reject": lambda case: "reject", "never reject": never_reject},
    "paxos-value": {
        "the rarest reported": lambda case: Counter(reported(case)).most_common()[-1][0],
        "the commonest reported": lambda case: Counter(reported(case)).most_common()[0][0],
        "the first reported": lambda case: reported(case)[0],
        "the last reported": lambda case: reported(case)[-1],
        "the newest anywhere": newest_anywhere,
        "its own": own,
    },
}
"""By kind, and then by what each does."""
