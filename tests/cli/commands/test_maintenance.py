"""`hvgui maintenance` and `Lab.plan_maintenance`: options by name, results, files, and ways out that can be typed."""

import json
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cli import main
from hvgui.cli.arguments import parse
from hvgui.cli.commands.maintenance import arguments_of
from hvgui.cluster.records.vm_settings import DvdImage
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices, format_minutes
from hvgui.cluster.values.ids import NodeId
from hvgui.lab.maintenance.choices import filled_in
from hvgui.lab.messages.errors import LabError
from hvgui.simulation.maintenance import MaintenanceOptions, choices_of, options_of
from tests.harness.clusters.small_cluster import small_record
from tests.harness.engine.engine_world import guest
from tests.harness.files.html_page import HtmlPage

TIED = "<b>x</b>, 'y'"
"""The name of a VM that can't leave NODE1."""
QUICK = ("--start", "00:10", "--seeds", "2", "--workers", "0")
TRANSCRIPT = """\
2026-12-24T22:00:00  Step 2 begins: Restart NODE1 for its updates (forecast: 8 min)
2026-12-24T22:20:00  Step 2 done after 1200 s: Restart NODE1 for its updates
"""
Said = pytest.CaptureFixture[str]


def small_lab() -> Lab:
    vms = (replace(guest(0, 0), name=TIED, possible_owners=(NodeId(0),)), replace(guest(1, 1), name="WEB01"))
    return Lab(small_record(vms, 3, PROFILES["2022"]))


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> str:
    path = tmp_path_factory.mktemp("maintenance") / "ours.hvlab"
    small_lab().save(path)
    return str(path)


def planned(capsys: Said, *arguments: str) -> tuple[int, dict[str, Any]]:
    code = main(["maintenance", *arguments, "--json"])
    return code, json.loads(capsys.readouterr().out)


def test_plan_is_printed_and_saved_without_changing_the_lab(lab: str, tmp_path: Path, capsys: Said) -> None:
    before, report, script = Path(lab).read_bytes(), tmp_path / "plan.html", tmp_path / "night.ps1"
    for more in ((), ("--force",)):
        assert (
            main(["maintenance", lab, "--html", str(script.with_suffix(".html")), "--runbook", str(script), *more]) == 2
        )
        assert "the runbook's list of steps gets that name" in capsys.readouterr().err and not script.exists()
    assert main(["maintenance", lab, *QUICK, "--html", str(report), "--runbook", str(script)]) == 0
    said = capsys.readouterr().out
    assert all(text in said for text in ("Patch 3 nodes", "before the window ends", "What to know", TIED))
    page = HtmlPage(report.read_text("utf-8"))
    assert "svg" in page.tags and "b" not in page.tags, "the plan's report, not the runbook's list of steps"
    assert "Install updates on NODE1" in script.read_text("utf-8-sig")
    assert Path(lab).read_bytes() == before


@pytest.mark.slow
def test_arguments_of_a_way_out_make_the_plan_fit(lab: str, capsys: Said) -> None:
    code, found = planned(capsys, lab, *QUICK, "--end", "00:20", "--nodes", "NODE2,node3")
    assert (code, found["fits_window"], [node["name"] for node in found["nodes"]]) == (1, False, ["NODE2", "NODE3"])
    assert found["range"]["min_seconds"] <= found["duration_seconds"] <= found["range"]["max_seconds"]
    (late,) = (one for one in found["findings"] if one["kind"] == "exceeds-window")
    code, better = planned(capsys, lab, *QUICK[2:], *late["ways_out"][0]["arguments"])
    assert (code, better["fits_window"], better["options"]) == (0, True, late["ways_out"][0]["options"])


@pytest.mark.slow
def test_plan_that_cannot_work_has_no_duration_and_no_runbook(lab: str, tmp_path: Path, capsys: Said) -> None:
    code = main(["maintenance", lab, *QUICK, "--protect", TIED, "--runbook", str(tmp_path / "a.ps1"), "--json"])
    said = capsys.readouterr()
    found = json.loads(said.out)
    assert (code, found["duration_seconds"], found["fits_window"], found["answer"]) == (1, None, False, "no")
    assert TIED in found["findings"][0]["text"] and "Can't save a runbook" in said.err
    assert list(tmp_path.iterdir()) == []


