"""A guest is the code that plays one life of a server: a class, a program, or a class in a sandbox.

Start with `guest`, the interface: lines in, lines out. `python_class`, `program` and `sandbox` are its three forms, and
a `transcript` repeats a run without any of them. A guest knows neither the world nor the checks.
"""
