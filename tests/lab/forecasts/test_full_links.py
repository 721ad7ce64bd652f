"""Known traffic can overload a link. One of 1 Gbit/s carries 118 MB/s."""

import pytest

from hvgui import Lab
from hvgui.cluster.records.sources import Source
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.network import guest_links
from hvgui.cluster.rules.network.guest_links import find_overloaded_links
from hvgui.lab.forecasts.observed.observer import observe_again
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm

KIND = "full-link"


def sender(name: str, node: str, megabytes_per_second: int, more: str = "") -> str:
    return static_vm(name, node, 2, f'load = {{ network = "{megabytes_per_second} MB/s" }}\n{more}')


def daily_sender(name: str, peak_hour: int) -> str:
    """Return a VM on A that sends between 0 and 100 MB/s."""
    curve = f'kind = "daily", level = "50 MB/s", swing = "50 MB/s", peak = "{peak_hour} h"'
    return static_vm(name, "A", 2, f"load = {{ network = {{ {curve} }} }}")


def lab_with(*vms: str) -> Lab:
    return lab_of(nodes_of("AB").replace("10 Gbit", "1 Gbit") + "".join(vms))


def peaks_in(lab: Lab) -> list[float]:
    return [overload.peak_bytes_per_second for overload in find_overloaded_links(lab.world.cluster)]


def warnings_in(answers) -> list[str]:
    return [answer.code for answer in answers if answer.warns]


def test_migration_onto_a_full_link_warns_until_a_vm_leaves() -> None:
    lab = lab_with(sender("V1", "A", 100), sender("V2", "B", 100))

    forecast = lab.forecast("live-migrate", vm="V1", to="B")
    lab.live_migrate("V1", "B")
    lab.run_until_idle()

    assert (forecast.brief.rating, forecast.brief.code) == (Rating.WARNING, KIND)
    assert peaks_in(lab) == [200e6]
    assert warnings_in(observe_again(forecast.harm.afterward, lab.world)) == [KIND]
    lab.ask("turn-off", vm="V2")
    assert warnings_in(observe_again(forecast.harm.afterward, lab.world)) == []


def test_migration_that_fits_is_green() -> None:
    lab = lab_with(sender("V1", "A", 55), sender("V2", "B", 55))

    assert lab.forecast("live-migrate", vm="V1", to="B").brief.rating is Rating.GOOD


def test_job_only_answers_for_a_full_link_if_it_adds_a_vm() -> None:
    lab = lab_with(sender("V1", "A", 10), sender("V2", "B", 100), sender("V3", "B", 100), sender("V4", "B", 10))

    assert warnings_in(lab.forecast("live-migrate", vm="V1", to="B").harm.afterward) == [KIND]
    assert warnings_in(lab.forecast("live-migrate", vm="V4", to="A").harm.afterward) == []


def test_start_and_slower_link_warn_too() -> None:
    lab = lab_with(sender("V1", "A", 100), sender("V2", "A", 100))
    lab.ask("turn-off", vm="V2")
    slower = lab.forecast("set-link-speed", node="A", network=lab.networks[0].name, speed="100 Mbit/s")

    assert warnings_in(lab.forecast("start", vm="V2").harm.afterward) == [KIND]
    assert KIND in warnings_in(slower.harm.afterward)


def test_guests_only_overload_a_link_if_they_peak_together() -> None:
    assert peaks_in(lab_with(daily_sender("V1", 2), daily_sender("V2", 14))) == []
    assert peaks_in(lab_with(daily_sender("V1", 14), daily_sender("V2", 14))) == [pytest.approx(200e6, rel=0.01)]


def test_emulated_adapter_sends_no_more_than_100_mbit() -> None:
    emulated = sender("OLD", "A", 100, "integration_components = false")

    assert peaks_in(lab_with(sender("V1", "A", 100), emulated)) == []
    assert peaks_in(lab_with(sender("V1", "A", 110), emulated)) == [122.5e6]


@pytest.mark.parametrize(("name", "answer"), [("is_load_guessed", True), ("source_of", Source.ASSUMED)])
def test_guessed_traffic_or_speed_shows_no_overload(name: str, answer: object, monkeypatch) -> None:
    lab = lab_with(sender("V1", "A", 100), sender("V2", "A", 100))
    monkeypatch.setattr(guest_links, name, lambda *_: answer)

    assert peaks_in(lab) == []
