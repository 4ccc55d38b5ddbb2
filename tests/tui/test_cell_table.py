"""The table of a page's rows stores each distinct row once, and recognizes a repeated one cheaply."""

from helpers.counted_work import counted_calls
from rich.style import Style

from tui.filming.cells import MOST_RECENT, CellTable

PLAIN = Style(color="#ffffff", bgcolor="#000000")
BOLD = PLAIN + Style(bold=True)


def test_a_repeated_row_is_encoded_once():
    table = CellTable()
    with counted_calls(CellTable._store) as calls:
        numbers = [table.number_of((list("n1"), [PLAIN, BOLD])) for _ in range(3)]
    assert numbers == [0, 0, 0]
    assert calls.total() == 1


def test_a_row_that_is_restyled_in_place_gets_another_number():
    table = CellTable()
    chars, styles = list("n1"), [PLAIN, PLAIN]
    assert table.number_of((chars, styles)) == 0
    styles[1] = BOLD
    assert table.number_of((chars, styles)) == 1
    assert table.number_of((chars, [PLAIN, PLAIN])) == 0


def test_a_row_keeps_its_number_after_many_others():
    table = CellTable()
    rows = [(list(f"{number:5}"), [PLAIN] * 5) for number in range(MOST_RECENT + 1)]
    numbers = [table.number_of(row) for row in rows]
    assert table.number_of(rows[0]) == numbers[0]
