"""A primary and its backups as a system of the playground.

It is the smallest built-in system, so read it before you add one. Start with `system`, which builds the machines and
names the other parts. `state`, `story` and `following` say what a person sees. The clients and their commands come from
`playground.systems.replicated`. Nothing here knows another system or the screen.
"""
