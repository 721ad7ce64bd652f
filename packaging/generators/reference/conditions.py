"""The tables of the conditions of the jobs on VMs."""

from hvgui.requests.conditions.checked import JOBS
from hvgui.requests.conditions.condition import Handling
from reference.table import markdown_table

_HEADINGS = ("Condition", "What must hold", "Otherwise, hvgui", "Remedy")
_HANDLINGS = {
    Handling.REFUSES: "Refuses",
    Handling.WARNS: "Warns",
    Handling.FORECASTS: "Forecasts it",
    Handling.PREVENTS: "Prevents it",
    Handling.CANNOT_KNOW: "Can't know",
}


def job_conditions() -> str:
    """Return a heading and a table for each job."""
    sections = []
    for job in JOBS:
        rows = [
            (condition.key, condition.holds, _HANDLINGS[condition.handling], condition.remedy)
            for condition in job.conditions
        ]
        sections.append(f"## {job.job}\n\n{markdown_table(_HEADINGS, rows)}")
    return "\n".join(sections)
