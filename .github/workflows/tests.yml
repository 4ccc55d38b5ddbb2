# What `make test` runs, with the same versions, on Linux, macOS and Windows. Windows has no make, so it is spelt out.
# The slow tests run on Linux only, in three jobs.
# Once a week, and when it is started by hand, also `make test-long` on Linux.
name: Tests
on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
  schedule:
    - cron: "17 3 * * 0"

permissions:
  contents: read

concurrency:
  group: tests-${{ github.event_name }}-${{ github.ref }} # A push must not cancel the weekly run.
  cancel-in-progress: true

jobs:
  quick:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    env:
      UV_PYTHON: "3.15"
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

  slow:
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-python@v5
        with:
          python-version: "3.15"
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      # Tests are skipped if their program is missing. The runner image already includes Chromium.
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends tmux kcat redis-tools zsh fish
      - run: make test-slow PART=${{ matrix.part }}/${{ strategy.job-total }}

  long:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-python@v5
        with:
          python-version: "3.15"
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      # Tests that need one of these programs are skipped where it is missing.
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends tmux kcat redis-server zookeeper zsh fish
      - run: make test-long
