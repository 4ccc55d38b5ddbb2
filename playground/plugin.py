"""Everything that a plug-in needs from `playground`. docs/guide/system-as-a-plug-in.md explains how the parts fit.

Import these names from here, because the modules that define them are internal and can move.
"""

from playground.checks.findings import Findings
from playground.checks.harm import Harm
from playground.checks.invariants import Derived, ProtocolInvariants
from playground.checks.verdict import CheckResult, Finding
from playground.health.election_story import ElectionNarrator
from playground.health.elections import ElectionState
from playground.health.state import Member, ServiceState
from playground.health.story import Narrator
from playground.health.summary_rows import SummaryValue
from playground.health.values import Health, Status
from playground.io.ranges import Range
from playground.language.quoting import quote
from playground.language.words import GrammarError, Words
from playground.model.forms import Form, Forms, Question
from playground.model.requests import Request, its_value
from playground.model.workload import Operations, WorkloadSpec
from playground.record.service_record import Metric, Reporting, ServiceFinding
from playground.system_api.checking import Checking
from playground.system_api.client_panel import PanelColumn, Placement
from playground.system_api.faults import FaultModel
from playground.system_api.following import Following
from playground.system_api.inspection import Inspection, Messaging
from playground.system_api.machines import Machines, UserCode
from playground.system_api.requests import Requests, Workloads
from playground.system_api.showing import Demo
from playground.system_api.speech import Saying
from playground.system_api.system import System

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
