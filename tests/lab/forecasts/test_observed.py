"""A job says what its trial shows beside the margins, and a cure withdraws that."""

from collections.abc import Sequence

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.results.afterward import (
    CANNOT_START_AGAIN,
    ENDS_CHECKPOINTS,
    SPOILS_EARLIER_WORK,
    AfterwardAnswer,
    ObservedAnswer,
    StandingQuestion,
)
from hvgui.cluster.results.afterward_answer import with_afterward
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND
from hvgui.lab.forecasts.as_submitted import forecast_as_submitted
from hvgui.lab.forecasts.observed import guest_shares
from hvgui.lab.forecasts.observed.guest_shares import FEWER_DISK_OPERATIONS, LESS_PROCESSOR_TIME, SHARE_CODES
from hvgui.lab.forecasts.observed.lost_commands import COMMAND_CODES
from hvgui.lab.forecasts.observed.observer import observe_again
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.pool import ReplaceDrive
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm
from tests.harness.answers.tight_labs import carry_out, database_beside_second_volume

_CONTROLLER = "domain_controller = true"


def codes_of(answers: Sequence[AfterwardAnswer]) -> list[str]:
    return [answer.code for answer in answers if isinstance(answer, ObservedAnswer) and answer.warns]


def observed_in(forecast) -> list[str]:
    return codes_of(forecast.harm.afterward)


def still_observed(forecast, lab: Lab) -> list[str]:
    return codes_of(observe_again(forecast.harm.afterward, lab.world))


def result_of(forecast, lab: Lab) -> Brief:
    answers = observe_again(forecast.harm.afterward, lab.world)
    return with_afterward(Brief("Done", Rating.GOOD), answers, is_done=True)


def two_controllers(second_node: str = "B") -> Lab:
    vms = static_vm("DC01", "A", 4, _CONTROLLER) + static_vm("DC02", second_node, 4, _CONTROLLER)
    return lab_of(nodes_of("ABC", 128) + vms + static_vm("WEB", "C", 4))


# Health's findings


def test_job_warns_of_the_finding_that_it_causes_until_that_is_cured() -> None:
    lab = two_controllers()

    forecast = carry_out(lab, "live-migrate", vm="DC01", to="B")

    assert (forecast.brief.rating, forecast.brief.code) == (Rating.WARNING, "together")
    assert str(forecast).count("DC01 and DC02 both run on B") == 1
    assert still_observed(forecast, lab) == ["together"]
    carry_out(lab, "live-migrate", vm="DC02", to="C")
    assert still_observed(forecast, lab) == []


def test_job_is_not_blamed_for_an_old_finding() -> None:
    assert two_controllers("A").forecast("live-migrate", vm="WEB", to="A").brief.rating is Rating.GOOD


def test_job_is_not_blamed_for_the_finding_of_earlier_work() -> None:
    lab = two_controllers()
    lab.ask("live-migrate", vm="DC01", to="B")

    assert observed_in(lab.forecast("take-snapshot", vm="WEB")) == []


def test_drain_is_exempt_from_findings() -> None:
    lab = lab_of(nodes_of("AB", 128) + static_vm("DC01", "A", 4, _CONTROLLER) + static_vm("DC02", "B", 4, _CONTROLLER))

    assert observed_in(lab.forecast("drain-node", node="A")) == []


def test_request_does_not_warn_of_its_purpose() -> None:
    lab = database_beside_second_volume(iops=100, is_redirected=False)

    assert observed_in(lab.forecast("turn-on-redirected-access", volume="Volume2")) == []


def test_intended_findings_exist() -> None:
    intended = {kind for request in REQUEST_TYPES.values() for kind in request.intended_findings}

    assert intended <= {*CHECK_OF_KIND, *COMMAND_CODES, *SHARE_CODES}