@pytest.mark.slow
def test_transcript_supplies_only_the_times_that_it_knows(lab: str, tmp_path: Path, capsys: Said) -> None:
    (tmp_path / "night.txt").write_text(TRANSCRIPT, encoding="utf-16")
    arguments = (lab, *QUICK, "--nodes", "NODE3", "--transcript", str(tmp_path / "night.txt"))
    _, found = planned(capsys, *arguments)
    assert (found["install_seconds"], found["restart_seconds"]) == (600, 1200)
    assert found["real_night"]["install_seconds"] is None
    assert planned(capsys, *arguments, "--restart-minutes", "2")[1]["restart_seconds"] == 120
    assert main(["maintenance", *arguments, "--upgrade"]) == 2
    assert "has the times of updates, not of an upgrade" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("arguments", "sentence"),
    [
        (("--nodes", "NODE9"), "The node 'NODE9' wasn't found"),
        (("--protect", "SQL*"), "The VM 'SQL*' wasn't found"),
        (("--protect-tag", "gold"), "No virtual machine has the tag 'gold'"),
        (("--end", "soon"), "'soon' isn't a day and a time"),
        (("--seeds", "0"), "Can't simulate 0 seeds"),
        (("--at-once", "0"), "Can't maintain 0 nodes at once"),
        (("--transcript", "{lab}"), "contains no runbook entries"),
        (("--html", "{lab}", "--force"), "because this command reads it"),
        (("--runbook", "{lab}", "--force"), "because this command reads it"),
        (("--html", "{lab}.x", "--runbook", "{lab}.x"), "two different files"),
    ],
)
def test_bad_input_gets_one_sentence(arguments: tuple[str, ...], sentence: str, lab: str, capsys: Said) -> None:
    assert main(["maintenance", lab, *QUICK, *(one.replace("{lab}", lab) for one in arguments)]) == 2
    said = capsys.readouterr()
    assert (said.out, said.err.count("\n")) == ("", 1)
    assert sentence in said.err


def test_every_choice_has_an_option_and_an_argument() -> None:
    world = Lab.sample("hyperconverged").world
    cluster, names = world.cluster, tuple(node.name for node in world.cluster.nodes.values())
    cluster.put(replace(next(iter(cluster.vms.values())), name="-a,b", tags=("gold",)))
    options = MaintenanceOptions(
        nodes=names[:2],
        start="Sun 01:00",
        end="Sun 04:30",
        install_minutes=7.5,
        restart_minutes=3.0,
        at_once=2,
        move_back=False,
        repair_first=False,
        protect=("-a,b",),
        protect_tags=("gold",),
        unmovable="stop-plan",
        simultaneous_migrations=5,
        transport="tcp/ip",
        smb_limit_percent=35.0,
        repair_speed="very-high",
        live_migrate_all=True,
        turn_off_balancing=True,
        eject_isos=True,
        stays_down=names[:1],
        also_fails=names[1:3],
    )
    choices, usual = filled_in(cluster, 0, choices_of(cluster, 0, options)), filled_in(cluster, 0)
    same = [key for key in MaintenanceChoices.__struct_fields__ if getattr(choices, key) == getattr(usual, key)]
    assert same == ["is_upgrade"]
    assert (options_of(cluster, 0, choices), options_of(cluster, 0, usual)) == (options, {})
    parsed = vars(parse(["maintenance", "lab", *arguments_of(options | {"upgrade": True})]))
    assert {key: tuple(one) if isinstance(one := parsed[key], list) else one for key in options} == options
    assert parsed["upgrade"]


