"""A job answers for the difference that it makes to each margin: in series, in flawed labs, and beside other work."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.sources import InputSources
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.results.afterward import MARGIN_QUESTIONS, warnings_among
from hvgui.cluster.results.margin_pictures import MissingPicture, Resource
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.storage.space_runway import stored_in
from hvgui.cluster.values.units import GIB
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.lab.forecasts.trial import earlier_work
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.checks.storage.volume_choice import volume_options, with_storage_loads
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.verdicts import margins
from hvgui.requests.verdicts.afterward import judge_again
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.answers.left_behind import dynamic_vm, filling_volume, lab_of, nodes_of, shared_peak, static_vm
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.answers.tight_labs import (
    answer_on,
    busy_vm,
    carry_out,
    fast_and_slow_san,
    sixteen_processors,
    stopped_mail_server,
)
from tests.harness.inventories import measured_inventories
from tests.harness.inventories.places_with_space import lab_from

FAILOVER, MEMORY, SPACE, SITE, PROCESSORS, STORAGE, START = MARGIN_QUESTIONS


def fixed_disk(vm: str, gigabytes: int, volume: str = "Volume1") -> dict:
    return {"vm": vm, "disks": [{"kind": "fixed", "name": "more", "size": f"{gigabytes} GB", "volume": volume}]}


def new_vm(name: str, node: str, gigabytes: int) -> dict:
    return {"name": name, "node": node, "memory": f"{gigabytes} GB", "volume": "Volume1", "then_start": True}


# Failures


def with_pinned_vm(more_vms: str = "") -> Lab:
    """Return two nodes with 62 GB for VMs. PINNED can't leave A."""
    lab = lab_of(nodes_of("AB", 64, "2025") + static_vm("PINNED", "A", 2) + static_vm("SQL", "B", 40) + more_vms)
    lab.ask("set-owners", vm="PINNED", possible_owners=["A"])
    return lab


def test_pinned_vm_hides_no_later_loss_of_failover() -> None:
    forecast = with_pinned_vm().forecast("new-vm", **new_vm("NEW", "A", 30))

    answer = answer_on(forecast, FAILOVER)
    assert (forecast.brief.code, answer.before, answer.after) == (FAILOVER.value, 1, 2)
    assert answer.forecast.startswith(
        "The cluster could no longer do without 1 more node. If B fails, SQL stays offline"
    )


def test_job_that_leaves_a_pinned_vm_alone_is_green_and_says_as_before() -> None:
    forecast = with_pinned_vm().forecast("new-vm", **new_vm("NEW", "A", 4))

    assert forecast.brief.rating is Rating.GOOD
    assert answer_on(forecast, FAILOVER).short_text == "Can't sustain a node failure, as before"


def test_verdicts_of_the_assessment_change_no_answer_and_no_picture() -> None:
    lab = with_pinned_vm(static_vm("WEB", "A", 8))
    web = next(vm for vm in lab.vms if vm.name == "WEB")
    migration = LiveMigrate(web.id, lab.nodes[1].id)

    previews = [preview(lab.world.fork(), PreviewQuestion((migration,), (), assesses=asks)) for asks in (True, False)]

    shared, alone = (one.harm.afterward for one in previews)
    assert shared == alone
    assert all(row.without_job for row in shared[0].pictures[0].rows)


def with_a_pinned_vm_on_each_node(folder: Path, pinned_percent: int = 1) -> Lab:
    """Return two nodes of 64 processors, whose other VMs need 60 % and 30 % of one node."""
    vm, week = measured_inventories.vm, measured_inventories.week
    vms = (vm(1, "N1", 64), vm(2, "N2", 64), vm(3, "N1", 64), vm(4, "N2", 64))
    percents = (pinned_percent, pinned_percent, 60, 30)
    history = [week("VM.Cpu.Usage", number, lambda _, p=percent: p) for number, percent in enumerate(percents, 1)]
    lab = Lab(measured_inventories.imported(measured_inventories.inventory(*vms, history=history), folder).record)
    lab.ask("set-owners", vm="VM1", possible_owners=["N1"])
    lab.ask("set-owners", vm="VM2", possible_owners=["N2"])
    return lab