def test_warning_on_memory_outlasts_its_job_and_keeps_its_item() -> None:
    nodes = nodes_of("A", 256) + '[[node]]\nname = "B"\nmemory = "64 GB"\n'
    vms = static_vm("APP", "A", 14) + static_vm("TINY", "A", 1) + static_vm("SQL", "B", 44)
    lab = lab_of(nodes + vms)

    # The second migration adds to a finding that is there already.
    for name in ("APP", "TINY"):
        forecast = carry_out(lab, "live-migrate", vm=name, to="B")
        result = result_of(forecast, lab)

        assert forecast.brief.text.count("low on memory") == 1
        assert (result.rating, result.outcome.partition(".")[0]) == (Rating.WARNING, "B is low on memory")
        (item,) = (item for item in result.afterward if item.question is StandingQuestion.MEMORY)
        assert item.warns
        assert item.pictures


def test_disk_that_can_outgrow_its_volume_warns_until_the_volume_is_extended() -> None:
    lab = two_controllers()

    forecast = carry_out(
        lab, "add-disks", vm="WEB", disks=[{"kind": "dynamic", "name": "data", "size": "20 TB", "volume": "Volume1"}]
    )

    assert forecast.brief.text.count("can grow by") == 1
    assert [item.short_text for item in result_of(forecast, lab).afterward] == ["Volume1 can fill up"]
    carry_out(lab, "extend-volume", volume="Volume1", size="30 TB")
    assert result_of(forecast, lab).rating is Rating.GOOD


@pytest.mark.slow
def test_move_warns_of_the_pool_while_it_holds_both_copies() -> None:
    volumes = "".join(f'[[pool.volume]]\nname = "{name}"\nsize = "3 TB"\nthin = true\n' for name in ("T1", "T2"))
    pool = f'[pool]\ndrives = 4\ndrive_size = "1 TB"\n{volumes}'
    vms = "".join(static_vm(name, "A", 4, 'volume = "T1"\ndisk = "20 GB"') for name in ("FILES", "ARCHIVE"))
    lab = lab_of('storage = "direct"\n' + nodes_of("AB", 128, "2025") + pool + vms)
    for name in ("FILES", "ARCHIVE"):
        carry_out(
            lab, "add-disks", vm=name, disks=[{"kind": "fixed", "name": "data", "size": "1175 GB", "volume": "T1"}]
        )
    move = MoveStorage(lab.vms["FILES"].id, lab.volumes["T2"].id)
    of_notice = forecast_as_submitted(lab.world, (move,)).harm.afterward

    forecast = carry_out(lab, "move-storage", vm="FILES", volume="T2")

    assert forecast.brief.sentence.startswith("During the job: ")
    assert "pool-space" in observed_in(forecast)
    assert codes_of(of_notice) == observed_in(forecast)
    assert result_of(forecast, lab).rating is Rating.GOOD


# What the run shows


@pytest.mark.slow
def test_move_that_starves_its_guest_warns_alike_everywhere_until_it_is_cured() -> None:
    lab = database_beside_second_volume()
    move = MoveStorage(lab.vms["DB"].id, lab.volumes["Volume2"].id)
    of_dialog = preview(lab.world.fork(), PreviewQuestion((move,), ())).harm.afterward
    of_notice = forecast_as_submitted(lab.world, (move,)).harm.afterward

    forecast = carry_out(lab, "move-storage", vm="DB", volume="Volume2")

    assert forecast.brief.sentence.startswith("DB would get only 7")
    for answers in (of_dialog, of_notice):
        assert [answer.forecast for answer in answers if answer.warns] == [forecast.brief.sentence]
    assert still_observed(forecast, lab) == [FEWER_DISK_OPERATIONS]
    carry_out(lab, "turn-off-redirected-access", volume="Volume2")
    assert still_observed(forecast, lab) == []


@pytest.mark.slow
def test_guest_that_starved_before_is_not_blamed_on_a_later_job() -> None:
    lab = database_beside_second_volume()
    carry_out(lab, "move-storage", vm="DB", volume="Volume2")

    assert observed_in(lab.forecast("set-processors", vm="DB", processor_weight=200)) == []


@pytest.mark.slow
def test_limit_on_processors_is_said_once() -> None:
    forecast = database_beside_second_volume().forecast("set-processors", vm="DB", processor_limit=30)

    assert observed_in(forecast) == [LESS_PROCESSOR_TIME]
    assert [remark for remark in forecast.brief.remarks if remark.rating.is_trouble] == []


