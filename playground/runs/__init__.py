"""Scenarios, and how they are run, checked and reported.

`scenario` reads the file, `script` carries out its steps, `chaos` adds random faults, and `run` ties them to the
checkers. `settling` is the last phase of a run, and `result` its outcome. `status` says in words how each service is
doing.
"""
