"""Each mistake in a scenario gets one message with the file, the location and the fix."""

import os
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from hvgui.cluster.releases.profiles import PROFILES
from hvgui.lab.scenarios.scenario import read_scenario
from hvgui.lab.scenarios.toml_tables import LARGEST_SCENARIO_BYTES, ScenarioError
from hvgui.requests.failover.fault_domains import SetPreferredSite
from tests.harness.files.large_files import resize
from tests.harness.long_form import short_or_long

pytestmark = pytest.mark.usefixtures("first_sample")

GOOD = """title = "Patch night"
sample = "article-lab"
seed = 7

[profile]
base = "2012 R2"
max_passes = 3

[[node]]
name = "NODE2"
memory = "16 GB"

[[link]]
node = "*"
speed = "1 Gbit/s"

[[vm]]
name = "FS01"
memory = "3 GB"
regions = [{ name = "hot", size = "200 MB", write_rate = "40 MB/s", pattern = "cyclic" }]
video = { rate = "6 Mbit/s", buffer = "2 s" }

[[request]]
at = "30s"
do = "live-migrate"
vm = "FS01"
to = "NODE2"
"""


def complaint(folder: Path, text: str | bytes) -> str:
    path = folder / "night.toml"
    path.write_bytes(text if isinstance(text, bytes) else text.encode())
    with pytest.raises(ScenarioError) as caught:
        read_scenario(path)
    sentence = str(caught.value)
    assert str(path) in sentence
    assert "\n" not in sentence
    return sentence.removeprefix(str(path)).lstrip(", :")


def test_base_scenario_is_valid(tmp_path: Path) -> None:
    path = tmp_path / "night.toml"
    path.write_text(GOOD)
    assert len(read_scenario(path).requests) == 1


