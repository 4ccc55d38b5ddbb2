"""Explains one client request step by step, for the `follow` command.

A `Follower` observes the simulation from the moment when the request is submitted, through the client's response, until
any remaining work (such as replication) is done. It passes each *turn* (one event that a node handles, with its
effects) to a *tracer*, which describes the relevant ones as *steps*: sentences that are collected in a `Trail`.

A system can provide its own tracers. For a request without one, `MessageTracer` lists the messages that the request
causes. The follower itself adds the steps for the response, for a stall, and for the loss of an acknowledged write.

`Trail.tell` appends a step. A trail can also *gather* a step: hold it back briefly, so that one sentence covers several
nodes. The *tone* of a step determines how it is highlighted. Times are microseconds.
"""

from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import Asked, Failed, Ok, Received, Record, Send, SetTimer, TimerFired, Unknown
from nodes.node import CLIENT_WENT_DOWN
from nodes.observation import Observation, Turn
from playground.cluster import Session, comparable
from playground.cluster.event_log import reason_for_all_attempts
from playground.io import BadInput
from playground.language import write_command
from playground.model import Ask, verb_of
from playground.narration.follow.base import (
    STALL_THRESHOLD,
    BaseFollower,
    describe_crashed_sender,
    following_of,
)
from playground.narration.live.monitor import Monitor
from playground.system_api import (
    ONLY_SENT,
    WRITES,
    Followed,
    Reaction,
    Remark,
    Step,
    System,
    Tone,
    Tracer,
    Trail,
    shown,
)
from playground.text import lasting, listed

MOST_STEPS = 24
"""The step limit of a `MessageTracer`. A request can trigger an endless exchange, such as heartbeats."""

_STALL_TIME_PRECISION = 100_000
"""The precision of the time of a stall step. A replay polls at different instants, and should show the same time."""
_MAX_NAMED_NODES = 5
"""How many nodes the warning about lying disks lists before it abbreviates."""


class _Packet(NamedTuple):
    """A message on its way from one node to another."""

    source: str
    target: str
    message: Record


class _Response(NamedTuple):
    """The description of the response that the client received."""

    status: str
    """A word or a value to display beside the client."""
    text: str
    """The text of the step."""
    tone: Tone


class MessageTracer(Tracer):
    """The fallback tracer, which describes a request by the messages and disk writes that it causes.

    A turn belongs to the request if it submits the request, receives a message that an earlier such turn sent, or
    handles a timer that such a turn set on the client.
    """

    def __init__(self, trail: Trail, system: System, label: str) -> None:
        super().__init__(trail)
        self.label = label
        self._system = system
        self._in_flight: list[_Packet] = []
        """The request's messages that have not been received."""
        self._client_timers: set[str] = set()
        """The names of the timers that the request's turns have set on the client."""

    def _message_name(self, message: Record) -> str:
        """Return the name of the message's type, shortened for use in a sentence."""
        return shown(self._system.message_name(message))

    def take(self, turn: Turn) -> None:
        """Add a step for the turn, if it belongs to the request and sends a message or writes to disk."""
        if self.trail.outcome is not None:
            return
        cause = self._consume_cause(turn)
        if cause is None:
            return

        recipients = self._track_effects(turn)
        actions = self._describe_actions(turn, recipients)
        if actions and len(self.trail.steps) < MOST_STEPS:
            clauses = [cause, *actions] if cause else actions
            text = f"{turn.node} {listed(clauses)}."
            self.trail.tell_once(text, text, turn.node)  # The text is also the key that suppresses repeats.

    def _track_effects(self, turn: Turn) -> dict[str, list[str]]:
        """Remember the turn's messages and client timers. Return the other nodes that it sends to, by message name."""
        recipients: dict[str, list[str]] = {}
        for effect in turn.effects:
            if type(effect) is Send and self._system.messaging.payload(effect.message) is not None:
                self._in_flight.append(_Packet(turn.node, effect.target, effect.message))
                if effect.target != turn.node:
                    recipients.setdefault(self._message_name(effect.message), []).append(effect.target)
            elif type(effect) is SetTimer and turn.node == self.trail.client:
                self._client_timers.add(effect.name)
        return recipients

    def _describe_actions(self, turn: Turn, recipients: dict[str, list[str]]) -> list[str]:
        """Return a clause for the turn's disk writes, if any, and one for each type of message that it sends."""
        actions = []
        if any(isinstance(effect, WRITES) for effect in turn.effects):
            if not self.trail.can_write(turn.node):
                return ["cannot write to its disk"]  # The turn's messages are blocked behind that write.
            actions.append("writes to its disk")

        for message_name, targets in recipients.items():
            distinct_targets = list(dict.fromkeys(targets))
            actions.append(f"sends {message_name} to {listed(distinct_targets)}")
        return actions

    def _consume_cause(self, turn: Turn) -> str | None:
        """Describe the event that caused the turn, as in "gets Prepare from n1", and mark a message as received.

        Return None if the turn does not belong to the request, and an empty string if the event needs no mention.
        """
        event = turn.event
        if type(event) is Asked:
            return "" if event.request_id == self.trail.request_id else None
        if type(event) is TimerFired:
            is_request_timer = turn.node == self.trail.client and event.name in self._client_timers
            return "has waited" if is_request_timer else None
        if type(event) is not Received:
            return None

        packet = _Packet(event.source, turn.node, event.message)
        if packet not in self._in_flight:
            return None
        self._in_flight.remove(packet)
        if event.source == turn.node:
            return ""
        return f"gets {self._message_name(event.message)} from {event.source}"

    def carried(self, source: str, target: str, message: Record) -> str | None:
        """Return a label for a message in flight; None if it is unrelated, or the request has already ended."""
        is_tracked = self.trail.outcome is None and (source, target, message) in self._in_flight
        return self._message_name(message) if is_tracked else None


