"""Everything that a plug-in needs from `playground`. docs/guide/plug-ins.md explains how the parts fit.

Import these names from here, because the modules that define them are internal and can move.
"""

from playground.checks import CheckResult, Derived, Finding, Findings, Harm, ProtocolInvariants
from playground.health import (
    ElectionNarrator,
    ElectionState,
    Health,
    Member,
    Narrator,
    ServiceState,
    Status,
    SummaryValue,
)
from playground.io import Range
from playground.language import GrammarError, Words, quote
from playground.model import Form, Forms, Operations, Question, Request, WorkloadSpec, its_value
from playground.record import Metric, Reporting, ServiceFinding
from playground.system_api import (
    Checking,
    Demo,
    FaultModel,
    Following,
    Inspection,
    Machines,
    Messaging,
    PanelColumn,
    Placement,
    Requests,
    Saying,
    System,
    UserCode,
    Workloads,
)

__all__ = [
    "CheckResult",
    "Checking",
    "Demo",
    "Derived",
    "ElectionNarrator",
    "ElectionState",
    "FaultModel",
    "Finding",
    "Findings",
    "Following",
    "Form",
    "Forms",
    "GrammarError",
    "Harm",
    "Health",
    "Inspection",
    "Machines",
    "Member",
    "Messaging",
    "Metric",
    "Narrator",
    "Operations",
    "PanelColumn",
    "Placement",
    "ProtocolInvariants",
    "Question",
    "Range",
    "Reporting",
    "Request",
    "Requests",
    "Saying",
    "ServiceFinding",
    "ServiceState",
    "Status",
    "SummaryValue",
    "System",
    "UserCode",
    "Words",
    "WorkloadSpec",
    "Workloads",
    "its_value",
    "quote",
]
