"""The random faults and races of the ring.

Start with `kinds`, the changes of members that a run may draw. `races` stages hard moments with the steps in `staging`.
They act through commands, so that they are recorded, and they check nothing.
"""
