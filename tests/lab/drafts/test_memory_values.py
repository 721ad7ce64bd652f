"""The form of Dynamic Memory changes what was entered and nothing else, and its remedies give up least first."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import Guest, GuestMemory, MemorySettings
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.values.units import GIB, MIB
from hvgui.lab.drafts.memory import check_changes, draft_of, refused_settings
from hvgui.lab.drafts.memory_edits import MemoryEdits
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import blockers
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.clusters.changed_clusters import cluster_of, vm_on

STATIC = MemorySettings(4 * GIB)
DYNAMIC = MemorySettings(4 * GIB, GIB, 8 * GIB, dynamic=True)
TURNED_ON = {"dynamic": True}


def _cluster(*settings, state=VmState.RUNNING, release="2022"):
    guest = Guest("Windows Server 2022")
    vms = (vm_on(0, vm, memory=GuestMemory(one), state=state, guest=guest) for vm, one in enumerate(settings))
    return cluster_of(*vms, release=release)


def _draft(cluster, values):
    edits = MemoryEdits(values)
    return draft_of(list(check_changes(cluster, tuple(cluster.vms), edits)), edits)


@pytest.mark.parametrize(
    ("present", "entered", "changed"),
    [
        (STATIC, {}, {}),
        (DYNAMIC, {}, {}),
        (STATIC, {"startup_bytes": 6 * GIB}, {"startup_bytes": 6 * GIB}),
        (DYNAMIC, {"maximum_bytes": 9 * GIB, "weight": 100}, {"maximum_bytes": 9 * GIB, "weight": 100}),
        (DYNAMIC, {"dynamic": False, "maximum_bytes": 9 * GIB}, {"dynamic": False}),
        pytest.param(STATIC, {"maximum_bytes": 9 * GIB}, {}, id="static memory has no limits"),
        pytest.param(DYNAMIC, {"minimum_bytes": 0}, {"minimum_bytes": 1}, id="zero isn't the startup memory"),
        pytest.param(replace(DYNAMIC, minimum_bytes=0), {"minimum_bytes": 4 * GIB}, {}, id="the same in other words"),
    ],
)
def test_what_was_not_entered_stays(present, entered, changed):
    assert MemoryEdits(entered).settings_for(_cluster(present), 0) == replace(present, **changed)


@pytest.mark.parametrize(
    ("present", "release", "limits_mb"),
    [
        pytest.param(STATIC, "2022", (1024, 8192), id="a quarter and twice"),
        pytest.param(MemorySettings(5000 * MIB), "2022", (1152, 10_000), id="in the steps of Linux"),
        pytest.param(MemorySettings(GIB), "2022", (512, 2048), id="at least 512 MB"),
        pytest.param(MemorySettings(256 * MIB), "2022", (256, 512), id="at most the startup memory"),
        pytest.param(MemorySettings(4 * GIB, 2 * GIB, 5 * GIB), "2022", (2048, 5120), id="its earlier limits"),
        pytest.param(MemorySettings(40 * GIB), "2008 R2 SP1", (40 * 1024, 64 * 1024), id="what the release can do"),
    ],
)
def test_dynamic_memory_that_is_turned_on_gets_room_to_move(present, release, limits_mb):
    settings = MemoryEdits(TURNED_ON).settings_for(_cluster(present, release=release), 0)
    assert (settings.least_bytes / MIB, settings.most_bytes / MIB) == limits_mb


def test_remedy_for_one_vm_spares_the_others_until_that_value_is_entered_for_all():
    cluster = _cluster(DYNAMIC, DYNAMIC)
    remedy = SetMemory(0, replace(DYNAMIC, maximum_bytes=12 * GIB, weight=100))

    def maxima_gb(edits):
        return [edits.settings_for(cluster, vm).maximum_bytes // GIB for vm in cluster.vms]

    for_one = MemoryEdits().with_remedy_for_one(cluster, remedy)
    entered_later = for_one.with_value("maximum_bytes", 10 * GIB)

    assert maxima_gb(MemoryEdits().with_remedy_for_all(cluster, remedy)) == [12, 12]
    assert maxima_gb(for_one) == [12, 8]
    assert maxima_gb(entered_later) == [10, 10]
    assert maxima_gb(entered_later.without("maximum_bytes")) == [8, 8]
    assert entered_later.distinct_values(cluster, (0, 1))["weight"] == {100, 5000}


def test_unused_limits_of_static_memory_are_not_among_the_values_of_a_selection():
    values = MemoryEdits().distinct_values(_cluster(DYNAMIC, MemorySettings(2 * GIB)), (0, 1))
    assert (values["startup_bytes"], values["maximum_bytes"]) == ({2 * GIB, 4 * GIB}, {8 * GIB})


@pytest.mark.parametrize(
    ("present", "entered", "ladders"),
    [
        (STATIC, {"startup_bytes": 7 * GIB}, [{"Use 6 GB": 6 * GIB, "Use 5 GB": 5 * GIB}]),
        (STATIC, {"startup_bytes": 5 * GIB + 2 * MIB}, [{"Use 5 GB": 5 * GIB}]),
        (STATIC, {"startup_bytes": 5 * GIB}, []),
        (DYNAMIC, {"buffer_percent": 45}, [{"Use a buffer of 40 %": 40, "Use a buffer of 30 %": 30}]),
        (DYNAMIC, {"minimum_bytes": 3 * GIB}, [{"Use a minimum of 2 GB": 2 * GIB}]),
        (DYNAMIC, {"maximum_bytes": 10 * GIB}, [{"Use a maximum of 9 GB": 9 * GIB}]),
    ],
)
def test_cures_step_down_from_a_raise_to_just_above_the_present_value(present, entered, ladders):
    cluster = _cluster(present, state=VmState.OFF)
    (name,) = entered

    cures = [ladder for ladder in _draft(cluster, entered).cures(cluster, StandingQuestion.MEMORY) if ladder]

    for ladder, expected in zip(cures, ladders, strict=True):
        requests = {label: SetMemory(0, replace(present, **{name: value})) for label, value in expected.items()}
        assert ladder == [(Fix(label, instead=request), (request,)) for label, request in requests.items()]


def test_change_of_several_vms_or_with_a_restart_has_no_smaller_one():
    for cluster in (_cluster(DYNAMIC, DYNAMIC, state=VmState.OFF), _cluster(DYNAMIC)):
        assert list(_draft(cluster, {"minimum_bytes": 3 * GIB}).cures(cluster, StandingQuestion.MEMORY)) == []


def test_refusal_of_several_vms_adds_them_up_and_a_remedy_is_tried_on_all():
    cluster = _cluster(STATIC, STATIC)  # 22 of the node's 30 GB are free.
    draft = _draft(cluster, {"startup_bytes": 28 * GIB})
    smaller = Fix("Use 6 GB", instead=SetMemory(0, MemorySettings(6 * GIB)))

    def refused_vms(fix):
        return [vm for vm, problems in draft.check_again(cluster, fix).items() if blockers(problems)]

    lack = draft.for_all_requests(blockers(draft.problems)[0])

    assert (lack.needed_bytes, lack.free_bytes) == (48 * GIB, 22 * GIB)
    assert lack.message == "2 VMs need 48 GB more, and it has 22 GB for them."
    assert refused_vms(None) == refused_vms(Fix("Read again")) == [0, 1]
    assert refused_vms(smaller) == []


def test_vm_without_room_hears_who_takes_it():
    draft = _draft(_cluster(STATIC, STATIC), {"startup_bytes": 16 * GIB})
    assert [request.vm for request in draft.requests] == [0]
    assert all(fact in draft.row_reasons[1] for fact in ("needs 12 GB more", "NODE1 has 22 GB", "VM00 takes 12 GB"))


@pytest.mark.parametrize(
    ("present", "entered", "blamed"),
    [
        (DYNAMIC, {"weight": 100}, set()),
        (DYNAMIC, {"maximum_bytes": GIB}, {"maximum_bytes"}),
        (DYNAMIC, {"maximum_bytes": GIB, "weight": 100}, {"maximum_bytes"}),
        (DYNAMIC, {"buffer_percent": 1, "maximum_bytes": GIB, "weight": 100}, {"buffer_percent", "maximum_bytes"}),
        pytest.param(replace(DYNAMIC, buffer_percent=1), {"weight": 100}, set(), id="it's refused in any case"),
    ],
)
def test_only_the_fields_that_cause_a_refusal_are_blamed(present, entered, blamed):
    cluster = _cluster(present, state=VmState.OFF)
    names = ("buffer_percent", "maximum_bytes", "weight")
    assert refused_settings(cluster, _draft(cluster, entered), names) == blamed
