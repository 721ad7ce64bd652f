"""A guest's operating system is recognized by the names that files and users give it."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import Guest
from hvgui.cluster.rules.vms.guests import system_of


@pytest.mark.parametrize(
    ("name", "components"),
    [
        ("Oracle Linux 8", "to install"),
        ("Red Hat Enterprise Linux", "to install"),
        ("Oracle Solaris 11 (64-bit)", "none"),
        ("Solaris", "none"),
    ],
)
def test_only_linux_has_drivers_to_install(name: str, components: str) -> None:
    assert system_of(replace(Guest(), system=name)).components == components
