"""Only a loop that plainly cannot end is taken for endless without waiting."""

import pytest

from playground.io.endless_loops import is_in_endless_loop


@pytest.mark.parametrize(
    ("loop", "is_endless"),
    [
        ("while True: pass", True),
        ("while not done: count += 1", True),
        ("while count < 10**9: count += 1", False),
        ("while not self.done: self.count += 1", False),
        ("while used() < 5: pass", False),
        ("while True: count += rows[count]", False),
        ("while True:\n  if count > 10**9: break\n  count += 1", False),
        ("for count in many: pass", False),
        ("count = 0\nwhile True: pass", False),
    ],
)
def test_a_loop_is_endless_if_nothing_in_it_can_end_it(loop, is_endless):
    assert is_in_endless_loop(loop.encode(), 1) == is_endless
