"""Two swaps from one value cannot both succeed, and the explanation does not contradict itself."""

from playground.checks.histories.history import Operation
from playground.checks.verdict import linearizability_result


def test_a_cas_is_not_said_to_be_impossible_because_the_key_held_its_old_value() -> None:
    result = linearizability_result(
        (
            Operation("c1", "put", 0, 101, "ok", None, 1, 2),
            Operation("c2", "cas", 0, (101, 103), "ok", None, 3, 6),
            Operation("c3", "cas", 0, (101, 102), "ok", None, 4, 5),
        )
    )
    assert result.verdict == "fail"
    assert "must have held" not in result.detail
