"""Limits and defaults of each release as Microsoft documents them; each test names the fact."""

import pytest

from hvgui.cluster.releases.profiles import PROFILES, Transport
from hvgui.cluster.values.units import GIB, TIB

NOW = ("2016", "2019", "2022", "2025")


@pytest.mark.parametrize(
    ("name", "logical_processors", "host_memory_tib", "vcpus", "vm_memory_tib"),
    [
        ("2012 R2", 320, 4, 64, 1),
        ("2016", 512, 24, 240, 12),
        ("2019", 512, 24, 240, 12),
        ("2022", 1024, 4096, 1024, 240),
        ("2025", 2048, 4096, 2048, 240),
    ],
)
def test_host_and_vm_limits_match_the_documentation(
    name: str, logical_processors: int, host_memory_tib: int, vcpus: int, vm_memory_tib: int
) -> None:
    limits = PROFILES[name].limits
    assert (limits.logical_processors, limits.host_memory_bytes) == (logical_processors, host_memory_tib * TIB)
    assert (limits.vcpus_of(2), limits.memory_bytes_of(2)) == (vcpus, vm_memory_tib * TIB)


@pytest.mark.parametrize("name", NOW)
def test_generation_1_vms_have_64_processors_and_1_tb_at_most(name: str) -> None:
    limits = PROFILES[name].limits
    assert (limits.vcpus_of(1), limits.memory_bytes_of(1)) == (64, TIB)


def test_vms_have_64_adapters_and_4_legacy_ones_from_2019_on() -> None:
    most = {name: PROFILES[name].limits.adapters_per_vm for name in ("2008 R2", "2012 R2", *NOW)}
    assert most == {"2008 R2": 12, "2012 R2": 12, "2016": 12, "2019": 68, "2022": 68, "2025": 68}


@pytest.mark.parametrize("name", NOW)
def test_limits_that_all_releases_since_2016_share(name: str) -> None:
    limits = PROFILES[name].limits
    assert (limits.snapshots_per_vm, limits.scsi_controllers, limits.disks_per_scsi_controller) == (50, 4, 64)
    assert (limits.running_vms_per_node, limits.vcpus_per_node, limits.vcpus_per_logical_processor) == (1024, 2048, 0)
    assert (limits.nodes, limits.vms, limits.vhd_bytes) == (64, 8000, 64 * TIB)


@pytest.mark.parametrize(
    ("name", "oldest", "newest", "level"),
    [
        ("2012 R2", 5.0, 5.0, 8),
        ("2016", 5.0, 8.0, 9),
        ("2019", 5.0, 9.0, 10),
        ("2022", 8.0, 10.0, 11),
        ("2025", 8.0, 12.0, 12),
    ],
)
def test_configuration_versions_and_functional_levels(name: str, oldest: float, newest: float, level: int) -> None:
    profile = PROFILES[name]
    assert (profile.oldest_vm_version, profile.vm_version, profile.functional_level) == (oldest, newest, level)


def test_one_live_migration_at_a_time_from_2022_on() -> None:
    at_once = {name: PROFILES[name].live_migrations_per_node for name in ("2008 R2", "2012 R2", *NOW)}
    assert at_once == {"2008 R2": 1, "2012 R2": 2, "2016": 2, "2019": 2, "2022": 1, "2025": 1}


def test_smb_gets_a_quarter_of_the_links_from_2022_on() -> None:
    assert [PROFILES[name].smb_limit_share for name in NOW] == [0.0, 0.0, 0.25, 0.25]


def test_compression_is_the_default_transport_from_2012_r2_on() -> None:
    assert {PROFILES[name].transport for name in ("2012 R2", *NOW)} == {Transport.COMPRESSION}
    assert PROFILES["2008 R2 SP1"].transport is Transport.TCP_IP


def test_2008_r2_stays_as_it_was() -> None:
    for name in ("R2 (article)", "2008 R2", "2008 R2 SP1"):
        profile = PROFILES[name]
        assert (profile.limits.vcpus_of(1), profile.limits.memory_bytes_of(1)) == (4, 64 * GIB)
        assert (profile.timings.setup_seconds, profile.timings.stream_bytes_per_second) == (3.0, 0.0)
        assert (profile.move_type_threshold, profile.storage_migrations_per_node, profile.vm_version) == (0, 0, 0.0)
