"""What clients and administrators ask of a server: commands, reads, and transfers of leadership.

`client_request` is the entry point. A command goes into the log. A read is served as the setting `reads` says: through
the log, from the local store, under a lease, or once a quorum has answered a *round* of heartbeats (ReadIndex).

The answers `not_leader` and `refused` mean that the request was not carried out. A command that is in the log is
answered by the leader that put it there, once it is applied, or not at all: a later leader may still commit it.

Sections are those of Ongaro's dissertation. Multi-Paxos follows the same rules, with a slot in place of an index and a
quorum in place of a majority.
"""

from __future__ import annotations

from algorithms import kv
from algorithms.machine import SetTimer
from algorithms.replicated import rules
from algorithms.replicated.messages import ChangeConfiguration, ClientCommand, ClientRequest, TransferLeadership
from algorithms.replicated.server import Caller, Leadership, Read, Server, Transfer

# ---------------------------------------------------------------- commands


def client_request(server: Server, source: str, message: ClientRequest) -> None:
    """Put a command into the log and answer it once it is applied; answer a read without the log if possible."""
    request = message.request
    command = request.command
    caller = Caller(source, request.client_id, request.sequence)
    read_mode = server.settings.reads
    leading = server.leading

    if type(command) is kv.Get and read_mode == "local":
        server.explain(rules.LOCAL_READ, key=command.key)
        answer_read(server, Read(caller, command.key))
    elif leading is None or leading.transfer is not None:
        server.turn_away(caller)
    elif type(command) is kv.Get and read_mode != "log":
        take_read(server, leading, Read(caller, command.key))
    else:
        propose_once(server, leading, caller, request)


def propose_once(server: Server, leading: Leadership, caller: Caller, request: ClientCommand) -> None:
    """Propose a command, unless this is a retry of one that this leader has proposed already.

    The session table makes a second copy harmless (section 6.3), but where commands are large and links are thin,
    copies would leave no room for anything else. So a retry only changes where the answer goes.
    """
    identity = (request.client_id, request.sequence)
    index = leading.requests.get(identity)
    if index is None:
        index = server.propose(request)
        leading.requests[identity] = index
    leading.waiting[index] = caller


def change_configuration(server: Server, source: str, message: ChangeConfiguration) -> None:
    """Start a change of the cluster's members, if this server leads and is not handing over."""
    caller = Caller(source, message.client_id, message.sequence)
    if server.leading is None or server.leading.transfer is not None:
        server.turn_away(caller)
    else:
        server.change_configuration(caller, message)


# ---------------------------------------------------------------- reads (section 6.4)


def take_read(server: Server, leading: Leadership, read: Read) -> None:
    """Answer a read without an entry in the log, and yet linearizably.

    A leader's store may lack writes for two reasons. At first, it does not know how far its predecessors had committed,
    so reads wait until the log is committed up to `settled`. And a successor may have been elected without its
    knowledge, so a quorum has to confirm that it still follows this leader. Under a lease that is not necessary: no
    successor can have been elected yet.
    """
    if server.commit_index < leading.settled:
        leading.reads.held.append(read)
        server.explain(rules.HELD_READ, key=read.key, index=leading.settled)
        return

    now = server.lease_time(server.now, server.wall_offset)
    if has_lease(server, leading, now):
        server.explain(rules.LEASE_READ, key=read.key)
        answer_read(server, read)
    else:
        wait_for_round(server, leading, read)


def wait_for_round(server: Server, leading: Leadership, read: Read) -> None:
    """Hold a read until a quorum has answered the next heartbeat round.

    A round that began before the read arrived proves nothing for it. Reads that arrive during a round share the next.
    """
    waiting = leading.reads.waiting
    waiting.append(Read(read.caller, read.key, leading.round + 1))
    if len(waiting) == 1:  # Otherwise `confirm_reads` begins the next round, when the present one is answered.
        server.explain(rules.READ_INDEX, index=server.commit_index)
        server.begin_round()
        confirm_reads(server, leading)


def release_held_reads(server: Server, leading: Leadership) -> None:
    """Let the held reads proceed, once the commit index covers everything that earlier leaders committed."""
    if leading.reads.held and server.commit_index >= leading.settled:
        held = leading.reads.held
        leading.reads.held = []
        for read in held:
            wait_for_round(server, leading, read)


def confirm_reads(server: Server, leading: Leadership) -> None:
    """Answer the reads whose heartbeat round a quorum has answered by now, and renew the lease.

    Everything that was committed when such a read arrived is applied, because a leader applies as it commits.
    """
    reads = leading.reads
    confirmed_round = server.confirmed_round()

    # The lease counts from the beginning of the latest confirmed round.
    while reads.rounds_begun:
        round_number, began_at = reads.rounds_begun[0]
        if round_number > confirmed_round:
            break
        reads.rounds_begun.popleft()
        reads.lease_began = began_at

    has_answered = False
    while reads.waiting and reads.waiting[0].round <= confirmed_round:
        has_answered = True
        answer_read(server, reads.waiting.popleft())

    # Reads that arrived during the confirmed round need one more.
    if has_answered and reads.waiting and reads.waiting[0].round > leading.round:
        server.begin_round()


