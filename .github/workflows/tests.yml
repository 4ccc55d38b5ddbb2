# The quick tests on Linux, macOS and Windows, with the README's command, and the types as each system sees them.
name: Tests
on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: tests-${{ github.ref }}
  cancel-in-progress: true

jobs:
  quick:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
        python: ["3.11", "3.14"]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    env:
      UV_PYTHON: ${{ matrix.python }}
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # Some tests read released commits.
      - uses: astral-sh/setup-uv@v6
      - run: uv run playground run raft-leader-crash
      - run: uv run --extra test pytest -n auto
      - if: matrix.python == '3.11' && !cancelled()
        run: uv run --extra test mypy
