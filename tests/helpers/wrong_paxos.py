"""The mistakes that the Paxos lab names: by part, mistake and solution, each old text followed by its new one."""

_PROMISE = 'self.send(message["src"], "promise", ballot=message["ballot"], accepted=self.accepted.get(slot))'
_VOTE = 'self.send(message["src"], "accepted", ballot=message["ballot"])'
_SAVE = 'self.save("acceptor", {"promised": self.promised, "accepted": self.accepted})'
_GRANT = "self.reply(message, granted=True, promised=ballot, accepted=self.accepted.get(slot))"
_EARLY = f"{_GRANT}; {_SAVE}; return\n            {_SAVE}"

MISTAKES = {
    "value": {
        "answers with its client's value": {
            "paxos": (
                "self.waiting.pop(0), value=self.chosen[0]",
                'asked := self.waiting.pop(0), value=asked["value"]',
            ),
            "paxos_with_calls": ("value=self.log[0]", 'value=request["value"]'),
        },
        "keeps its own value": {
            "paxos": ("max(earlier)[1] if earlier else ", ""),
            "paxos_with_calls": ("max(earlier, ", "max([], "),
        },
        "takes the lowest ballot's value": {
            "paxos": ("max(earlier)", "min(earlier)"),
            "paxos_with_calls": ("max(earlier", "min(earlier"),
        },
        "takes the last promise's value": {
            "paxos": ("max(earlier)", "earlier[-1]"),
            "paxos_with_calls": ("max(earlier", "max(earlier[-1:]"),
        },
        "takes the highest value": {
            "paxos": ("max(earlier)", "max(earlier, key=lambda pair: pair[1])"),
            "paxos_with_calls": ("max(earlier", "max(earlier, key=lambda pair: pair[1]"),
        },
        "counts old promises": {
            "paxos": ('message["ballot"] == self.ballot and not', "self.ballot and not"),
            "paxos_by_attempts": ("self.current(m)  # promise", "self.attempt"),
        },
        "keeps the promises of an old ballot": {
            "paxos": ("{}, set()", '{} if self.is_majority(old := getattr(self, "promises", {})) else old, set()'),
            "paxos_by_attempts": (
                "index(self.name)",
                "index(self.name), self.attempt.promises if self.attempt else {}",
            ),
        },
        "counts old votes": {
            "paxos": ('message["ballot"] == self.ballot:', "self.ballot and self.is_majority(self.promises):"),
            "paxos_by_attempts": ("self.current(m)  # vote", "self.attempt"),
        },
        "counts a promise twice": {
            "paxos": ('self.promises[message["src"]]', "self.promises[len(self.promises)]"),
            "paxos_by_attempts": ('a.promises[m["src"]]', "a.promises[len(a.promises)]"),
        },
        "counts a vote twice": {
            "paxos": ('self.votes.add(message["src"])', "self.votes.add(len(self.votes))"),
            "paxos_by_attempts": ('a.votes.add(m["src"])', "a.votes.add(len(a.votes))"),
        },
        "chooses again after a late promise": {
            "paxos": (" and not self.is_majority(self.promises)", ""),
            "paxos_by_attempts": ("not a or a.asked", "not a"),
        },
        "accepts despite a promise": {
            "paxos": ("        if self.takes(message):", "        if True:"),
            "paxos_with_calls": ("is_granted = ", 'is_granted = message["type"] == "accept" or '),
        },
        "promises a lower ballot": {
            "paxos": ('["ballot"] < promised:', '["ballot"] < promised and message["type"] == "accept":'),
            "paxos_with_calls": ("is_granted = ", 'is_granted = message["type"] == "prepare" or '),
        },
        "accepts without promising": {
            "paxos": (']] = message["ballot"]', ']] = message["ballot"] if message["type"] == "prepare" else promised'),
            "paxos_by_attempts": ("self.promised[slot] = ballot  # accept", ""),
        },
        "half is a majority": {
            "paxos": ("2 * len(servers) >", "2 * len(servers) >="),
            "paxos_with_calls": ("<= len(self.nodes) // 2", "< len(self.nodes) / 2"),
        },
        "invents a value": {
            "paxos": ('else self.waiting[0]["value"]', "else 0"),
            "paxos_with_calls": ("[0, attempt.value]", "[0, None]"),
        },
        "shares its ballots": {
            "paxos": ("[self.round, self.name]", "[self.round]"),
            "paxos_with_calls": (" + self.nodes.index(self.name)", ""),
        },
        "drops a slot that is decided": {
            "paxos": ("self.chosen |= ", "self.accepted = {}; self.chosen |= "),
            "paxos_with_calls": ("self.log.append(", "self.accepted.clear(); self.log.append("),
        },
        "answers only one client": {
            "paxos": ("self.waiting.append(request)", "self.waiting = [request]"),
            "paxos_with_calls": ("self.queue.append(message)", "self.queue = [message]"),
        },
        "never tries again": {
            "paxos": ('self.set_timer("retry", 0.05, 0.15)', "None"),
            "paxos_with_calls": ('self.set_timer("try", 0.04, 0.1)', ""),
        },
        "outbids without waiting": {
            "paxos": (
                '["promised"][0])',
                '["promised"][0])\n        if [] < (self.ballot or []) < message["promised"]: self.begin()',
            ),
            "paxos_by_attempts": (
                "// 100)",
                '// 100)\n        if self.attempt and self.attempt.ballot < m["promised"]: self.begin()',
            ),
        },
        "gives a ballot no time": {
            "paxos": ("0.05, 0.15", "0.004"),
            "paxos_with_calls": ("0.04, 0.1", "0.004"),
        },
    },
    "restarts": {
        "does not save its promise": {
            "paxos": ("self.persist()  # The promise.", ""),
            "paxos_with_calls": (_SAVE, f"    {_SAVE}"),
        },
        "does not save its vote": {
            "paxos": ("self.persist()  # The vote.", ""),
            "paxos_with_calls": (_SAVE, f"else: {_SAVE}"),
        },
        "promises before it saves": {
            "paxos": ("self.persist()  # The promise.", f"{_PROMISE}; self.persist(); return"),
            "paxos_with_calls": (_SAVE, f"else: {_EARLY}"),
        },
        "votes before it saves": {
            "paxos": ("self.persist()  # The vote.", f"{_VOTE}; self.persist(); return"),
            "paxos_with_calls": (_SAVE, f"    {_EARLY}"),
        },
        "loads its slots as strings": {
            "paxos": ("list(self.promised.items())", "self.promised"),
            "paxos_by_attempts": ("{int(s): p", "{s: p"),
        },
        "uses a ballot again": {
            "paxos": (", self.round])", ", 0])"),
            "paxos_with_calls": ('self.save("highest", self.highest)', ""),
            "paxos_by_attempts": ('self.save("round", self.round)', ""),
        },
    },
    "log": {
        "claims a slot that it has lost": {
            "paxos": (' and request["value"] == self.chosen[self.slot]', ""),
            "paxos_with_calls": (' and self.queue[0]["value"] == attempt.value', ""),
        },
        "gives up when it loses a slot": {
            "paxos": ("slot=self.slot)\n", "slot=self.slot)\n            else: self.waiting.pop(0)\n"),
            "paxos_with_calls": ("len(self.log) - 1)\n", "len(self.log) - 1)\n        else: self.queue.pop(0)\n"),
        },
        "skips slots that it does not know": {
            "paxos": ("range(len(self.chosen) + 1)", "range(self.nodes.index(self.name), 9999, len(self.nodes))"),
            "paxos_by_attempts": ("slot = 0", "slot = self.nodes.index(self.name)", "slot += 1", "slot += 5"),
        },
    },
}
