# Two commands on a fresh machine that has only Python, git and make: `make play` and `make test`.
# A Python of your choice: make PYTHON=python3.15 play

PYTHON ?= python3
VENV := .venv
BIN := $(VENV)/bin
CLIENTS := build/clients
PINNED := --quiet --constraint constraints.txt
INSTALL := $(BIN)/python -m pip install $(PINNED) --editable

# A process that runs out of tests takes some from another. Neighbours mostly stay together, and share what they cache.
PYTEST := -m pytest --numprocesses auto --dist worksteal

# The tests start many interpreters, and without cached bytecode each would compile the project again.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: play fast style test test-slow test-ci test-fast test-long costs kazoo stories digests promised-names pictures animation lint tables docs bench bench-compare clean

play: $(VENV)/.installed
	@$(BIN)/playground

# A copy of the tree in build/fast whose world is compiled, and the command for it. Needs a C compiler.
fast: $(VENV)/.installed-fast
	@$(BIN)/python -P tests/tools/compiled.py

test-fast: fast $(VENV)/.installed-test
	cd build/fast && PYTHONPATH="$$PWD" "$(abspath $(BIN))/python" $(PYTEST) -m 'not long'

# mypy uses only one core, so it runs beside the tests and has the last word. It fills the time in which they wait,
# so they need no extra process here.
test: style
	@mkdir -p build; $(BIN)/mypy > build/mypy.txt 2>&1 & mypy=$$!; \
	  $(BIN)/python $(PYTEST) --numprocesses logical --quiet; tests=$$?; \
	  wait $$mypy; types=$$?; printf 'mypy: '; cat build/mypy.txt; exit $$((tests || types))

# The types on Windows and macOS, and the slow tests, or one part of them: make test-slow PART=2/3
# Its last lines name each test that was skipped, and the program that it lacks.
PART ?= 1/1

test-slow: $(VENV)/.installed-test
	@mkdir -p build; $(BIN)/python -P tests/tools/platforms.py > build/platforms.txt 2>&1 & mypy=$$!; \
	  $(BIN)/python $(PYTEST) --quiet --durations 10 -m 'slow and not long' --part $(PART); tests=$$?; \
	  wait $$mypy; types=$$?; cat build/platforms.txt; exit $$((tests || types))

# All that CI checks.
test-ci: test
	@$(MAKE) --no-print-directory test-slow

# Further seeds and sizes, every way to install, real servers, and many more hostile inputs, other ones each time.
# The seeds and sizes take turns from week to week. To run all of them: make test-long ROTATION=
ROTATION ?= $(shell expr $$(date +%s) / 604800)
IN_TURN = $(if $(ROTATION),--rotation $(ROTATION))

test-long: $(VENV)/.installed-test $(VENV)/.installed-install $(CLIENTS)/.installed
	NODE_PATH="$(abspath $(CLIENTS))/node_modules" QUIX_PYTHON="$(abspath $(CLIENTS))/bin/python" $(BIN)/python $(PYTEST) -m long $(IN_TURN)
	$(BIN)/python -m pytest --numprocesses auto -m '' --hypothesis-profile=long tests/playground/cli/test_hostile_input.py

# What each test, fixture and file costs, and which tests have the wrong mark: make costs TESTS='-m long tests/tui'
TESTS ?= -m 'not long'

costs: $(VENV)/.installed-test
	-$(BIN)/python $(PYTEST) --quiet -p tests.tools.costs $(TESTS)
	@$(BIN)/python -P tests/tools/costs.py

# kazoo's own tests, with a served keeper in place of ZooKeeper. Without other plugins: two of the tests count all
# objects of a class TreeNode, and Hypothesis has one, too.
kazoo: $(VENV)/.installed-test
	$(INSTALL) '.[test-kazoo]'
	PYTEST_DISABLE_PLUGIN_AUTOLOAD=1 $(BIN)/python -m pytest -c /dev/null --noconftest -p no:cacheprovider \
	  -p tests.helpers.kazoo_plugin -qra --disable-warnings --pyargs kazoo.tests

SEEDS ?= 50
JOBS ?= 2

# Every shipped scenario under many seeds, a line each. It takes up to an hour, so the tests try a few seeds instead.
stories: $(VENV)/.installed
	@$(BIN)/python -P tests/tools/stories.py --seeds $(SEEDS) --jobs $(JOBS)

# After a change that is meant to change histories; the commit says why.
digests: $(VENV)/.installed
	@$(BIN)/python -P tests/tools/digests.py

# Before a release, and after a change to a documented name; the changelog has its upgrade step.
promised-names: $(VENV)/.installed
	@$(BIN)/python -P tests/helpers/members.py > tests/promised_names.txt

