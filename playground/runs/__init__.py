"""Scenarios, and how they are run, checked and reported.

`scenario` reads the file, `script` carries out its steps, `chaos` adds random faults, and `run` ties them to the
checkers. `settling` is the last phase of a run, and `results` has its outcome and its reports. `script_file` reads
a chaos script, and `cluster` offers the same steps to async tests. `standing_faults` knows which faults are in force,
and `shortfalls` which steps have done less than they seem to.

Start with `run`. Nothing here imports a system.
"""
