"""A line with one meaning is accepted however it is spelt. For one with several, the error shows a valid form of it."""

from __future__ import annotations

import pytest

from playground.io.errors import BadInput
from playground.language import Names, parse_condition, parse_step
from playground.language.spellings import CERTAIN, MOST_CHARACTERS, respell

NAMES = Names(("n1", "n2", "n3", "n4", "n5", "c1"), ("raft", "ring"))


def pairs(text: str) -> list[list[str]]:
    return [each.split("  ⟹  ") for each in text.strip().split("\n")]


ONE_MEANING = pairs(r"""
put 城市 北京  ⟹  put "城市" "北京"
put path /tmp/x  ⟹  put path "/tmp/x"
put user:1 a@b.org  ⟹  put "user:1" "a@b.org"
set 城市 北京  ⟹  put "城市" "北京"
SET x 1  ⟹  put x 1
get x on c1 --r 1  ⟹  get x --r 1 on c1
put x 1 on c1 --w 1 then kill n1  ⟹  put x 1 --w 1 on c1 then kill n1
raft: get user:1 on c1  ⟹  raft: get "user:1" on c1
put x 'a, b' # it's a comment  ⟹  put x "a, b"
put x “a b”  ⟹  put x "a b"
put x it's  ⟹  put x "it's"
put x 1m  ⟹  put x "1m"
put 1 1.2.3  ⟹  put "1" "1.2.3"
put x a,b  ⟹  put x "a,b"
put url https://a.org/b?c=d  ⟹  put url "https://a.org/b?c=d"
put x {"a":1}  ⟹  put x "{\"a\":1}"
put K V ON C1  ⟹  put K V on c1
put x = 1  ⟹  put x 1
put x=1  ⟹  put x 1
put x 1 --w=2  ⟹  put x 1 --w 2
put x 1 w=2  ⟹  put x 1 --w 2
get x -r 1  ⟹  get x --r 1
del x;  ⟹  delete x
file put C:\a\b.txt  ⟹  file put "C:\\a\\b.txt"
kill n1, n2  ⟹  kill n1 n2
kill n1,n2, and n3  ⟹  kill n1 n2 n3
Kill node N1  ⟹  kill n1
kill n1-n3  ⟹  kill n1 n2 n3
kill leader of raft  ⟹  kill leader(raft)
kill the leader  ⟹  kill leader
kill all except n1  ⟹  kill all but n1
kill n1 and restart n2  ⟹  kill n1 then restart n2
kill n1, restart n2  ⟹  kill n1 then restart n2
kill n1; heal  ⟹  kill n1 then heal
kill n1 after 2s  ⟹  after 2s kill n1
at 2 s: crash n1  ⟹  at 2s kill n1
kill owner(user:1)  ⟹  kill owner("user:1")
start n1  ⟹  restart n1
power off n1  ⟹  power-loss n1
remove n4  ⟹  remove node n4
partition n1,n2 | n3,n4,n5  ⟹  partition n1 n2 | n3 n4 n5
partition [n1, n2] [n3]  ⟹  partition n1 n2 | n3
partition n1 n2 / n3  ⟹  partition n1 n2 | n3
partition n1 from n2 n3  ⟹  partition n1 | n2 n3
cut n1 <-> n2  ⟹  cut n1 -- n2
cut n1 → n2  ⟹  cut n1 -> n2
cut n1 <- n2  ⟹  cut n2 -> n1
cut n1 from n2  ⟹  cut n1 -- n2
drop n1 -> n2 20 %  ⟹  lose n1 -> n2 20%
lose n1 -> n2 20  ⟹  lose n1 -> n2 20%
delay n1 -- n2 5-20ms  ⟹  delay n1 -- n2 5ms..20ms
limit n1 -> n2 10 KB/s  ⟹  limit n1 -> n2 10kB/s
wait 1m  ⟹  wait 1min
wait 2 s  ⟹  wait 2s
wait for 2 seconds  ⟹  wait 2s
wait 1m30s  ⟹  wait 90s
wait .5s  ⟹  wait 500ms
wait 1,5s  ⟹  wait 1.5s
sleep 1s  ⟹  wait 1s
sleep 500 ms  ⟹  wait 500ms
wait for leader(raft) within 2 sec  ⟹  wait until leader(raft) within 2s
expect leader(raft) within 2s  ⟹  wait until leader(raft) within 2s
assert role(n1) = leader && !up(n2)  ⟹  expect role(n1) == leader and not up(n2)
expect role(n1) is not leader  ⟹  expect role(n1) != leader
expect value(user:1) == a@b.org  ⟹  expect value("user:1") == "a@b.org"
expect value(城市) == '北 京'  ⟹  expect value("城市") == "北 京"
create topic orders --partitions=3  ⟹  topic create orders --partitions 3
""")