MISTAKES = [
    (
        'memory = "3 GB"',
        'memory = "3 GB"\nstorage_pause = "25 h"',
        "[[vm]] 1",
        "without its storage for 1 to 1,440 minutes",
    ),
    (
        'memory = "3 GB"',
        'memory = "3 GB"\nversion = 9.0',
        "line 20, [[vm]] 1",
        "2012 R2 supports the configuration versions",
    ),
    (
        'memory = "3 GB"',
        'memory = "3 GB"\ngpu = "GPU partition"',
        "line 20, [[vm]] 1",
        "Windows Server 2012 R2 can't give virtual machines parts of a GPU. Use 'profile = \"2025\"' or later.",
    ),
    ('to = "NODE2"', 'to = "NODE9"', "line 27", "the node 'NODE9' wasn't found in this cluster"),
    ('vm = "FS01"', 'vm = "FSO1"', "line 26", "the VM 'FSO1' wasn't found in this cluster"),
    ('vm = "FS01"', 'vn = "FS01"', "line 23, [[request]] 1", "'vm' is missing"),
    (
        'to = "NODE2"',
        'to = "NODE2"\ntoo = 1',
        "line 28, [[request]] 1",
        "'too' isn't a valid key here; did you mean 'to'?",
    ),
    ('to = "NODE2"', 'to = "NODE*"', "line 27", "matches 2 nodes here"),
    ('to = "NODE2"', 'to = ""', "line 27", "the node '' wasn't found"),
    ('at = "30s"', 'at = "30 parsecs"', "line 24", "'at' is '30 parsecs', where a duration such as '30s'"),
    ('at = "30s"', 'at = "1e400 d"', "line 24", "duration"),
    ('at = "30s"', 'at = "2 d"', "", "is later than the end of the scenario"),
    ('do = "live-migrate"', 'do = "live-migrat"', "line 25", "did you mean 'live-migrate'?"),
    ('do = "live-migrate"', "do = 5", "line 25", "'do' is 5, where one of: accept-risk, add-"),
    ('memory = "16 GB"', "memory = true", "line 11, [[node]] 1", "'memory' is true, where a size"),
    ('memory = "16 GB"', 'memroy = "16 GB"', "line 11, [[node]] 1", "did you mean 'memory'?"),
    ('memory = "16 GB"', 'memory = "16 GX"', "line 11", "where a size such as '4 GB'"),
    ('memory = "16 GB"', "memory = -1", "line 11", "where a size"),
    ('memory = "16 GB"', 'memory = "1.5 GB"', "", "NODE2 has assigned"),
    ('memory = "16 GB"', 'state = "down"', "", "WEB01 is running on NODE2, which is down"),
    ('memory = "3 GB"', 'memory = "300 KB"', "line 19", "at least 1 MB"),
    ('size = "200 MB"', 'size = "4 GB"', "line 20", "Increase 'memory', or use smaller regions"),
    ('size = "200 MB", ', "", "line 20, [[vm]] 1, regions 1", "'size' is missing"),
    ('memory = "3 GB"', 'load = { cpu = { period = "1 ms" } }', "line 19, [[vm]] 1, load cpu", "must be at least 1 s"),
    ('pattern = "cyclic"', 'pattern = "cyclical"', "line 20", "did you mean 'cyclic'?"),
    ('write_rate = "40 MB/s"', 'write_rate = "40 MB"', None, None),
    ('write_rate = "40 MB/s"', 'write_rate = "40 knots"', "line 20", "where a rate such as '1 Gbit/s'"),
    ("regions = [{", "regions = [3, {", "line 20", "where a list of tables, such as [[regions]]"),
    ('buffer = "2 s"', 'buffer = "0 s"', "line 21", "above 0"),
    ('video = { rate = "6 Mbit/s", buffer = "2 s" }', 'video = "yes"', "line 21", "true or false"),
    ("max_passes = 3", "max_passes = 0", "line 7, [profile]", "with the stop rule 'threshold'"),
    ("max_passes = 3", 'stop = "threshold"\nmax_passes = 0\nblackout_target = 0', "line 9", "would never end"),
    ("max_passes = 3", 'max_pases = "3"', "line 7, [profile]", "did you mean 'max_passes'?"),
    ("max_passes = 3", "idle_compression = 0", "line 7", "a number from 1 to 1000"),
    ("max_passes = 3", "compression_core = 0", "line 7", "'compression_core' must be at least 1 kB/s"),
    ("max_passes = 3", "stream = 1", "line 7", "'stream' must be at least 1 kB/s"),
    ("max_passes = 3", "not_shrinking_ratio = 1.5", "line 7", "a number from 0 to 1"),
    ('base = "2012 R2"', 'base = "2012R2"', "line 6, [profile]", "did you mean '2012 R2'?"),
    ('speed = "1 Gbit/s"', 'speed = "0"', "line 15", "between 8 kbit/s and 8,000 Gbit/s"),
    ('speed = "1 Gbit/s"', 'speed = "1 Gbit/s"\npayload = "1 MB/s"', "line 16", "Remove one of them"),
    ('node = "*"', 'node = "NODE7"', "line 14, [[link]] 1", "the node 'NODE7' wasn't found"),
    ('sample = "article-lab"', 'sample = "article"', "line 2", "Did you mean 'article-lab-4'?"),
    ('sample = "article-lab"', 'sample = "article-lab"\ninventory = "x.json"', "line 3", "Remove one of them"),
    ('sample = "article-lab"', "", "line 17, [[vm]] 1", "'node' is missing"),
    ("seed = 7", "seed = 7.5", "line 3", "a whole number"),
    ("seed = 7", "seed = -7", "line 3", "a whole number"),
    ("seed = 7", "sede = 7", "line 3", "did you mean 'seed'?"),
    ("seed = 7", 'end = "soon"', "line 3", "a duration"),
    ("[[vm]]", "[vm]", "line 17", "where a list of tables, such as [[vm]]"),
    ("[[vm]]", "[[vms]]", "line 17", "'vms' isn't a valid key here; did you mean 'vm'?"),
    ("seed = 7", "seed = ", "isn't valid TOML", "line 3"),
]


@pytest.mark.parametrize(("right", "wrong", "place", "words"), MISTAKES)
def test_single_typo(tmp_path: Path, right: str, wrong: str, place: str | None, words: str | None) -> None:
    assert right in GOOD
    text = GOOD.replace(right, wrong, 1) if not right.startswith("vm =") else GOOD.replace(right, wrong)
    if place is None:
        path = tmp_path / "night.toml"
        path.write_text(text)
        assert read_scenario(path).requests
        return
    sentence = complaint(tmp_path, text)
    assert place in sentence
    assert words is None or words in sentence


def test_invalid_names(tmp_path: Path) -> None:
    start = '[[node]]\nname = "A"\n'
    assert "isn't a valid name for a new node" in complaint(tmp_path, '[[node]]\nname = "N*"\n')
    assert "a node named 'a' already exists" in complaint(tmp_path, start + '[[node]]\nname = "a"\n')
    assert "'node' is missing" in complaint(tmp_path, start + '[[vm]]\nname = "V"\nmemory = "1 GB"\n')
    assert "'memory' is missing" in complaint(tmp_path, start + '[[vm]]\nname = "V"\nnode = "A"\n')
    assert "has no node" in complaint(tmp_path, 'title = "nothing"')
    assert "valid keys: name" in complaint(tmp_path, start + '[[vm]]\nname = "V"\nnode = "A"\nmemory = "1 GB"\nzzz = 1')


