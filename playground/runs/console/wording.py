"""Finds the machines, services and amounts in a line that is written as people speak."""

from __future__ import annotations

import re

from playground.runs.console.situation import Situation, capital
from playground.session.language import concerned, parse, write_who
from playground.session.language.sockets import is_socket_line
from playground.session.language.table import language

OF_DATA = r"(?:[\w-]+:\s*)?(put|get|set|cas|append|write|read|store|produce|propose|create|enqueue|topic|seek|weight)\b"
"""In these commands, any word may be a key or a value."""
OF_TIME = r"(go|wait|sleep|run|advance|skip|tick|forward|back|rewind|speed|load)\b"
NUMBERS = ("one", "two", "three", "four", "five")
ROLES = {"master": "leader", "boss": "leader", "slave": "follower"}


def tidied(situation: Situation, line: str) -> str:
    """The line with machines, roles and services in the language's own words. Its verb stays."""
    line = re.sub(r"(?i)^(please|sudo)\s+|,?\s+(please|now)$|(?<=\w)\s*([?!.]+|\(\))$", "", line.strip())
    line = _with_service_first(situation, line)
    line = re.sub(r"(?i)^((?:[\w-]+: )?(?:set|put|write) \S+) (?:to|as) (?=\S)", r"\1 ", line)
    if re.match(OF_DATA, line, re.I) and not re.search(r"(?i)\b(leader|node|server)\b", line):
        return line
    if assignment := re.fullmatch(r"(\w+)\s*:?=\s*(\S+)", line):
        return f"put {assignment[1]} {assignment[2]}"
    verb, space, rest = line.partition(" ")
    if verb.rstrip(":") in situation.machines and situation.forms_of(rest):  # `n1 kill`
        verb, rest = rest, verb.rstrip(":")
    if not re.match(OF_TIME, verb):
        rest = _with_machines(situation, rest)
    if not (verb.endswith(":") or verb in ("add", "remove")):
        rest = re.sub(r"(?i)\b(?:the )?(?:nodes?|servers?|machines?) (?=[a-z]+\d)", "", rest)
    rest = re.sub(r"^(?:server|machine) (?=[a-z]+\d)", "node ", rest)
    names = {*situation.session.world.names, *situation.services}
    rest = re.sub(r"\b[A-Za-z]+\b", lambda word: _word(situation, word[0]) if word[0] not in names else word[0], rest)
    roles, services = "|".join(language().roles), "|".join(map(re.escape, situation.services))
    rest = re.sub(rf"\b(?:the |a )?({roles}) (?:of|in) (?:the )?({services})\b", r"\1(\2)", rest)
    rest = re.sub(rf"\b(?:the |a )?({services})(?:'s)? ({roles})\b", r"\2(\1)", rest)
    rest = re.sub(rf"\b(?:a |the current |current )({roles}|random)(?: node| server| machine)?\b", r"\1", rest)
    rest = re.sub(rf"\b({'|'.join(language().places)}) of (\S+)", r"\1(\2)", rest)
    rest = re.sub(rf"(?<!any )\b(\d|{'|'.join(NUMBERS)}) (?:random )?(?:node|server|machine)s?$", _some, rest)
    if verb in ("isolate", "disconnect", "partition"):
        rest = re.sub(r" from (?:the |all )?(?:rest|others?|cluster|network|all|other \w+)$", "", rest)
    return (verb + space + re.sub(r"\bthe ", "", rest)).strip()


def _some(found: re.Match[str]) -> str:
    number = NUMBERS.index(found[1]) + 1 if found[1] in NUMBERS else int(found[1])
    return "random" if number == 1 else f"any {number} of random"


