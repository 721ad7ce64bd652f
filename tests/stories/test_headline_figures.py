"""Every headline figure of the four dialogs follows its inputs, or else is marked as assumed and rounded."""

import re

import numpy as np
import pytest

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.slow_disks import format_wait
from hvgui.cluster.values.assumed_marker import MARK
from hvgui.cluster.values.units import NANOSECONDS, parse_bytes, parse_duration
from hvgui.exchange.building.samples import sample
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.graphs.graph import JobGraph
from hvgui.simulation.named_requests import requests_named
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import cluster_of

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("forecasts_in_this_process")]

VM = "APP02"
UP, SAME, DOWN = 1, 0, -1
_IN_SENTENCES = {
    "restart": r"(?:for|takes) (about \d[^.]*)",
}


def ask(request, **values):
    """Return an input that changes the lab behind the dialog."""

    def change(user, _dialog):
        for one in requests_named(cluster_of(user.app), request, values):
            assert not one.refusals(cluster_of(user.app))
            revision = user.app.bridge.revision
            user.app.bridge.submit(one)
            user.until(lambda before=revision: user.app.bridge.revision != before)

    return change


def enter(label, text):
    return lambda user, _dialog: user.types(label, text)


def slow_down_links(user, dialog):
    for network in list(cluster_of(user.app).networks.values()):
        ask("set-link-speed", node="HOST4", network=network.name, speed="1 Gbit/s")(user, dialog)


def select_fixed(_user, dialog):
    dialog.form["disk kind"].value = DiskKind.FIXED


def fill(field, value):
    return lambda _user, dialog: setattr(getattr(dialog.form, field), "value", value)


def demand(share):
    def change(user, dialog):
        ask("set-load", vm=VM, load={"memory": {"level": share}})(user, dialog)
        user.skips_to(user.app.bridge.time_ns + NANOSECONDS)  # The guest reports it with the next sample.

    return change


def slow_down_san(speed):
    return ask("correct-san-speed", san="FLASH1", speed=speed)


_OTHER_JOB = ask("add-disks", vm="APP01", disks=[{"kind": "fixed", "name": "x", "size": "200 GB", "volume": "Volume1"}])

FIGURES = {
    "Live migrate...": (
        ("more memory", ask("correct-vm-size", vm=VM, memory="32 GB"), {"in all": UP}),
        ("slower links", slow_down_links, {"in all": UP, "blackout": UP}),
    ),
    "Add disk...": (
        ("a smaller dynamic disk", enter("Size", "50 GB"), {"in all (assumed)": SAME}),
        ("a fixed disk", select_fixed, {"space left": DOWN}),
        ("a larger one", enter("Size", "200 GB"), {"in all": UP, "space left": DOWN, "wait": SAME}),
        ("slower storage", slow_down_san("2 GB/s"), {"in all": UP, "wait": UP, "space left": SAME}),
        ("another job", _OTHER_JOB, {"in all": UP, "wait": UP}),
    ),
    "Import with new ID...": (
        ("slower storage", slow_down_san("2 GB/s"), {"copy time": UP, "wait": UP}),
        ("no Sysprep", fill("generalised", value=False), {"copy time": SAME}),
        ("no start", fill("then_start", value=False), {"wait": SAME}),
        ("more copies", fill("count", 3), {"in all": UP, "to copy": UP, "wait": SAME}),  # They are copied in turn.
    ),
    "Dynamic Memory...": (
        ("more memory", ask("correct-vm-size", vm=VM, memory="32 GB"), {"assigned": UP, "free on HOST4": DOWN}),
        ("less demand", demand(0.2), {"demand": DOWN, "assigned": SAME}),
        ("Dynamic Memory", lambda user, _: user.turns_on("Enable Dynamic Memory"), {}),
        ("less at startup", enter("Startup", "16 GB"), {"peak assigned": DOWN, "left on HOST4": UP, "restart": SAME}),
        ("more demand", demand(0.4), {"needed": UP}),
        ("less at startup than it needs", enter("Startup", "2 GB"), {}),
        ("a higher maximum, still too low", enter("Maximum", "5 GB"), {"maximum": UP}),
        ("more demand above it", demand(0.5), {"at its peak": UP, "maximum": SAME}),
    ),
}
"""For each dialog: inputs that change one after the other, and where the figures with these labels must then go."""


def read_figures(user, dialog):
    """Return the figures of the answer as they are written, by their labels."""
    user.until(lambda: not dialog.job.draft.is_checking and dialog.job.forecast.is_current)
    dialog.redraw()
    brief = dialog.answer.brief
    figures = {figure.label: figure.value for figure in brief.figures}
    text = " ".join((brief.text, *(line for detail in brief.details for line in detail.lines)))
    for label, pattern in _IN_SENTENCES.items():
        if match := re.search(pattern, text.replace("\N{NO-BREAK SPACE}", " ")):
            figures[label] = match[1]
    # The answer only gives the wait if it's noticeable, but the lower lane always has it.
    graph = dialog.findChild(JobGraph)
    if graph is not None and (view := graph.view.below):
        figures["wait"] = format_wait(max(np.nanmax(curve.forecast[1], initial=0.0) for curve in view.curves()))
    return figures


def parse_figure(text):
    """Return bytes or seconds."""
    if text.endswith("B"):
        return parse_bytes(text)
    return sum(map(parse_duration, re.findall(r"[\d.]+ (?:ms|min|s|h)", text)))


def await_moves(user, dialog, before, directions, name):
    def check():
        after = read_figures(user, dialog)
        assert directions.keys() <= after.keys() & before.keys(), (name, before, after)
        moves = {label: np.sign(parse_figure(after[label]) - parse_figure(before[label])) for label in directions}
        assert moves == directions, (name, before, after)

    user.qtbot.waitUntil(check)


@pytest.mark.parametrize("entry", FIGURES)
def test_each_figure_follows_its_inputs_or_is_marked_as_assumed(qtbot, furnished, entry):
    user = Newcomer(qtbot, furnished(sample("todays-business")))
    user.right_clicks(VM, entry)
    dialog = user.sees(JobDialog)
    figures = read_figures(user, dialog)
    seen = dict(figures)
    moved = set()
    for name, change, directions in FIGURES[entry]:
        preview = dialog.job.forecast.preview
        change(user, dialog)
        user.until(lambda earlier=preview: dialog.job.forecast.preview is not earlier)
        await_moves(user, dialog, figures, directions, name)
        figures = read_figures(user, dialog)
        seen |= figures
        moved.update(label for label, direction in directions.items() if direction != SAME)
    for label in seen.keys() - moved:
        assert MARK in f"{seen[label]} {label}", f"No input moves '{seen[label]} {label}'."
        assert re.fullmatch(r"(about )?(\d|\d[05]) (s|min)", seen[label].removesuffix(MARK)), "It isn't rounded."
