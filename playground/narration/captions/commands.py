"""A command as a sentence: a fault or an operator's request as an instruction, any other as what its client does."""

import re
from typing import assert_never

from nodes.faults import TimerFault
from playground.io import brief
from playground.language import caption_of, typed_arguments, write_command
from playground.model import (
    Ask,
    Calm,
    Choice,
    Command,
    Group,
    HealAll,
    Named,
    OnLinks,
    OnMessage,
    OnNodes,
    OnPoint,
    Partition,
    SetLoad,
    Several,
    Some,
    nodes_of,
    verb_of,
)
from playground.narration.captions.naming import Naming

REQUESTS = {
    "put": "writes {1} = {2}",
    "get": "reads {1}",
    "cas": "changes {1} to {3} if it is {2}",
    "append": "appends {2} to {1}",
    "transfer": "asks the leader to hand over to {nodes}",
    "members": "changes the members to {nodes}",
    "endpoints": "sends its requests to {nodes} from now on",
    "shut down": "shuts {nodes} down in an orderly way",
    "delete": "deletes {1}",
    "add node": "adds {nodes} as a member",
    "remove node": "removes the member {nodes}",
    "weight": "gives {nodes} the weight {last}",
    "repair": "starts a repair on {nodes}",
    "file put": 'stores a file as "{last}"',
    "file get": 'reads the file "{2}" back',
    "topic create": "creates the topic {2}",
    "topic alter": "changes the topic {2}",
    "add partitions": "adds {1} {2}{to_topic}",
    "topic delete": "deletes the topic {2}",
    "produce": "sends the record {2} = {3} to {1}",
    "seek": "moves to offset {2} of {1}",
    "store offset": "has finished the records of {2} before offset {3}",
    "delete records": "deletes the records of {2} before offset {3}",
    "consume": "reads {rest}",
    "consume stop": "stops reading",
    "group remove": "leaves the group {1}",
    "group commit": "commits its offsets for the group {1}",
    "add consumer": "joins the group of consumers",
    "remove consumer": "leaves the group of consumers",
    "reassign": "moves {1} to {nodes}",
    "elect": "asks for an election in {1}",
    "transaction begin": "begins a transaction",
    "transaction commit": "commits its transaction",
    "transaction abort": "aborts the open transaction",
    "propose": "proposes {1}{at}",
    "learn": "asks which value was chosen{at}",
    "create": "creates the znode {1}",
    "set": "writes {1} = {2}",
    "get PATH": "reads {1}",
    "delete PATH": "deletes the znode {1}",
    "exists": "asks whether {1} exists",
    "stat": "reads the versions of {1}",
    "ls": "lists the children of {1}",
    "acl": "{access} who may use {1}",
    "sync": "makes its server catch up with the leader",
    "multi": "makes several changes, all or none",
    "watch": "watches {1}",
    "unwatch": "stops watching {1}",
    "auth": "logs in",
    "reconnect": "connects to {server}",
    "close session": "closes its session",
    "lock": "asks for the lock {1}",
    "unlock": "releases the lock {1}",
    "elect PATH": "stands in the election {1}",
    "resign": "resigns from {1}",
    "barrier enter": "waits at the barrier {2} for {3} clients",
    "barrier leave": "leaves the barrier {2}",
    "enqueue": "adds {2} to the queue {1}",
    "dequeue": "takes an item from the queue {1}",
    "join": "joins the group {1}",
    "leave": "leaves the group {1}",
    "membership": "lists the members of {1}",
    "guarded": 'writes "{3}" to {2}, with the token of the lock {1}',
    "look": "reads the resource {1}",
}
"""By verb. The numbers stand for the words of the written request, without its flags. Any other request is quoted."""
OPERATIONS = {
    "add node": "add {nodes}",
    "remove node": "remove {nodes}",
    "members": "make {nodes} the members",
    "transfer": "hand the leadership over to {nodes}",
    "shut down": "shut {nodes} down in an orderly way",
    "weight": "give {nodes} the weight {last}",
    "repair": "start a repair on {nodes}",
    "add consumer": "add a consumer",
    "remove consumer": "remove a consumer",
    "add partitions": "add {1} {2}{to_topic}",
    "topic create": "create the topic {2}",
    "topic alter": "change the topic {2}",
    "topic delete": "delete the topic {2}",
    "reassign": "move {1} to {nodes}",
    "elect": "elect a leader for {1}",
}
"""Requests that an operator gives. Which client carries one is of no interest, unless the command names it."""
FLAGS = {"n": "N={}", "r": "R={}", "w": "W={}", "acks": "acks={}", "partitions": "{} partitions",
         "replicas": "{} replicas", "group": "in the group {}", "offset": "from offset {}", "watch": "with a watch",
         "min-isr": "min. {} in sync", "force": "forced", "throttle": "at up to {}"}  # fmt: skip

WORD = re.compile(r'"(?:[^"\\]|\\.)*"|\S+')
LONGEST_WORD = 30


def sentence(clause: str, first: Command | None = None) -> str:
    """The clause with a full stop, and with a capital unless it begins with the client of its `first` command."""
    word = clause.partition(" ")[0]
    is_name = not word.isalpha() or (isinstance(first, Ask) and first.client == word)
    return f"{clause if is_name else clause[0].upper() + clause[1:]}."


