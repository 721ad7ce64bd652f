"""The tables of what Health checks."""

from __future__ import annotations

from hvgui.cluster.rules.health_checks import CHECKS_BY_SUBJECT
from reference.table import markdown_table


def health_checks() -> str:
    """Return a heading and a table for each subject."""
    sections = []
    for subject, checks in CHECKS_BY_SUBJECT.items():
        rows = []
        for check in checks:
            questions = ", ".join(question.value for question in check.changes)
            if check.doubt:
                questions += " (unknown)"
            rows.append((check.condition, questions, check.remark))
        sections.append(f"## {subject}\n\n{markdown_table(('Condition', 'Affects', 'Notes'), rows)}")
    return "\n".join(sections)
