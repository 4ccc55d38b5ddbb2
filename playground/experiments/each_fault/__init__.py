"""Answers which single failure takes a cluster down, for `playground run --each-fault`.

The runs are those of a comparison, with a design for each of `scripts.files.single_fault`. `effects` reads from their
figures what a fault has done, `cures` proposes a design that survives, `table` merges alike effects into rows,
`answer` has the sentence above them, and `report` what stands below. Start with `effects`.
"""
