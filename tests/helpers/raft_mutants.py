"""The three correct Rafts that are plain programs, with each rule of Figure 2 skipped, inverted or overdone.

A mutant is a text of its file and what replaces it. A witness makes a Raft print what it does, so that a test can tell
without reading any variable whether a run has broken a guarantee.
"""

import shutil
from collections import defaultdict
from pathlib import Path

import pytest

from helpers.programs import compile_grpc

TESTS = Path(__file__).parents[1]

OF_ASYNCIO = {
    "keeps its term in an election": ("self.current_term += 1", "pass"),
    "leads on in a newer term": (
        "            self.role = Role.FOLLOWER\n        if",
        "            self.role = self.role if self.role is Role.LEADER else Role.FOLLOWER\n        if",
    ),
    "stands on in a newer term": (
        "            self.role = Role.FOLLOWER\n        if",
        "            self.role = self.role if self.role is Role.CANDIDATE else Role.FOLLOWER\n        if",
    ),
    "obeys an older term": ('if message["term"] == self.current_term:', "if True:"),
    "clears its vote at every message": (
        "        self.role = Role.FOLLOWER\n        self.reset_timer()",
        "        self.role, self.voted_for = Role.FOLLOWER, None\n        self.reset_timer()",
    ),
    "votes twice": ("self.voted_for in (None, peer) and ", ""),
    "votes for itself and a rival": ("in (None, peer) and ", "in (None, peer, self.me) and "),
    "forgets its vote": ("dump([self.current_term, self.voted_for,", "dump([self.current_term, None,"),
    "forgets its term": ("dump([self.current_term, self.voted_for,", "dump([0, self.voted_for,"),
    "forgets its log": ("self.voted_for, self.log], file", "self.voted_for, []], file"),
    "votes for a stale log": (' and message["last"] >= self.last_entry()', ""),
    "votes only for a stale log": ('message["last"] >= self.last_entry()', 'message["last"] <= self.last_entry()'),
    "votes for the longer log": ('message["last"] >= self.last_entry()', 'message["last"][1] >= len(self.log) - 1'),
    "wins without a majority": (
        "        self.reset_timer()\n        for peer",
        "        self.on_vote(self.me, {})\n        for peer",
        "len(self.votes) > len",
        "len(self.votes) >= len",
    ),
    "ignores the previous term": (" or self.term_at(index) != term", ""),
    "erases its log at a mismatch": (
        '            self.send(peer, "refused")',
        '            self.log = []\n            self.send(peer, "refused")',
        "self.next_index[peer] = self.match_index[peer] + 1\n\n",
        "self.next_index[peer], self.match_index[peer] = 0, -1\n\n",
    ),
    "erases its log and its commit index": (
        '            self.send(peer, "refused")',
        '            self.log, self.commit_index = [], -1\n            self.send(peer, "refused")',
        "self.next_index[peer] = self.match_index[peer] + 1\n\n",
        "self.next_index[peer], self.match_index[peer] = 0, -1\n\n",
    ),
    "keeps a conflicting entry": (
        "self.log[index + 1 :] = entries",
        "self.log += entries[len(self.log) - index - 1 :]",
    ),
    "keeps only the new entries": ("self.log[index + 1 :] = entries", "self.log = entries"),
    "stores other commands": (
        "[Entry(**entry) for entry in message",
        '[Entry(entry["term"], entry["command"][:2]) for entry in message',
    ),
    "truncates at a late message": (
        "if self.log[index + 1 : last + 1] != entries",
        "if self.log[index + 1 :] != entries",
    ),
    "acknowledges without saving": ("= entries\n            self.save()", "= entries"),
    "commits before it compares logs": (
        'message["previous"]\n',
        'message["previous"]\n        self.commit_index = max(self.commit_index, message["commit"])\n',
    ),
    "commits all that it gets": ('min(message["commit"], last)', "last"),
    "commits without a majority": ("values()])[len(PORTS) // 2]", "values()])[-1]"),
    "drops its last entry when it wins": (
        "            self.role = Role.LEADER\n",
        "            self.role = Role.LEADER\n            del self.log[-1:]\n",
    ),
    "commits an older term by counting": (" and self.term_at(on_majority) == self.current_term", ""),
}
OF_THREADS = {
    "leads on in a newer term": (
        'self.waiting = "follower", message',
        'self.waiting = self.role.replace("candidate", "follower"), message',
    ),
    "obeys an older term": ('if message["term"] == self.term:', "if True:"),
    "votes twice": ("self.vote in (None, peer) and ", ""),
    "forgets its vote": ("dump([self.term, self.vote,", "dump([self.term, None,"),
    "forgets its log": ("self.vote, self.log], file", "self.vote, self.log[:1]], file"),
    "votes for a stale log": (' and message["last"] >= [self.log[-1][0], len(self.log)]', ""),
    "votes only for a stale log": ('message["last"] >= [', 'message["last"] <= ['),
    "wins as a follower": (
        'if self.role == "candidate" and len',
        'if self.role != "leader" and len',
        'if message["term"] == self.term:',
        'if message["term"] == self.term or message["kind"] == "vote":',
    ),
    "ignores the previous term": (' or self.log[at - 1][0] != message["before"]', ""),
    "erases its log at a mismatch": (
        '            self.send(peer, "refused")',
        '            del self.log[1:]\n            self.send(peer, "refused")',
        "self.next[peer] = self.match[peer] + 1\n\n",
        "self.next[peer], self.match[peer] = 1, 0\n\n",
    ),
    "keeps a conflicting entry": ('self.log[at:] = message["log"]', 'self.log += message["log"][len(self.log) - at :]'),
    "swaps the parts of a command": (
        'self.log[at:] = message["log"]',
        'self.log[at:] = [[term, command[::-1]] for term, command in message["log"]]',
    ),
    "commits all that it gets": ('min(match, message["commit"])', "match"),
    "commits without a majority": (
        "        self.save()\n        self.replicate()",
        "        self.save()\n        self.apply(len(self.log) - 1)\n        self.replicate()",
    ),
}
OF_GRPC = {
    "leads on in a newer term": (
        '        node["type"] = FOLLOWER\n',
        '        node["type"] = LEADER if node["type"] == LEADER else FOLLOWER\n',
    ),
    "obeys an older term": ('return term == node["currentTerm"]', "return True"),
    "votes twice": (' and node["votedFor"] in (-1, ballot.candidate)', ""),
    "forgets its vote": ('[node["currentTerm"], node["votedFor"], [[', '[node["currentTerm"], -1, [['),
    "votes for a stale log": (" and is_fresh", ""),
    "counts a refusal as a vote": (" and reply.ok and node", " and node"),
    "ignores the previous term": (" and term_before(start) == request.prefix_term", ""),
    "erases its log at a mismatch": (
        "            if ok:\n                if node",
        '            if not ok:\n                node["log"].clear()\n            else:\n                if node',
    ),
    "keeps a conflicting entry": (
        'node["log"][start:] = request.suffix',
        'node["log"] += request.suffix[len(node["log"]) - start :]',
    ),
    "stores its own term in entries": (
        'node["log"][start:] = request.suffix',
        'node["log"][start:] = [messages.Entry(term=request.term, command=e.command) for e in request.suffix]',
    ),
    "commits without a majority": (
        '(999)}"))\n',
        '(999)}"))\n                node["commitLength"] = len(node["log"])\n',
    ),
}
MUTANTS = {"raft.py": OF_ASYNCIO, "threads.py": OF_THREADS, "grpc_raft.py": OF_GRPC}
WITNESS = """
said, entries = set(), []

def witness(kind, term, peer, committed):
    facts = {"append": [("leader", term)], "vote": [("vote", term, peer)]}.get(kind, [])
    if committed != entries:
        facts += [("entry", index, entry) for index, entry in enumerate(committed) if [entry] != entries[index:][:1]]
        facts += [("entry", index, "lost") for index in range(len(committed), len(entries))]
        entries[:] = committed
    for fact in facts:
        if (line := " ".join("|".join(map(str, fact)).split())) not in said:
            said.add(line)
            print(f"witness|{line}")
"""
WITNESSES = {
    "raft.py": (
        "    def send(self, peer, kind, **fields):\n",
        """    def send(self, peer, kind, **fields):
        witness(kind, self.current_term, peer, self.log[: self.commit_index + 1])
""",
    ),
    "threads.py": (
        "    def send(self, peer, kind, **body):\n",
        """    def send(self, peer, kind, **body):
        witness(kind, self.term, peer, self.log[: self.applied + 1])
""",
    ),
    "grpc_raft.py": (
        "                save()\n                postpone()\n",
        """                save()
                witness("vote", node["currentTerm"], ballot.candidate, node["log"][: node["commitLength"]])
                postpone()
""",
        "            before = term_before(start)\n",
        """            before = term_before(start)
            witness("append" if role == LEADER else "", term, peer, log[:commit])
""",
    ),
}