# After a change that is meant to change the screen. Four of the snapshots are the manual's pictures.
pictures: $(VENV)/.installed-test
	$(BIN)/python -m pytest --quiet -m "" tests/tui/test_screen_snapshots.py --accept
	cp tests/tui/snapshots/dashboard-120x36.svg docs/screen.svg
	cp tests/tui/snapshots/lesson-120x36.svg docs/lesson.svg
	cp tests/tui/snapshots/violation-120x36.svg docs/guide/violation.svg
	cp tests/tui/snapshots/own-120x36.svg docs/own-raft.svg

# The README's moving picture of the tour.
animation: $(VENV)/.installed
	$(BIN)/python -m tui.filming.animation docs/tour.svg

lint: style
	$(BIN)/mypy

style: $(VENV)/.installed-test
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/lint-imports

# Writes all that is generated from the code: the fields of new metrics, the parser's tables, and those of the reference.
tables: $(VENV)/.installed
	$(BIN)/python -P tests/tools/metric_fields.py
	$(BIN)/python -c 'from playground.language.parser_tables import write_tables; write_tables()'
	$(BIN)/playground docs --write

# The site, in build/docs. Its folder `play` is the playground itself, which needs npm.
# With --quiet, MkDocs would not count its warnings, and so pass a broken link.
docs: $(VENV)/.installed-docs
	$(BIN)/playground docs --write
	@NO_MKDOCS_2_WARNING=1 $(BIN)/mkdocs build --strict
	$(BIN)/playground web --static build/docs/play $(if $(wildcard course/),--course course)
	@echo build/docs/index.html

# All benchmarks take over an hour. Some of them: make bench ONLY='startup "memory --seconds 60"'
bench: $(VENV)/.installed-bench
	$(BIN)/python tests/bench/all.py $(ONLY)

# Commit B against commit A, also with ONLY: make bench-compare A=HEAD~5 B=HEAD
A ?= HEAD~1
B ?= HEAD

bench-compare: $(VENV)/.installed-bench
	$(BIN)/python tests/bench/all.py $(ONLY) --before '$(A)' --after '$(B)'

clean:
	rm -rf $(VENV) build dist *.egg-info .mypy_cache .ruff_cache .pytest_cache .hypothesis .import_linter_cache
	find . -name __pycache__ -type d -prune -exec rm -rf {} +

# The stamps say what is installed; they are older than pyproject.toml or constraints.txt once those change.

$(VENV)/.made:
	@$(PYTHON) -c 'import sys; sys.exit(sys.version_info < (3, 15))' \
	  || { echo "Python 3.15 or later is needed. Name one: make PYTHON=python3.15 play"; exit 1; }
	$(PYTHON) -m venv $(VENV)
	@touch $@

$(VENV)/.installed: $(VENV)/.made pyproject.toml constraints.txt
	$(INSTALL) .
	@touch $@

# uv installs these in a fifth of pip's time. It does not read pip's settings, so pip takes over if they name an index,
# or if uv fails. The tests import few of the libraries' 6,000 files, and Python compiles those when they do.
$(VENV)/.installed-test: $(VENV)/.made pyproject.toml constraints.txt
	@echo "Installing what the tests need into $(VENV)."
	@{ ! $(BIN)/python -m pip config list | grep -q index \
	  && $(BIN)/python -m pip install $(PINNED) uv \
	  && $(BIN)/python -m uv pip install $(PINNED) --editable '.[test]'; } \
	  || $(INSTALL) '.[test]' --no-compile
	@touch $@ $(VENV)/.installed

$(VENV)/.installed-install: $(VENV)/.made pyproject.toml constraints.txt
	$(INSTALL) '.[install]'
	@touch $@ $(VENV)/.installed

# Quix Streams pins its own confluent-kafka, so it has its own environment. Its rocksdict has no build for Python 3.15.
# Without npm, the tests of KafkaJS are skipped.
$(CLIENTS)/.installed: $(VENV)/.installed-install
	$(BIN)/python -m uv venv --clear --seed --python 3.14 $(CLIENTS)
	$(CLIENTS)/bin/python -m pip install --quiet quixstreams==3.28.2
	-npm install --silent --prefix $(CLIENTS) kafkajs@2.2.4
	@touch $@

$(VENV)/.installed-fast: $(VENV)/.made pyproject.toml constraints.txt
	$(INSTALL) '.[fast]'
	@touch $@ $(VENV)/.installed

$(VENV)/.installed-docs: $(VENV)/.made pyproject.toml constraints.txt
	$(INSTALL) '.[docs]'
	@touch $@ $(VENV)/.installed

$(VENV)/.installed-bench: $(VENV)/.made pyproject.toml constraints.txt
	$(INSTALL) '.[bench]'
	@touch $@ $(VENV)/.installed
