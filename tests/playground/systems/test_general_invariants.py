"""Each general invariant catches, in each system, a bug that is not in the museum and that no special check is for."""

from __future__ import annotations

import pytest
from helpers.catching import finding
from msgspec.structs import replace

from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.catalogue import planted_bug
from playground.system_api.planted_bugs.mutation import planted

pytestmark = pytest.mark.slow

WRITES = "wait 1s\nput a 1\nwait 100ms\nput b 2\nwait 100ms\nput a 3\nwait 3s"
STEPS = {
    "raft": WRITES,
    "paxos": WRITES,
    "primary_backup": f"{WRITES}\nput c 4\nwait 20s",
    "ring": f"{WRITES}\nput a 4\nwait 20s",
    "synod": "propose red\nwait 1s\nrestart all\nwait 1s",
    "keeper": "wait 1s\ncreate /a x\nwait 200ms\ncreate /a/b y --ephemeral\nwait 200ms\nset /a z\nwait 20s",
    "broker": "wait 1s\ntopic create orders\nwait 1s\nproduce orders a 1\nwait 500ms\nproduce orders a 2\nwait 8s",
}


def scenario(system, steps=""):
    text = f'title = "t"\nsteps = """{steps or STEPS[system]}"""\n[cluster]\nservices = ["{system}"]\nnodes = 3'
    return read_scenario(text, "t", "t")


def said(function, old, new):
    bug = replace(planted_bug("vote-not-saved").mutation, target=f"algorithms.{function}", old=old, new=new)
    with planted(bug):
        return finding("lemmas", scenario(function.partition(".")[0]))


ACKNOWLEDGEMENTS = {
    "raft.replication:_store": ('"log", index, entries)', '"log", index, entries, False)', "has not synced that entry"),
    "paxos.state:State.write": ("take(proposals), proposals", "take(proposals), proposals, False", "accepted slot 1"),
    "synod.agents:Proposer.begin": ("LastRound(message.ballot.round)", "LastRound(0)", "has not synced that round"),
    "primary_backup.machine:PrimaryBackupMachine._state_update": (
        "update.version)",
        "update.version + 1)",
        "that it has version 1 of epoch 1, but has not synced that version",
    ),
    "ring.writes:store": (
        "state.join(message.key, message.versions, is_mutation=True)",
        "pass",
        "that it has stored a, but has not",
    ),
    "keeper.zab.broadcast:accept_proposal": (
        "Ack(transaction.zxid)",
        "Ack(transaction.zxid.next())",
        "up to 0x1_00000002, but has synced only up to 0x1_00000001",
    ),
    "broker.replication.follower:_position": (
        "log.end_offset,",
        "log.end_offset + bool(log.batches),",
        "up to offset 2, but has written it only up to 1",
    ),
}

RECOVERY = {
    "raft.recovery:_restore_log": ("log.append(entries)\n", "log.append(entries[:-1])\n", "as its log at"),
    "paxos.recovery:_replay": ("take(proposals)", "take(proposals[1:])", "as its log at 1"),
    "synod.agents:Proposer.start": ("last.round", "0", "had 1 as its last round, and comes back with 0"),
    "primary_backup.machine:PrimaryBackupMachine._boot": (
        "self.state = state",
        "self.state = StateUpdate(state.epoch, state.primary, state.version)",
        "as its state at contents.store.a, but a restart would leave it with nothing",
    ),
    "ring.storage:Storage.load": ("] = cell.value", "] = Versions(cell.value.clock)", "as its keys at a.siblings"),
    "keeper.zab.history:_read_log": ("append(transactions)", "append(transactions[1:])", "as its log at 0x1_00000001"),
    "broker.storage:_restore_one": ("first, batches,", "first, batches[:-1],", "as its log of orders"),
}

DERIVED = {
    "raft.log:Log._refresh": ("self.entries[-1].term if", "self.entries[-1].term + 1 if", "as its last term"),
    "paxos.log:Acceptor.take": ("self.last_slot = slot", "self.last_slot = slot + 1", "as its last slot"),
    "primary_backup.machine:PrimaryBackupMachine._apply": (
        "self.state_machine.contents()",
        "self.state.contents",
        "keeps nothing as its state for the backups at store.a, but a rebuild gives",
    ),
    "ring.storage:Storage.put": ("self._digests.pop(key, None)", "pass", "as its digests at a"),
    "keeper.tree.data_tree:DataTree._create": ("if txn.ephemeral_owner:", "if False:", "as its ephemerals by session"),
    "broker.log.partition_log:PartitionLog._take": ("self.size += size", "self.size = size", "as its size of orders"),
}


@pytest.mark.parametrize("function", ACKNOWLEDGEMENTS)
def test_an_acknowledgement_claims_only_what_its_sender_holds(function):
    old, new, sentence = ACKNOWLEDGEMENTS[function]
    assert sentence in said(function, old, new)


@pytest.mark.parametrize("function", RECOVERY)
def test_a_server_recovers_what_it_has_written(function):
    old, new, sentence = RECOVERY[function]
    assert sentence in said(function, old, new)


@pytest.mark.parametrize("function", DERIVED)
def test_a_derived_value_equals_its_rebuild(function):
    old, new, sentence = DERIVED[function]
    assert sentence in said(function, old, new)


@pytest.mark.parametrize("system", STEPS)
def test_a_server_is_not_blamed_for_its_disk(system):
    faults = "disk n1 lie\ndisk n2 full"
    after = "power-loss n1\nkill n2\nkill n3\ndisk n3 wipe\nrestart all\nwait 1s"
    steps = STEPS[system].replace("wait 20s", "wait 1s").replace("wait 8s", "wait 1s")
    assert finding("lemmas", scenario(system, f"{faults}\n{steps}\n{after}")) == ""
