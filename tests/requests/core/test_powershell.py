"""Names come from untrusted inventories and users paste the PowerShell, so no name may ever run as code."""

import enum
import random
from typing import Any

import msgspec
import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.vm_settings import IntegrationService
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VolumeId
from hvgui.requests.core.powershell import comment, quoted
from hvgui.requests.core.request import Request
from hvgui.requests.vms.create_and_delete import NewVm
from tests.harness.clusters.small_cluster import small_record
from tests.harness.powershell.tokens import LINE_ENDS, SINGLE, Token, UnfinishedError, tokens
from tests.harness.request_cases.every_request import ONE_OF_EACH

MARK = "Invoke-Harm"
"""Part of every hostile name. As code, it would be a command."""
HOSTILE = (
    *(f"a{quote}; {MARK}; {quote}b" for quote in SINGLE),
    *(f"a{one}{other}; {MARK} {one}" for one in SINGLE for other in SINGLE),
    *(f"a{end}{MARK}{end}b" for end in (*LINE_ENDS, "\r\n")),
    f'"; {MARK}; "',
    f"$({MARK})",
    f"`'; {MARK} #",
    f"#> {MARK}",
    f"@'\n{MARK}\n'@",
    f"{MARK}{{0}}",
    MARK,
)


def named(record: Any, name: str) -> Any:
    """Return a record with this text in place of all its texts, including those of nested records."""
    if isinstance(record, str) and not isinstance(record, enum.Enum):
        return name
    if isinstance(record, tuple):
        return tuple(named(one, name) for one in record)
    if not isinstance(record, msgspec.Struct):
        return record
    return msgspec.structs.replace(
        record, **{field: named(getattr(record, field), name) for field in record.__struct_fields__}
    )


def clusters(name: str) -> list[Cluster]:
    """The small cluster under that name, with a snapshot, on every platform."""
    record: ClusterRecord = small_record()
    vms = tuple(msgspec.structs.replace(vm, snapshots=(_snapshot(vm),)) for vm in record.vms)
    hostile = named(msgspec.structs.replace(record, domain="lab.example", vms=vms), name)
    return [Cluster(msgspec.structs.replace(hostile, profile=profile)) for profile in PROFILES.values()]


def _snapshot(vm: VirtualMachine) -> Snapshot:
    return Snapshot(1, "before", 0, vm.disks, vm.vcpus, vm.memory)


def harmless(text: str) -> list[Token]:
    """Return the text's tokens, after checking that names occur only in strings and comments."""
    found = tokens(text)
    for token in found:
        assert token.kind in ("string", "comment") or MARK not in token.text, (token, text)
    return found


@pytest.mark.slow
@pytest.mark.parametrize("name", HOSTILE, ids=repr)
def test_no_name_runs_as_code_in_any_request(name: str) -> None:
    requests: list[Request] = [named(request, name) for request in ONE_OF_EACH]
    for text in {request.statements(cluster) for cluster in clusters(name) for request in requests}:
        harmless(text)


@pytest.mark.parametrize("seed", range(20))
def test_a_quoted_text_is_read_back_as_it_was(seed: int) -> None:
    draw = random.Random(seed)
    letters = (*SINGLE, *LINE_ENDS, '"', "`", "$", "#", " ", ";", "a", "\u00e4", "\u4e2d")
    for _ in range(200):
        text = "".join(draw.choices(letters, k=draw.randrange(12)))
        assert tokens(f"Get-VM -Name {quoted(text)}; next")[2:] == [
            Token("string", text),
            Token("code", ";"),
            Token("code", "next"),
        ]
        assert [one.kind for one in tokens(comment(text))] == ["comment"]


def test_a_new_vm_is_made_on_its_node_and_its_files_beside_its_disk() -> None:
    cluster = Cluster(small_record(profile=PROFILES["2012 R2"]))
    wish = NewVm(name="WEB09", guid="", node=NodeId(0), volume=VolumeId(0), vcpus=2, is_fixed=True, then_start=True)
    services = "|".join(service.guid for service in IntegrationService)
    assert wish.statements(cluster).splitlines() == [
        r"New-VHD -Path 'C:\ClusterStorage\Volume1\WEB09\WEB09.vhdx' -SizeBytes 64424509440 -Fixed"
        " -ComputerName 'NODE1'  # This writes the disks.",
        "$created = New-VM -Name 'WEB09' -MemoryStartupBytes 1073741824 -Generation 1"
        r" -Path 'C:\ClusterStorage\Volume1'"
        r" -VHDPath 'C:\ClusterStorage\Volume1\WEB09\WEB09.vhdx' -ComputerName 'NODE1'",
        "$vm = Get-VM -Id $created.Id -ComputerName 'NODE1'",
        "$vm | Set-VMProcessor -Count 2 -CompatibilityForMigrationEnabled $false"
        " -RelativeWeight 100 -Reserve 0 -Maximum 100",
        "$vm | Set-VMMemory -DynamicMemoryEnabled $false -Priority 50",
        "$vm | Set-VM -AutomaticStopAction Save",
        "$vm | Set-VMBios -StartupOrder 'CD', 'IDE', 'LegacyNetworkAdapter', 'Floppy'",
        f"$vm | Get-VMIntegrationService | Where-Object {{ $_.Id -match '{services}' }}"
        " | ForEach-Object { $_ | Enable-VMIntegrationService }",
        "Add-ClusterVirtualMachineRole -VMId $created.Id -Name 'WEB09'",
        "Get-VM -Id $created.Id -ComputerName 'NODE1' | Start-VM",
    ]


def test_tokenizer_distinguishes_code_from_text() -> None:
    assert tokens("Get-VM 'a''b' # c") == [Token("code", "Get-VM"), Token("string", "a'b"), Token("comment", "# c")]
    assert tokens("x#y 'a\u2019; z") == [
        Token("code", "x#y"),
        Token("string", "a"),
        Token("code", ";"),
        Token("code", "z"),
    ]
    assert tokens("# a\nb")[1] == Token("code", "b")
    with pytest.raises(UnfinishedError):
        tokens("'a\u2019\u2018")
    with pytest.raises(AssertionError):
        harmless(f"Get-VM -Name {MARK}")
