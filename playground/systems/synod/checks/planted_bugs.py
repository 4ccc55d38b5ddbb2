"""The planted bugs of single-decree Paxos. Only the museum imports them."""

from algorithms.synod import rules
from playground.system_api import Collection, Mutation

AGENTS = "algorithms.synod.agents"

COLLECTION = Collection(
    "synod-random-chaos",
    (
        Mutation(
            name="acceptance-dropped-by-a-promise",
            forgets="An acceptor that promises a new ballot forgets what it has accepted.",
            breaks="A later proposer hears of nothing and has another value chosen.",
            source="compare scylladb/scylladb #6149",
            rule=rules.P2C,
            target=f"{AGENTS}:Acceptor.prepare",
            old="AcceptorState(message.ballot, state.accepted, state.value)",
            new="AcceptorState(message.ballot)",
            checks=("chosen-is-durable", "agreement"),
        ),
        Mutation(
            name="late-accept-taken",
            forgets="An acceptor accepts a ballot below the one that it has promised.",
            breaks="A proposer that was overtaken replaces a chosen value.",
            source="Paxos Made Simple 2.2, P1a",
            rule=rules.P1A,
            target=f"{AGENTS}:Acceptor.accept",
            old="""\
        if message.ballot < self.state.promised:
            return Nack(message.ballot, self.state.promised)
""",
            new="",
            checks=("promises-kept", "agreement", "chosen-is-durable"),
            scenario="paxos-late-accept",
        ),
        Mutation(
            name="reported-value-ignored",
            forgets="A proposer proposes its own value, whatever the acceptors report.",
            breaks="Two values are chosen.",
            source="Paxos Made Simple 2.2, P2c",
            rule=rules.P2C,
            target=f"{AGENTS}:Proposer.choice",
            old="highest.value if highest is not None else self.wanted",
            new="self.wanted or (highest and highest.value)",
            checks=("agreement", "chosen-is-durable", "steps"),
            scenario="paxos-value-adoption",
        ),
        Mutation(
            name="first-report-taken",
            forgets="A proposer takes the first value that is reported, not the one with the highest ballot.",
            breaks="If two values were accepted, the one that was chosen may lose.",
            source="Paxos Made Simple 2.2, P2c",
            rule=rules.P2C,
            target=f"{AGENTS}:Proposer.adopted",
            old="max(reported, key=lambda promise: promise.accepted, default=None)",
            new="next(iter(reported), None)",
            checks=("agreement", "chosen-is-durable"),
        ),
        Mutation(
            name="round-not-saved",
            forgets="A proposer does not write its round to disk.",
            breaks="After a crash it uses a ballot again, with another value.",
            source="Paxos Made Simple 2.5",
            rule=rules.PHASE_1A,
            target=f"{AGENTS}:Proposer.begin",
            old="        self._outbox.save(PROPOSER_CELL, LastRound(message.ballot.round))\n",
            new="",
            checks=("ballots-unique", "agreement"),
            scenario="paxos-value-adoption",
        ),
        Mutation(
            name="acceptor-not-saved",
            forgets="An acceptor does not write its promises and acceptances to disk.",
            breaks="After a crash it helps to choose a second value.",
            source="Paxos Made Simple 2.5",
            rule=rules.P1A,
            target="algorithms.synod.machine:SynodMachine._save_acceptor",
            old="            self._outbox.save(CELL, self._saved)\n",
            new="",
            checks=("chosen-is-durable", "promises-kept", "agreement"),
        ),
        Mutation(
            name="old-promise-counted",
            forgets="A proposer counts promises that were made for its earlier ballots.",
            breaks="It does not hear of a value that has been chosen since, and has another one chosen.",
            source="Paxos Made Simple 2.2, phase 2 (a)",
            rule=rules.P2C,
            target=f"{AGENTS}:Proposer.promised",
            old=" or promise.ballot != self.ballot",
            new="",
            checks=("agreement", "chosen-is-durable", "lemmas"),
        ),
        Mutation(
            name="ballots-counted-together",
            forgets="A learner counts acceptances of different ballots together.",
            breaks="It announces a value that was never chosen.",
            source="Paxos Made Simple 2.3",
            rule=rules.CHOSEN,
            target=f"{AGENTS}:Learner.accepted",
            old="self._accepts.setdefault(accepted.ballot, {})",
            new="self._accepts.setdefault(NO_BALLOT, {})",
            checks=("learned-is-chosen", "agreement"),
        ),
    ),
)
