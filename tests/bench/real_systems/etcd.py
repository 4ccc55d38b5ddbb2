"""Real etcd, and its Go client, which knows all members."""

from __future__ import annotations

import json
import random
import re
import shutil
import subprocess
import time
from contextlib import closing
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any, ClassVar

from real_systems import figures
from real_systems.cluster import APPLICATION, CLIENTS, Cluster, Setup, wait_until
from real_systems.experiment import Experiment, milliseconds, real_options
from real_systems.figures import Figures, Timeline
from real_systems.network import address_of

SHORTEST = "raft.election_timeout_shortest"
LONGEST = "raft.election_timeout_longest"


class Etcd(Cluster):
    SETTINGS: ClassVar = {"workload.raft.get", LONGEST}
    SERVER_TIMEOUTS: ClassVar = {SHORTEST: "election-timeout", "raft.heartbeat_interval": "heartbeat-interval"}
    CLIENT_TIMEOUTS: ClassVar = {"raft.client.request_timeout": "deadline"}
    STARTED = "serving peer traffic"
    PERIOD = 2.0  # Its streams have a heartbeat every 1.7 s, and its leader checks the quorum every second.
    IS_REUSED = False

    def __init__(self, setup: Setup, cache: Path, folder: Path) -> None:
        super().__init__(setup, cache, folder)
        self._wiped: set[str] = set()
        self._cluster_state = "new"
        self._answers: list[str] = []
        """What etcd has answered to the script's changes of members."""

    @classmethod
    def check(cls, experiment: Experiment) -> None:
        super().check(experiment)
        settings = experiment.settings
        if settings.get("workload.raft.get") != 0:
            raise SystemExit(f"{experiment.name} must set workload.raft.get=0, since the real client only writes.")
        if LONGEST in settings and milliseconds(settings[LONGEST]) != 2 * milliseconds(settings.get(SHORTEST, "1s")):
            raise SystemExit(f"{experiment.name}: in etcd, {LONGEST} is twice {SHORTEST}.")

    @staticmethod
    def install(cache: Path) -> None:
        sources = cache / "etcd-sources"
        shutil.copytree(CLIENTS / "etcd", sources, dirs_exist_ok=True)
        subprocess.run(["go", "mod", "tidy"], cwd=sources, check=True)
        subprocess.run(["go", "build", "-o", f"{cache / 'etcd'}/", "./..."], cwd=sources, check=True)

    def versions(self) -> dict[str, str]:
        return {"etcd": _status_of(self.servers[0])["version"]}

    def command_of(self, server: str) -> list[str]:
        members = ",".join(f"{member}={_url(member, 2380)}" for member in self.servers)
        return [
            str(self.cache / "etcd" / "server"),
            f"--name={server}",
            f"--initial-cluster={members}",
            f"--initial-cluster-state={self._cluster_state}",
            f"--listen-client-urls={_url(server, 2379)}",
            f"--advertise-client-urls={_url(server, 2379)}",
            f"--listen-peer-urls={_url(server, 2380)}",
            f"--initial-advertise-peer-urls={_url(server, 2380)}",
            *(f"--{name}={value}" for name, value in self.options.items()),
        ]

    def is_healthy(self) -> bool:
        leaders = {_status_of(server).get("leader") for server in self.servers}
        return len(leaders) == 1 and None not in leaders

    def find(self, selector: str, key: str) -> list[str]:
        statuses = {server: status for server in self.servers if "leader" in (status := _status_of(server))}
        leaders = [server for server, status in statuses.items() if status["leader"] == status["header"]["member_id"]]
        followers = [server for server in statuses if server not in leaders]
        return {"leader": leaders, "follower": followers}[selector]

    def add_node(self, server: str) -> None:
        """Announce the member and then start it, as etcd's manual says."""
        if self._change("add", server, peerURLs=[_url(server, 2380)]):
            self.servers.append(server)
            self._cluster_state = "existing"
            self.start(server)

    def remove_node(self, server: str) -> None:
        """Nobody stops the process: a removed member exits by itself."""
        members = _post(self._running_other_than(server), "cluster/member/list", {}, timeout=1)["members"]
        (member,) = (each for each in members if each["peerURLs"] == [_url(server, 2380)])
        if self._change("remove", server, ID=member["ID"]):
            self.servers.remove(server)

    def _change(self, verb: str, server: str, **request: Any) -> bool:
        """Ask once, as etcdctl does. Returns whether the change is made."""
        answer = _post(self._running_other_than(server), f"cluster/member/{verb}", request, timeout=10)
        is_done = "header" in answer
        outcome = figures.DONE if is_done else answer.get("message", "no answer")
        self._answers.append(f"{verb} node: {outcome}")
        return is_done

    def _running_other_than(self, server: str) -> str:
        return random.choice([each for each in self.servers if each != server and self.is_up(each)])

    def wipe(self, server: str) -> None:
        shutil.rmtree(self.folder / f"{server}.etcd", ignore_errors=True)
        self._wiped.add(server)

    def replace_wiped(self) -> None:
        """Remove each wiped member and add it again."""
        self._cluster_state = "existing"
        for server in sorted(self._wiped):
            self.kill(server)
            self.wipe(server)
            (member,) = (each for each in self._administer("list")["members"] if each.get("name") == server)
            self._administer("remove", ID=member["ID"])
            self._administer("add", peerURLs=member["peerURLs"])
            self.start(server)

    def _administer(self, verb: str, **request: Any) -> dict[str, Any]:
        """Repeat a request about the members until it succeeds. etcd refuses changes for 5 s after a restart."""
        answer: dict[str, Any] = {}

        def succeeds() -> bool:
            for server in [each for each in self.servers if each not in self._wiped][:1]:
                answer.update(_post(server, f"cluster/member/{verb}", request, timeout=10))
            return "header" in answer

        wait_until(succeeds, f"`member {verb}`")
        return answer

    def begin_run(self, experiment: Experiment, logs: Path) -> None:
        endpoints = ",".join(_url(server, 2379) for server in self.servers)
        # The client has no deadline of its own, so it gets the time after which a server gives up (`ReqTimeout`).
        usual = 5000 + 2 * self.options.get("election-timeout", 1000)
        deadline = real_options(experiment.settings, self.CLIENT_TIMEOUTS).get("deadline", usual)
        options = [endpoints, time.time_ns(), experiment.settings["workload.raft.rate"], f"{deadline}ms"]
        self.start_client(APPLICATION, [str(self.cache / "etcd" / "client"), *map(str, options)], logs)
        self.warm_up(logs)

    def figures(self, experiment: Experiment, timeline: Timeline, logs: Path) -> Figures:
        everything = figures.requests_in(logs / "app1.events")
        requests = figures.during(timeline, everything)
        stored = {key for _, (key,) in figures.events_in(logs / "app1.events", "stored")}
        elections = [at for server in self.servers for at in _elections_in(logs / f"{server}.log")]
        return {
            **figures.of_report(requests, timeline),
            "without_leader": figures.first_after(timeline.first_fault, elections),
            "longest_wait": figures.longest_wait(requests, timeline.ended),
            "errors": sorted({_without_addresses(name) for name in figures.error_names(requests)}),
            **({"answers": self._answers} if self._answers else {}),
            "requests": len(requests),
            "still_waiting": sum(not request.outcome for request in requests),
            "lost": len({request.id for request in figures.successes(everything)} - stored),
        }


def _url(server: str, port: int) -> str:
    return f"http://{address_of(server)}:{port}"


def _status_of(server: str) -> dict[str, Any]:
    """What a member says of itself; empty if it does not answer."""
    return _post(server, "maintenance/status", {}, timeout=1)


def _post(server: str, path: str, request: dict[str, Any], timeout: float) -> dict[str, Any]:
    try:
        with closing(HTTPConnection(address_of(server), 2379, timeout=timeout)) as connection:
            connection.request("POST", f"/v3/{path}", json.dumps(request))
            return json.load(connection.getresponse())
    except OSError, HTTPException, ValueError:
        return {}


def _elections_in(log: Path) -> list[float]:
    return [at for at, _ in figures.lines_with("became leader at term", log)]


def _without_addresses(error: str) -> str:
    return re.sub(r" tcp \S+", "", error)
