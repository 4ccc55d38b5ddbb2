"""What a key-value store adds to the command language.

Start with `forms`, which declares the commands and questions for grammar, help and completion. `verbs` turns a parsed
command into a request of `algorithms.kv` and back into text, and `questions` answers conditions. Nothing here knows a
system by name.
"""