def _with_service_first(situation: Situation, line: str) -> str:
    """`kafka produce ...` and `put x 1 in the ring`."""
    if (found := re.fullmatch(r"([\w-]+):?\s+(.+)", line)) and (service := situation.service_called(found[1])):
        return f"{service}: {found[2]}"
    found = re.fullmatch(r"(.+)\s+(?:in|into|on|to|from|at)\s+(?:the\s+)?([\w-]+)", line)
    if found and (service := situation.service_called(found[2])) and situation.accepts(f"{service}: {found[1]}"):
        return f"{service}: {found[1]}"
    return line


def _with_machines(situation: Situation, words: str) -> str:
    """`node 3`, `server3` and `3` become `n3`, and `it` the machines of the last command."""
    stem = re.sub(r"\d+$", "", situation.servers[0])
    names = situation.session.world.names

    def machine(found: re.Match[str]) -> str:
        return found[0] if found[0] in names else stem + found[1]

    if stem != situation.servers[0]:
        words = re.sub(r"(?i)\b(?:node|server|machine|broker|n)[ -]?(\d+)\b", machine, words)
        if re.fullmatch(r"\d{1,2}(?:(?:[\s,|]+|\s*(?:--|->|and)\s*)\d{1,2})*", words):
            words = re.sub(r"(\d+)", machine, words)
    commands = (parse(each.text) for each in situation.session.interventions[-1:] if not is_socket_line(each.text))
    if last := " ".join(write_who(who) for each in commands for who in concerned(each)):
        words = re.sub(r"^(it|them)\b", last, words)
    return words


def _word(situation: Situation, word: str) -> str:
    if word.lower() in ("everything", "everyone", "everybody"):
        return "all"
    return ROLES.get(word.lower()) or situation.service_called(word) or word


def parts_of(situation: Situation, line: str) -> list[dict[str, str]]:
    """The values of the placeholders of `intents`: one table for each service that the line may be about."""
    session, words = situation.session, re.findall(r"[\w/]+", line)
    spelt = {name.lower(): name for name in session.world.names}
    nodes = list(dict.fromkeys(spelt[each.lower()] for each in words if each.lower() in spelt))
    time = re.search(r"(?<![\w.])(\d+(?:\.\d+)?) ?(ms|s|min|h)?[a-z]*(?![\w%])", line)
    share = re.search(r"\d+(\.\d+)?%", line)
    running = [name for name in situation.servers if session.world.node(name).up]
    parts = {
        "verb": line.partition(" ")[0].lower(),
        "last": line.rpartition(" ")[2],
        "node": (nodes or running or situation.servers)[0],
        "time": f"{time[1]}{time[2] or 's'}" if time else "1s",
        "delay": f"{time[1]}{time[2] or 'ms'}" if time else "200ms",
        "share": share[0] if share else "20%",
    }
    parts |= dict(zip(("one", "other"), nodes if len(nodes) < 3 else nodes[:1], strict=False))
    parts |= {"nodes": " ".join(nodes)} if nodes else {}
    parts |= {"down": " ".join(down)} if (down := nodes or [n for n in situation.servers if n not in running]) else {}
    parts |= dict(
        zip(("client",), (name for name in situation.machines if name not in situation.servers), strict=False)
    )
    services = [name for name in situation.services if name in words] or situation.services
    return [parts | _of_service(situation, name, line) for name in services]


def _of_service(situation: Situation, service: str, line: str) -> dict[str, str]:
    session, title = situation.session, situation.title(service)
    inspection, spec = session.system(service).inspection, next(s for s in session.spec.services if s.name == service)
    parts = {"service": service, "title": title, "Title": capital(title)}
    if consumers := [each.name for each in inspection.consumers(session.world, spec) if each.up]:
        parts["consumer"] = consumers[-1]
    if topics := list(inspection.completions(session.world, service, "TOPIC")):
        given, dashes, flags = line.partition(" --")
        words = given.split()[2 if ":" in given else 1 :]
        topic = words.pop(0) if words and words[0] in topics else topics[0]
        value = words[-1] if words else "1"
        parts["record"] = f"produce {topic} k {value}{dashes}{flags}"
    return parts
