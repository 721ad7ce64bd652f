"""Describes the status of a plan, and why it can't be run or changed."""

from __future__ import annotations

from hvgui.cluster.units import format_seconds
from hvgui.gui.balance_plan.expected import told
from hvgui.gui.balance_plan.move_columns import taken_seconds
from hvgui.gui.balance_plan.run import PlanRun, PlanStanding
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.past import reason_of
from hvgui.lab.messages.refusals import READ_ONLY

_AGAIN = "Create a new plan."


def standing_words(run: PlanRun, bridge: Bridge, changed: tuple[str, ...]) -> tuple[str, str]:
    """Describe the status with its tone. `changed` contains differences from the plan's expectations."""
    match run.standing:
        case PlanStanding.RUNNING:
            return _running(run, bridge), ""
        case PlanStanding.STOPPING:
            left = sum(not one.is_over for one in run.of_round(run.round))
            said = counted(
                left, "Stopping after {count} migration has ended.", "Stopping after {count} migrations have ended."
            )
            return said + _time(bridge), ""
        case PlanStanding.CHANGED:
            return f"{run.reason} " + tr("Create a new plan, or continue anyway."), "warning"
        case PlanStanding.FAILED:
            return f"{run.reason} " + tr(_AGAIN), "bad"
        case PlanStanding.DONE:
            return _done(run), "warning" if run.balanced else "good"
    return _ready(run, changed)


def _ready(run: PlanRun, changed: tuple[str, ...]) -> tuple[str, str]:
    if changed:
        return tr("The cluster has changed since this plan was created. {what}", what=told(changed)), "warning"
    if run.has_begun:
        return run.reason, ""
    return tr("Not started."), ""


def _running(run: PlanRun, bridge: Bridge) -> str:
    runs = run.of_round(run.round)
    return tr(
        "Round {round} of {rounds}: {ended} of {count} migrations have ended, {made} of {all} in total.",
        round=run.round,
        rounds=run.plan.rounds,
        ended=sum(one.is_over for one in runs),
        count=len(runs),
        made=run.made,
        all=len(run.moves),
    ) + _time(bridge)


def _time(bridge: Bridge) -> str:
    return "" if bridge.pace.playing else " " + tr("The simulation is paused. Press Play to continue.")


def _done(run: PlanRun) -> str:
    seconds = taken_seconds(run.moves)
    if seconds is None:
        return run.reason
    took, foretold = format_seconds(seconds), format_seconds(run.plan.seconds)
    return f"{run.reason} " + tr("Duration: {took}. Forecast: {foretold}.", took=took, foretold=foretold)


def not_to_run(run: PlanRun | None, bridge: Bridge, *, is_planning: bool) -> str:
    """Return why no round can start now, or an empty string if one can."""
    if is_planning:
        return tr("The plan is still being created.")
    if run is None or not run.moves:
        return tr("There are no virtual machines to migrate.")
    if bridge.session.is_read_only:
        return str(READ_ONLY)
    return reason_of(bridge.timeline) or _not_to_go_on(run)


def _not_to_go_on(run: PlanRun) -> str:
    if run.is_under_way:
        return tr("Round {round} is in progress.", round=run.round)
    if run.standing is PlanStanding.FAILED:
        return tr("This plan can't continue. {again}", again=tr(_AGAIN))
    return tr("All migrations have been completed.") if run.standing is PlanStanding.DONE else ""


def not_to_plan(run: PlanRun | None) -> str:
    """Return why no plan can be created now, or an empty string if one can."""
    if run is not None and run.is_under_way:
        return tr("Migrations are in progress. Stop them first, or wait until they are completed.")
    return ""


def not_to_stop(run: PlanRun | None) -> str:
    """Return why there is nothing to stop, or an empty string if there is."""
    if run is None or not run.is_under_way:
        return tr("No migrations are in progress.")
    return ""
