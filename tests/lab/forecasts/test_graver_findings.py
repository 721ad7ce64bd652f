"""The findings that a job's trial compares: when one is there, and when it's graver than before."""

import pytest

from hvgui import Lab
from hvgui.lab.forecasts.observed.health_changes import Findings, is_worse, quick_findings
from hvgui.requests.findings.parts import CRITICAL, WARNING
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthObject
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm


def findings_of(lab: Lab) -> Findings:
    return quick_findings(lab.world.cluster, lab.world.now_ns)


def finding_on(vm_count: int, node_count: int = 0, severity=WARNING) -> HealthFinding:
    vms = [HealthObject("vm", f"VM{number}", number) for number in range(vm_count)]
    nodes = [HealthObject("node", f"NODE{number}", number) for number in range(node_count)]
    return HealthFinding(
        "together", severity, "Together", "They fail together.", (*vms, *nodes), HealthFix("Move one.")
    )


def is_graver(now: HealthFinding, earlier: HealthFinding) -> bool:
    return is_worse(now, {earlier.key: earlier}, {now.key: now})


@pytest.mark.parametrize("stop", ["pause", "save", "turn-off"])
def test_controller_that_serves_nobody_does_not_count_as_running(stop: str) -> None:
    lab = lab_of(nodes_of("AB") + static_vm("DC01", "A", 2, "domain_controller = true") + static_vm("WEB", "B", 2))
    assert "no-controller" not in findings_of(lab)

    lab.ask(stop, vm="DC01")
    lab.run_until_idle()

    assert "no-controller" in findings_of(lab)


def test_paused_controller_is_no_stand_in_for_its_partner() -> None:
    controllers = [static_vm(f"DC0{row}", node, 2, "domain_controller = true") for row, node in enumerate("AB", 1)]
    lab = lab_of(nodes_of("AB") + "".join(controllers) + static_vm("WEB", "B", 2))
    assert not lab.forecast("shut-down", vm="DC02").harm.stops_last_partner

    lab.ask("pause", vm="DC01")

    assert lab.forecast("shut-down", vm="DC02").harm.stops_last_partner


def test_finding_that_gains_a_vm_is_graver() -> None:
    assert is_graver(finding_on(3), finding_on(2))
    assert not is_graver(finding_on(2), finding_on(2))
    assert not is_graver(finding_on(2), finding_on(3))


def test_objects_that_are_only_affected_do_not_make_it_graver() -> None:
    assert not is_graver(finding_on(2, node_count=2), finding_on(2, node_count=1))


def test_severity_counts_before_the_number_of_vms() -> None:
    assert is_graver(finding_on(2, severity=CRITICAL), finding_on(3))
    assert not is_graver(finding_on(3), finding_on(2, severity=CRITICAL))
