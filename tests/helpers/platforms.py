"""Marks for tests that use what not every system has."""

import sys

import pytest

needs_linux = pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")
needs_unix = pytest.mark.skipif(sys.platform == "win32", reason="needs Linux or macOS")
