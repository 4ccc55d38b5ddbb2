"""Runs the interpreter's own tests as a simulated program. `python -P tests/helpers/cpython_tests.py` counts them."""

from __future__ import annotations

import contextlib
import json
import sys
import tempfile
from collections import Counter
from pathlib import Path

from playground.usercode.hosts.program import calls
from playground.usercode.hosts.program.process import Process, Refused

ASYNCIO = ("locks", "queues", "server", "sock_lowlevel", "streams", "taskgroups", "threads", "timeouts", "waitfor")
MODULES = (
    *(f"test_{name}" for name in ("queue", "sched", "shelve", "tempfile", "selectors", "threading", "socket")),
    *(f"test_asyncio.test_{name}" for name in ASYNCIO),
)
SOCKET_CLASSES = (
    "BasicTCPTest BasicTCPTest2 BasicUDPTest BasicSocketPairTest BufferIOTest ContextManagersTest CreateServerTest "
    "CreateServerFunctionalTest FileObjectClassTestCase LineBufferedFileObjectClassTestCase InheritanceTest "
    "UnbufferedFileObjectClassTestCase InterruptedRecvTimeoutTest InterruptedSendTimeoutTest NetworkConnectionNoServer "
    "NetworkConnectionAttributesTest NetworkConnectionBehaviourTest NonBlockingTCPTests NonblockConstantTest "
    "RecvmsgTCPTest RecvmsgUDPTest SendmsgTCPTest SendmsgUDPTest SendRecvFdsTests TCPCloserTest TCPTimeoutTest "
    "UDPTimeoutTest TestExceptions TestLinuxAbstractNamespace TestUnixDomain"
)
"""These use only sockets of their own. Others in `test_socket` ask for devices and interfaces, or rename the host."""
LONGEST_TEST = 900_000_000
"""Virtual microseconds."""
RUNNER = """
import importlib, json, os, re, socket, sys, time, unittest
from test import support
from test.support import os_helper

support.use_resources, support.verbose = [], 0
BLOCKS_IN_C = "CSimpleQueueTest.test_(order|many_threads(_timeout)?)$|SetAsyncExc"  # Each would take two minutes.
os_helper._can_symlink = False  # Trying it out would end the run.
vars(socket).pop("IOCTL_VM_SOCKETS_GET_LOCAL_CID", None)  # With it, importing test_socket opens the real /dev/vsock.

def flat(suite):
    for each in suite:
        yield from flat(each) if isinstance(each, unittest.TestSuite) else [each]

def report(*fields):
    os.write(1, f"\\nTEST {json.dumps(fields)}\\n".encode())

module = importlib.import_module(f"test.{sys.argv[1]}")
tests = flat(unittest.defaultTestLoader.loadTestsFromModule(module))
for test in [each for each in tests if not sys.argv[3:] or type(each).__name__ in sys.argv[3:]][int(sys.argv[2]) :]:
    name = f"{sys.argv[1]}.{type(test).__name__}.{test._testMethodName}"
    report(name, "differs", "it never ends")
    if re.search(BLOCKS_IN_C, name):
        continue
    time.sleep(0.001)  # The report leaves now, in case the test never waits.
    result = unittest.TestSuite([test]).run(unittest.TestResult())
    problems = "".join(text for _, text in (result.errors + result.failures)[:1])
    report(name, "differs" if problems else "skipped" if result.skipped else "passes", problems[-1000:])
    if problems:
        break
os._exit(0)
"""


def _life(module, first):
    """The outcomes of the tests from number `first` on, up to one that fails and so may have left threads behind."""
    arguments = "runner.py", module, str(first), *(SOCKET_CLASSES.split() if module == "test_socket" else ())
    launch = calls.Launch("n1", arguments, addresses={"n1": "10.0.0.1"}, compute_limit=10_000_000)
    process = Process(launch._replace(real_connections=True), "1", calls.Files({}, {}))
    found, name, news, now, began = {}, "", [], 0, 0
    with contextlib.closing(process), contextlib.suppress(Refused):
        while now is not None and now < began + LONGEST_TEST:
            due, made = process.ask((now, calls.EPOCH + now, news))
            for call in made:
                if type(call) is calls.Print and call.line.startswith("TEST "):
                    name, *outcome = json.loads(call.line.removeprefix("TEST "))
                    found[name], began = tuple(outcome), now
                elif type(call) is calls.Refuse:
                    return found | {name: ("refused", call.reason)}
                elif type(call) is calls.Exit:
                    assert found or not call.failure, call.failure
                    return found
            news = [call for call in made if type(call) is calls.Sync]
            now = now if news else due
    return found


def outcomes(module):
    """By test: "passes", "skipped", "refused" or "differs", and the reason. It writes into the working folder."""
    Path("runner.py").write_text(RUNNER, encoding="utf-8")
    found = {}
    while more := _life(module, len(found)):
        assert "" not in more, more
        found |= more
    return found


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        results = {name: outcome for module in sys.argv[1:] or MODULES for name, outcome in outcomes(module).items()}
    for name, (kind, reason) in results.items():
        if kind == "differs":
            print(name, *reason.splitlines()[-3:], sep="\n    ")
    print(len(results), "tests:", dict(Counter(kind for kind, _ in results.values())))