@pytest.mark.slow
def test_rehearsal_in_python_does_what_the_plan_said(tmp_path: Path) -> None:
    lab = small_lab()
    blocked = lab.plan_maintenance(start="00:10", unmovable="stop-plan", move_back=False, seeds=1)
    assert not blocked.can_work
    with pytest.raises(LabError, match="can't work"):
        blocked.save_runbook(tmp_path / "night.ps1")
    plan = blocked.apply(blocked.findings[0].ways_out[0])
    assert (plan.answer, lab.now_seconds) == ("yes", 0)
    assert "NODE2" in repr(plan)
    with pytest.raises(LabError, match="other nodes or VMs"):
        Lab.new().rehearse(plan)

    assert list(lab.rehearse(plan)) == list(plan.nodes)
    assert lab.now_seconds - 600 == pytest.approx(plan.duration_seconds)
    assert {vm.name: vm.node.name for vm in lab.vms} == plan.final_nodes
    with pytest.raises(LabError, match="has already started"):
        lab.rehearse(plan)
    plan.save_report(tmp_path / "plan.html")
    with pytest.raises(LabError, match=r"plan\.html because it already exists"):
        plan.save_runbook(tmp_path / "plan.ps1")
    assert [path.name for path in plan.save_runbook(tmp_path / "night.ps1")] == ["night.ps1", "night.html"]
    assert plan.runbook().seconds == pytest.approx(plan.duration_seconds)


@pytest.mark.slow
def test_runbook_is_that_of_the_plan_without_its_simulated_failure() -> None:
    options = MaintenanceOptions(start="00:10", nodes=["NODE2", "NODE3"])
    tried = small_lab().plan_maintenance(seeds=1, **(options | {"stays_down": ["NODE2"]}))
    assert tried.duration_seconds is None
    assert tried.runbook() == small_lab().plan_maintenance(seeds=1, **options).runbook()


@pytest.mark.slow
def test_plan_ejects_an_iso_instead_of_leaving_out_its_node() -> None:
    held = replace(guest(0, 0), dvd=DvdImage(r"C:\ISO\setup.iso", node=NodeId(0)))
    plan = Lab(small_record((held, guest(1, 1)), 3, PROFILES["2022"])).plan_maintenance(start="00:10", seeds=1)
    (way,) = next(finding for finding in plan.findings if finding.kind == "downtime").ways_out
    assert (way.label, arguments_of(way.options)[-1]) == ("Eject the ISO", "--eject-isos")

    ejecting = plan.apply(way)
    assert "downtime" not in [finding.kind for finding in ejecting.findings]
    assert "Set-VMDvdDrive" in repr(ejecting.runbook().steps[0])
    assert f"DVD drive of {held.name}" in ejecting.report()


@pytest.mark.slow
def test_plan_names_the_fix_of_health_for_a_vm_that_cannot_move(capsys: Said, lab: str) -> None:
    _, plan = planned(capsys, lab, *QUICK)
    finding = next(finding for finding in plan["findings"] if finding["kind"] == "downtime")
    assert [cause["fix"] for cause in finding["fixes"]] == ["Make all nodes its possible owners."]


@pytest.mark.slow
def test_large_cluster_tells_its_estimate_and_its_first_night_before_the_answer(
    lab: str, capsys: Said, monkeypatch
) -> None:
    monkeypatch.setattr("hvgui.cli.commands.maintenance._SLOW_FROM_VMS", 2)
    monkeypatch.setattr("hvgui.lab.maintenance.first_estimate._SLOW_FROM_VMS", 2)
    monkeypatch.setattr("hvgui.cli.commands.maintenance.is_watched", lambda: True)
    main(["maintenance", lab, *QUICK, "--json"])
    printed = capsys.readouterr()
    nights = []
    plan = Lab.open(lab).plan_maintenance(
        start="00:10", seeds=2, on_estimate=nights.append, on_first_night=nights.append
    )

    estimate, first = nights
    assert printed.err.startswith(f"Judging by one node, it takes about {format_minutes(estimate.seconds)} and ends")
    assert (first.night, first.other_runs) == (plan.forecast.night, ())
    assert f"The first simulated night ends at {first.clock(first.night.end_ns)}." in printed.err
    assert json.loads(printed.out)["range"]["runs"] == 2
