"""The lines of one dialog agree with each other: its card, its remarks, its list and its graphs."""

import re
from collections.abc import Iterator

from hvgui.gui.graphs.live_chart import LiveChart
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.space.volume_chooser import VolumeChooser
from tests.harness.window.drawings.pairs import Pair, is_settled

_TIME = r"(?:about )?(\d+ (?:hour|day|week|month|year)s?)"
_SLOWED = re.compile(r"and ([\d,]+) more VMs (?:may be slow|wait)")


def agreeing_pairs(dialog: JobDialog) -> Iterator[Pair]:
    """Yield how many different values a draft gives for each figure that several of its parts have."""
    job = dialog.job
    if job.phase is not JobPhase.DRAFTING or not is_settled(dialog) or job.forecast.is_coming:
        return
    brief = dialog.brief()
    said = " ".join((brief.sentence, brief.outcome, *(remark.text for remark in brief.remarks), brief.afterward_text))
    said = said.replace("\N{NO-BREAK SPACE}", " ")
    yield from _of_slowed_vms(dialog, said)
    if getattr(job.draft, "place", True) is None:
        return  # A test has made this draft without its form.
    for chooser in dialog.findChildren(VolumeChooser):
        if chooser.isVisible() and chooser.options and job.draft.requests and not job.draft.partial_refusals:
            yield from _of_volume(chooser.chosen_option, said)


def _one_value(subject: str, values: list[str]) -> Pair:
    return Pair(subject, sorted(set(values)), sorted(set(values[:1])))


def _of_slowed_vms(dialog: JobDialog, said: str) -> Iterator[Pair]:
    titles = " ".join(chart.accessibleName() for chart in dialog.findChildren(LiveChart) if chart.isVisible())
    counts = [str(int(more.replace(",", "")) + 2) for more in _SLOWED.findall(said)]
    counts += [count.replace(",", "") for count in re.findall(r"of ([\d,]+) other VMs", titles)]
    yield _one_value("the counts of slowed VMs", counts)


def _of_volume(option, said: str) -> Iterator[Pair]:
    name = re.escape(option.name)
    text = f"{said} {option.outlook}".replace("\N{NO-BREAK SPACE}", " ")
    yield _one_value("how full the volume gets", re.findall(rf"{name} (?:would|will) be ([\d.]+) % full", text))
    lasts = rf"{name} (?:lasts|(?:would|will) be (?:critically full in|[\d.]+ % full, and last)) {_TIME}"
    yield _one_value("how long the volume lasts", re.findall(lasts, text))
