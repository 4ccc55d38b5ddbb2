"""What the screen says when a scenario ends: not whether it went as expected, but whether harm was done.

`ending` takes what is needed from the live run. `conclusion` plays the run again with all checks, and puts together the
`services` and the `first_sentence`. Start with `conclusion`.
"""
