"""Rules that a drain, a failover or the window knows hold for Python's requests too."""

import pytest

from hvgui import Lab
from hvgui.cluster.results.rating import Rating

NEW, OLD = "xeon-gold-6430", "xeon-e5-2650-v4"


def lab_of(tmp_path, *, first="", second="", vm=""):
    path = tmp_path / "two.toml"
    nodes = f'[[node]]\nname = "HV1"\nmemory = "64 GB"\n{first}\n[[node]]\nname = "HV2"\nmemory = "64 GB"\n{second}\n'
    machine = f'[[vm]]\nname = "WEB"\nnode = "HV1"\n{vm or 'memory = "2 GB"'}\n'
    path.write_text(f'profile = "2019"\n{nodes}{machine}', encoding="utf-8")
    return Lab.load(path)


def codes_of(forecast):
    return {problem.code for problem in forecast.problems}


@pytest.mark.parametrize(
    ("domain", "warns"), [('domain = ""', True), ('domain = "office.example"', False), ("", False)]
)
@pytest.mark.parametrize(
    ("name", "values"), [("live-migrate", {"vm": "WEB", "to": "HV2"}), ("drain-node", {"node": "HV1"})]
)
def test_only_an_explicitly_empty_domain_is_a_workgroup(tmp_path, name, values, domain, warns):
    forecast = lab_of(tmp_path, first=domain, second=domain).forecast(name, **values)
    assert ("workgroup" in codes_of(forecast)) is warns


@pytest.mark.parametrize(("target", "is_refused"), [(OLD, True), (NEW, False)])
def test_saved_vm_only_moves_to_a_processor_with_its_features(tmp_path, target, is_refused):
    lab = lab_of(tmp_path, first=f'processor = "{NEW}"', second=f'processor = "{target}"')
    lab.ask("save", vm="WEB")
    lab.run(minutes=1)
    forecast = lab.forecast("move", vm="WEB", to="HV2")
    assert ("processor-features" in codes_of(forecast)) is is_refused
    assert "Use Move" not in forecast.brief.text


def test_saved_vm_does_not_resume_once_its_node_has_older_processors(tmp_path):
    lab = lab_of(tmp_path, first=f'processor = "{NEW}"')
    lab.ask("save", vm="WEB")
    lab.run(minutes=1)
    lab.ask("replace-processors", node="HV1", model=OLD, sockets=2)
    lab.run(minutes=15)
    assert "processor-features" in codes_of(lab.forecast("start", vm="WEB"))


def test_refused_drain_has_a_red_brief(tmp_path):
    lab = lab_of(tmp_path)
    lab.ask("crash-node", node="HV2")
    lab.run(minutes=10)
    forecast = lab.forecast("drain-node", node="HV2")
    assert (forecast.result, forecast.brief.rating) == ("refused", Rating.BAD)


@pytest.mark.parametrize(("left_share", "rating"), [(0.12, Rating.WARNING), (0.02, Rating.BAD)])
def test_new_vm_that_fills_its_volume_is_red(tmp_path, left_share, rating):
    lab = lab_of(tmp_path)
    volume, *_ = lab.volumes
    size_gb = int((volume.size_bytes * (1 - left_share) - volume.used_bytes) / 2**30)
    values = {"node": "HV1", "volume": volume.name, "size": f"{size_gb} GB", "fixed": True, "memory": "512 MB"}
    assert lab.forecast("new-vm", name="BIG", **values).brief.rating is rating


def test_write_that_fills_its_volume_says_first_that_vms_pause(tmp_path):
    lab = lab_of(tmp_path)
    volume, *_ = lab.volumes
    size_gb = (volume.size_bytes - volume.used_bytes) // 2**30 - 5
    lab.ask("set-odx", san=lab.sans[0].name, supported=True)
    filler = {"name": "filler", "kind": "fixed", "size": f"{size_gb} GB", "volume": volume.name}
    data = {"name": "data", "kind": "dynamic", "size": "50 GB", "volume": volume.name}
    lab.ask("add-disks", vm="WEB", disks=[data, filler], format=True)
    lab.run_until_idle()
    brief = lab.forecast("write-in-guest", vm="WEB", slot="SCSI 0:0", size="20 GB").brief
    assert (brief.sentence, brief.rating) == ("WEB would pause within a minute", Rating.BAD)
    assert " in WEB will fail after " in brief.text
    assert "shouldn't notice" not in brief.text


@pytest.mark.parametrize(("model", "fails"), [("epyc-7401", True), (NEW, False)])
def test_server_that_newly_fails_validation_is_red(tmp_path, model, fails):
    lab = lab_of(tmp_path, first=f'processor = "{NEW}"', second=f'processor = "{NEW}"')
    lab.ask("new-server", name="HV3", model=model)
    lab.run(minutes=5)
    brief = lab.forecast("add-node", node="HV3").brief
    assert (brief.rating is Rating.BAD, brief.code == "validation-failed") == (fails, fails)


@pytest.mark.parametrize(("buffer_percent", "runs_low"), [(20, False), (100, True)])
def test_forecast_of_a_restart_waits_for_the_guest_to_grow(tmp_path, buffer_percent, runs_low):
    """WEB demands 32 GB. With twice that, it takes all that HV1 has."""
    lab = lab_of(tmp_path, vm='memory = "40 GB"\nload = { memory = 0.8 }')
    memory = {"dynamic": True, "startup": "30 GB", "maximum": "128 GB", "buffer_percent": buffer_percent}
    brief = lab.forecast("restart-with-memory", vm="WEB", memory=memory).brief
    assert any(line.code == "full-nodes" or line.subject == "HV1" for line in (brief.lead, *brief.remarks)) is runs_low
