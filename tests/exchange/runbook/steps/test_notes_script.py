"""A script never takes the ID of System Center out of a VM's notes."""

import pytest
from msgspec.structs import replace

from hvgui.requests.vms.settings import SetNotes
from tests.harness.runbooks.runbook_labs import OFF, record_of, rehearsed

pytestmark = pytest.mark.slow

MARK = "#CLUSTER-INVARIANT#:{7d2c1f0e-52b3-4a61-9c55-0f3a8e6b1d42}"


@pytest.mark.parametrize(("read", "expected"), [(MARK, f"New\n{MARK}"), ("", MARK)], ids=["kept", "stops"])
def test_mark_stays_whether_or_not_it_was_read(real, read, expected):
    record = replace(record_of(), vms=tuple(replace(vm, notes=read) for vm in record_of().vms))
    rehearsal = rehearsed(record, SetNotes(OFF, "New"))
    rehearsal.before["vms"][OFF]["Notes"] = MARK
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, skipsPreflight=True)
    run = real.run()
    assert (run.code, real.state()["vms"][OFF]["Notes"]) == (0 if read else 1, expected), run.said
