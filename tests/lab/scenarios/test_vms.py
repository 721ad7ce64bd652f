"""Scenarios that change memory, processors and drivers."""

from pathlib import Path

import pytest

from hvgui.cluster.records.vm_settings import Scheduling
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.samples import sample
from hvgui.lab.scenarios.scenario import read_scenario
from hvgui.requests.nodes.servers import ReplaceProcessors
from hvgui.requests.vms.memory_and_processors import SetMemory, SetProcessors
from hvgui.requests.vms.settings import InstallIntegrationServices

_BASE = """
[profile]
base = "2012 R2"
[[node]]
name = "A"
processor = "2 x opteron-2356"
[[vm]]
name = "ONE"
node = "A"
memory = { startup = "2 GB", maximum = "8 GB", dynamic = true, weight = 7000 }
load = { memory = 1.5 }
processor_weight = 200
processor_reserve = 10
"""


def _requests(path: Path, text: str) -> list[object]:
    file = path / "one.toml"
    file.write_text(_BASE + text, encoding="utf-8")
    return [timed.request for timed in read_scenario(file).requests]


def test_omitted_settings_are_unchanged(tmp_path: Path) -> None:
    found = _requests(
        tmp_path,
        """
[[request]]
do = "set-memory"
vm = "ONE"
memory = { maximum = "16 GB" }
[[request]]
do = "set-processors"
vm = "ONE"
processor_limit = 50
[[request]]
do = "install-integration-services"
vm = "ONE"
[[request]]
do = "replace-processors"
node = "A"
model = "opteron-2435"
sockets = 4
slat = false
""",
    )
    memory, processors, drivers, replaced = found
    assert isinstance(memory, SetMemory)
    assert (memory.settings.startup_bytes, memory.settings.most_bytes, memory.settings.weight) == (
        2 * GIB,
        16 * GIB,
        7000,
    )
    assert processors == SetProcessors(memory.vm, 1, Scheduling(200, 10, 50))
    assert drivers == InstallIntegrationServices(memory.vm)
    assert isinstance(replaced, ReplaceProcessors)
    assert (replaced.processor().logical, replaced.processor().slat) == (24, False)


def test_catalog_entries_are_found_by_name(tmp_path: Path) -> None:
    file = tmp_path / "one.toml"
    file.write_text(_BASE, encoding="utf-8")
    node = read_scenario(file).record.nodes[0]
    assert (node.processor.vendor, node.processor.logical) == ("AMD", 8)


@pytest.mark.parametrize(
    ("text", "sentence"),
    [
        ('do = "replace-processors"\nnode = "A"\nmodel = "z80"\nsockets = 1', "z80"),
        ('do = "set-memory"\nvm = "ONE"\nmemory = { buffer_percent = 1 }', "buffer_percent"),
        ('do = "set-memory"\nvm = "ONE"', "memory"),
    ],
)
def test_mistakes_give_clear_errors(tmp_path: Path, text: str, sentence: str) -> None:
    with pytest.raises(Exception, match=sentence):
        _requests(tmp_path, f"[[request]]\n{text}\n")


def test_vm_sees_all_processor_features_when_a_scenario_turns_compatibility_off(tmp_path: Path) -> None:
    """With the reduced features from the sample, it could still live migrate to older processors."""
    before = next(vm for vm in sample("article-lab").vms if vm.processor_compatibility and vm.state.holds_memory)
    path = tmp_path / "story.toml"
    text = f'sample = "article-lab"\n[[vm]]\nname = "{before.name}"\nprocessor_compatibility = false\n'
    path.write_text(text, encoding="utf-8")
    record = read_scenario(path).record
    features = record.nodes[before.owner].processor.features
    assert before.seen_features != features
    assert record.vms[before.id].seen_features == features
