"""Runs users' Python programs, as they are, on the nodes of a simulated cluster: asyncio, Trio or plain threads.

The design is that of an operating system. Each life of a program is a real process, in which `runtime` has replaced
Python's clocks, threads, sockets and files. The node's `machine` is its kernel, and lives in the world. The two take
turns: the machine sends news, the program runs until all its threads wait, and it answers with its `calls`.

    program | runtime  <- calls ->  machine | network -> transport -> a link -> another program
                                            |         -> switchboard -> a gateway -> Kafka, ZooKeeper or Redis
                                            | disk

Start with `calls`, then read `machine`. Nothing here knows another system, except through its gateway.
"""

# mypy: implicit-reexport
lazy from . import calls
lazy from .activity import Activity
lazy from .checks import (
    ALWAYS,
    AT_LEAST_ONCE,
    DURABLE_OUTPUT,
    HEARTBEAT,
    IN_ORDER,
    ONE_HOLDER,
    PROMISE,
    RECORDS_PROCESSED,
)
lazy from .checks.checker import Backlog, checker_of
lazy from .checks.durable_output import input_records_in
lazy from .checks.elections import RUNAWAY
lazy from .checks.output_files import OutputFile, mentions, output_files
lazy from .checks.settings import PromiseSettings
lazy from .checks.statements import LineReader
lazy from .checks.variables import CUT_SHORT, Steps
lazy from .cluster import addresses, situated
lazy from .complaints import DEAD_LETTER_TOPIC, alarming_names, complaint_in
lazy from .disk import JOURNAL, Journal
lazy from .env import masked, masked_data, replay_reminder, with_values, without_values
lazy from .failures import TESTED_TRIO, exception_of, first_of, is_own_import_mistake, sentence, which_exception
lazy from .flood import ONE_WAY, SURPLUS
lazy from .keyboard import KEY, VALUE
lazy from .machine import SLEEP, START, Durable, ProgramMachine
lazy from .no_crash import NO_CRASH
lazy from .packets import Ack, Data, Datagram, Dial, Dialled, Fin, Probe, Reset, Segment, Syn
lazy from .payloads import in_words
lazy from .pitfalls import separate_disks, torn_files
lazy from .process import Process, Refused, telling_caught, traced
lazy from .real_ports import how_to_serve
lazy from .settings import ClientSettings, ServerSettings, compiled, needed_variables, scripts
lazy from .speech import SAYINGS
lazy from .start_line import CURL, StartLine, parse_start_line
lazy from .state import ProgramState
lazy from .system import SYSTEM, ProgramCode, ProgramMachines
lazy from .tracebacks import BEGINNING, FRAME, Tracebacks, outside_libraries
lazy from .transport import Connection, Endpoint, KeepAlive, Transport
lazy from .trio_sockets import ANY, Interface, Socket
lazy from .views import FUNCTIONS, ClientView, Flush, ProgramView
