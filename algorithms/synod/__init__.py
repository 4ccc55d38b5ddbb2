"""Single-decree Paxos: one value is chosen once and for ever (Lamport, "Paxos Made Simple", 2001, section 2).

Start with `agents`, which has the paper's acceptor, proposer and learner; `machine` puts one of each on a node. Nothing
here knows a log or a leader, which `algorithms.paxos` adds.
"""