def sample(session: Session, service: str, is_write: bool, number: int) -> str:
    """Return an example command to follow: the service's `number`-th write, or a read of that write.

    Raises BadInput if the service has no such command.
    """
    system = session.system(service)
    if not system.following and "put" not in system.requests.verbs:
        operation = "write" if is_write else "read"
        raise BadInput(f'{service} has no usual {operation}; type ":follow" and a request')
    command = following_of(system).sample(session.world, service, is_write, number)
    return f"{service}: {command}"


class Follower(BaseFollower):
    """An observer that collects the steps of one request.

    Create it after submitting the request and before the simulation advances. Then call `look` after each instant,
    and `followed` for the data to display. Finally call `close`. A follower passes through these states:

    1. Not begun. Turns are ignored until the client receives the request, which sets `_has_begun`.
    2. Pending. The tracer adds steps, until `_record_response` sets `_trail.outcome`.
    3. Answered. The tracer continues with the remaining work. After a stall has been reported, `is_resting` is true.
    4. Over (`is_over`). Nothing is left to report, or the acknowledged write is gone, which also sets `is_lost`.

    `BaseFollower` describes faults and lost packets. This class uses the following parts of its state:

    - `_faults`: the faults of the current command, which are described together once the command has ended;
    - `_awaited`: the text of the last stall step, or empty;
    - `_ending`: produces the final step with the outcome for the service; None without a monitor;
    - `_ended`: the time and the command count at the end. The last step is current until either of them changes;
    - `is_only_watching`: whether only the step from `_ending` is still to come;
    - `carriers()`: the request's packets that are still in flight.
    """

    def __init__(self, session: Session, request_id: int, monitor: Monitor | None = None) -> None:
        """Start following a request.

        If the session's `monitor` is given, an administrative request such as a leadership transfer gets a final step
        with its outcome for the service.
        """
        ask = session.answers.requests[request_id]
        assert ask.client is not None, "A request that was sent names its client."
        assert ask.service is not None, "A request that was sent names its service."
        self.request_id = request_id
        self._ask = ask
        self._system = session.system(ask.service)
        self._title = write_command(Ask(ask.request, reach=ask.reach))
        trail = Trail(session.world, ask.service, ask.client, request_id, ask.request)
        fallback_tracer = MessageTracer(trail, self._system, verb_of(ask.request))
        super().__init__(session, trail, fallback_tracer, monitor)

        self._has_begun = False
        self._client_status = Remark(ask.client, text="waiting", tone="waiting")
        """The request's status, which is displayed beside the client."""
        self._response_step: Step | None = None
        """The step that reports the response, once there is one."""
        self._crashed_sender = ""
        """The sender of the message in the client's latest turn, if that node was down on delivery; otherwise empty."""

    def observe(self, observation: Observation) -> None:
        """Process one observation, and add the steps that follow from it."""
        if self.is_over:
            return
        step_count = len(self.steps)
        if not self._faults:  # In the middle of a command, `_end_faults` will do both checks.
            self._record_response_if_arrived()
        super().observe(observation)

        # Check now: the next `look` may come much later, and would give the loss the wrong time.
        if len(self.steps) > step_count and not self._faults:
            self._record_loss_if_lost()

    def _take(self, turn: Turn) -> None:
        """Pass a turn to the tracer. The turn that submits the request selects the system's own tracer, if any."""
        trail = self._trail
        event = turn.event
        if type(event) is Asked and event.request_id == self.request_id:
            trail.client = turn.node
            trail.command = event.command
            self._has_begun = True
            self._tracer = following_of(self._system).tracer(trail) or self._tracer

        if not self._has_begun:
            return
        if trail.machine(turn.node) is None:  # The node is down.
            return
        if turn.node == trail.client:
            self._crashed_sender = self._dead_sender(turn)
        super()._take(turn)

    def _record_response_if_arrived(self) -> None:
        """Add the step for the client's response, if it has arrived.

        The outcome comes from the world and not from the client's turn, because a response can be blocked on the
        client's disk and then be lost in a crash.
        """
        if self._trail.outcome is not None:
            return
        world = self._session.world
        answers = self._session.answers
        answers.copy_outcomes_from(world)  # Collects the outcomes that have arrived since the last call.
        outcome = answers.outcome(self.request_id)
        if outcome is not None:
            answered_at = world.answered_at.get(self.request_id, world.now)
            self._record_response(outcome, answered_at)

    def look(self) -> None:
        """Add the steps that no observation triggers: the response and a stall. End once no work remains."""
        if self.is_over:
            return
        self._end_faults()  # This also checks for the response and for a lost write.
        self._trail.tell_gathered()
        if self._trail.outcome is None:
            return

        if not self.is_lost:
            remaining_work = self._tracer.unfinished()
            self._report_stall(remaining_work)
            self._end_if_finished(remaining_work)
        self._ended = self._session.world.now, len(self._session.interventions)

    def _report_stall(self, remaining_work: str) -> None:
        """Add a step that states the remaining work, if no step has been added for `STALL_THRESHOLD`."""
        now = self._session.world.now
        idle_time = now - self.steps[-1].at
        is_unreported = remaining_work not in ("", self._awaited)
        if idle_time >= STALL_THRESHOLD and is_unreported:
            self._awaited = remaining_work
            rounded_time = now - idle_time % _STALL_TIME_PRECISION
            self.steps.append(Step(rounded_time, remaining_work, tone="waiting", nodes=()))

    def _end_if_finished(self, remaining_work: str) -> None:
        """Stop following once nothing is left to report. If a final step with the outcome is expected, wait for it."""
        is_finished = not (remaining_work or self._trail.is_gathering or self.carriers())
        if self._ending is None or not self.awaits_outcome:
            self.is_over = is_finished
            return

        self.is_only_watching = is_finished
        last_step_at = self.steps[-1].at
        if self._ending.is_due(self.began, last_step_at, is_finished=is_finished, is_resting=self.is_resting):
            self.tell_outcome()

    @property
    def awaits_outcome(self) -> bool:
        """Whether a final step with the outcome for the service is still to come. Ordinary requests have none."""
        return super().awaits_outcome and self._ending is not None and self._ending.answers(self.began)

    def _record_loss_if_lost(self) -> None:
        """Check whether a write that the client considers successful has been lost, and report it if so."""
        if self.is_over:
            return
        may_have_written = self._trail.outcome not in (None, Ok(False))  # `Ok(False)` is a rejected compare-and-set.
        is_acknowledged_write = self._client_status.tone != "bad" and self._tracer.is_write and may_have_written
        # Call this even before the acknowledgement: some tracers also inspect the disks here, and add steps.
        loss_reason = self._tracer.loss()
        if loss_reason and is_acknowledged_write:
            self._record_loss(loss_reason)

    def _record_loss(self, reason: str) -> None:
        """Add a final step for the lost write, and mark the earlier steps that reported success as bad."""
        trail = self._trail
        self.is_over = True
        self.is_lost = True
        self._ended = trail.world.now, len(self._session.interventions)

        for index, step in enumerate(trail.steps):
            if step.tone == "good" or step is self._response_step:
                trail.steps[index] = replace(step, tone="bad")

        if self._client_status.text == ONLY_SENT:  # The client did not wait for an acknowledgement.
            text = f"{trail.client} takes the write for sent, and it is lost: {reason}."
        else:
            text = f"{trail.client} was told ok, and the write is lost: {reason}."
        trail.tell(text, trail.client, tone="bad")
        self._client_status = Remark(trail.client, text="lost", tone="bad")

    def _end_faults(self) -> None:
        """Report the faults of the last command, then check whether they ended the request or lost its write."""
        super()._end_faults()
        self._record_response_if_arrived()
        self._record_loss_if_lost()

    def _record_response(self, outcome: Record, at: int) -> None:
        """Add the step for the client's response, and update the status beside the client."""
        trail = self._trail
        trail.end_gathering()  # The steps that are held back happened before the response.
        trail.outcome = outcome

        # Round both times to milliseconds first, so that the latency agrees with the displayed times of the steps.
        latency = round(at, -3) - round(self.began, -3)
        after = f" after {lasting(latency)}" if latency else ""

        response = self._describe_response(outcome, after)
        self._client_status = Remark(trail.client, response.status, response.tone)
        self._response_step = Step(at, response.text, response.tone, nodes=(trail.client,))
        trail.steps.append(self._response_step)

    def _describe_response(self, outcome: Record, after: str) -> _Response:
        """Describe any outcome. `after` is the phrase for the latency, such as " after 5 ms", or empty."""
        if isinstance(outcome, Failed):
            text = f"The request fails{after}, and has changed nothing: {reason_for_all_attempts(outcome.reason)}."
            return _Response("failed", text, tone="bad")
        if isinstance(outcome, Unknown):
            return _Response("unknown", self._describe_unknown(outcome, after), tone="bad")
        return self._describe_success(outcome, after)

    def _describe_unknown(self, outcome: Unknown, after: str) -> str:
        """Explain why the client does not know the outcome."""
        client = self._trail.client
        if not self._trail.world.node(client).up:
            return f"{client} is down, and does not know the outcome."
        if outcome.reason == CLIENT_WENT_DOWN.format(client):
            return f"{client} has restarted, and does not know the outcome."
        return f"{client} gives up{after}, and cannot know the outcome: {reason_for_all_attempts(outcome.reason)}."

    def _describe_success(self, outcome: Record, after: str) -> _Response:
        """Describe a successful outcome. A write has the tone "waiting" as long as a fault can still undo it."""
        trail = self._trail
        tracer = self._tracer
        status, explanation = tracer.success(outcome)
        if not status:
            status = self._format_result(outcome)

        tone: Tone
        if tracer.is_write:
            tone = tracer.assurance()
            if tone == "good" and (warning := self._lying_disk_warning()):
                tone = "waiting"
                explanation = warning
        elif any(step.tone == "bad" for step in trail.steps):
            tone = "bad"
        else:
            tone = "waiting" if tracer.is_doubtful else "good"

        if tracer.is_write and status == ONLY_SENT:
            summary = f"{trail.client} takes the write for sent."
        else:
            summary = f"{trail.client} gets its response{after}: {status}."
        # Explains a response from a node that is down by now.
        crashed_sender_note = describe_crashed_sender(self._crashed_sender)
        text = f"{summary} {explanation}".rstrip() + crashed_sender_note
        return _Response(status, text, tone)

    def _lying_disk_warning(self) -> str:
        """Return a warning if the write is on disks that confirm syncs without performing them; else empty."""
        nodes = self._trail.liars(sorted(self._tracer.holders()))
        if not nodes:
            return ""
        disks_lie = "disks lie" if len(nodes) > 1 else "disk lies"
        return f"A power loss can still take it from {listed(nodes, _MAX_NAMED_NODES)}, whose {disks_lie}."

    def _format_result(self, outcome: Record) -> str:
        """Format the value of a successful request, or return "ok" if it has none."""
        is_empty = isinstance(outcome, Ok) and outcome.value is None
        return "ok" if is_empty else shown(comparable(self._ask, outcome, self._system))

    # ------------------------------------------------------------ for the dashboard

    @property
    def noun(self) -> str:
        """The kind of request: `write`, `read`, or `request` for any other."""
        if isinstance(self._tracer, MessageTracer | Reaction):
            return "request"
        return "write" if self._tracer.is_write else "read"

    def followed(self, steps: int | None = None) -> Followed:
        """Return a snapshot of the request for display.

        If `steps` is given, include only that many steps, and omit the packets of later ones.
        """
        tracer = self._tracer
        may_progress = not (self.is_over or self.is_resting or self._client_status.tone == "bad")
        snapshot = self._followed(self._title, self._node_remarks(), steps)
        upcoming = tuple(tracer.ahead()) if may_progress else ()
        answer = "" if self._trail.outcome is None else self._client_status.text
        return replace(snapshot, ahead=upcoming, answer=answer)

    def _node_remarks(self) -> list[Remark]:
        """Return the short statuses to display beside the nodes, with the client's first."""
        client = self._trail.client
        client_text = f"{self._tracer.label}: {self._client_status.text}".removeprefix(": ")  # The label may be empty.
        client_remark = Remark(client, client_text, self._client_status.tone)
        server_remarks = [remark for remark in self._tracer.remarks() if remark.node != client]

        if self.is_lost and server_remarks and all(remark.tone == "good" for remark in server_remarks):
            return server_remarks  # The write may have reappeared since it was reported lost.
        return [client_remark, *server_remarks]
