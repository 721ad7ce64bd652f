"""The lists below the chart of a maintenance plan: what to know, and what would make the night shorter."""

from collections.abc import Sequence

from hvgui.cluster.results.maintenance_plan import MaintenanceForecast, Stage
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.names import list_names
from hvgui.gui.features.nodes.maintenance.fixes import ways_with_fixes
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.remark_list import RemarkLine
from hvgui.requests.health.report import HealthFinding

_MAX_NAMES = 30


def finding_lines(
    forecast: MaintenanceForecast, health: Sequence[HealthFinding] = (), *, is_busy: bool
) -> list[RemarkLine]:
    """Return what to know, and a last line on what isn't known. `health`: findings whose fixes are offered."""
    names = {}
    if any(len(finding.vms) > 1 for finding in forecast.findings):
        names = {vm.vm: vm.name for vm in forecast.night.vms}
    lines = []
    for finding in forecast.findings:
        tip = ""
        if len(finding.vms) > 1 and finding.rating.is_trouble:
            tip = list_names([names[vm] for vm in finding.vms if vm in names], _MAX_NAMES)
        ways = ways_with_fixes(finding, forecast.choices, health)
        key = (finding.kind, finding.subject, finding.nodes)
        lines.append(RemarkLine(key, finding.rating, finding.text, ways, tip=tip))
    if Stage.RISKS not in forecast.stages:
        text = tr("What happens if a node fails isn't known yet.") if is_busy else tr("Failures weren't simulated.")
        lines.append(RemarkLine("unknown", Rating.UNKNOWN, text))
    return lines


def shortcut_lines(forecast: MaintenanceForecast, *, is_busy: bool) -> list[RemarkLine]:
    """Return what would make the night shorter, or why there is nothing."""
    lines = [
        RemarkLine(shortcut.way.label, Rating.GOOD, shortcut.text, (shortcut.way,), "clock")
        for shortcut in forecast.shortcuts
    ]
    if forecast.tried_in_vain:
        lead = tr("Also tried:") if lines else tr("Nothing that was tried makes the night shorter.")
        lines.append(_no_shortcut(Rating.IN_PROGRESS, " ".join((lead, *forecast.tried_in_vain))))
    if lines:
        return lines
    if forecast.choices.has_failure:
        return [_no_shortcut(Rating.UNKNOWN, tr("Other settings aren't tried while the plan simulates a failure."))]
    if not forecast.night.is_completed:
        return [_no_shortcut(Rating.UNKNOWN, tr("Other settings are tried once the plan completes."))]
    if Stage.SHORTCUTS in forecast.stages:
        return [_no_shortcut(Rating.IN_PROGRESS, tr("No setting was found that makes the night shorter."))]
    text = tr("Other settings haven't been tried yet.") if is_busy else tr("Other settings weren't tried.")
    return [_no_shortcut(Rating.UNKNOWN, text)]


def _no_shortcut(rating: Rating, text: str) -> RemarkLine:
    return RemarkLine("no shortcut", rating, text, is_muted=True)
