"""Writes values as text in canonical form.

Parsing the text gives the same value, so a recording is also a scenario.
"""

from __future__ import annotations

from typing import assert_never

from playground.io.amounts import write_duration
from playground.session.language import conditions, steps, values
from playground.session.language.faults import description_of
from playground.session.language.keywords import RESERVED
from playground.session.language.quoting import quote, write_key, write_number, write_place, write_value
from playground.session.language.requests import request_of
from playground.session.language.table import language


def write(command: values.Command) -> str:
    """The command as one line."""
    match command:
        case values.OnNodes():
            return _fault(command, write_group(command.nodes))
        case values.OnLinks(_, sources, targets, both, _, message):
            links = f"{write_group(sources)} {'--' if both else '->'} {write_group(targets)}"
            return f"{_fault(command, links)}{f' of {message}' if message else ''}"
        case values.OnMessage(fault, number, times):
            return " ".join((fault, f"#{number}", *map(write_duration, times)))
        case values.OnPoint(who, trigger, what, inner, always):
            return f"when{'ever' if always else ''} {write_who(who)} {trigger} {write_key(what)} {write(inner)}"
        case values.Partition(groups):
            return f"partition {' | '.join(write_group(group) for group in groups)}"
        case values.HealAll():
            return "heal"
        case values.Calm():
            return "calm"
        case values.SetLoad(factor):
            return f"load {write_number(factor)}"
        case values.Ask():
            return f"{f'{command.service}: ' if command.service else ''}{_request(command)}"
        case _:
            assert_never(command)


def _fault(command: values.OnNodes | values.OnLinks, subject: str) -> str:
    """A description cannot quote its own key: that takes the parser, which is made from the descriptions."""
    described = description_of(command)
    arguments = command.arguments
    if arguments and "key" in described.grammar.replace("[key]", "key").split():
        arguments = write_key(str(arguments[0])), *arguments[1:]
    return described.written(subject, *arguments)


def _request(ask: values.Ask) -> str:
    row = request_of(type(ask.request))
    assert row is not None, f"no command says {ask.request}"
    client = ask.client or ""
    if row.with_client is not None and client and (whole := row.with_client(ask.request, client)):
        return whole
    reach = (("n", ask.reach.n), ("r", ask.reach.r), ("w", ask.reach.w))
    flags = "".join(f" --{flag} {count}" for flag, count in reach if count)
    return f"{row.write(ask.request)}{flags}{f' on {client}' if client else ''}"


def write_group(group: values.Group) -> str:
    """Nodes and selectors, separated by spaces."""
    return " ".join(write_who(who) for who in group)


def write_who(who: values.Who) -> str:
    """One node or selector."""
    match who:
        case values.Named(name):
            return quote(name) if name in RESERVED else name
        case values.InRole(role, service):
            return f"{role}({service})"
        case values.PlaceSelector(place, key, number):
            return f"{place}({write_place(key)}{f', {number}' if place in language().numbered else ''})"
        case values.InZone(zone):
            return f"zone {quote(zone) if zone in RESERVED else write_key(zone)}"
        case values.Some(choice):
            return choice.value
        case values.But(inner, without):
            return f"{write_who(inner)} but {write_who(without)}"
        case values.AnyOf(number, inner):
            return f"any {number} of {write_who(inner)}"
        case _:
            assert_never(who)


# ---------------------------------------------------------------- conditions


def write_condition(condition: conditions.Condition) -> str:
    """The condition as text, with parentheses only where they are needed."""
    match condition:
        case conditions.Either(parts):
            return " or ".join(_inside(part, conditions.Either) for part in parts)
        case conditions.Both(parts):
            return " and ".join(_inside(part, conditions.Either | conditions.Both) for part in parts)
        case conditions.Negation(part):
            return f"not {_inside(part, conditions.Either | conditions.Both)}"
        case conditions.ValueComparison(operator, left, right):
            return f"{write_term(left)} {operator} {write_term(right)}"
        case conditions.Word() | conditions.Constant() | conditions.Call() | conditions.Sum():
            return write_term(condition)
        case _:
            assert_never(condition)


def write_term(term: conditions.Term) -> str:
    """One side of a comparison."""
    match term:
        case conditions.Word(text):
            return text
        case conditions.Constant(value, with_unit):
            return with_unit or write_value(value)
        case conditions.Call(_, arguments):
            return f"{term.name}({', '.join(write_term(argument) for argument in arguments)})"
        case conditions.Sum(left, sign, right):
            return f"{write_term(left)} {'+' if sign > 0 else '-'} {write_term(right)}"
        case _:
            assert_never(term)


def _inside(part: conditions.Condition, weaker: object) -> str:
    text = write_condition(part)
    return f"({text})" if isinstance(part, weaker) else text  # type: ignore[arg-type]


# ---------------------------------------------------------------- steps


def write_step(step: steps.Step) -> str:
    """The step as one line of a scenario."""
    return _acting(step) if isinstance(step, steps.Acting) else _looking(step)


def _acting(step: steps.Acting) -> str:
    match step:
        case steps.Now(actions):
            return _actions(actions)
        case steps.At(at, actions):
            return f"at {write_duration(at)} {_actions(actions)}"
        case steps.After(delay, actions):
            return f"after {write_duration(delay)} {_actions(actions)}"
        case steps.Every(period, duration, actions):
            return f"every {write_duration(period)} for {write_duration(duration)} {_actions(actions)}"
        case steps.Changes(who, actions, always):
            return f"when{'ever' if always else ''} {write_who(who)} changes {_actions(actions)}"
        case steps.RollingRestart(nodes):
            return f"rolling restart {write_group(nodes)}"
        case _:
            assert_never(step)


def _looking(step: steps.Looking) -> str:
    match step:
        case steps.Wait(duration):
            return f"wait {write_duration(duration)}"
        case steps.WaitUntil(condition, within):
            return f"wait until {write_condition(condition)} within {write_duration(within)}"
        case steps.Expect(condition) | steps.Sometimes(condition):
            return f"{type(step).__name__.lower()} {write_condition(condition)}"
        case steps.ExpectFor(condition, duration):
            return f"expect {write_condition(condition)} for {write_duration(duration)}"
        case steps.Let(name, who):
            return f"let {name} = {write_who(who)}"
        case steps.Show(what, label):
            return f"show {write_term(what)}{f' {quote(label)}' if label else ''}"
        case _:
            assert_never(step)


def _actions(actions: steps.StepActions) -> str:
    return " then ".join(map(_action, actions))


def _action(action: steps.StepAction) -> str:
    lasts = f" for {write_duration(action.lasts)}" if action.lasts else ""
    delay = f" after {write_duration(action.delay)}" if action.delay else ""
    return f"{write(action.command)}{' refused' if action.refused else ''}{lasts}{delay}"
