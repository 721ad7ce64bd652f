"""Requests read a short spelling as bits only where it's the speed of a network."""

from hvgui import Lab


def test_short_speed_is_bits_for_a_link_and_bytes_for_storage() -> None:
    lab = Lab.new(nodes=2, vms=1)
    (san,) = lab.world.cluster.sans.values()

    lab.ask("set-link-speed", node="NODE1", network="Live Migration", speed="3G")
    lab.ask("correct-san-speed", san=san.name, speed="3G", iops=1000)

    assert 375e6 in [link.bytes_per_second for link in lab.world.cluster.links.values()]
    assert lab.world.cluster.sans[san.id].bytes_per_second == 3e9
