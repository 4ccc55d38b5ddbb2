"""Collects the topics, producers and consumers that several shorthands request, so that they do not conflict."""

import json
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from algorithms.broker.settings import BrokerSettings
from algorithms.machine import counted
from playground.io import CLIENTS, Table
from playground.language import next_name
from playground.model import ServiceSpec
from playground.system_api import write_list
from playground.systems.broker.language.consumers import settings_of
from playground.systems.broker.workload import BrokerWorkload


class Member(NamedTuple):
    """A client's group, and its subscription. One without topics waits for `add consumer`."""

    group: str
    topics: tuple[str, ...]


class ClientPlan:
    """The clients and initial topics of a service, as the shorthands in `asked` have changed them so far."""

    def __init__(self, service: ServiceSpec, clients: tuple[str, ...], asked: Table) -> None:
        assert isinstance(service.settings, BrokerSettings), f"Brokers have BrokerSettings, not {service.settings}."
        self._service = service.name
        self._asked = asked
        self._first_clients = clients
        self._clients = list(clients)
        self._can_add = "clients" not in asked.values
        self._first_topics = service.settings.initial_topics
        self.topics = list(self._first_topics)
        self.shared_topics: tuple[str, ...] | None = None
        """The workload's new `further_topics`; None if they do not change."""

        settings = {name: settings_of(service, name) for name in clients}
        self._members = {name: Member(own.group_id, own.subscribe) for name, own in settings.items() if own.group_id}
        self._changed_groups: list[str] = []
        self._producers: list[str] = []

    # ------------------------------------------------------------ consumers

    @property
    def first_group(self) -> str:
        """The group that `add consumer` enlarges; empty if there is none."""
        return next((member.group for member in self._members.values()), "")

    def group_reading(self, topic: str) -> str:
        """Return the first group that subscribes to the topic; empty if there is none."""
        return next((member.group for member in self._members.values() if topic in member.topics), "")

    def consumers_of(self, group: str) -> list[str]:
        """List the members that consume from the start."""
        return [name for name, member in self._members.items() if member.group == group and member.topics]

    def topics_of(self, group: str) -> tuple[str, ...]:
        """Return the group's subscription."""
        return next((self._members[name].topics for name in self.consumers_of(group)), ())

    def resize(self, group: str, topics: tuple[str, ...], count: int | None, key: str, spare: int = 0) -> None:
        """Subscribe `count` members to the `topics`, or the present consumers. Raises BadInput about the `key`.

        The group also gets `spare` idle members if there is room.
        """
        members = [name for name, member in self._members.items() if member.group == group]
        consumers = self.consumers_of(group)
        if count is not None:
            members += self._further_members(members, count + spare)
            if len(members) < count:
                fact = f"{counted(count, 'consumer')} need a client node each, and there are only {len(members)}"
                raise self._asked.wrong(key, f"{fact} for them")
            consumers = members[:count]

        for name in members:
            self._members[name] = Member(group, topics if name in consumers else ())
        self._changed_groups.append(group)

    def _further_members(self, members: list[str], wanted: int) -> list[str]:
        """Return the clients that a group needs beside its `members`, and add them if the user has not chosen any."""
        last = next(reversed(self._members), self._clients[-1])
        if not self._can_add:
            later = self._clients[self._clients.index(last) + 1 :]
            free = [name for name in later if name not in self._producers]
            return free if members else free[:wanted]

        missing = min(wanted - len(members), int(CLIENTS.most) - len(self._clients))
        further = []
        for _ in range(missing):
            further.append(next_name(members[-1] if members else last, tuple(self._clients)))
            self._clients.append(further[-1])
        return further

    # ------------------------------------------------------------ producers

    def workload_clients(self, work: BrokerWorkload) -> tuple[str, ...]:
        """Return the clients that run the workload before any producer is added."""
        return tuple(name for name in work.clients if name in self._first_clients) or self._first_clients

    def further_topics(self, work: BrokerWorkload) -> tuple[str, ...]:
        """Return the topics to which the workload's clients produce beside its `topic`."""
        return work.further_topics if self.shared_topics is None else self.shared_topics

    def add_producer(self, producers: Sequence[str], key: str) -> str:
        """Return a client for one more producer. It precedes the consumers, since those that follow can be added."""
        if self._can_add and len(self._clients) < CLIENTS.most:
            name = next_name(producers[-1] if producers else "app0", tuple(self._clients))
            places = (place for place, client in enumerate(self._clients) if client in self._members)
            self._clients.insert(next(places, len(self._clients)) or len(self._clients), name)
        else:
            free = [name for name in self._clients if name not in self._members and name not in producers]
            if not free:
                advice = 'remove the setting "clients"' if not self._can_add else "use fewer consumers"
                raise self._asked.wrong(key, f'"{key}" needs a client node for its producer; {advice}')
            name = free[0]
        self._producers.append(name)
        return name

    # ------------------------------------------------------------ the result

    def settings(self) -> Iterator[str]:
        """Yield the changes as `--set` takes them."""
        if tuple(self.topics) != self._first_topics:
            yield f"{self._service}.initial_topics={write_list(self.topics)}"
        if self.shared_topics is not None:
            yield f"workload.{self._service}.further_topics={write_list(self.shared_topics)}"
        if tuple(self._clients) != self._first_clients:
            yield f"clients={write_list(self._clients)}"
        for name, member in self._members.items():
            if member.group in self._changed_groups:
                table = f"{self._service}.client.{name}"
                yield f"{table}.group_id={json.dumps(member.group)}"
                yield f"{table}.subscribe={write_list(member.topics)}"
