"""Practice: small cases, as in an exam, whose answers come from the real algorithms.

Start with `case`. A system exports its `KINDS` of question from `playground.systems.NAME.practice`. A kind drives real
machines on a `bench` until they are in a state worth asking about, so no case shows a state that the algorithm cannot
reach. It then lets them take the next step, and reads the answer from what they do.

`catalogue` finds the kinds, `answers` reads what a learner types, `quiz` chooses the next case, and `progress`
remembers how far the learner is. `text` prints cases, and `plain` asks them without a screen.

A new kind needs a second statement of its rule in `tests/playground/teaching/practice`, and its obvious shortcuts in
`tests/helpers/practice_shortcuts.py`. docs/guide/lessons.md gives the number of kinds.
"""

# mypy: implicit-reexport
lazy from .answers import NONE, REJECT, Digits, Number, OneOf, SomeOf, name_meant, no_answer, words_in, yes_or_no
lazy from .bench import MachineHarness, Packet, among
lazy from .case import POSITIONS, Case, CirclePicture, Kind, LogPicture, LogRow, Point, Table
lazy from .catalogue import kinds_called, kinds_of, topics_for
lazy from .draws import Draws
lazy from .plain import converse
lazy from .progress import PAGE_KEY, PracticeStore
lazy from .quiz import DO_NOT_KNOW, Quiz
lazy from .text import explanation, key, list_text, picture_lines, sheet, verdict, where_taught
