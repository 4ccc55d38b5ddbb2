"""Commands, conditions and steps as English sentences, for readers who do not know the command language.

Start with `steps`, which uses `commands` and `conditions`. A caption is made from what is written, not from a cluster,
so it can be shown before its step runs. Only `progress` looks at a running script, for the nodes that it has chosen.
"""
