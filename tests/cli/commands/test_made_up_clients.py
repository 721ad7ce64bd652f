"""No result gives the number of clients that an import has made up."""

import json
from pathlib import Path

import pytest

from hvgui import Lab, cli

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(("sample", "is_counted"), [("small-business-2", True), ("inherited-cluster", False)])
def test_lost_connections_are_only_counted_if_they_are_known(
    sample: str, is_counted: bool, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    lab = Lab.sample(sample)
    lab.save(tmp_path / "lab.hvlab")
    vm = next(vm for vm in lab.vms if vm.is_running and vm.clients.connections)
    target = next(node for node in lab.nodes if node.id != vm.owner)

    cli.main(["whatif", str(tmp_path / "lab.hvlab"), "--crashes-only", "--workers", "0", "--json"])
    forecast = lab.forecast("move", vm=vm.name, to=target.name)

    outcomes = json.loads(capsys.readouterr().out)["outcomes"]
    counts = {fate["connections_lost"] for outcome in outcomes for fate in outcome["fates"]}
    assert (None in counts, any(counts)) == (not is_counted, is_counted)
    assert forecast.connections_lost == (vm.clients.connections if is_counted else None)
