"""The connection check names what a failed query of the collector costs, and only its details have names."""

import json

from hvgui.real_cluster.checking.collector_checks import collector_checks, inventory_root


def test_failed_queries_of_drives_and_shares_say_what_is_missing() -> None:
    problems = [{"where": "HV1: local drives"}, {"where": "share \\\\files\\vms"}]
    root = inventory_root(json.dumps({"nodes": [{"Name": "HV1"}], "problems": problems}).encode())
    _, drives, share = collector_checks("OFFICE", root, 1.0)
    assert (drives.node, drives.name, drives.missing) == ("HV1", "Configuration: local drives", "the local drives")
    assert (share.node, share.name, share.missing) == ("OFFICE", "Configuration: a share", "the space of file shares")
