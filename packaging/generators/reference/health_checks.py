"""The tables of what Health checks."""

from hvgui.cluster.rules.effects import RequestAction
from hvgui.cluster.rules.health.catalogue import CHECKS_BY_SUBJECT
from reference.table import markdown_table

_HEADINGS = ("Health check", "Warns before", "Notes")
_ACTION_WORDS = {
    RequestAction.START: "start or stop",
    RequestAction.SAVE: "save",
    RequestAction.MOVE_AWAY: "move",
    RequestAction.MOVE_TO: "move",
    RequestAction.LIVE_MIGRATE: "live migration",
    RequestAction.LIVE_MIGRATE_TO: "live migration",
    RequestAction.CHECKPOINT: "checkpoint",
    RequestAction.REWRITE: "merge",
    RequestAction.ATTACH: "add disk",
    RequestAction.COPY: "copy",
    RequestAction.WRITE: "new files",
    RequestAction.DRAIN: "drain",
    RequestAction.TAKE_OUT: "node shutdown",
    RequestAction.RESTART_NODE: "node shutdown",
    RequestAction.CONFIGURE: "settings",
    RequestAction.CREATE: "new VM",
    RequestAction.SHUT_DOWN: "shutdown",
}


def health_checks() -> str:
    """Return a heading and a table for each subject."""
    sections = []
    for subject, checks in CHECKS_BY_SUBJECT.items():
        rows = []
        for check in checks:
            actions = ", ".join(dict.fromkeys(_ACTION_WORDS[action] for action in check.endangers))
            rows.append((check.title, actions, check.remark))
        sections.append(f"## {subject}\n\n{markdown_table(_HEADINGS, rows)}")
    return "\n".join(sections)