@pytest.mark.slow
def test_starving_that_rests_on_an_assumed_load_is_only_a_note(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(guest_shares, "is_load_guessed", lambda *_: True)

    brief = database_beside_second_volume().forecast("move-storage", vm="DB", volume="Volume2").brief

    (note,) = (remark for remark in brief.remarks if remark.code == FEWER_DISK_OPERATIONS)
    assert (brief.rating, note.rating) == (Rating.GOOD, NEUTRAL)
    assert note.text.endswith("That rests on an assumed load or speed.")


@pytest.mark.slow
@pytest.mark.parametrize(("memory", "codes"), [("10 GB", [SPOILS_EARLIER_WORK]), ("512 MB", [])])
def test_job_warns_if_a_running_drain_only_fails_with_it(memory: str, codes: list[str]) -> None:
    nodes = nodes_of("A", 128) + '[[node]]\nname = "B"\nmemory = "64 GB"\n'
    memory_of_guests = '{ dynamic = true, startup = "4 GB", maximum = "64 GB", buffer_percent = 50 }'
    guest = f'node = "A"\nload = {{ memory = 2.25 }}\nmemory = {memory_of_guests}\n'
    lab = lab_of(nodes + "".join(f'[[vm]]\nname = "VM{number}"\n{guest}' for number in range(4)))
    lab.run(minutes=10)
    drain = lab.drain("A")
    lab.run(seconds=1)

    forecast = carry_out(lab, "new-vm", name="NEW", node="B", memory=memory, size="1 GB", then_start=True)

    assert [code for code in still_observed(forecast, lab) if code == SPOILS_EARLIER_WORK] == codes
    assert (drain.state == "failed") is bool(codes)
    carry_out(lab, "resume-node", node="A")
    assert SPOILS_EARLIER_WORK not in still_observed(forecast, lab)


@pytest.mark.slow
def test_shutdown_warns_if_the_vm_cannot_start_again() -> None:
    memory = 'memory = { dynamic = true, startup = "32 GB", minimum = "2 GB", maximum = "64 GB" }'
    big = f'[[vm]]\nname = "BIG"\nnode = "A"\nload = {{ memory = 0.1 }}\n{memory}\n'
    lab = lab_of(nodes_of("AB", 64) + big + static_vm("OTHER", "A", 44, 'state = "off"'))
    lab.run(hours=2)
    assert observed_in(lab.forecast("shut-down", vm="BIG")) == []
    carry_out(lab, "start", vm="OTHER")

    forecast = carry_out(lab, "shut-down", vm="BIG")

    assert still_observed(forecast, lab) == [CANNOT_START_AGAIN]
    carry_out(lab, "shut-down", vm="OTHER")
    assert still_observed(forecast, lab) == []


def test_pass_through_disk_warns_that_checkpoints_end() -> None:
    lab = two_controllers()
    lab.ask("create-lun", san=lab.sans[0].name, name="RAW", size="500 GB")

    forecast = carry_out(lab, "add-disks", vm="WEB", disks=[{"lun": "RAW"}])

    assert (forecast.brief.rating, forecast.brief.code) == (Rating.WARNING, ENDS_CHECKPOINTS)
    assert still_observed(forecast, lab) == [ENDS_CHECKPOINTS]
    assert observed_in(lab.forecast("set-processors", vm="WEB", processor_weight=200)) == []


@pytest.mark.slow
def test_guest_that_starves_a_little_more_gets_no_warning() -> None:
    lab = database_beside_second_volume(iops=100, is_redirected=False)
    carry_out(lab, "set-processors", vm="DB", processor_limit=30)

    assert observed_in(lab.forecast("set-processors", vm="DB", processor_limit=29)) == []
    assert observed_in(lab.forecast("set-processors", vm="DB", processor_limit=20)) == [LESS_PROCESSOR_TIME]


def test_repair_onto_a_new_drive_is_no_harm_of_replacing_it() -> None:
    lab = Lab.sample("hyperconverged")
    pool = lab.world.cluster.pool
    *others, drive = pool.drives
    lab.world.cluster.put(replace(pool, drives=(*others, replace(drive, warning="Predictive Failure"))))

    assert codes_of(forecast_as_submitted(lab.world, [ReplaceDrive(*drive.key)]).harm.afterward) == []
