"""One host without a cluster behind the source that follows it."""

from hvgui.cluster.values.units import GIB
from hvgui.real_cluster.practice.practice import SimulatedCluster
from tests.harness.inventories.one_host import desktop, host_record
from tests.harness.real_cluster.scripted_cluster import ScriptedCluster

_NO_NAMESPACE = {"id": "HRESULT 0x8004100e,GetCimInstanceCommand", "category": "MetadataError", "message": "Nein."}
_RUNNING = {"Started": True, "StartMode": "Auto"}
WORKSTATION = {"Name": "LanmanWorkstation", **_RUNNING}
HYPER_V = {"Name": "vmms", **_RUNNING}


def scripted_host(**changed_tables):
    """Return DESK1 behind a source. A test can change its `tables`, which are by class."""
    host = ScriptedCluster(SimulatedCluster(host_record(desktop())))
    host.tables = {
        "MSCluster_Node": _NO_NAMESPACE,
        "Win32_Service": [WORKSTATION, HYPER_V],
        "Win32_ComputerSystem": [{"Name": "DESK1", "Domain": "WORKGROUP"}],
        "Win32_Volume": [{"Name": "D:\\", "FreeSpace": 7 * GIB}, {"Name": "\\\\?\\Volume{1}\\", "FreeSpace": 1}],
        "Msvm_VirtualSystemManagementService": [{"Name": "vmms"}],
    } | changed_tables
    simulated_table = host.wmi.table
    host.wmi.table = lambda name, wmi: host.tables[wmi] if wmi in host.tables else simulated_table(name, wmi)
    return host
