"""The building blocks of Raft's races: an election with a chosen winner, and requests whose answers are awaited."""

from collections.abc import Callable

from algorithms import kv
from algorithms.machine import Answer, Ok, Record
from algorithms.raft.settings import RaftSettings
from algorithms.raft.state import State
from algorithms.replicated.client_view import LogClientView
from nodes.observation import Turn
from playground.model import Ask, Named
from playground.nemesis import ROUND_TRIP, Lines, Names, Outcome, Sides, Stage, minority_of
from playground.systems.replicated import Members, log_state

RIVALS = "the rivals' requests for votes"
"""The name under which the injector knows the fault that lets only one server campaign."""


class RaftStage:
    """One service with at least two clients. The first stays with the old leader, and the second with the new one."""

    def __init__(self, stage: Stage, service: str, settings: RaftSettings) -> None:
        self.stage = stage
        self.injector = stage.injector
        self.picker = stage.picker
        self.service = service
        self.settings = settings
        self.old_client, self.new_client = stage.picker.cut_clients[:2]
        self.timeout = settings.election_timeout_longest + ROUND_TRIP
        """Enough for a server's timer to run out, and for the answers to what it sends then (us)."""
        self.key = ""
        """Each race has a key of its own, so that no workload overwrites the damage."""

    # ------------------------------------------------------------ looking

    def begin(self) -> Names:
        """The voters, the most up-to-date first. Empty unless there are three or more, all up, and the first leads."""
        self.key = f"race{self.injector.now}"
        leader = next(filter(self.leads, self.picker.present()), "")
        if not self.has(leader, lambda it: not it.configuration.old_voters and leader in it.configuration.voters):
            return ()
        followers = self.ranked(tuple(voter for voter in self.voters(leader) if voter != leader))
        is_ready = len(followers) > 1 and all(
            follower in self.picker.present() and self.state(follower) for follower in followers
        )
        return (leader, *followers) if is_ready else ()

    def state(self, server: str) -> State | None:
        state = log_state(self.picker.session.world, self.service, server)
        return state if isinstance(state, State) else None

    def has(self, server: str, condition: Callable[[State], object]) -> bool:
        return (state := self.state(server)) is not None and bool(condition(state))

    def leads(self, server: str) -> bool:
        return self.has(server, lambda it: it.leading)

    def voters(self, server: str) -> Names:
        return state.configuration.voters if (state := self.state(server)) else ()

    def log_end(self, server: str) -> tuple[int, int]:
        """The last term and index, as elections compare them."""
        return (state.log.last_term, state.log.last_index) if (state := self.state(server)) else (0, 0)

    def ranked(self, servers: Names) -> Names:
        """Each of them would get the votes of those after it."""
        return tuple(sorted(self.picker.shuffled(servers), key=self.log_end, reverse=True))

    def sides(self, voters: Names) -> Sides:
        """The first two voters head the two minorities."""
        size = 2 * minority_of(voters)
        return Sides(voters[:size:2], voters[size:], voters[1:size:2])

    def wait_until(self, server: str, condition: Callable[[State], object], within: int) -> Outcome:
        """Wait until the instant at which this holds. What the server has sent in that turn has not arrived yet."""
        if not self.has(server, condition):
            is_awaited = lambda turn: turn.node == server and self.has(server, condition)  # noqa: E731
            yield from self.stage.steps.wait_for(self.injector, is_awaited, within)
        return self.has(server, condition)

    # ------------------------------------------------------------ elections

    def nominate(self, candidate: str, among: Names) -> Outcome:
        """Let only this server campaign, from now on. Returns when its first requests are under way.

        The others are down until then, so that they neither raise their terms nor remember a leader.
        """
        injector = self.injector
        rivals = tuple(server for server in among if server != candidate)
        yield from injector.end((RIVALS, candidate))
        yield from injector.begin("kill", rivals)
        restarted = (candidate,) if self.leads(candidate) else ()
        yield from injector.begin("restart", restarted)
        yield from injector.cut(RIVALS, rivals, among, message="RequestVote")
        speaks_up = yield from self.wait_for_a_timeout(candidate)
        yield from injector.end(rivals)
        if speaks_up and self.settings.reads == "lease":  # After a boot, a server gives no vote for this long.
            yield from injector.hold(candidate, (candidate,), rivals, "RequestVote")
            yield from injector.wait(self.settings.election_timeout_shortest)
            yield from injector.end((candidate,))
        return speaks_up

    def elect(self, candidate: str, among: Names) -> Outcome:
        """Returns at the instant of the victory. A candidate in an old term needs one try to learn the current one."""
        is_nominated = yield from self.nominate(candidate, among)
        return is_nominated and (yield from self.wait_until(candidate, lambda it: it.leading, 2 * self.timeout))

    def wait_for_a_timeout(self, server: str) -> Outcome:
        def is_awaited(turn: Turn) -> bool:
            return turn.node == server and turn.service == self.service and self.stage.speaks_up(turn)

        return (yield from self.stage.steps.wait_for(self.injector, is_awaited, self.timeout)) is not None

    # ------------------------------------------------------------ requests

    def send(self, client: str, *requests: Record) -> Lines:
        return self.injector.do(*(Ask(request, client, self.service) for request in requests))

    def ask(self, command: kv.Command) -> Outcome:
        """Let the second client send this, and wait for the outcome."""

        def has_ended(turn: Turn) -> bool:
            if turn.node != self.new_client or not any(type(effect) is Answer for effect in turn.effects):
                return False
            view = self.picker.session.world.view(turn.node, self.service)
            return isinstance(view, LogClientView) and all(request.command != command for request in view.outstanding)

        yield from self.send(self.new_client, command)
        turn = yield from self.stage.steps.wait_for(self.injector, has_ended, 2 * self.timeout)
        return turn is not None and any(type(effect) is Answer and type(effect.result) is Ok for effect in turn.effects)

    def write(self) -> Outcome:
        """Append to the race's key. The first try can find its session expired."""
        for _ in range(2):
            if (yield from self.ask(kv.Append(self.key, f"new{self.injector.now} "))):
                return True
        return False

    def read(self) -> Outcome:
        return self.ask(kv.Get(self.key))

    def fill_the_log(self, count: int) -> Lines:
        """Each of these writes has its own key, because concurrent writes to one key are expensive to check."""
        return self.send(self.old_client, *(kv.Put(f"filler{number}", self.injector.now) for number in range(count)))

    def ask_for_voters(self, voters: Names) -> Lines:
        return self.send(self.old_client, Members(tuple(map(Named, sorted(voters)))))

    def wait_for_voters(self, server: str, voters: Names, within: int) -> Outcome:
        """Wait until this server knows that a change to these voters is complete."""

        def is_done(state: State) -> bool:
            is_committed = state.log.configuration_index <= state.commit_index and not state.configuration.old_voters
            return is_committed and state.configuration.voters == tuple(sorted(voters))

        return self.wait_until(server, is_done, within)
