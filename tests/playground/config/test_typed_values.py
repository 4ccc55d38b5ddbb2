"""A value with smart quotes or thousands separators means the same wherever a user types it."""

import pytest

from playground.cli.main import _main
from playground.config.set_option import value_of
from playground.config.variation import varied
from playground.io.errors import BadInput
from playground.io.tables import read_toml
from playground.language import parse_step
from playground.scripts.files.chaos_script import read_script
from playground.scripts.files.compared_designs import read_alternatives
from playground.scripts.hints.typed_settings import settings_in


def spec_with(header="", settings=()):
    return read_script(f"{header}\nwait 1s\n", "script", settings).spec


@pytest.mark.parametrize(
    ("typed", "plain"),
    [
        ("services=[“raft”]", 'services=["raft"]'),
        ("services=[‘raft’, „ring“]", 'services=["raft", "ring"]'),
        ('services=[“raft", "ring”]', 'services=["raft", "ring"]'),
        ("services=[“raft”，“ring”]", 'services=["raft", "ring"]'),
        ("acks=“all”", "acks=all"),
        ("topic.a.group=“billing”", "topic.a.group=billing"),
        ("topic.a.traffic=1,000", "topic.a.traffic=1000"),
        ("topic.a.traffic=1,500/s", "topic.a.traffic=1500"),
        ("workload.ring.keys=2,500", "workload.ring.keys=2500"),
        ("linger.ms=1,000", "linger.ms=1000"),
        ("linger.ms=1,500ms", "linger.ms=1500"),
        ("raft.election_timeout_shortest=1,500ms", "raft.election_timeout_shortest=1.5s"),
        ("raft.election_timeout_shortest=1,5s", "raft.election_timeout_shortest=1.5s"),
        ("network.latency=“1,000us..2,000us”", "network.latency=1ms..2ms"),
    ],
)
def test_a_setting_is_read_alike_in_a_header_an_option_and_the_console(typed, plain):
    expected = spec_with(f"set {plain}")
    assert spec_with(f"set {typed}") == expected
    assert spec_with(settings=[typed]) == expected
    usual = spec_with()
    assert varied(usual, settings_in(f"set {typed}", usual)) == varied(usual, [plain])


def test_a_pasted_zero_width_space_does_not_turn_a_setting_into_a_write():
    assert len(read_script("set nodes\u200b=3\nwait 1s\n", "script").spec.nodes) == 3


def test_the_other_lines_of_a_header_accept_the_same_notations():
    typed = read_script("use “production”\nseed 1,000\nset expect.settle=“5s”\nwait 1s\n", "script")
    assert (typed.cluster, typed.seed, typed.settle) == ("production", 1000, 5_000_000)


@pytest.mark.parametrize("typed", ["“a # b”", "„a # b“", "”a # b”", '“a # b"', "‘a # b’"])
def test_a_step_accepts_the_same_quotes(typed):
    assert parse_step(f"put x {typed}  # A comment.") == parse_step('put x "a # b"')


@pytest.mark.parametrize("text", ["a “b” c", "1,000", "it’s"])
def test_a_quoted_string_stays_as_typed(text):
    assert value_of(f'"{text}"') == text


@pytest.mark.parametrize(
    ("text", "values"),
    [
        ("1,000,2,000", [1000, 2000]),
        ("500,1,000", [500, 1000]),
        ("1,500, 2,500", [1500, 2500]),
        ("500 100,000", [500, 100_000]),
        ("1,000ms,2,000ms", ["1000ms", "2000ms"]),
        ("100,200,300", [100, 200, 300]),
        ("1,16,256", [1, 16, 256]),
        ("0,100", [0, 100]),
        ("“a, b”,“c”", ["a, b", "c"]),
        ("[“a”, “b”],[“c”]", [["a", "b"], ["c"]]),
    ],
)
def test_a_comparison_tells_thousands_from_values(text, values):
    (alternatives,) = read_alternatives([f"key={text}"], "compare")
    assert list(map(value_of, alternatives.values)) == values


@pytest.mark.parametrize("text", ["500,1,500", "1,500,2,500", "1,000,500", "1,000,1,500", "100,200 300"])
def test_a_comparison_with_ambiguous_commas_is_rejected(text):
    with pytest.raises(BadInput, match="values or thousands"):
        read_alternatives([f"key={text}"], "compare")


@pytest.mark.parametrize("value", ["1,500s", '"1,500s"'])
def test_an_ambiguous_amount_is_rejected_with_both_readings(value):
    with pytest.raises(BadInput, match=r"line 1.*1\.500s or 1500s"):
        spec_with(f"set raft.election_timeout_shortest={value}")


def test_a_large_number_is_not_taken_for_a_comparison():
    with pytest.raises(BadInput, match="at most"):
        spec_with("set topic.a.traffic=90,000,000")


@pytest.mark.parametrize(
    ("line", "cause"),
    [("a = “b”", "smart quotes"), ('a = "b”', "smart quotes"), ("a = 1,000", "thousands"), ("a =\u00a01", "NO-BREAK")],
)
def test_a_toml_file_stays_strict_and_its_error_names_the_cause(line, cause):
    with pytest.raises(BadInput, match=cause):
        read_toml(f"{line}\n", "a.toml")


def test_an_option_accepts_thousands_separators(capsys):
    assert _main(["placement", "--keys", "1,200"]) == 0
    assert "1,200 keys" in capsys.readouterr().out