@pytest.mark.slow
def test_pinned_vms_hide_no_overload_after_a_failure(tmp_path: Path) -> None:
    lab = with_a_pinned_vm_on_each_node(tmp_path)

    answer = answer_on(lab.forecast("clone-vm", vm="VM4", name="COPY", then_start=True), FAILOVER)

    # 60 % and twice 30 %, and the 1 % of the pinned VM that keeps running
    assert answer.rating is Rating.WARNING
    assert "would also overload" in answer.forecast
    assert "121 %" in answer.forecast
    row = answer.pictures[0].rows[0]
    assert (row.without_job.text, row.with_job.text) == (
        "VM1 stays offline, and a node is overloaded",  # 91 %
        "VM1 stays offline, and the rest is overloaded",
    )
    lab.ask("clone-vm", vm="VM4", name="COPY", then_start=True)
    lab.run_until_idle()
    assert judge_again([answer], lab.world.cluster)[0].warns
    lab.ask("turn-off", vm="COPY")
    assert not judge_again([answer], lab.world.cluster)[0].warns


@pytest.mark.slow
@pytest.mark.parametrize(("percent", "warns"), [(10, False), (20, True)])
def test_pinned_vm_hides_no_node_that_a_failure_overloads(tmp_path: Path, percent: int, warns: bool) -> None:
    vm, week = measured_inventories.vm, measured_inventories.week
    vms = (vm(1, "N1", 64), vm(2, "N1", 64), vm(3, "N2", 64))
    percents = (1, 50, percent)
    history = [week("VM.Cpu.Usage", number, lambda _, p=percent: p) for number, percent in enumerate(percents, 1)]
    lab = Lab(measured_inventories.imported(measured_inventories.inventory(*vms, history=history), tmp_path).record)
    lab.ask("set-owners", vm="VM1", possible_owners=["N1"])

    answer = answer_on(lab.forecast("clone-vm", vm="VM3", name="COPY", then_start=True), FAILOVER)

    # 50 % and twice 20 % fit on one node, but are above the limit of 85 %.
    assert answer.warns is warns
    assert ("would also overload another node" in answer.forecast) is warns
    lab.ask("clone-vm", vm="VM3", name="COPY", then_start=True)
    lab.run_until_idle()
    assert any(finding.key == "overload:processors" for finding in lab.health().findings) is warns


def test_load_of_a_vm_that_stays_down_overloads_nothing(tmp_path: Path) -> None:
    lab = with_a_pinned_vm_on_each_node(tmp_path, pinned_percent=8)

    figures = margins.Margins(lab.world.cluster).figures(FAILOVER, ())

    # With both pinned VMs, it would be 106 %.
    overloads = [margins.SideEffect(node.id, margins.SideEffectKind.OVERLOAD) for node in lab.nodes]
    assert [figures[overload] for overload in overloads] == [0.0, 0.0]


@pytest.mark.parametrize("guess", ["loads", "processors"])
def test_overload_after_a_failure_never_rests_on_a_guess(guess: str, tmp_path: Path) -> None:
    cluster = with_a_pinned_vm_on_each_node(tmp_path, pinned_percent=20).world.cluster.fork()
    assert all(margin.overload for margin in margins.Margins(cluster).failures(FAILOVER).values())

    if guess == "loads":
        cluster.put(InputSources())
    else:
        unread = FactGap(Topic.NODE_PROCESSORS, GapCause.FAILED, tuple(cluster.nodes))
        cluster.put(replace(cluster.gaps, gaps=(unread,)))

    assert not any(margin.overload for margin in margins.Margins(cluster).failures(FAILOVER).values())


