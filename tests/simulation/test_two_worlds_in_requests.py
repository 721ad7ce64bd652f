"""No check, forecast, event, script or runbook of a request tells a stand-in as a fact: see `two_worlds`."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.clipboard_script import copied_requests
from hvgui.lab.messages.errors import LabError
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.core.request_in_lab import RequestInLab
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.lifecycle import ResetVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.files.html_page import HtmlPage
from tests.harness.inventories.read_in_full import full_inventory, imported
from tests.harness.inventories.two_worlds import (
    IN_EVERY_IMPORT,
    PARTIAL_INVENTORIES,
    Shown,
    in_both_worlds,
    sentences,
    unmarked_differences,
    unread_figures,
)
from tests.harness.request_cases.every_request import ONE_OF_EACH

_VMS = ("WEB", "IDLE")
"""One runs, and the other is off. Each partial inventory lacks something of them, or of their node."""
_NAMED_BY_RANGES = (*IN_EVERY_IMPORT, "link_bytes_per_second", "link_speed_factor")
"""A time that rests on one of these is a range, and its answer names the guess."""
_DURATION = re.compile(r"\b\d[\d.,]*\s(ms|s|min|h)\b(\s\d+\s(s|min)\b)?")
"""An event tells how long something took in the lab, which is a fact there."""


def _aimed_at(request: Request, cluster: Cluster, vm: VirtualMachine) -> Iterator[Request]:
    """Yield a request for a VM and its node, with each of its disks and each volume."""
    other_node = next(node for node in cluster.nodes if node != vm.owner)
    aims = {"vm": vm.id, "node": vm.owner, "to": other_node}
    request = replace(request, **{name: aim for name, aim in aims.items() if getattr(request, name, None) is not None})
    # A request that repeats a stand-in can't be told from one that leaves the value alone.
    if isinstance(request, SetMemory):
        request = replace(request, settings=replace(request.settings, startup_bytes=3 * GIB))
    elif getattr(request, "vcpus", 0):
        request = replace(request, vcpus=3)
    if isinstance(request, AddDisks):
        for volume in cluster.volumes:
            yield replace(request, disks=(NewDisk(DiskKind.FIXED, "More", 40 * GIB, volume=volume),))
    elif hasattr(request, "slot"):
        yield from (replace(request, slot=disk.slot) for disk in vm.disks)
    elif getattr(request, "volume", None) is not None:
        yield from (replace(request, volume=volume) for volume in cluster.volumes)
    else:
        yield request


def _every_request(cluster: Cluster) -> list[Request]:
    vms = [vm for vm in cluster.vms.values() if vm.name in _VMS] or list(cluster.vms.values())[:1]
    return list(
        dict.fromkeys(aimed for request in ONE_OF_EACH for vm in vms for aimed in _aimed_at(request, cluster, vm))
    )


def _place_of(request: Request) -> str:
    aims = (getattr(request, name, "") for name in ("vm", "slot", "volume"))
    return " ".join((type(request).__name__, *map(str, aims))).strip()


def _script_lines(place: str, script: str) -> Iterator[Shown]:
    for line in script.splitlines():
        yield Shown(place, line.strip())


def _checked(request: Request, cluster: Cluster) -> Iterator[Shown]:
    place = _place_of(request)
    problems = request.check(cluster)
    yield from sentences(f"{place} (title)", request.title(cluster))
    for problem in problems:
        yield from sentences(f"{place} (check)", problem.message)
        yield from sentences(f"{place} (remedy)", problem.remedy, beside=problem.message)
    for refusal in blockers(problems):
        yield Shown(f"{place} (refusal)", refusal.code, is_color=True)
    if not blockers(problems):
        yield from _script_lines(f"{place} (script)", copied_requests([RequestInLab(request, cluster)]))


def _forecast(request: Request, lab: Lab) -> Iterator[Shown]:
    place = _place_of(request)
    brief = lab.forecast(request).brief
    if brief is None:
        return
    # A correction changes nothing real, so its color is only about the lab.
    if ".correct_" not in type(request).__module__:
        yield Shown(f"{place} (color)", brief.rating.name, is_color=True)
    for line in brief.text.splitlines():
        # What to do about an unknown follows it in the same line.
        last_sentence = ""
        for shown in sentences(f"{place} (forecast)", line):
            has_figure = any(map(str.isdigit, shown.text))
            yield shown if has_figure else shown._replace(beside=last_sentence)
            last_sentence = shown.text


def _rehearsed(request: Request, lab: Lab, folder: Path) -> Iterator[Shown]:
    place = _place_of(request)
    lab = lab.fork()
    last_imported = lab.world.cluster.last_vm_id
    work = lab.ask(request)
    if work is not None:
        lab.run_until_idle()
    # Other VMs only take their turns at other moments, when their random loads differ.
    others = {vm.id for vm in lab.vms if vm.name not in _VMS and vm.id <= last_imported}
    for event in (event for event in lab.events if event.vm not in others):
        yield from sentences(f"{place} (events)", _DURATION.sub("some time", event.message))
    if work is None:
        return  # Its runbook has no figures beyond its script.
    try:
        script, report = lab.save_runbook(folder / "runbook.ps1")
    except LabError:
        return  # It only changes the lab.
    yield from _script_lines(f"{place} (runbook)", script.read_text(encoding="utf-8-sig"))
    for words in HtmlPage(report.read_text(encoding="utf-8")).words:
        yield from sentences(f"{place} (report)", words)


@pytest.mark.slow
@pytest.mark.parametrize("name", PARTIAL_INVENTORIES)
def test_every_check_and_script_marks_what_rests_on_a_stand_in(tmp_path: Path, name: str) -> None:
    def look(inventory: Path) -> list[Shown]:
        cluster = Lab.inventory(inventory).world.cluster
        return [shown for request in _every_request(cluster) for shown in _checked(request, cluster)]

    faults = unmarked_differences(*in_both_worlds(PARTIAL_INVENTORIES[name](), tmp_path, look))
    assert not faults, "\n".join(faults)


@pytest.mark.slow
def test_every_forecast_and_runbook_marks_what_rests_on_a_stand_in(tmp_path: Path) -> None:
    def look(inventory: Path) -> Iterator[Shown]:
        lab = Lab.inventory(inventory)
        cluster = lab.world.cluster
        first_of_each: dict[type[Request], Request] = {}
        for request in _every_request(cluster):
            if type(request) not in first_of_each and not request.refusals(cluster):
                first_of_each[type(request)] = request

        for request in first_of_each.values():
            yield from _forecast(request, lab)
            yield from _rehearsed(request, lab, tmp_path)

    worlds = in_both_worlds(unread_figures(), tmp_path, lambda path: list(look(path)), keeping=_NAMED_BY_RANGES)
    faults = unmarked_differences(*worlds)
    assert not faults, "\n".join(faults)


def _words_on_restart(lab: Lab, folder: Path) -> str:
    web = next(vm for vm in lab.vms if vm.name == "WEB")
    lab.ask(ResetVm(web.id))
    lab.run_until_idle()
    script, report = lab.save_runbook(folder / "runbook.ps1")
    return script.read_text(encoding="utf-8-sig") + report.read_text(encoding="utf-8")


def test_clients_of_a_real_vm_are_only_counted_once_they_are_entered(tmp_path: Path) -> None:
    lab = imported(full_inventory(), tmp_path)
    entered = lab.fork()
    entered.ask("set-clients", vm="WEB", connections=37)
    words = _words_on_restart(lab, tmp_path)
    assert "clients lose connections." in words
    assert not re.search(r"\d (interrupted )?connections", words)
    assert "clients lose 37 connections." in _words_on_restart(entered, tmp_path)