def copy_the_rafts(folder):
    """They become `raft.py`, `threads.py` and `grpc_raft.py`."""
    shutil.copytree(TESTS / "playground/usercode/testing/terminals", folder, dirs_exist_ok=True)
    (folder / "raft.py").rename(folder / "threads.py")
    shutil.copytree(TESTS.parent / "examples/cluster", folder, dirs_exist_ok=True)


def generate_stubs():
    protoc = pytest.importorskip("grpc_tools.protoc")
    assert protoc.main(["protoc", "-I.", "--python_out=.", "--grpc_python_out=.", "consensus.proto"]) == 0
    compile_grpc()


def plant(script, *texts):
    """Each second text replaces the one before it."""
    source = Path(script).read_text()
    for old, new in zip(texts[::2], texts[1::2], strict=True):
        assert source.count(old) == 1, old
        source = source.replace(old, new)
    Path(script).write_text(source)


def add_a_witness(script):
    Path("witness.py").write_text(WITNESS)
    plant(script, *WITNESSES[script], "import json\n", "import json\nfrom witness import witness\n")


def witnessed(lines):
    """What a run has printed of terms with two leaders, double votes, and committed entries that differ or are lost."""
    found = defaultdict(set)
    for line in lines:
        match line.text.split("|"):
            case ["witness", "leader", term]:
                found["leaders of term", term].add(line.node)
            case ["witness", "vote", term, candidate]:
                found["votes", line.node, term].add(candidate)
            case ["witness", "entry", index, entry]:
                found["entries at", index].add(entry)
    return {what: values for what, values in found.items() if len(values) > 1}