@pytest.mark.parametrize("pinned_to", ["A", "C"])
def test_pinned_vm_hides_no_vms_that_a_failure_stops_for_room(pinned_to: str) -> None:
    # A node has 62 GB for VMs. After NEW has taken 20 GB on C, SQL only fits where a small VM gives way.
    vms = (
        static_vm("PINNED", pinned_to, 2),
        static_vm("SQL", "A", 40, 'priority = "high"'),
        *(static_vm(f"TEST{number}", "B", 8, 'priority = "low"') for number in range(3)),
        static_vm("FILE", "C", 10, 'priority = "high"'),
    )
    lab = lab_of(nodes_of("ABC", 64, "2025") + "".join(vms))
    lab.ask("set-owners", vm="PINNED", possible_owners=[pinned_to])

    small, large = (lab.forecast("new-vm", **new_vm("NEW", "C", gigabytes)) for gigabytes in (2, 20))

    assert not answer_on(small, FAILOVER).warns
    answer = answer_on(large, FAILOVER)
    assert answer.forecast.startswith("A node failure would also interrupt other VMs. If A fails,")
    assert large.brief.rating is Rating.WARNING


@pytest.mark.slow
def test_vm_that_waits_for_a_node_hides_no_later_loss_of_failover() -> None:
    lab = lab_of(nodes_of("ABCD", 64, "2012 R2") + static_vm("PINNED", "D", 2) + static_vm("SQL", "B", 40))
    lab.ask("set-owners", vm="PINNED", possible_owners=["D"])
    carry_out(lab, "new-vm", **new_vm("WEB", "C", 30))
    lab.crash("D")
    lab.run(minutes=2)

    assert answer_on(lab.forecast("new-vm", **new_vm("NEW", "A", 2)), FAILOVER).rating is Rating.UNKNOWN
    assert answer_on(lab.forecast("new-vm", **new_vm("NEW", "A", 30)), FAILOVER).warns


def test_setting_that_pins_a_vm_is_asked_too_and_says_so_once() -> None:
    lab = lab_of(nodes_of("AB", 64, "2025") + static_vm("WEB", "A", 2))

    brief = lab.forecast("set-owners", vm="WEB", possible_owners=["A"]).brief

    assert brief.code == FAILOVER.value
    assert brief.text.count("sustain a node failure") == 1


def test_vm_that_takes_its_flaw_to_another_node_does_not_warn() -> None:
    lab = lab_of(nodes_of("ABC", 64, "2025") + static_vm("MANUAL", "A", 2))
    lab.ask("set-failover-policy", vm="MANUAL", priority="no auto start")

    answer = answer_on(lab.forecast("live-migrate", vm="MANUAL", to="B"), FAILOVER)

    assert (answer.rating, answer.after) == (NEUTRAL, 1)


