"""The random faults and races of the broker.

Start with `kinds`, the single faults that a run may draw. `sequences` has faults in a fixed order, and `races` those
that wait for the right moment. They act through commands, so that they are recorded, and they check nothing.
"""
