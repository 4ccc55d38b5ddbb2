"""A correct Raft over gRPC, with harmless habits that a reader of its variables could take for bugs.

Its state is a dict, its roles are numbers, and it counts committed entries by their length. Followers note the leader
as their vote, and a leader saves a newer term before it steps down. A leader makes up its own writes.
"""

import json
import os
import random
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import consensus_pb2 as messages
import consensus_pb2_grpc as services
import grpc

FOLLOWER, CANDIDATE, LEADER = range(3)
ME = int(sys.argv[1])
PEERS = [peer for peer in range(3) if peer != ME]
node = {"type": FOLLOWER, "currentTerm": 0, "votedFor": -1, "log": [], "commitLength": 0}
lock = threading.Condition()


def save():
    with open("new", "w") as file:
        json.dump([node["currentTerm"], node["votedFor"], [[entry.term, entry.command] for entry in node["log"]]], file)
        file.flush()
        os.fsync(file)
        os.replace("new", "saved")
        os.fsync(file)


def postpone():
    node["deadline"] = time.monotonic() + random.uniform(1, 2)


def term_before(length):
    return node["log"][length - 1].term if length else 0


def is_current(term):
    if term > node["currentTerm"]:
        node.update(currentTerm=term, votedFor=-1)
        save()
        node["type"] = FOLLOWER
    return term == node["currentTerm"]


class Handlers(services.RaftServicer):
    def RequestVote(self, ballot, context):
        with lock:
            is_fresh = (ballot.last_term, ballot.length) >= (term_before(len(node["log"])), len(node["log"]))
            ok = is_current(ballot.term) and node["votedFor"] in (-1, ballot.candidate) and is_fresh
            if ok:
                node["votedFor"] = ballot.candidate
                save()
                postpone()
            return messages.Reply(term=node["currentTerm"], ok=ok)

    def AppendEntries(self, request, context):
        with lock:
            if not is_current(request.term):
                return messages.Reply(term=node["currentTerm"])
            node.update(type=FOLLOWER, votedFor=request.leader)
            postpone()
            start, end = request.prefix, request.prefix + len(request.suffix)
            ok = start <= len(node["log"]) and term_before(start) == request.prefix_term
            if ok:
                if node["log"][start:end] != list(request.suffix):
                    node["log"][start:] = request.suffix
                    save()
                node["commitLength"] = max(node["commitLength"], min(request.commit, end))
            return messages.Reply(term=node["currentTerm"], ok=ok)


def ask_for_vote(stub, ballot):
    reply = stub.RequestVote(ballot, timeout=0.5)
    with lock:
        if is_current(reply.term) and reply.term == ballot.term and reply.ok and node["type"] == CANDIDATE:
            node.update(type=LEADER, sentLength=dict.fromkeys(PEERS, len(node["log"])))
            lock.notify_all()


def replicate(stub, peer, request):
    reply = stub.AppendEntries(request, timeout=0.5)
    with lock:
        if is_current(reply.term) and reply.term == request.term:
            end = node["sentLength"][peer] = request.prefix + len(request.suffix) if reply.ok else 0
            if term_before(end) == reply.term:
                node["commitLength"] = max(node["commitLength"], end)


def talk_to(peer):
    options = [("grpc.max_reconnect_backoff_ms", 1000)]
    stub = services.RaftStub(grpc.insecure_channel(f"localhost:{7000 + peer}", options))
    while True:
        with lock:
            lock.wait(0.3)
            role, term, log, commit = node["type"], node["currentTerm"], node["log"][:], node["commitLength"]
            start = node["sentLength"][peer] if role == LEADER else len(log)
            before = term_before(start)
        with suppress(grpc.RpcError):
            if role == CANDIDATE:
                ask_for_vote(stub, messages.Ballot(term=term, candidate=ME, last_term=before, length=start))
            elif role == LEADER:
                entries = {"prefix": start, "prefix_term": before, "suffix": log[start:], "commit": commit}
                replicate(stub, peer, messages.Entries(term=term, leader=ME, **entries))


if os.path.exists("saved"):
    with open("saved") as saved:
        node["currentTerm"], node["votedFor"], pairs = json.load(saved)
    node["log"] = [messages.Entry(term=term, command=command) for term, command in pairs]
postpone()
server = grpc.server(ThreadPoolExecutor(4))
services.add_RaftServicer_to_server(Handlers(), server)
server.add_insecure_port(f"localhost:{7000 + ME}")
server.start()
for other in PEERS:
    threading.Thread(target=talk_to, args=(other,), daemon=True).start()
while True:
    time.sleep(max(0.01, node["deadline"] - time.monotonic()))
    with lock:
        if time.monotonic() >= node["deadline"]:
            if node["type"] == LEADER:
                node["log"].append(messages.Entry(term=node["currentTerm"], command=f"x={random.randrange(999)}"))
            else:
                node.update(type=CANDIDATE, currentTerm=node["currentTerm"] + 1, votedFor=ME)
            save()
            postpone()
            lock.notify_all()
