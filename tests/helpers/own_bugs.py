"""Correct nodes of several algorithms, and bugs that are one change to one of them. A language model wrote all."""

from __future__ import annotations

from pathlib import Path

TESTS = Path(__file__).parents[1]
CORRECT = {
    **{each.stem: each for each in sorted((TESTS / "helpers" / "own_algorithms").glob("*.py"))},
    "raft": TESTS / "helpers" / "solutions" / "raft.py",
}

BUGS = {
    "viewstamped/longest-log-wins": ("(each[0], len(each[1]))", "len(each[1])"),
    "viewstamped/acks-survive-views": (
        'self.normal_view, self.acks = "normal", self.view, {}',
        'self.normal_view = "normal", self.view',
    ),
    "viewstamped/old-ack-counts": ('self.is_serving and message["view"] == self.view', "self.is_serving"),
    "viewstamped/prepares-during-change": (' != self.view or self.status != "normal"', " < self.normal_view"),
    "viewstamped/late-start-view": (
        'message["view"] > self.normal_view or len(message["log"]) > len(self.log)',
        "True",
    ),
    "viewstamped/gap-in-log": ('message["op"] == len(self.log) + 1', 'message["op"] > len(self.log)'),
    "viewstamped/view-not-saved": ('"changing", {}\n        self.persist()', '"changing", {}'),
    "multi_paxos/first-value-adopted": ("max(found, key=lambda each: each[0])", "found[0]"),
    "multi_paxos/old-promise-counts": (
        'message["ballot"] != self.ballot or self.is_active',
        "not self.ballot or self.is_active",
    ),
    "multi_paxos/old-vote-counts": (' and message["ballot"] == self.ballot and', " and"),
    "multi_paxos/accept-does-not-promise": (
        'self.promised, self.accepted[message["slot"]] = message["ballot"], [',
        'self.accepted[message["slot"]] = [',
    ),
    "multi_paxos/promise-not-saved": (
        'message["ballot"]\n            self.save("acceptor", [self.promised, self.accepted])',
        'message["ballot"]',
    ),
    "multi_paxos/votes-survive-ballots": ("self.proposals, self.votes = True, {}, {}", "self.proposals = True, {}"),
    "register/no-write-back": (
        'self.quorum("put", lambda _: self.reply(request, value=cell[1]), key=str(request["key"]), cell=cell)',
        "self.reply(request, value=cell[1])",
    ),
    "register/old-put-overwrites": ('message["cell"][0] > self.cells.get(message["key"], [[0, ""]])[0]', "True"),
    "register/no-tie-break": ("[self.issued, self.name]", '[self.issued, ""]'),
    "register/reply-before-save": (
        "    def on_put(self, message):\n",
        "    def on_put(self, message):\n        self.reply(message)\n",
    ),
    "two_phase/decision-not-saved": ('            self.save("committed", self.committed)\n', ""),
    "two_phase/vote-not-saved": ("= steps\n        self.persist()", "= steps"),
    "two_phase/undecided-means-abort": ('message["txn"] not in self.open', "True"),
    "two_phase/prepared-again": (" or txn in self.finished", ""),
    "two_phase/reads-take-no-lock": ("for _, key, _ in others}", 'for f, key, _ in others if f != "r"}'),
    "two_phase/ids-reused": ('        self.save("count", self.count)\n', ""),
    "lease/counted-from-the-reply": ("asked_at + LEASE", "self.now + LEASE"),
    "lease/taken-too-early": ("self.seen_at + LEASE", "self.seen_at + LEASE / 2"),
    "lease/never-runs-out": (" and self.now < self.until", ""),
    "counter/counted-twice": ('[message["src"], message["number"]] not in self.counted', "True"),
    "counter/confirmed-before-saved": ('message["delta"]\n            self.persist()', 'message["delta"]'),
    "shared_log/refused-swap-counts": ('reply["type"] == "cas_ok"', "True"),
    "shared_log/stale-store": ('self.call("lin-kv", "cas"', 'self.call("lww-kv", "cas"'),
    "lock_server/copies-count": ('request["msg_id"] <= self.seen.get(client, 0)', "False"),
    "lock_server/token-not-saved": ("[self.holder, self.token, self.seen]", "[self.holder, 0, self.seen]"),
    "single_decree/highest-promise-wins": ("each.accepted).pairs", "each.promised).pairs"),
    "single_decree/accepts-any-ballot": (
        "Accept(ballot, pairs)) if ballot >= state.promised",
        "Accept(ballot, pairs)) if ballot >= state.accepted",
    ),
}
"""By the node's name and the bug's: the text that is replaced, and what replaces it."""


def source_of(name: str) -> str:
    """The text of a correct node, or of one with a bug."""
    source = CORRECT[name.partition("/")[0]].read_text(encoding="utf-8")
    if name in CORRECT:
        return source
    old, new = BUGS[name]
    assert source.count(old) == 1, f"{name} must change one place."
    return source.replace(old, new)
