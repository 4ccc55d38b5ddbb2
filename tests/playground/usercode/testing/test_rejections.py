"""An error, a warning or a traceback never shows that work was done, and correct programs keep a way to pass."""

import re
from importlib.util import find_spec

import pytest
from helpers.advice import Shell, consumer, written
from helpers.programs import scenario, skip_shrinking
from helpers.tiers import cases

from algorithms.units import MS
from playground.runner.run import Run
from playground.usercode.hosts.program.activity import Claims
from playground.usercode.hosts.program.checks.settings import PromiseSettings
from playground.usercode.hosts.program.checks.statements import LineReader
from playground.usercode.hosts.program.complaints import complaint_in
from playground.usercode.hosts.program.process import telling_caught
from playground.usercode.testing.plan import Plan
from playground.usercode.testing.programs.elections import leader_pattern
from playground.usercode.testing.programs.observations import ProgramObservations
from playground.usercode.testing.programs.setup import Setup
from playground.usercode.testing.programs.transcript import Printed, Transcript
from playground.usercode.testing.programs.work import checking_input, checking_jobs, is_unproven


@pytest.fixture(autouse=True)
def shell(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    skip_shrinking(monkeypatch)
    return Shell(capsys)


# ---------------------------------------------------------------- what the runtime sees

LEVELS = """
import logging, sys, traceback, warnings
logging.basicConfig(stream=sys.stdout, level="INFO", format="%(message)s")
print("plain")
print("to stderr", file=sys.stderr)
logging.info("info")
logging.warning("warning")
logging.error("error\\nsecond line")
warnings.showwarning("warned", UserWarning, "", 0)
try:
    int("x")
except ValueError as error:
    print("handling")
    print("quoted", error)
    kept = traceback.format_exc()
try:
    {}["record-1"]
except KeyError:
    print("new record")
try:
    raise TimeoutError
except TimeoutError:
    print("flushed")
try:
    {}["customer"]
except KeyError:
    pass
print(kept)
"""


def levels_of(source):
    transcript = Transcript()
    with telling_caught(True):
        Run(scenario(source, steps="wait 1ms"), 1, observers=(transcript.watch,)).play()
    return {line.text: line.level for line in transcript.lines}


def test_a_line_has_the_level_of_its_logger_or_of_the_exception_around_it():
    levels = levels_of(LEVELS)
    expected = dict.fromkeys(("plain", "to stderr", "new record", "flushed"), "")
    expected |= {"info": "info", "warning": "warning", "error": "error", "second line": "error", "handling": "handling"}
    assert expected.items() <= levels.items()
    starts = ("quoted", "Traceback", ":0: UserWarning")
    assert [level for start in starts for text, level in levels.items() if text.startswith(start)] == [
        "error",
        "error",
        "warning",
    ]
    caught = [text.partition(" (")[0] for text, level in levels.items() if level == "caught"]
    assert caught == ["ValueError: invalid literal for int() with base 10: 'x'", "KeyError: 'customer'"]


LIBRARIES = {
    "loguru": "import sys\nfrom loguru import logger as log\nlog.remove()\nlog.add(sys.stdout, format='{message}')",
    "structlog": "from structlog import *\nconfigure([lambda _, __, line: line['event']])\nlog = get_logger()",
}


@pytest.mark.outside
@pytest.mark.long
@pytest.mark.parametrize("library", LIBRARIES)
def test_other_libraries_of_logging_tell_their_levels(library):
    if find_spec(library) is None:
        pytest.skip(f"{library} is not installed")
    levels = levels_of(f"{LIBRARIES[library]}\nlog.info('a')\nlog.warning('b')\nlog.error('c')")
    assert [levels[text] for text in "abc"] == ["info", "warning", "error"]


# ---------------------------------------------------------------- words

COMPLAINTS = [
    "invalid order record-1",
    "Skipping record-1",
    "record-1 failed",
    "job 7 failed",
    "attempt 1 failed for record-1",
    "could not ship record-1",
    "record-1 has no customer",
    "record-1: ValidationError",
    "record-1 error: 500",
    "[WARN] record-1",
    "sent record-1 to orders.DLQ",
    "event=order_rejected id=record-1",
    '{"level": "error", "id": "record-1"}',
    '{"id": "record-1", "error": "boom"}',
]
SUCCESSES = [
    "shipped record-1",
    "read record-1 from errors",
    "read record-1 from failed-payments",
    '{"id": "record-1", "error": null, "errors": []}',
    "{'id': 'record-1', 'failed': False}",
    "shipped record-1 failed=0 skipped=2 error_count=0",
    "shipped record-1 with no errors",
    "shipped record-1 after 2 failed attempts",
    "shipped record-1 (3 done, 1 failed)",
    "shipped order no record-1",
    "INFO:uvicorn.error:shipped record-1",
    "no more messages",
    "put record-1 into dropbox, with a badge",
]


def test_words_tell_a_plain_complaint_from_a_success():
    assert [line for line in COMPLAINTS if not complaint_in(line, "", ["failed-payments"])] == []
    assert [line for line in SUCCESSES if complaint_in(line, "", ["failed-payments"])] == []


# ---------------------------------------------------------------- the plan

SETUP = Setup(programs=("app.py",), input=("orders",), services=("broker",))


def lines_of(node, forms, names, begin=0):
    """For each name, a line of each form. A form begins with its level and `|`, if it has one."""
    lines = []
    for number, name in enumerate(names):
        for form in forms(number) if callable(forms) else forms:
            level, _, text = form.rpartition("|")
            lines.append(Printed(begin + number * 300 * MS, node, text.format(name), level != "caught", level))
    return lines


def planned(forms, before=()):
    records = [f"record-{number}" for number in range(1, 21)]
    lines = [*lines_of("app", before, [""]), *lines_of("app", forms, records, SETUP.window.start)]
    return checking_input(Plan(setup=SETUP), ProgramObservations(("app",), lines=lines))


@pytest.mark.parametrize(
    "forms",
    [
        ["error|{}"],
        ["warning|shipped {}"],
        ["info|skipping {}"],
        ["handling|{} is odd"],
        ["got {}", "invalid order"],
        ["got {}", "warning|that is odd"],
        ["got {}", "caught|KeyError: 'customer'"],
        ["info|Received {}", "error|boom {}", "info|Processed {}"],
        ["error|boom", "done with {}"],
        ["caught|KeyError: 'customer'"],
        ["info|Received", "error|boom", "info|Processed"],
    ],
    ids=", ".join,
)
def test_records_that_end_in_complaints_forbid_a_pass(forms):
    plan = planned(forms)
    assert is_unproven(plan)
    assert "processed" not in plan.setup.promises
    assert any("--record '" in remark.sentence for remark in (*plan.evidence.doubts, *plan.evidence.remarks))


@pytest.mark.parametrize(
    ("forms", "before"),
    [
        (["got {}", "shipped {}"], []),
        (["got {}", "warning|{} gets the default", "shipped {}"], []),
        (["caught|KeyError: 'note'", "shipped {}"], []),
        (["shipped {}", "warning|the disk is nearly full"], ["warning|the disk is nearly full"]),
        (lambda number: ["got {}", "error|boom {}" if number % 3 else "shipped {}"], []),
        (lambda number: ["shipped {}", *["error|lost the connection"] * (number == 7)], []),
    ],
)
def test_a_line_of_success_is_still_found_among_complaints(forms, before):
    plan = planned(forms, before)
    assert not is_unproven(plan)
    pattern = plan.setup.promises["processed"]
    assert [bool(re.search(pattern, f"{verb} record-9")) for verb in ("got", "boom", "shipped")] == [False, False, True]


@pytest.mark.parametrize(
    ("forms", "done"),
    [
        (["got {}", "shipped {}"], "shipped"),
        (lambda number: ["got {}", "shipped {}" if number % 3 else "failed {}"], "shipped"),
        (["got {}", "failed {}"], None),
        (["got {}", "error|boom"], None),
        (["warning|shipped {}"], None),
    ],
)
def test_a_job_is_not_done_at_a_complaint(forms, done):
    jobs = [f"job-{number}" for number in range(9)]
    lines = [*lines_of("sender", ["sent {}"], jobs), *lines_of("worker", forms, jobs)]
    seen = ProgramObservations(("sender", "worker"), lines=lines, ended={"sender": 1})
    plan = checking_jobs(Plan(setup=Setup(programs=("sender.py", "worker.py"))), seen)
    assert is_unproven(plan) == (done is None)
    assert done is None or re.search(plan.setup.promises["processed"], f"{done} job-1")


def test_a_warning_that_happens_to_name_one_job_rejects_no_batch():
    lines = [Printed(0, "worker", "cannot find a cache", level="warning")]
    lines += [Printed(0, node, f"{verb} {job}") for node, verb in (("app", "sent"), ("worker", "did")) for job in "abc"]
    seen = ProgramObservations(("app", "worker"), lines=lines, ended={"app": 1})
    assert not is_unproven(checking_jobs(Plan(setup=Setup(programs=("app.py", "worker.py"))), seen))


# ---------------------------------------------------------------- under faults


@pytest.mark.parametrize(
    ("line", "level", "counts"),
    [
        ("shipped record-1", "info", True),
        ("shipped record-1", "handling", True),
        ("already shipped record-1, skipping", "warning", True),
        ("shipped record-1", "error", False),
        ("shipped record-1", "warning", False),
        ("not shipped: record-1", "", False),
    ],
)
def test_only_the_users_own_pattern_matches_a_complaint(line, level, counts):
    for guessed, expected in ((("processed",), counts), ((), True)):
        reader = LineReader(PromiseSettings(processed=r"shipped.*?(record-\d+)", guessed=guessed))
        assert [statement.holds for statement in reader.read(line, level=level)] == [expected]


def test_a_guessed_leader_is_not_claimed_by_an_error_or_a_denial():
    claims = Claims(r"leader in term (\d+)", is_guessed=True)
    claims.read("failed to become leader in term 1")
    claims.read("write refused, n2 is leader in term 2", "error")
    claims.read("n2 has failed, became leader in term 3", "warning")
    assert [term for term, _ in claims.made] == ["3"]
    assert leader_pattern([Printed(0, "a", "Refused: n2 is leader in term 2", level="error")]) is None


# ---------------------------------------------------------------- whole tests

REAL = '{"id": "{id}", "customer": "Ann"}'
SHIP = 'print("shipped", order["id"], "to", order["customer"])'
JSON_LOG = """
class Json(logging.Formatter):
    def format(self, record):
        return json.dumps({"severity": record.levelno, "message": record.getMessage()})
handler = logging.StreamHandler(sys.stdout)
handler.setFormatter(Json())
logging.getLogger().addHandler(handler)
"""
PYDANTIC = "from pydantic import BaseModel\nclass Order(BaseModel):\n    id: str\n    customer: str"


def unless_real(rejection):
    return f'if "customer" in order:\n    {SHIP}\nelse:\n    {rejection}'


REJECTING = {
    "logs an error": (unless_real('logging.error("invalid order, dropped: %s", order)'), ""),
    "logs json": (unless_real('logging.error("what is %s", order["id"])'), JSON_LOG),
    "prints": (unless_real('print("skipping", order)'), ""),
    "warns": (unless_real('warnings.warn(order["id"])'), ""),
    "got it": ('print("got", order["id"])\n' + unless_real('print("invalid order")'), ""),
    "dead letter": (unless_real('await producer.send("orders.DLQ", json.dumps(order).encode())'), ""),
    "swallows": (f"try:\n    {SHIP}\nexcept Exception:\n    pass", ""),
    "got it and swallows": (f'print("got", order["id"])\ntry:\n    {SHIP}\nexcept Exception:\n    pass', ""),
    "validates": (f"try:\n    Order(**order)\n    {SHIP}\nexcept ValueError:\n    traceback.print_exc()", PYDANTIC),
    "crashes": (SHIP, ""),
    "its task dies": ("asyncio.create_task(ship(order))", f"async def ship(order):\n    {SHIP}"),
}


@pytest.mark.parametrize("kind", cases(slow=["crashes"], long=[kind for kind in REJECTING if kind != "crashes"]))
def test_rejected_records_are_undecided_until_real_ones_are_given(shell, kind):
    app = consumer(*REJECTING[kind])
    told = shell.test(app, "--seeds", 1)
    assert told.code == 3, told.text
    flag, form = told.after("the program prints: ")
    assert form.replace("FIELD", "customer").replace("VALUE", "Ann") == REAL
    told = shell.test(app, "--seeds", 1, flag, REAL)
    assert (told.code, "no lost record" in told.text) == (0, True), told.text


LOGS_AN_ERROR = unless_real('logging.error("invalid: %s", order)')
DROPS_UNDER_FAULTS = """
try:
    await asyncio.wait_for(producer.send_and_wait("shipments", b"1"), 0.5)
    print(order["id"])
except Exception:
    logging.error("%s", order["id"])
"""
"""Its line of success has no word of its own, so the guessed pattern matches the error too."""
PASSES = "passed: no lost records"


@pytest.mark.parametrize(
    ("body", "options", "words"),
    cases(
        slow=[(LOGS_AN_ERROR, ("--input", "orders", "--exactly-once"), "is undecided")],
        long=[
            (SHIP, ("--record", '{"id": "{id}"}'), "failed the no-crash check"),
            (SHIP, ("--restart",), "is undecided"),
            ("ship(order)", (), "failed the no-crash check"),
            (LOGS_AN_ERROR, ("--processed", r"shipped (\S+)"), "is undecided"),
            (LOGS_AN_ERROR, ("--never", "invalid"), "failed the always check"),
            (LOGS_AN_ERROR, ("--processed", r"record-\d+"), PASSES),
            ('print("shipped", order["id"], file=sys.stderr)', (), PASSES),
            ('print({"id": order["id"], "errors": [], "error": None})', (), PASSES),
            ('print("stored", order)', ("--record", '{"id": "{id}", "status": "failed"}'), PASSES),
            (DROPS_UNDER_FAULTS, ("--seeds", 30), "counts as work only if you match it"),
        ],
    ),
)
def test_flags_and_real_bugs_decide_before_a_guess_about_records(shell, body, options, words):
    seeds = () if "--seeds" in options else ("--seeds", 1)
    told = shell.test(consumer(body), *seeds, *options)
    assert words in told.text


@pytest.mark.slow
def test_a_script_that_only_logs_an_error_has_not_been_seen_to_work(shell):
    app = written("import logging\nlogging.error('set DATABASE_URL')")
    assert shell.test(app, "--seeds", 1).code == 3