def test_invalid_new_vm_settings(tmp_path: Path) -> None:
    nodes = 'profile = "2025"\n[[node]]\nname = "A"\ngpu_count = 1\n[[node]]\nname = "B"\n'
    vm = '[[vm]]\nname = "V"\nnode = "B"\nmemory = "1 GB"\n'
    assert "B can't run V because no GPU is free there" in complaint(tmp_path, f'{nodes}{vm}gpu = "assigned device"')
    assert "a local disk isn't on a SAN" in complaint(tmp_path, f'{nodes}{vm}storage = "local"\nsan = "SAN"')
    assert "the SAN 'S9' wasn't found" in complaint(tmp_path, f'{nodes}{vm}san = "S9"')


def test_changing_the_platform_replaces_unsupported_configuration_versions(tmp_path: Path) -> None:
    path = tmp_path / "night.toml"
    path.write_text(
        'profile = "2022"\n[[node]]\nname = "A"\n[[vm]]\nname = "V"\nnode = "A"\nmemory = "1 GB"\nversion = 9.0'
    )
    versions = [read_scenario(path, PROFILES[name]).record.vms[0].version for name in ("2012 R2", "2019", "2022")]
    assert versions == [0.0, 9.0, 9.0]


def test_preferred_site_applies_to_the_cluster_unless_a_vm_is_named(tmp_path: Path) -> None:
    path = tmp_path / "night.toml"
    asked = '[[request]]\ndo = "set-preferred-site"\nsite = "A"\n'
    path.write_text(f'{GOOD}{asked}{asked}vm = "FS01"\n')
    found = [one.request for one in read_scenario(path).requests if isinstance(one.request, SetPreferredSite)]
    assert [one.vm is None for one in found] == [True, False]
    assert "'vm' isn't a valid key" in complaint(tmp_path, f'{GOOD}[[request]]\ndo = "stop-chaos"\nvm = "FS01"\n')


def test_missing_file_folder_and_device(tmp_path: Path) -> None:
    for path in (tmp_path / "missing.toml", tmp_path, Path(os.devnull), Path("a\0b"), tmp_path / ("x" * 4000)):
        with pytest.raises(ScenarioError) as caught:
            read_scenario(path)
        assert str(path) in str(caught.value)


@pytest.mark.skipif(not hasattr(os, "mkfifo"), reason="there are no named pipes here")
def test_pipe_without_a_writer_does_not_block(tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "pipe.toml")
    with pytest.raises(ScenarioError, match="isn't a scenario file"):
        read_scenario(tmp_path / "pipe.toml")


@pytest.mark.skipif(not hasattr(os, "geteuid") or os.geteuid() == 0, reason="root may read everything")
def test_unreadable_file(tmp_path: Path) -> None:
    path = tmp_path / "secret.toml"
    path.write_text(GOOD)
    path.chmod(0)
    with pytest.raises(ScenarioError, match="permission denied"):
        read_scenario(path)


def test_two_gigabytes_are_refused_by_their_size_alone(tmp_path: Path) -> None:
    path = tmp_path / "huge.toml"
    resize(path, 2 * 1024**3)
    with pytest.raises(ScenarioError, match=r"has 2 GB. The maximum for a scenario is 4 MB\."):
        read_scenario(path)
    assert LARGEST_SCENARIO_BYTES == 4 * 1024**2


def test_file_that_is_not_text(tmp_path: Path) -> None:
    assert "damaged near byte" in complaint(tmp_path, b"\xff\xfea\x00\x00\xd8")
    assert "isn't valid TOML" in complaint(tmp_path, b"\x01\x02")
    assert "nested too deeply" in complaint(tmp_path, "a = " + "[" * 100_000)


@pytest.mark.parametrize("encoding", ["utf-16", "utf-8-sig", "utf-16-le", "cp1252"])
def test_scenario_reads_the_same_in_every_common_encoding(tmp_path: Path, encoding: str) -> None:
    path = tmp_path / "saved.toml"
    path.write_bytes(('title = "Nächte"\r\n' + GOOD.partition("\n")[2]).encode(encoding))
    assert read_scenario(path).title == "Nächte"


def test_byte_order_mark_is_accepted(tmp_path: Path) -> None:
    path = tmp_path / "windows.toml"
    path.write_bytes(b"\xef\xbb\xbf" + GOOD.replace("\n", "\r\n").encode())
    assert len(read_scenario(path).requests) == 1


