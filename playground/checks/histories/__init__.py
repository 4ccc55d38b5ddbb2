"""The history of a run: what its clients asked, and what they were told. It is recorded here, or read from a file.

Start with `history`, the record that a checker gets. A file passes through `encodings`, `formats` and `reader`, so that
Jepsen's, Maelstrom's and Porcupine's files all end as the same operations.

Nothing here decides whether a history is correct.
"""
