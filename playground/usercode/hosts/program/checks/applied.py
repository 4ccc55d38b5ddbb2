"""What the programs say that they have applied at each index."""

from playground.checks import Findings, Remark, Seen
from playground.io import brief
from playground.usercode.hosts.program.checks import SAME_APPLIED
from playground.usercode.hosts.program.checks.statements import Report


class Applied:
    """Adds a finding when an index gets a second value. To apply the same value again, as after a restart, is fine."""

    def __init__(self, findings: Findings) -> None:
        self._findings = findings
        self._first: dict[str, tuple[str, Report]] = {}
        self._comparisons = 0

    def take(self, index: str, value: str, report: Report) -> None:
        known, first = self._first.setdefault(index, (value, report))
        self._comparisons += first.node != report.node
        if known != value:
            values = f'{first.node} applied "{brief(known)}", but {report.node} applied "{brief(value)}"'
            nodes = tuple(dict.fromkeys((report.node, first.node)))
            leads = (report.lead, first.lead)
            self._findings.add(SAME_APPLIED, f"at index {brief(index)}, {values}", nodes, leads=leads)

    def seen(self) -> tuple[Seen, ...]:
        never = Remark(
            "unmatched", "no two programs printed the same index", "check that followers also print applied entries"
        )
        return (Seen(SAME_APPLIED, "applied values compared", self._comparisons, if_never=never),)
