"""Every phrase about a fault states the optional arguments that its command was given."""

import pytest
from msgspec import NODEFAULT
from msgspec.structs import astuple, fields, replace

from playground.cluster.commands.descriptions import describe
from playground.cluster.event_log.faults import fault_line
from playground.cluster.event_log.sentences import fault_sentence
from playground.language import faults_of, parse, write_command
from playground.language.faults import DESCRIPTIONS, typed_arguments
from playground.narration.captions.commands import caption
from playground.narration.live.actions import action_lines

PROBES = {"int": (7_000, "7"), "float": (0.07, "7"), "str": ("probe", "probe"), "bool": (True, "")}
"""By the type of a field: a value, and the text that shows it in any unit. A flag only has to change the phrase."""
ONLY_IN_CAPTION = {("limit", "queue"), ("disk corrupt", "place")}
"""Reports and the event log omit these arguments."""
OPTIONAL = [
    pytest.param(description, field, id=f"{description.name}-{field.name}")
    for description in DESCRIPTIONS
    if description.fault and description.samples and "[" in description.usage
    for field in fields(description.samples[0])
    if field.default is not NODEFAULT
]


def phrases(command):
    fault = faults_of(command)[0]
    return {
        "short": fault_line(fault)[2],
        "event": fault_sentence(fault),
        "story": action_lines(0, [fault], ())[0].text,
        "caption": caption(command),
        "label": describe(command) or write_command(command),
    }


@pytest.mark.parametrize(("description", "field"), OPTIONAL)
def test_every_phrase_states_a_field_that_differs_from_its_default(description, field):
    example = parse(description.example.replace("*", "n3").replace("leader(raft)", "n1"))
    ends = 2 if description.subject == "links" else 1
    probe, shown = PROBES[field.type.__name__]
    usual, given = (
        replace(example, arguments=astuple(replace(typed_arguments(example), **{field.name: value}))[ends:])
        for value in (field.default, probe)
    )
    assert parse(write_command(given)) == given
    assert bool(describe(given)) == bool(describe(usual)), "The report falls back to the command."
    before, after = phrases(usual), phrases(given)
    names = ["caption"] if (description.name, field.name) in ONLY_IN_CAPTION else after
    assert [name for name in names if after[name] == before[name] or shown not in after[name]] == []


@pytest.mark.parametrize(
    "line",
    [
        *(f"{fault.example.partition(' of ')[0]} of probe" for fault in DESCRIPTIONS if fault.subject == "links"),
        "fire probe: election on n2",
        "postpone probe: election on n2 by 1s",
    ],
)
def test_every_phrase_states_the_type_of_message_or_the_service(line):
    assert [name for name, phrase in phrases(parse(line.replace("*", "n3"))).items() if "probe" not in phrase] == []
