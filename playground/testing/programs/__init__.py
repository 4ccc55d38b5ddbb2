"""Tests that run as programs inside the simulation.

`marker` reads `pytest.mark.simulated`, and hands the test to `playground.usercode.testing`. `function` is the program
that calls the test. Saved failures name that module, so it keeps its path.
"""
