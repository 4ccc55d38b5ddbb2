"""What the broker adds to the command language.

Start with `forms`, which declares the commands, selectors and questions for grammar, help and completion, and imports
no algorithm. `verbs` turns a parsed command into a request and back into text. `questions` answers conditions, and must
not change the run.
"""