def has_lease(server: Server, leading: Leadership, now: int) -> bool:
    """Whether no other server can have been elected yet at `now` (a `lease_time`; section 6.4.1).

    Followers that answered a round give no votes during the shortest election timeout after it began, by their own
    clocks, which may run up to `lease_drift_bound` faster. That promise is `leader_stickiness`; without it a lease is
    worthless, as it is after its clock was set back. That is why a lease belongs on the monotonic clock.
    """
    began = leading.reads.lease_began
    settings = server.settings
    if settings.reads != "lease" or began is None or leading.lease_given_up:
        return False
    duration = settings.election_timeout_shortest - settings.lease_drift_bound
    return 0 <= now - began < duration


def answer_read(server: Server, read: Read) -> None:
    """Answer a read from the store as it is now."""
    value = server.store.apply(kv.Get(read.key))
    server.reply(read.caller, "ok", value)


# ---------------------------------------------------------------- leadership transfer (section 3.10)


def transfer_leadership(server: Server, source: str, message: TransferLeadership) -> None:
    """Hand leadership to `target`. The client learns of success when the target answers its retry."""
    caller = Caller(source, message.client_id, message.sequence)
    target = message.target
    leading = server.leading

    if leading is None:
        server.turn_away(caller)
    elif leading.transfer is not None and leading.transfer.target == target:
        leading.transfer.caller = caller  # This transfer is under way already.
    elif target == server.name:
        server.reply(caller, "ok")
    elif reason := server.why_no_transfer(target):
        server.refuse(caller, reason)
    elif reason := _why_not_now(server, leading):
        server.refuse(caller, reason, retriable=True)
    else:
        _begin_transfer(server, leading, Transfer(caller, target))


def hand_over(server: Server, leading: Leadership, target: str) -> None:
    """Begin a transfer to `target` that no client has asked for, unless this is a bad moment.

    The machine that carries this one wants `target` to lead. It asks again if that comes to nothing.
    """
    if not _why_not_now(server, leading):
        _begin_transfer(server, leading, Transfer(None, target))


def shut_down(server: Server, request_id: int) -> None:
    """Stop as soon as this server does not lead. A leader tries to hand over for one election timeout."""
    server.terminating += (request_id,)
    if server.leading is None:
        return

    target = server.successor()
    if target is None:
        server.terminate()
        return

    server.explain(rules.HAND_OVER_FIRST, target=target)
    hand_over(server, server.leading, target)
    timeout = server.settings.election_timeout_longest
    server.effects.append(SetTimer("shut_down", timeout, timeout))


def _why_not_now(server: Server, leading: Leadership) -> str:
    """Return the passing reason why no transfer can begin; empty if one can."""
    if leading.transfer is not None:
        return f"leadership is already being transferred to {leading.transfer.target}"
    if server.is_reconfiguring():
        return "the configuration is being changed"
    return ""


def _begin_transfer(server: Server, leading: Leadership, transfer: Transfer) -> None:
    """Stop taking requests, so that the target can catch up with the log."""
    leading.transfer = transfer
    timeout = server.settings.election_timeout_longest
    server.effects.append(SetTimer("transfer", timeout, timeout))
    server.explain(rules.TRANSFER, target=transfer.target)

    server.bring_up_to_date(transfer.target)
    advance_transfer(server, leading)


def advance_transfer(server: Server, leading: Leadership) -> None:
    """Once the target has the whole log, tell it to campaign now, and again with each heartbeat, as messages get lost.

    Its campaign disregards `leader_stickiness`, so from here on a lease proves nothing.
    """
    transfer = leading.transfer
    if transfer is None:
        return
    message = server.takeover_message(transfer.target)
    if message is None:
        return  # The target has not caught up yet.

    if not transfer.told:
        server.explain(rules.TIMEOUT_NOW, target=transfer.target)
    transfer.told = True
    leading.lease_given_up = True
    server.send(transfer.target, message)


def abort_transfer(server: Server) -> None:
    """Give up a transfer whose timer has fired, and lead on.

    The request has failed for certain only if the target was never told to campaign.
    """
    leading = server.leading
    if leading is None or leading.transfer is None:
        return

    transfer = leading.transfer
    leading.transfer = None
    server.explain(rules.TRANSFER_ABORTED, target=transfer.target)
    if not transfer.told and transfer.caller is not None:
        server.refuse(transfer.caller, f"{transfer.target} did not catch up within an election timeout")
