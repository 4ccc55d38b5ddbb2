"""The values that all other packages share: what a cluster consists of, and what can be done to it.

    spec          a cluster's nodes, services, network and disks
    workload      the requests that clients generate, scaled by the `load`, with their `application_retries`
    values        commands; `requests`, `sockets` and `wire` have those of simulated and real clients
    steps         the steps of a script, each on a `line`, and the `conditions` that they wait for
    forms         the syntax and help of commands, selectors and questions
    metrics       the declaration of each metric
    log_line      a line of the event log, whose rules are grouped into a `chapter`
    catalogue     the names of the systems, and where their code is
    untrusted     the limits on a script from a stranger

Start with `spec`, and then read `values`. Nothing here runs a cluster.
"""

# mypy: implicit-reexport
lazy from . import catalogue
lazy from .application_retries import RetryPolicy, first_attempt_of, retry_number_of, timer_after
lazy from .chapter import Chapter, rules_in
lazy from .conditions import Both, Call, Condition, Constant, Either, Negation, Sum, Term, ValueComparison, Word, asks
lazy from .forms import ANYTHING, NODE, NUMBER, TRUTH, Flags, Form, Forms, Gives, Question
lazy from .line import Claim, Line
lazy from .load import (
    NO_CAPACITY,
    busy_clients,
    load_of,
    open_rate,
    random_rate,
    reject_excess_traffic,
    senders,
    senders_to,
    set_load,
    usual_rate,
    why_too_heavy,
)
lazy from .log_line import QUIET, LogLine, Sort
lazy from .metrics import (
    BY_QUESTION,
    DECLARED,
    IMBALANCE,
    LATENCY,
    OF_LOAD,
    QUESTION_BY_SPELLING,
    RECOVERY,
    REPLICAS_MOVED,
    SERVICE_OR_TOPIC,
    THROUGHPUT,
    UNREAD_TIME,
    Figure,
    Topic,
    Unit,
)
lazy from .requests import (
    Received,
    Request,
    as_node_shutdown,
    done,
    is_several,
    its_value,
    nodes_of,
    repetitions,
    request_of,
    single_of,
    verb_of,
    with_nodes,
)
lazy from .sockets import (
    SOCKET_COMMANDS,
    SocketClock,
    SocketData,
    SocketEnded,
    SocketEvent,
    SocketListens,
    SocketOpened,
    SocketReset,
    as_request,
    data_line,
    is_socket_line,
    is_socket_request,
)
lazy from .spec import (
    EXPONENTIAL,
    NOT_FOR_REAL_CLIENTS,
    SERVICE_TIME,
    UNIFORM,
    WORK_TIMES,
    ClientSpec,
    DiskSpec,
    LoadSpec,
    NetworkSpec,
    PresetSpec,
    ServiceSpec,
    Spec,
    service_of,
    with_gateways,
)
lazy from .steps import (
    HOLDINGS,
    Acting,
    After,
    At,
    Changes,
    Every,
    Expect,
    ExpectFor,
    Let,
    Looking,
    Now,
    RollingRestart,
    Show,
    Sometimes,
    Step,
    StepAction,
    StepActions,
    Wait,
    WaitUntil,
    commands_in,
    introduced,
    is_one_command,
    readers_of_input,
    requests_in,
)
lazy from .untrusted import BUDGET, TooMuchForLink, check_budget, confined
lazy from .values import (
    CONSUMERS,
    ZONE,
    AnyOf,
    Argument,
    Ask,
    But,
    Calm,
    Choice,
    Command,
    Group,
    HealAll,
    InRole,
    InZone,
    Named,
    OnLinks,
    OnMessage,
    OnNodes,
    OnPoint,
    Partition,
    PlaceSelector,
    PluginRequest,
    Reach,
    SetLoad,
    Several,
    Some,
    Who,
    name_of,
    names_in,
    with_zones,
    without_zones,
)
lazy from .wire import (
    ANY,
    FORMS,
    WIRE_COMMANDS,
    CutNext,
    DelayNext,
    FailNext,
    HealWire,
    RequestFault,
    ResetConnections,
    ResetNext,
    is_wire_line,
    is_wire_request,
    target_of_fault,
    usage,
    verb_of_fault,
    wire_arguments,
)
lazy from .workload import (
    IDLE_LOAD_FACTOR,
    LOOP_TIMER,
    RANGES,
    KvOperations,
    KvWorkload,
    Operations,
    Workload,
    WorkloadSpec,
    check_selected_operations,
    with_workload,
)
