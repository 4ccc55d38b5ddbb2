# What `make test` runs, with the same versions, on Linux, macOS and Windows. Windows has no make, so it is spelt out.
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
      - run: uv venv
      - run: uv pip install --constraint constraints.txt --editable ".[test]"
      - run: uv run --no-sync ruff check .
      - run: uv run --no-sync ruff format --check .
      - run: uv run --no-sync lint-imports
      - run: uv run --no-sync python -m pytest --numprocesses auto --dist worksteal
      - if: ${{ !cancelled() }}
        run: uv run --no-sync mypy
