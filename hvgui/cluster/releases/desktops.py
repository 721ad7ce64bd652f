"""Windows 10 and 11 as platforms. Each follows the server release before it, except where it's known to differ.

The configuration versions are from Microsoft's "Upgrade virtual machine version in Hyper-V on Windows or Windows
Server", and the missing features from its "Introduction to Hyper-V on Windows".
"""

from msgspec.structs import replace

from hvgui.cluster.releases.profiles import Profile

_VM_VERSIONS = (
    (range(19041, 19046), 9.2),
    (range(22000, 22001), 10.0),
    (range(22621, 22632), 11.0),
    (range(26100, 26201), 12.0),
)
"""The newest configuration version by build: Windows 10 from 2004 on, and Windows 11 from 21H2, 22H2 and 24H2 on."""


def desktop_profile(server: Profile, build: int, newest_listed_version: float) -> Profile:
    """Return the platform of a desktop. One of an unknown build is taken to run the versions that its VMs have."""
    known_versions = (version for builds, version in _VM_VERSIONS if build in builds)
    vm_version = next(known_versions, max(server.vm_version, newest_listed_version))
    features = replace(server.features, shared_disks=False)
    return replace(server, desktop_build=build, vm_version=vm_version, features=features)
