"""What any server adds to the command language.

Start with `forms`, which declares `shut down` for grammar, help and completion. `verbs` turns it into a `Terminate` for
the server's machine, and knows nothing of what a system hands over before it stops.
"""
