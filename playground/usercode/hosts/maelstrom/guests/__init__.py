"""A guest is the code that plays one life of a server: a class, a program, or a class in a sandbox.

Start with `guest`, the interface: lines in, lines out. Its forms are `python_class`, `python_program` (in virtual
time), `program` (any process) and `sandbox`, and a `transcript` repeats a run without any of them. A class also has
`own_modules`, `surroundings`, `attributes` and `breakpoints`, and `supervision`, `long_turns`, `real_io` and
`scratch_files` set its limits. A guest knows neither the world nor the checks.
"""
