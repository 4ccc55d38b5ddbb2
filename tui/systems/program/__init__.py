"""Users' programs on the screen.

`tile` draws each program with its latest output; what a program does inside is not known here. Start with `display`,
which is all that the rest of the screen knows.
"""