def caption(command: Command, naming: Naming | None = None) -> str:
    """`Kill the leader of raft.`"""
    return sentence(command_clause(command, naming or Naming()), command)


def command_clause(command: Command, naming: Naming) -> str:
    """`kill the leader of raft`, `c1 writes x = 1`."""
    match command:
        case OnNodes():
            return _on_nodes(command, naming)
        case OnLinks():
            return _on_links(command, naming)
        case OnMessage():
            return caption_of(command)
        case OnPoint(who, action, what, fault, always):
            moment = f"{'whenever' if always else 'as soon as'} {naming.who(who)} {action} {what}"
            return f"{moment}, {command_clause(fault, naming)}"
        case Partition(groups):
            return _partition(groups, naming)
        case HealAll():
            return "heal the network"
        case Calm():
            return "end all faults"
        case SetLoad(factor):
            return f"let the clients send {factor:g} times their usual load" if factor else "stop the clients' load"
        case Ask():
            return _request(command, naming)
        case _:
            assert_never(command)


def _partition(groups: tuple[Group, ...], naming: Naming) -> str:
    sides = ["everyone else" if group == (Some(Choice.EVERYONE),) else naming.group(group) for group in groups]
    names = [who for group in groups for who in dict.fromkeys(group) if isinstance(who, Named)]
    if len(set(names)) < len(names):
        return f"keep only the links within these groups: {'; '.join(sides)}"
    if sides[2:]:
        return f"split the network into {len(sides)} sides: {'; '.join(sides)}"
    return f"cut {sides[0]} off from {sides[1] if sides[1:] else 'the other servers'}"


def _on_nodes(command: OnNodes, naming: Naming) -> str:
    is_plural = len(command.nodes) > 1 or command.nodes == (Some(Choice.ALL),)
    clause = caption_of(command, node=naming.group(command.nodes), s="s" if is_plural else "")
    fault = typed_arguments(command)
    return clause + naming.of_service(fault.service if isinstance(fault, TimerFault) else None, "in")


def _on_links(command: OnLinks, naming: Naming) -> str:
    sources = naming.group(command.sources)
    targets = naming.group(command.targets)
    way = f"between {sources} and {targets}" if command.both else f"from {sources} to {targets}"
    if command.both and command.sources == command.targets == (Some(Choice.EVERYONE),):
        way = "on all links"
    elif command.both and command.sources == command.targets == (Some(Choice.ALL),):
        way = "between all servers"
    elif command.both and len(command.sources) + len(command.targets) > 2:
        way = f"from {sources} to {targets}, and back"
    if command.fault == "cut" and command.both and not command.message:
        return f"cut {sources} off from {targets}"
    return caption_of(command, messages=f"{command.message} messages {way}".lstrip())


def is_operation(ask: Ask) -> bool:
    """Whether an operator gives the request, to change the cluster. Such a request returns no value."""
    return verb_of(ask.request) in OPERATIONS


def _request(ask: Ask, naming: Naming) -> str:
    written = write_command(Ask(ask.request, reach=ask.reach))
    client = naming.name(ask.client) if ask.client else "a client"
    if isinstance(ask.request, Several):
        return f"{written}{naming.of_service(ask.service, 'in')}"
    is_instruction = is_operation(ask) and not ask.client
    template = (OPERATIONS if is_instruction else REQUESTS).get(verb_of(ask.request))
    nodes = naming.group(nodes_of(ask.request))
    words, flags = _split(written)
    if template is None or ("{nodes}" in template and not nodes and verb_of(ask.request) != "add node"):
        # The verb `call` only wraps a command of the server's own protocol.
        wrapped = re.fullmatch(r'call "([^"]*)"', written)
        sent = brief(wrapped[1] if wrapped else written, 2 * LONGEST_WORD)
        quote = "`" if '"' in sent else '"'
        return f"{client} sends {quote}{sent}{quote}{naming.of_service(ask.service, 'to')}"
    action = template.format(
        *words,
        *("nothing",) * 3,
        nodes=nodes or "a node",
        server=nodes or "another server",
        at=f" at {nodes}" if nodes else "",
        last=words[-1],
        to_topic=f" to {words[-1]}" if words[3:] else "",
        access="sets" if flags else "reads",
        rest=", ".join(words[1:]) or "the group's topics",
    )
    details = ", ".join(filter(None, (*flags, naming.of_service(ask.service, "in").lstrip())))
    clause = action if is_instruction else f"{client} {action}"
    return f"{clause} ({details})" if details else clause


def _split(written: str) -> tuple[list[str], list[str]]:
    """The words before the first flag, and each flag with its amount in words."""
    words: list[str] = []
    flags: list[list[str]] = []
    for word in WORD.findall(written):
        if word.startswith("--"):
            flags.append([word.removeprefix("--")])
        else:
            plain = word[1:-1] if re.fullmatch(r'"[\w./-]+"', word) else word
            (flags[-1] if flags else words).append(brief(plain, LONGEST_WORD))
    told = (FLAGS.get(name, f"{name.replace('-', ' ')} {{}}").format(" ".join(rest)) for name, *rest in flags)
    return words, [phrase.rstrip().removesuffix("s") if phrase.startswith("1 ") else phrase.rstrip() for phrase in told]
