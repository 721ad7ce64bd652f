"""A random draft has the same color and the same warnings in the window as in Python, in a sound, tight or sick lab."""

from functools import cache
from random import Random

import pytest

from hvgui import Lab
from hvgui.cluster.results.harm import INTERRUPTS
from hvgui.cluster.results.harm_answer import CLIENTS_NOTICE, HARM
from hvgui.cluster.results.rating import Rating
from hvgui.gui.features.overview.drops import DropOffers
from hvgui.gui.model.objects import node_ref
from hvgui.gui.shell.afterward_notices import AfterwardNotices
from hvgui.lab.forecasts.as_submitted import forecast_as_submitted
from hvgui.lab.forecasts.judge import reasons_of
from hvgui.requests.vms.lifecycle import SaveVm, ShutDownVm, StartVm
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm
from tests.harness.window.random_drafts import open_random_draft, pick_object
from tests.harness.window.user_actions import cluster_of, run_command, select_object

pytestmark = pytest.mark.slow

_DIALOGS = {
    "vm.live-migrate-ask": "vm",
    "vm.add-disk": "vm",
    "file.import-vm": "vm",
    "vm.memory": "vm",
    "vm.move-storage": "vm",
    "vm.revert": "with checkpoint",
    "vm.expand-disk": "disk",
    "new-vm.create": "node",
    "node.drain": "node",
    "node.shut-down": "node",
    "volume.extend": "volume",
}
_CENTER = tuple(_DIALOGS)[:4]
_OF_HARM = (HARM, CLIENTS_NOTICE, INTERRUPTS, "assessed-lost-clients")
"""An entrance may tell the harm to VMs in its own words."""
_GROWING = """
memory = { dynamic = true, startup = "4 GB", minimum = "1 GB", maximum = "32 GB" }
load = { memory = { kind = "daily", level = 2.75, swing = 1.75, peak = "4h" } }
"""


def _tight_lab() -> Lab:
    """Each node's guests need 46 of its 64 GB at 04:00, and the VMs that are off need 24 GB to start."""
    text = nodes_of("ABC", 64)
    for node in "ABC":
        text += static_vm(f"DB-{node}", node, 16) + static_vm(f"APP-{node}", node, 12)
        text += f'[[vm]]\nname = "DYN-{node}"\nnode = "{node}"\n{_GROWING}'
        text += static_vm(f"OFF-{node}", node, 24, 'state = "off"')
    return lab_of(text + static_vm("DC01", "C", 2, "domain_controller = true\nclustered = false"))


_LABS = {
    "tight": _tight_lab,
    "sound": lambda: Lab.sample("small-business-2"),
    "sick": lambda: Lab.sample("inherited-cluster"),
}


@cache
def _record(name):
    """Return a lab in which a domain controller has a checkpoint."""
    lab = _LABS[name]()
    lab.ask("take-snapshot", vm=min(vm.name for vm in lab.vms if vm.name.startswith("DC")))
    lab.run_until_idle()
    return lab.world.cluster.record()


def _verdict(brief):
    """A red answer needs only one reason."""
    warnings = (reason for reason in reasons_of(brief) if reason.rating.is_trouble)
    codes = {HARM if warning.code in _OF_HARM else warning.code for warning in warnings}
    return brief.rating, set() if brief.rating is Rating.BAD else codes


def _in_python(app, requests):
    return forecast_as_submitted(app.bridge.session.fork().result(), requests).brief


def _compare_dialogs(qtbot, app, commands, random):
    compared = []
    for command in commands:
        dialog = open_random_draft(qtbot, app, command, _DIALOGS[command], random)
        if dialog is None:
            continue
        job = dialog.job
        if job.draft.can_be_sent and not job.draft.partial_refusals:
            qtbot.waitUntil(lambda job=job: not job.draft.is_checking and not job.forecast.is_coming)
            card = dialog.brief()
            in_python = _in_python(app, job.draft.requests)
            assert _verdict(card) == _verdict(in_python), f"{job.draft.requests}\n{card.text}\n\n{in_python.text}"
            compared.append(command)
        dialog.close()
    return compared


def test_four_dialogs_agree_with_python_in_a_tight_lab(qtbot, furnished):
    app = furnished(_record("tight"))
    random = Random(1)
    for command in _CENTER:
        assert any(_compare_dialogs(qtbot, app, (command,), random) for _ in range(5)), "each draft was refused"


@pytest.mark.parametrize("name", _LABS)
def test_every_dialog_agrees_with_python(qtbot, furnished, name):
    commands = (*_DIALOGS, *_CENTER)
    assert len(_compare_dialogs(qtbot, furnished(_record(name)), commands, Random(name))) >= len(commands) // 2


@pytest.mark.parametrize("name", _LABS)
def test_target_of_a_drag_has_the_color_of_the_move(qtbot, furnished, name):
    app = furnished(_record(name))
    random = Random(name)
    offers = DropOffers(app.window.context.cluster_view, app.window)
    compared = 0
    for what in ("node", "volume", "node") * 3:
        target = pick_object(cluster_of(app), what, random)
        offers.begin((pick_object(cluster_of(app), "vm", random).vm,), [])
        requests = offers.plan(target).requests
        if requests:
            assert offers.offers[target].tone is not Rating.GOOD, "the checks alone promise nothing"
            offers.point_at(target)
            qtbot.waitUntil(lambda target=target: target in offers._with_forecast)
            assert offers.offers[target].tone is _in_python(app, requests).rating, requests
            compared += 1
        offers.end()
    assert compared >= 2


@pytest.mark.parametrize("kind", [StartVm, ShutDownVm, SaveVm], ids=lambda kind: kind.__name__)
def test_notice_of_a_command_has_the_color_of_its_forecast(qtbot, furnished, kind):
    app = furnished(_record("tight"))
    vms = {vm.name: vm.id for vm in cluster_of(app).vms.values()}
    request = kind(vms["OFF-A" if kind is StartVm else "DC01"])
    in_python = _in_python(app, (request,))

    app.bridge.submit_all((request,))
    qtbot.waitUntil(lambda: not app.bridge.findChild(AfterwardNotices)._titles)

    assert in_python.rating is Rating.WARNING
    assert app.window.notice.property("tone") == Rating.WARNING.value
    assert app.window.notice.text.count(request.title(cluster_of(app))) == len(reasons_of(in_python))


def test_notice_does_not_repeat_its_question(qtbot, furnished):
    app = furnished(_record("tight"))
    request = ShutDownVm(next(vm.id for vm in cluster_of(app).vms.values() if vm.name == "DC01"))
    seen = _in_python(app, (request,))
    assert reasons_of(seen)

    app.bridge.submit_all((request,), seen=seen)
    qtbot.waitUntil(lambda: not app.bridge.findChild(AfterwardNotices)._titles)

    assert "domain controller" not in app.window.notice.text


def test_pause_of_a_node_notes_the_redundancy_that_it_costs(qtbot, furnished):
    lab = lab_of(nodes_of("AB", 64) + static_vm("WEB", "A", 8))
    forecast = lab.forecast("pause-node", node="B")
    app = furnished(lab.world.cluster.record())

    select_object(app, node_ref(1))
    run_command(app, "node.pause")

    qtbot.waitUntil(lambda: "sustain a node failure" in app.window.notice.text)
    assert forecast.brief.rating is Rating.GOOD
