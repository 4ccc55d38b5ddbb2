"""What Multi-Paxos adds to the command language.

Start with `forms`, which declares the questions for grammar, help and completion, and imports no algorithm. `questions`
has the answers, which must not change the run. The commands are those of every replicated log.
"""
