"""The round trip of a lab: its runbook runs against the mock cluster, which must then be equal to the lab."""

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING, Any

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.engine.saving import saved_world
from hvgui.exchange.runbook.script import runbook_script
from hvgui.lab.batch.runbook import runbook_of
from hvgui.lab.file.reading import open_for_reading
from hvgui.lab.file.schema import decompress_state
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.powershell.mock_state import State, differences, state_of

if TYPE_CHECKING:
    from hvgui.gui.shell.application import Application


def assert_runbook_matches_lab(
    real: MockCluster,
    lab: Application | Path,
    *,
    prepare: Callable[[State], object] | None = None,
    answers: Mapping[str, str] | None = None,
    ignoring: tuple[str, ...] = (),
    **quirks: Any,
) -> Run:
    """Run the runbook of a window's lab, or of a lab file, on mocks that begin as that lab began.

    `prepare` adds what only the real cluster has, such as an export. `answers` are the parameters of the script.
    Differences whose path contains a text of `ignoring` don't count. mock_cluster.ps1 lists the quirks.
    """
    if isinstance(lab, Path):
        path, until_ns, at_end = lab, 0, Lab.load(lab).world.cluster
    else:
        bridge = lab.window.context.bridge
        assert bridge is not None
        path, until_ns, at_end = bridge.session.path, bridge.time_ns, bridge.cluster
    runbook = runbook_of(path, until_ns=until_ns)
    at_start = _first_cluster(path)
    state = state_of(at_start)
    state["quirks"]["freeMegabytes"] = 2**20
    if prepare is not None:
        prepare(state)
    real.begin(state, runbook_script(runbook), at_start.profile.name, **quirks)
    arguments: dict[str, Any] = dict(answers or {})
    run = real.run(**arguments)
    assert run.code == 0, run.said
    unequal = differences(real.state(), state_of(at_end))
    unexpected = {place: values for place, values in unequal.items() if not any(text in place for text in ignoring)}
    assert not unexpected, f"On the mocks, and in the lab: {unexpected}"
    return run


def _first_cluster(path: Path) -> Cluster:
    with open_for_reading(path) as connection:
        query = "SELECT world, size_bytes FROM checkpoint ORDER BY number LIMIT 1"
        packed, size_bytes = connection.execute(query).fetchone()
    return saved_world.restore(decompress_state(packed, size_bytes)).cluster