SEVERAL_MEANINGS = pairs("""
lose n1 -> n2 0.2  ⟹  lose n1 -> n2 20%
lose n1 -> n2 1  ⟹  lose n1 -> n2 100%
lose n1 n2 20%  ⟹  lose n1 -- n2 20%
cut n1-n2  ⟹  cut n1 -- n2
sleep 2  ⟹  wait 2s
wait 500  ⟹  wait 500ms
slow n1 200ms  ⟹  slow-node n1 200ms
limit n1 -> n2 10kb/s  ⟹  limit n1 -> n2 10kB/s
put x hello world on c1  ⟹  put x "hello world" on c1
put x the end  ⟹  put x "the end"
put x 5 ms  ⟹  put x "5 ms"
put x {"a": 1}  ⟹  put x "{\\"a\\": 1}"
kill 1  ⟹  kill n1
stop n1  ⟹  kill n1
put /config/x 1  ⟹  put "/config/x" 1
partition n1, n2  ⟹  partition n1 n2
partition n1 n2, n3 n4  ⟹  partition n1 n2 | n3 n4
partition n1,n2 n3,n4  ⟹  partition n1 n2 | n3 n4
partition n1 n2 and n3  ⟹  partition n1 n2 | n3
wait until leader(raft)  ⟹  wait until leader(raft) within 5s
every 5s kill random  ⟹  every 5s for 60s kill random
create a 1  ⟹  create /a 1
""")


@pytest.mark.parametrize(("typed", "meant"), ONE_MEANING)
def test_a_line_with_one_meaning_is_accepted(typed: str, meant: str) -> None:
    assert parse_step(typed, names=NAMES) == parse_step(meant, names=NAMES)


@pytest.mark.parametrize(("typed", "meant"), SEVERAL_MEANINGS)
def test_a_line_with_several_meanings_is_refused_with_a_valid_form_of_it(typed: str, meant: str) -> None:
    with pytest.raises(BadInput) as caught:
        parse_step(typed, names=NAMES)
    assert str(caught.value).endswith(f"; did you mean: {meant}")


def test_a_condition_by_itself_is_respelt() -> None:
    assert parse_condition("value(a:b) = 'c d'") == parse_condition('value("a:b") == "c d"')


def test_the_mistake_that_remains_is_the_one_reported() -> None:
    with pytest.raises(BadInput, match='column 10: unknown node "n9"'):
        parse_step("kill n1, n9", names=NAMES)


@pytest.mark.parametrize("typed", ["kill n1, n2", "kill n1,n2", "at 1s partition n1, n2 | n3", "kill n1, leader"])
def test_a_comma_is_no_node_where_the_nodes_are_not_known(typed: str) -> None:
    assert parse_step(typed) == parse_step(typed.replace(",", " "))


@pytest.mark.parametrize("names", [None, NAMES])
@pytest.mark.parametrize(
    ("typed", "meant"),
    pairs("""
kill n1, n2 then heal  ⟹  kill n1 n2 then heal
heal then kill n1, n2  ⟹  heal then kill n1 n2
kill n1,n2 then restart n1, n2  ⟹  kill n1 n2 then restart n1 n2
kill n1, n2 # then wait  ⟹  kill n1 n2
put then 1; put y 2  ⟹  put "then" 1 then put y 2
put y 2; put then 1  ⟹  put y 2 then put "then" 1
"""),
)
def test_a_keyword_is_a_name_only_in_the_place_where_it_was_typed(typed: str, meant: str, names: Names | None) -> None:
    assert parse_step(typed, names=names) == parse_step(meant, names=names)


def test_a_long_list_with_commas_is_accepted() -> None:
    nodes, value = [f"n{each}" for each in range(1, 151)], ",".join(["abc"] * 200)
    assert parse_step(f"kill {', '.join(nodes)}") == parse_step(f"kill {' '.join(nodes)}")
    assert parse_step(f"put x {value}") == parse_step(f'put x "{value}"')


def test_a_long_line_gets_fewer_tries() -> None:
    tried = []

    def stuck_at(line: str) -> int | None:
        tried.append(line)
        return line.index("[")

    assert respell("kill n1 " + "[" * 600, stuck_at, CERTAIN) is None
    assert sum(map(len, tried[1:])) <= MOST_CHARACTERS


def test_a_node_keeps_a_name_that_is_otherwise_a_filler() -> None:
    names = NAMES.and_nodes(("server", "N1"))
    assert parse_step("kill server N1", names=names) == parse_step("kill server N1")


@pytest.mark.slow
@pytest.mark.parametrize("typed", ["put x a b --w", "put " + "a, " * 300, "kill " + "'" * 900, "wait" + " 1" * 400])
def test_the_search_for_a_spelling_ends(typed: str) -> None:
    with pytest.raises(BadInput):
        parse_step(typed + " |")
