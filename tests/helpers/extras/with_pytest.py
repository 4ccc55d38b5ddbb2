"""A simulated test, for which the plugin calls private functions of pytest."""

import time

import pytest


@pytest.mark.simulated(seeds=1)
def test_the_monotonic_clock_never_goes_back():
    for _ in range(5):
        before = time.monotonic()
        time.sleep(1)
        assert time.monotonic() > before