def only_a_sentence(folder: Path, content: bytes) -> None:
    """Read a scenario that may be invalid. Only our own error is allowed."""
    path = folder / "fuzz.toml"
    path.write_bytes(content)
    try:
        read_scenario(path)
    except ScenarioError as error:
        assert "\n" not in str(error)
        assert len(str(error)) < 2000


WORDS = st.sampled_from(
    "name memory at do vm to node speed regions size video seed end load cpu profile stop sample '[[vm]]' '[vm]' "
    "'[[request]]' '[[node]]' '*' 'FS01' true false -1 0 1e308 nan inf 9223372036854775807 1979-05-27 '' "
    "'4 GB' '1 Gbit/s' '30s' {} [] [1] [{}] {name=1} 99999999999999999999999999999999".replace("'", '"').split()
)


@pytest.mark.slow
@settings(max_examples=short_or_long(70, 150), deadline=None)
@given(data=st.data())
def test_swapped_value_never_causes_a_traceback(tmp_path_factory: pytest.TempPathFactory, data: st.DataObject) -> None:
    lines = GOOD.splitlines()
    for _ in range(data.draw(st.integers(1, 3))):
        row = data.draw(st.integers(0, len(lines) - 1))
        key = lines[row].split(" = ")[0]
        lines[row] = f"{key} = {data.draw(WORDS)}" if "=" in lines[row] else data.draw(WORDS).strip('"')
    only_a_sentence(tmp_path_factory.mktemp("fuzz"), "\n".join(lines).encode())


@pytest.mark.slow
@settings(max_examples=short_or_long(70, 150), deadline=None)
@given(position=st.integers(0, len(GOOD)), length=st.integers(0, 12), garbage=st.binary(max_size=12))
def test_corrupted_bytes_never_cause_a_traceback(
    tmp_path_factory: pytest.TempPathFactory, position: int, length: int, garbage: bytes
) -> None:
    content = GOOD.encode()
    only_a_sentence(tmp_path_factory.mktemp("fuzz"), content[:position] + garbage + content[position + length :])


def test_vms_on_shares_need_a_release_that_has_them(tmp_path: Path) -> None:
    """To compare releases, a share is a Cluster Shared Volume on those that can't store VMs on it."""
    text = 'profile = "2008 R2"\n[[node]]\nname = "N1"\n'
    text = f'{text}[[vm]]\nname = "A"\nnode = "N1"\nmemory = "2 GB"\nstorage = "share"\n'
    assert "can't store virtual machines on SMB 3 shares" in complaint(tmp_path, text)
    found = {name: read_scenario(tmp_path / "night.toml", PROFILES[name]).record for name in ("2008 R2", "2012 R2")}
    assert {name: record.volumes[0].share for name, record in found.items()} == {
        "2008 R2": "",
        "2012 R2": "\\\\SOFS1\\VMs",
    }
    for record in found.values():
        assert record.vms[0].disks[0].path.startswith(record.volumes[0].path)


@pytest.mark.parametrize(
    ("kind", "count", "most"), [("vm", 8_001, "8,000"), ("vm", 20_000, "8,000"), ("node", 65, "64")]
)
def test_scenario_beyond_the_limits_is_refused(tmp_path: Path, kind: str, count: int, most: str) -> None:
    path = tmp_path / "large.toml"
    path.write_text("".join(f'[[{kind}]]\nname = "N{number}"\n' for number in range(count)))
    with pytest.raises(ScenarioError, match=f"has {count:,} .*, and the maximum is {most}"):
        read_scenario(path)


@pytest.mark.parametrize(
    ("keys", "expected"),
    [
        ('do = "add-adapter"\nvm = "FS01"\nvlan = -1', "a whole number from 0 to 4094"),
        ('do = "set-adapter"\nvm = "FS01"\nvlan = "ten"', "a whole number from 0 to 4094"),
        ('do = "add-switch"\nname = "DMZ"\nhost_vlan = 4095', "a whole number from 0 to 4094"),
        ('do = "set-gpus"\nnode = "NODE2"\ncount = -1', "a whole number of 0 or more"),
        ('do = "set-gpus"\nnode = "NODE2"\ncount = 9999999999', "a much smaller whole number"),
    ],
)
def test_error_offers_no_number_that_the_request_would_refuse(tmp_path: Path, keys: str, expected: str) -> None:
    assert complaint(tmp_path, f"{GOOD}[[request]]\n{keys}\n").endswith(f"where {expected} is expected.")
