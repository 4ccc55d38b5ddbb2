"""The planted bugs of Multi-Paxos. Only the museum imports them."""

from __future__ import annotations

from algorithms.paxos import rules
from algorithms.replicated import rules as shared
from playground.system_api import Collection, Mutation

STATE = "algorithms.paxos.state"
LEARNER = "algorithms.paxos.learner"

COLLECTION = Collection(
    "paxos-random-chaos",
    (
        Mutation(
            name="promise-not-saved",
            forgets="An acceptor does not write its promise to disk.",
            breaks="After a crash it accepts a ballot that it had promised to refuse.",
            source="Paxos Made Simple 2.5",
            rule=rules.PHASE_1B,
            target=f"{STATE}:promise_ballot",
            old="    state.save_acceptor()\n",
            new="",
            checks=("promises-kept", "led-by-a-quorum", "lemmas"),
            scenario="paxos-leader-crash",
        ),
        Mutation(
            name="first-report-adopted",
            forgets="A proposer adopts the first proposal that is reported for a slot, not the highest.",
            breaks="A chosen value is replaced by an older proposal.",
            source="Paxos Made Simple 2.2, P2c",
            rule=rules.P2C,
            target=f"{STATE}:Preparation.adopt",
            old="if best is not None and best.ballot >= proposal.ballot:",
            new="if best is not None:",
            checks=("one-value-a-slot", "chosen-is-kept", "lemmas"),
        ),
        Mutation(
            name="proposers-name-not-compared",
            forgets="An acceptor compares the rounds of two ballots, and not their proposers.",
            breaks="Two proposers of one round have their values accepted side by side.",
            source="Paxos Made Simple 2.5",
            rule=rules.P1A,
            target="algorithms.paxos.acceptor:_follow",
            old="if ballot < promised:",
            new="if ballot.round < promised.round:",
            checks=("promises-kept", "one-value-a-slot", "lemmas"),
        ),
        Mutation(
            name="other-ballot-learned",
            forgets="A learner takes for chosen what it has accepted in another ballot than the leader's.",
            breaks="It applies a value that the slot never got.",
            source="Paxos Made Simple 2.3",
            rule=rules.LEARN,
            target=f"{LEARNER}:learn_accepted",
            old="if proposal is None or proposal.ballot != ballot:",
            new="if proposal is None:",
            checks=("one-value-a-slot", "same-store"),
            scenario="paxos-log-holes",
        ),
        Mutation(
            name="leader-counted-early",
            forgets="A leader counts its own acceptance before that is on its disk.",
            breaks="A value is chosen that a power loss can still undo.",
            source="compare etcd-io/etcd #14370",
            rule=rules.CHOSEN,
            target="algorithms.paxos.proposer:_accept_own",
            old="Accepted(ballot, first, last)",
            new="Accepted(ballot, first, last), True",
            checks=("chosen-is-durable", "lemmas"),
        ),
        Mutation(
            name="alpha-skipped",
            forgets="A new configuration counts from the next slot on.",
            breaks="The old acceptors still choose values in slots that are the new ones' to decide.",
            source="Paxos Made Simple 3",
            rule=rules.ALPHA,
            target=f"{LEARNER}:advance",
            old="first = slot + state.settings.alpha",
            new="first = slot + 1",
            checks=("chosen-is-durable", "one-value-a-slot", "led-by-a-quorum", "lemmas"),
        ),
        Mutation(
            name="sessions-not-restored",
            forgets="A snapshot brings the store back, but not the clients' sessions.",
            breaks="A repeated command is carried out twice on some servers.",
            source="compare atomix/atomix #417",
            rule=rules.INSTALL_SNAPSHOT,
            target="algorithms.replicated.state_machine:StateMachine.restore",
            old="        self.sessions.restore(contents.sessions, contents.expired_sessions)\n",
            new="",
            checks=("same-store", "linearizable"),
        ),
        Mutation(
            name="repeated-command-applied",
            forgets="A server applies a command again when its client repeats it.",
            breaks="An old write replaces a newer one, and an append is there twice.",
            source="RedisLabs/redisraft #52",
            rule=shared.NEW_SESSION,
            target="algorithms.replicated.state_machine:StateMachine.apply",
            old="if not sessions.was_applied(client_id, sequence):",
            new="if sequence:",
            checks=("linearizable",),
        ),
    ),
    ("repeated-command-applied",),
)
