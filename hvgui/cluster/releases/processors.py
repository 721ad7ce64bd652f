"""Server processors of 2005 to 2025: their features for guests, and whether they have SLAT.

Cores, threads and features come from the manufacturers' data sheets for the named model. Each generation is represented
by its typical two-socket server model. SLAT came with Barcelona (AMD's Nested Page Tables, 2007) and Nehalem (Intel's
Extended Page Tables, 2009). All have hardware virtualization except the Opteron of 2005.

Second level address translation costs about 2 % of the processors' time; without it the hypervisor keeps shadow page
tables, which costs about 10 % (figures from Microsoft's material on Windows Server 2008 R2).
"""

from collections.abc import Iterable

import msgspec

BASELINE = ("cmov", "cx8", "fxsr", "mmx", "sse", "sse2")
"""Features of every x64 processor: what processor compatibility leaves, with sse3."""
COMPATIBLE = frozenset((*BASELINE, "sse3"))
"""What a guest sees with processor compatibility on; everything newer is hidden from it."""
OVERHEAD_WITH_SLAT = 0.02
"""The share of the processors' time that second level address translation takes. Microsoft's figure."""
OVERHEAD_WITHOUT_SLAT = 0.10
"""The share of the processors' time that shadow page tables take. Microsoft's figure."""


