"""Usage: tiny_raft.py ID [FLAW]. A small Raft over UDP that saves nothing. Type a line at the leader to write it.

forgetful  nothing more: it confirms a write before it is replicated, and a restart loses term, vote and log
relock     a leader that learns of a newer term takes a lock that it already holds
cling      a leader takes a newer term, and goes on leading in it
hoard      the same, while it holds another lock all the time
"""

import json
import random
import socket
import sys
import threading
import time

me, flaw = int(sys.argv[1]), (sys.argv[2:] or ["forgetful"])[0]
others = [peer for peer in range(3) if peer != me]
door = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
door.bind(("127.0.0.1", 7600 + me))
lock, running = threading.Lock(), threading.Lock()
if flaw == "hoard":
    running.acquire()


class Peer:
    pass


s = Peer()
s.term, s.role, s.voted_for, s.log, s.commit_index = 0, "follower", None, [], 0
s.due = time.time() + random.uniform(0.5, 1)


def send(peer, **message):
    door.sendto(json.dumps({"term": s.term, "peer": me, **message}).encode(), ("127.0.0.1", 7600 + peer))


def newest(log):
    return [log[-1][0] if log else 0, len(log)]


def follow(term):
    if flaw in ("cling", "hoard") and s.role == "leader":
        s.term, s.voted_for = term, None
        return
    if flaw == "relock" and s.role == "leader":
        with lock:
            s.role = "follower"
    s.term, s.role, s.voted_for = term, "follower", None


def receive(m):
    if m["term"] > s.term:
        follow(m["term"])
    if m["term"] < s.term:
        send(m["peer"], kind="stale")
    elif m["kind"] == "ask" and s.voted_for in (None, m["peer"]) and m["newest"] >= newest(s.log):
        s.voted_for, s.due = m["peer"], time.time() + random.uniform(0.5, 1)
        send(m["peer"], kind="vote")
    elif m["kind"] == "vote" and s.role == "candidate":
        s.role, s.due = "leader", 0
        print("became leader in term", s.term)
    elif m["kind"] == "log" and s.role != "leader":
        if m["log"] != s.log[: len(m["log"])]:
            s.log = m["log"]
        s.role, s.commit_index = "follower", max(s.commit_index, m["commit"])
        s.due = time.time() + random.uniform(0.5, 1)
        send(m["peer"], kind="have", length=len(m["log"]))
    elif m["kind"] == "have" and s.role == "leader" and m["length"] > s.commit_index:
        s.commit_index = m["length"] if s.log[m["length"] - 1][0] == s.term else s.commit_index


def listen():
    while True:
        message = json.loads(door.recv(65000))
        with lock:
            receive(message)


def keep_time():
    while True:
        time.sleep(0.05)
        with lock:
            if time.time() < s.due:
                continue
            if s.role == "leader":
                s.due = time.time() + 0.15
                for peer in others:
                    send(peer, kind="log", log=s.log, commit=s.commit_index)
            else:
                s.term, s.role, s.voted_for = s.term + 1, "candidate", me
                s.due = time.time() + random.uniform(0.5, 1)
                for peer in others:
                    send(peer, kind="ask", newest=newest(s.log))


threading.Thread(target=listen).start()
threading.Thread(target=keep_time).start()
for line in sys.stdin:
    with lock:
        if s.role == "leader":
            s.log.append([s.term, line.strip()])
            print("stored")
