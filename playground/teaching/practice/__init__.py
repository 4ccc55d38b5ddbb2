"""Practice: small cases, as in an exam, whose answers come from the real algorithms.

Start with `case`. A system exports its `KINDS` of question from `playground.systems.NAME.practice`. A kind drives real
machines on a `bench` until they are in a state worth asking about, so no case shows a state that the algorithm cannot
reach. It then lets them take the next step, and reads the answer from what they do.

`catalogue` finds the kinds, `answers` reads what a learner types, `quiz` chooses the next case, and `progress`
remembers how far the learner is. `text` prints cases, and `plain` asks them without a screen.

A new kind needs a second statement of its rule in `tests/playground/teaching/practice`, and its obvious shortcuts in
`tests/helpers/practice_shortcuts.py`. docs/guide/lessons.md gives the number of kinds.
"""