@pytest.mark.parametrize("max_vms_counted", [500, 0], ids=["placed", "by totals"])
def test_old_lack_of_room_hides_no_larger_one(max_vms_counted: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """A has 50 GB in ten VMs, and B has 42 free. With 20 less, six of them stay down, and not two."""
    monkeypatch.setattr(margins, "MAX_VMS_COUNTED", max_vms_counted)
    vms = "".join(static_vm(f"WEB{number}", "A", 5) for number in range(10)) + static_vm("SQL", "B", 20)

    forecast = lab_of(nodes_of("AB", 64, "2012 R2") + vms).forecast("new-vm", **new_vm("NEW", "B", 20))

    answer = answer_on(forecast, FAILOVER)
    assert (answer.warns, answer.before, answer.after) == (True, 2, 6)
    assert "6 VMs stay offline, instead of 2." in answer.forecast


@pytest.mark.slow
def test_disk_that_takes_the_space_for_a_restart_ends_failover() -> None:
    big = (
        'memory = { dynamic = true, startup = "96 GB", minimum = "4 GB", maximum = "128 GB" }\nload = { memory = 0.1 }'
    )
    lab = lab_of(
        nodes_of("AB", 256, "2012 R2") + f'[[vm]]\nname = "BIG"\nnode = "A"\n{big}\n' + static_vm("FS", "B", 4)
    )
    lab.run(minutes=10)
    lab.ask("correct-volume-size", volume="Volume1", size="300 GB", free="130 GB")

    assert lab.forecast("add-disks", **fixed_disk("FS", 10)).brief.rating is Rating.GOOD
    assert lab.forecast("add-disks", **fixed_disk("FS", 60)).brief.code == FAILOVER.value


def test_vm_that_ends_the_failover_of_a_site_warns() -> None:
    """Each site has 124 GB for VMs, and any one node can still fail."""
    lab = lab_of(nodes_of("ABCD", 64, "2025") + "".join(static_vm(f"VM{node}", node, 25) for node in "ABCD"))
    lab.ask("set-quorum", model="node and file share majority", share=r"\\witness\share")
    for node, site in zip("ABCD", ("North", "North", "South", "South"), strict=True):
        lab.ask("set-fault-domain", node=node, site=site)

    assert answer_on(lab.forecast("new-vm", **new_vm("NEW", "A", 4)), SITE) is None
    forecast = lab.forecast("new-vm", **new_vm("NEW", "A", 30))

    assert forecast.brief.code == SITE.value
    assert forecast.brief.text.count("sustain") == 1
    rows = {
        row.subject: (row.without_job.rating, row.with_job.rating)
        for row in forecast.brief.afterward[0].pictures[0].rows
    }
    assert rows["Site North"] == (Rating.GOOD, Rating.WARNING)
    assert list(rows) == ["A", "B", "C", "D", "Site North", "Site South"]


# Memory


@pytest.mark.slow
def test_small_migrations_add_up_without_nagging() -> None:
    """Three guests need 51 of 62 GB, so the sixth VM of 2 GB begins to take from them."""
    vms = "".join(dynamic_vm(f"APP{number}", "A", 5, 17) for number in range(3))
    vms += "".join(static_vm(f"SMALL{number}", "B", 2) for number in range(15))
    lab = lab_of(nodes_of("ABC").replace('"C"\nmemory = "64', '"C"\nmemory = "256') + vms)

    answers = [answer_on(carry_out(lab, "live-migrate", vm=f"SMALL{number}", to="A"), MEMORY) for number in range(15)]

    # They lack 3, 5 and 11 GB of 51 after the 7th, 8th and 11th: 5.9, 9.8 and 21.6 %. The 9th passes 10 %.
    assert [number for number, answer in enumerate(answers, 1) if answer.warns] == [7, 9, 11]
    assert not any("as before" in answer.short_text for answer in answers)


def test_change_of_memory_answers_for_the_demand_that_is_played() -> None:
    lab = lab_of(nodes_of("AB", 32) + dynamic_vm("APP", "A", 3, 3) + static_vm("SQL", "A", 12))
    vm = lab.world.cluster.vms[lab.vms["APP"].id]
    lab.ask(SetLoad(vm.id, replace(vm.load, memory=LoadCurve(level=8.0)), is_played=True))

    answer = answer_on(lab.forecast("set-memory", vm="APP", memory={"buffer_percent": 21}), MEMORY)

    assert (answer.warns, answer.after) == (True, pytest.approx(1 - 18 / 32, abs=0.005))


def test_picture_of_memory_has_the_sums_of_the_verdict() -> None:
    memory, processors = answer_on(shared_peak().forecast("live-migrate", vm="RDS2", to="A"), MEMORY).pictures

    peaks_gb = [max(week) / GIB for week in (memory.without_job, memory.with_job, memory.with_buffers)]
    assert peaks_gb == pytest.approx([52, 78, 78 * 1.2], abs=0.2)
    assert (memory.limit, memory.now_seconds) == (62 * GIB, 2 * 3_600)
    assert processors.resource is Resource.PROCESSORS


# Processors


def three_busy_guests(peak_hour_of_third: int = 12) -> Lab:
    vms = busy_vm("RDS1", "A", 6) + busy_vm("RDS2", "A", 6) + busy_vm("RDS3", "B", 6, peak_hour_of_third)
    return lab_of(sixteen_processors("ABC") + vms)


def test_migration_at_night_that_overloads_every_noon_warns_until_it_is_cured() -> None:
    lab = three_busy_guests()

    forecast = carry_out(lab, "live-migrate", vm="RDS3", to="A")

    answer = answer_on(forecast, PROCESSORS)
    assert (answer.before, answer.after) == pytest.approx((12 / 16, 18 / 16), abs=0.001)
    assert forecast.brief.sentence.startswith("A would be overloaded around 12:00.")
    assert max(answer.pictures[0].with_job) == answer.after
    assert judge_again([answer], lab.world.cluster)[0].warns
    carry_out(lab, "live-migrate", vm="RDS1", to="C")
    (cured,) = judge_again([answer], lab.world.cluster)
    assert cured.rating is Rating.GOOD
    assert cured.pictures[0].without_job == answer.pictures[0].without_job


def test_guests_that_are_busy_at_other_hours_do_not_warn() -> None:
    forecast = three_busy_guests(peak_hour_of_third=0).forecast("live-migrate", vm="RDS3", to="A")

    assert answer_on(forecast, PROCESSORS).rating is Rating.GOOD


@pytest.mark.parametrize(("on_target", "rating"), [(7.6, NEUTRAL), (8.8, Rating.WARNING)])
def test_relief_of_a_worse_node_is_a_note_unless_the_targets_guests_then_wait(on_target: float, rating: Rating) -> None:
    """A goes from 143 to 95 %, and B reaches 95 or 103 %."""
    vms = "".join(busy_vm(f"RDS{number}", "A", 7.6) for number in range(3))
    vms += busy_vm("SQL1", "B", on_target / 2) + busy_vm("SQL2", "B", on_target / 2)

    forecast = lab_of(sixteen_processors("AB") + vms).forecast("live-migrate", vm="RDS0", to="B")

    assert answer_on(forecast, PROCESSORS).rating is rating


def test_best_first_avoids_the_node_that_is_overloaded_at_noon() -> None:
    vms = busy_vm("RDS1", "A", 6) + busy_vm("RDS2", "A", 6) + busy_vm("RDS3", "B", 6) + static_vm("SQL", "C", 60)
    lab = lab_of(sixteen_processors("ABC") + vms)
    cluster = lab.world.cluster
    vm = cluster.vms[lab.vms["RDS3"].id]
    a, _, c = cluster.nodes

    assert [target.node for target in rate_targets(cluster, vm.id)] == [c, a]
    assert HostRatings(cluster).ranked(vm) == [c, a]


def test_guessed_load_earns_no_check_mark_no_warning_and_no_picture(tmp_path: Path) -> None:
    vms = [measured_inventories.vm(number, ProcessorCount=32) for number in range(1, 13)]
    for vm in vms:
        vm.pop("CPUUsage", None)
    lab = lab_from(measured_inventories.inventory(*vms), tmp_path)

    answer = answer_on(lab.forecast("live-migrate", vm="VM1", to="N2"), PROCESSORS)

    assert (answer.rating, answer.after) == (Rating.UNKNOWN, None)
    assert isinstance(answer.pictures[0], MissingPicture)
    assert margins.Margins(lab.world.cluster).processors(lab.nodes["N1"].id).peak < 0.1


# Storage


@pytest.mark.parametrize(("sql_iops", "rating"), [(2_100, Rating.GOOD), (4_900, Rating.WARNING)])
def test_move_onto_storage_warns_if_that_cannot_carry_the_vm(sql_iops: int, rating: Rating) -> None:
    forecast = fast_and_slow_san(sql_iops).forecast("move-storage", vm="SQL", volume="Volume2")

    answer = answer_on(forecast, STORAGE)
    assert answer.rating is rating
    assert max(answer.pictures[0].with_job) == pytest.approx((sql_iops + 550) / 3_000, abs=0.001)
    if answer.warns:
        assert answer.forecast.endswith("Its VMs want 182 % of its speed, so SQL and FILES would be slow.")


def test_load_that_is_only_divided_by_assumption_warns_with_may() -> None:
    lab = fast_and_slow_san(sql_iops=0)
    carry_out(lab, "add-disks", **fixed_disk("SQL", 1, "Volume2"))
    cluster = lab.world.cluster
    sql = cluster.vms[lab.vms["SQL"].id]
    lab.world.cluster.put(replace(sql, disks=tuple(replace(disk, contents=None) for disk in sql.disks)))
    busy = SetLoad(sql.id, replace(sql.load, disk_iops=LoadCurve(CurveKind.CONSTANT, level=8_000)))

    answers = preview(lab.world.fork(), PreviewQuestion((busy,), ())).harm.afterward

    (answer,) = warnings_among(answers)
    assert answer.after == pytest.approx((4_000 + 550) / 3_000, abs=0.001)
    assert answer.forecast.startswith("SLOW may be overloaded")


def test_best_first_avoids_the_volume_whose_storage_cannot_carry_the_vm() -> None:
    lab = fast_and_slow_san()
    cluster = lab.world.cluster
    sql = cluster.vms[lab.vms["SQL"].id]
    slow_first = sorted(volume_options(cluster, 0), key=lambda option: option.name, reverse=True)

    options = with_storage_loads(cluster, slow_first, lambda place: [stored_in(sql, place)])

    assert [(option.name, option.overloaded_storage) for option in options] == [("Volume1", ""), ("Volume2", "SLOW")]


# Space


@pytest.mark.slow
def test_disk_that_keeps_a_stopped_vm_from_starting_names_it() -> None:
    lab = stopped_mail_server()
    assert lab.forecast("add-disks", **fixed_disk("FILES", 30)).brief.rating is Rating.GOOD

    forecast = carry_out(lab, "add-disks", **fixed_disk("FILES", 40))

    assert forecast.brief.sentence.startswith("MAIL could no longer start. Volume1 would have too little space")
    assert [item.question for item in forecast.brief.afterward] == [START]
    assert lab.forecast("start", vm="MAIL").result == "refused"
    assert lab.forecast("set-notes", vm="FILES", notes="It was so before.").brief.rating is Rating.GOOD


def test_stopped_vm_that_loses_its_memory_is_only_a_note() -> None:
    vms = static_vm("SPARE", "A", 50, 'state = "off"') + static_vm("WEB", "B", 20)

    brief = lab_of(nodes_of("ABC") + vms).forecast("live-migrate", vm="WEB", to="A").brief

    assert brief.rating is Rating.GOOD
    assert [remark.text for remark in brief.remarks] == ["SPARE, which is stopped, could no longer start on its node."]


def test_space_is_only_as_before_if_the_job_takes_none() -> None:
    lab = filling_volume(free_gb=200)
    empty_disk = {"kind": "dynamic", "name": "more", "size": "1 GB", "volume": "Volume1"}

    assert answer_on(lab.forecast("add-disks", vm="APP", disks=[empty_disk]), SPACE).short_text.endswith("as before")
    assert answer_on(lab.forecast("add-disks", **fixed_disk("APP", 5)), SPACE).short_text == "Volume1 lasts 2 days"


@pytest.mark.slow
def test_picture_of_space_ends_where_the_volume_is_full() -> None:
    answer = answer_on(filling_volume(free_gb=200).forecast("add-disks", **fixed_disk("APP", 150)), SPACE)

    (picture,) = answer.pictures
    assert picture.with_job[-1] == pytest.approx((answer.after, picture.full_bytes))
    assert picture.with_job[0][1] - picture.without_job[0][1] == pytest.approx(150 * GIB, rel=0.01)
    day, used_bytes = picture.with_job[30]
    assert used_bytes - picture.with_job[0][1] == pytest.approx(day * 86_400 * 1e6, rel=0.01)


# Work under way


def copy_under_way() -> Lab:
    """Return A with 62 GB, of which two guests need 29 at noon. A copy of 20 GB starts there once it's written."""
    vms = dynamic_vm("APP1", "A", 5, 14.5) + dynamic_vm("APP2", "A", 5, 14.5) + static_vm("SQL", "C", 20)
    vms += static_vm("TEMPLATE", "B", 20, 'state = "off"\ndisk = "30 GB"')
    lab = lab_of(nodes_of("ABC").replace('"B"\nmemory = "64', '"B"\nmemory = "256') + vms)
    lab.ask("clone-vm", vm="TEMPLATE", name="COPY", to="A", generalised=True, then_start=True)
    lab.run(seconds=1)
    return lab


@pytest.mark.slow
def test_copy_that_is_still_running_counts_as_done_on_both_sides() -> None:
    lab = copy_under_way()

    answer = answer_on(lab.forecast("live-migrate", vm="SQL", to="A"), MEMORY)

    assert (answer.warns, answer.after) == (True, pytest.approx(1 - 22 / 29, abs=0.01))
    assert not lab.forecast("set-notes", vm="SQL", notes="Checked").harm.afterward


def test_job_gets_no_check_mark_if_earlier_work_takes_too_long(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(earlier_work, "_MAX_STEPS", 0)

    answers = copy_under_way().forecast("live-migrate", vm="SQL", to="A").brief.afterward

    assert [answer.rating for answer in answers] == [Rating.UNKNOWN] * 2


def test_setting_is_not_blamed_for_a_drain_that_is_running() -> None:
    lab = lab_of(nodes_of("ABC", 64, "2025") + "".join(static_vm(f"VM{node}", node, 25) for node in "ABC"))
    lab.ask("drain-node", node="A")
    lab.run(seconds=1)

    assert lab.forecast("set-notes", vm="VMC", notes="Checked").brief.rating is Rating.GOOD


@pytest.mark.parametrize("job", [("live-migrate", {"vm": "WEB", "to": "C"}), ("add-disks", fixed_disk("WEB", 20))])
def test_job_is_not_blamed_for_a_node_that_has_failed(job: tuple[str, dict]) -> None:
    vms = "".join(static_vm(f"LOST{number}", "A", 4) for number in range(3)) + static_vm("WEB", "B", 4)
    lab = lab_of(nodes_of("ABCD", 64, "2012 R2") + vms)
    lab.ask("hang-cluster-service", node="A")
    lab.run(seconds=2)
    request, values = job

    harm = lab.forecast(request, **values).harm

    assert (len(harm.vms), len(harm.anyway)) == (0, 3)
    assert not any(answer.warns for answer in harm.afterward)


@pytest.mark.parametrize(
    ("size", "rating", "text"),
    [("10 GB", Rating.GOOD, "Volume1 has room for its disks"), ("8 TB", NEUTRAL, "The disks on Volume1 can fill it")],
)
def test_space_without_a_history_or_a_rate_gets_no_date(size: str, rating: Rating, text: str) -> None:
    lab = lab_of(nodes_of("AB", 64, "2022") + static_vm("APP", "A", 4))
    disks = [{"kind": "dynamic", "name": "more", "size": size, "volume": "Volume1"}]

    answer = answer_on(lab.forecast("add-disks", vm="APP", disks=disks), SPACE)

    assert (answer.rating, answer.short_text) == (rating, text)


def test_controllers_that_a_job_brings_together_are_said_once() -> None:
    known = "domain_controller = true"
    lab = lab_of(nodes_of("ABC") + static_vm("DC01", "A", 4, known) + static_vm("DC02", "B", 4, known))

    brief = lab.forecast("live-migrate", vm="DC01", to="B").brief

    assert brief.rating is Rating.WARNING
    assert brief.text.count("down at the same time") == 1