class Processor(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The processors of a node. Logical processors = sockets x cores x threads."""

    model: str = "Intel Xeon E5540"
    vendor: str = "Intel"
    sockets: int = 2
    cores_per_socket: int = 4
    threads_per_core: int = 2
    features: tuple[str, ...] = (
        "cmov",
        "cx8",
        "fxsr",
        "mmx",
        "sse",
        "sse2",
        "sse3",
        "ssse3",
        "sse4.1",
        "sse4.2",
        "popcnt",
    )
    slat: bool = True
    """Second level address translation: Intel's Extended, AMD's Nested Page Tables."""
    single_thread_cores: int = 0
    """The cores of each socket that have one thread only, such as the efficient cores of a hybrid processor."""

    @property
    def logical(self) -> int:
        """Return the number of logical processors."""
        full_cores = max(0, self.cores_per_socket - self.single_thread_cores)
        return self.sockets * (self.cores_per_socket + full_cores * (self.threads_per_core - 1))

    @property
    def shape(self) -> str:
        """Return sockets, cores and threads as a product."""
        threads = f"1 or {self.threads_per_core}" if self.single_thread_cores else self.threads_per_core
        return f"{self.sockets} × {self.cores_per_socket} × {threads}"

    @property
    def supports_slat(self) -> bool:
        """Return whether the processor has SLAT, even if turned off.

        Both vendors introduced it together with POPCNT.
        """
        return self.slat or "popcnt" in self.features


class ProcessorModel(msgspec.Struct, frozen=True):
    """One processor model."""

    key: str
    name: str
    vendor: str
    year: int
    generation: str
    sockets: int
    cores_per_socket: int
    threads_per_core: int
    features: tuple[str, ...]
    slat: bool
    virtualises: bool = True
    """Whether the processor has Intel VT or AMD-V, which Hyper-V needs."""
    single_thread_cores: int = 0

    def processor(self, sockets: int | None = None) -> Processor:
        """Return the processors of a node with this many sockets. None: the usual number."""
        return Processor(
            model=self.name,
            vendor=self.vendor,
            sockets=self.sockets if sockets is None else sockets,
            cores_per_socket=self.cores_per_socket,
            threads_per_core=self.threads_per_core,
            features=self.features,
            slat=self.slat,
            single_thread_cores=self.single_thread_cores,
        )


def _with_features(before: tuple[str, ...], text: str) -> tuple[str, ...]:
    return (*before, *text.split())


_NETBURST = _with_features(BASELINE, "sse3")
_WOODCREST = _with_features(_NETBURST, "ssse3")
_HARPERTOWN = _with_features(_WOODCREST, "sse4.1")
_NEHALEM = _with_features(_HARPERTOWN, "sse4.2 popcnt")
_WESTMERE = _with_features(_NEHALEM, "aes pclmulqdq")
_SANDY_BRIDGE = _with_features(_WESTMERE, "xsave avx")
_IVY_BRIDGE = _with_features(_SANDY_BRIDGE, "f16c rdrand")
_HASWELL = _with_features(_IVY_BRIDGE, "fma avx2 bmi1 bmi2 movbe")
_BROADWELL = _with_features(_HASWELL, "rdseed adx")
_SKYLAKE = _with_features(_BROADWELL, "avx512f avx512bw avx512dq avx512vl")
_CASCADE_LAKE = _with_features(_SKYLAKE, "avx512_vnni")
_ICE_LAKE = _with_features(_CASCADE_LAKE, "sha avx512_vbmi gfni vaes")
_SAPPHIRE_RAPIDS = _with_features(_ICE_LAKE, "avx512_bf16 amx_tile")
_GRANITE_RAPIDS = _with_features(_SAPPHIRE_RAPIDS, "amx_fp16")
_K8 = _with_features(BASELINE, "sse3")
_BARCELONA = _with_features(_K8, "sse4a popcnt lzcnt")
_BULLDOZER = _with_features(_BARCELONA, "ssse3 sse4.1 sse4.2 aes pclmulqdq xsave avx xop fma4")
_PILEDRIVER = _with_features(_BULLDOZER, "f16c fma bmi1 tbm")
_ZEN = _with_features(
    _BARCELONA,
    "ssse3 sse4.1 sse4.2 aes pclmulqdq xsave avx f16c rdrand fma avx2 bmi1 bmi2 movbe rdseed adx sha",
)
_ZEN2 = _with_features(_ZEN, "clwb rdpid")
_ZEN3 = _with_features(_ZEN2, "vaes pku")
_ZEN4 = _with_features(_ZEN3, "avx512f avx512bw avx512dq avx512vl avx512_vnni avx512_vbmi avx512_bf16 gfni")
_ZEN5 = _with_features(_ZEN4, "avx_vnni movdiri")


def _intel(
    key: str, name: str, year: int, generation: str, shape: tuple[int, int, int], features: tuple[str, ...]
) -> ProcessorModel:
    """Return a model of Intel. `shape` is sockets, cores per socket and threads per core."""
    return ProcessorModel(key, f"Intel Xeon {name}", "Intel", year, generation, *shape, features, year >= 2009)


def _amd(
    key: str, name: str, year: int, generation: str, shape: tuple[int, int, int], features: tuple[str, ...]
) -> ProcessorModel:
    """Return a model of AMD. `shape` is sockets, cores per socket and threads per core."""
    return ProcessorModel(
        key, f"AMD {name}", "AMD", year, generation, *shape, features, year >= 2007, virtualises=year >= 2006
    )


PROCESSOR_MODELS: dict[str, ProcessorModel] = {
    model.key: model
    for model in (
        _intel("xeon-7041", "7041", 2005, "Paxville", (4, 2, 2), _NETBURST),
        _intel("xeon-5160", "5160", 2006, "Woodcrest", (2, 2, 1), _WOODCREST),
        _intel("xeon-e5345", "E5345", 2007, "Clovertown", (2, 4, 1), _WOODCREST),
        _intel("xeon-e5440", "E5440", 2008, "Harpertown", (2, 4, 1), _HARPERTOWN),
        _intel("xeon-e5540", "E5540", 2009, "Nehalem", (2, 4, 2), _NEHALEM),
        _intel("xeon-x7560", "X7560", 2010, "Nehalem-EX", (4, 8, 2), _NEHALEM),
        _intel("xeon-x5650", "X5650", 2010, "Westmere", (2, 6, 2), _WESTMERE),
        _intel("xeon-e5-2650", "E5-2650", 2012, "Sandy Bridge", (2, 8, 2), _SANDY_BRIDGE),
        _intel("xeon-e5-2650-v2", "E5-2650 v2", 2013, "Ivy Bridge", (2, 8, 2), _IVY_BRIDGE),
        _intel("xeon-e5-2650-v3", "E5-2650 v3", 2014, "Haswell", (2, 10, 2), _HASWELL),
        _intel("xeon-e5-2650-v4", "E5-2650 v4", 2016, "Broadwell", (2, 12, 2), _BROADWELL),
        _intel("xeon-gold-6130", "Gold 6130", 2017, "Skylake", (2, 16, 2), _SKYLAKE),
        _intel("xeon-gold-6230", "Gold 6230", 2019, "Cascade Lake", (2, 20, 2), _CASCADE_LAKE),
        _intel("xeon-gold-6326", "Gold 6326", 2021, "Ice Lake", (2, 16, 2), _ICE_LAKE),
        _intel("xeon-gold-6430", "Gold 6430", 2023, "Sapphire Rapids", (2, 32, 2), _SAPPHIRE_RAPIDS),
        _intel("xeon-platinum-8592", "Platinum 8592+", 2023, "Emerald Rapids", (2, 64, 2), _SAPPHIRE_RAPIDS),
        _intel("xeon-6972p", "6972P", 2024, "Granite Rapids", (2, 96, 2), _GRANITE_RAPIDS),
        _intel("xeon-6787p", "6787P", 2025, "Granite Rapids", (2, 86, 2), _GRANITE_RAPIDS),
        _amd("opteron-270", "Opteron 270", 2005, "Italy", (2, 2, 1), _K8),
        _amd("opteron-2218", "Opteron 2218", 2006, "Santa Rosa", (2, 2, 1), _K8),
        _amd("opteron-2356", "Opteron 2356", 2008, "Barcelona", (2, 4, 1), _BARCELONA),
        _amd("opteron-2384", "Opteron 2384", 2008, "Shanghai", (2, 4, 1), _BARCELONA),
        _amd("opteron-2435", "Opteron 2435", 2009, "Istanbul", (2, 6, 1), _BARCELONA),
        _amd("opteron-6174", "Opteron 6174", 2010, "Magny-Cours", (2, 12, 1), _BARCELONA),
        _amd("opteron-6276", "Opteron 6276", 2011, "Interlagos", (2, 16, 1), _BULLDOZER),
        _amd("opteron-6376", "Opteron 6376", 2012, "Abu Dhabi", (2, 16, 1), _PILEDRIVER),
        _amd("epyc-7401", "EPYC 7401", 2017, "Naples", (2, 24, 2), _ZEN),
        _amd("epyc-7452", "EPYC 7452", 2019, "Rome", (2, 32, 2), _ZEN2),
        _amd("epyc-7543", "EPYC 7543", 2021, "Milan", (2, 32, 2), _ZEN3),
        _amd("epyc-9354", "EPYC 9354", 2022, "Genoa", (2, 32, 2), _ZEN4),
        _amd("epyc-9555", "EPYC 9555", 2024, "Turin", (2, 64, 2), _ZEN5),
    )
}
"""Every model by its key, Intel first, oldest first."""


def common_features(processor: Processor, others: Iterable[Processor]) -> tuple[str, ...]:
    """Return the features that all processors of the same manufacturer in a cluster have.

    From 2025 on, guests with processor compatibility see these.
    """
    alike = [set(other.features) for other in others if other.vendor == processor.vendor]
    return tuple(feature for feature in processor.features if all(feature in features for features in alike))


def seen_with_compatibility(features: tuple[str, ...]) -> tuple[str, ...]:
    """Return the processor features that a guest with processor compatibility sees."""
    return tuple(feature for feature in features if feature in COMPATIBLE)


def processor_overhead(processor: Processor) -> float:
    """Return the share of processor time that address translation takes."""
    return OVERHEAD_WITH_SLAT if processor.slat else OVERHEAD_WITHOUT_SLAT


def processor_capacity(processor: Processor, used: int | None = None) -> float:
    """Return how many logical processors are left for guests. `used`: how many the platform uses, if not all."""
    logical = processor.logical if used is None else used
    return logical * (1.0 - processor_overhead(processor))
