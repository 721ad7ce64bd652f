"""Server hardware: processor models with their features, and memory sizes."""

import re

from hvgui.cluster.releases.processors import PROCESSOR_MODELS, Processor
from hvgui.cluster.values.units import GIB

PROCESSORS: dict[str, Processor] = {
    (key if sockets == 1 else f"{sockets} x {key}"): model.processor(sockets)
    for key, model in PROCESSOR_MODELS.items()
    if model.virtualises
    for sockets in (1, 2, 4)
}
"""Processors by the name that sample definitions and scenarios use. The leading number is the socket count."""

MEMORY_STEPS = tuple(
    size * GIB for size in (8, 16, 32, 48, 64, 96, 128, 192, 256, 384, 512, 768, 1024, 1536, 2048, 3072, 4096, 8192)
)
"""Typical memory sizes of servers, smallest first."""

_R2_SERVERS = ("2 x xeon-e5540", "2 x xeon-x5650", "4 x xeon-x7560")
_LATER_SERVERS = ("2 x xeon-gold-6326", "2 x xeon-gold-6430", "2 x xeon-platinum-8592")


def smallest_processor(vcpus: int, *, at_most_logical: int, vcpus_per_logical: int, modern: bool) -> Processor:
    """Return the smallest processor of its era that supports `vcpus` virtual processors within the limits.

    Raises ValueError if there is none.
    """
    candidates = _LATER_SERVERS if modern else _R2_SERVERS
    for name in candidates:
        processor = PROCESSORS[name]
        if processor.logical <= at_most_logical and vcpus <= processor.logical * vcpus_per_logical:
            return processor
    raise ValueError(f"No server supports {vcpus} virtual processors. Use more nodes.")


def smallest_memory(needed_bytes: int, at_most_bytes: int) -> int:
    """Return the smallest typical memory size that is large enough. Raises ValueError if there is none."""
    for step in MEMORY_STEPS:
        if needed_bytes <= step <= at_most_bytes:
            return step
    raise ValueError(
        f"Each node would need {needed_bytes / GIB:.0f} GB of memory, which is more than a server can have. "
        "Use more nodes."
    )


_GENERATIONS: tuple[tuple[str, str, str], ...] = (
    ("Intel", r"\b6[579]\d\dp\b", "xeon-6972p"),
    ("Intel", r"platinum [89]5\d\d|gold [56]5\d\d|silver 45\d\d|(platinum|gold|silver) \d4\d\d", "xeon-gold-6430"),
    ("Intel", r"(platinum|gold|silver|bronze) \d3\d\d(?!h)", "xeon-gold-6326"),
    ("Intel", r"(platinum|gold|silver|bronze) \d2\d\d", "xeon-gold-6230"),
    ("Intel", r"(platinum|gold|silver|bronze) \d1\d\d", "xeon-gold-6130"),
    ("Intel", r"e[57]-\d{4}[a-z]? ?v4", "xeon-e5-2650-v4"),
    ("Intel", r"e[57]-\d{4}[a-z]? ?v3", "xeon-e5-2650-v3"),
    ("Intel", r"e[57]-\d{4}[a-z]? ?v2", "xeon-e5-2650-v2"),
    ("Intel", r"e[57]-\d{4}", "xeon-e5-2650"),
    ("Intel", r"[exl]56\d\d|e7-? ?[248]8\d\d", "xeon-x5650"),
    ("Intel", r"[exlw]55\d\d|x75\d\d|l75\d\d|e75\d\d|e65\d\d", "xeon-e5540"),
    ("Intel", r"[exl]54\d\d", "xeon-e5440"),
    ("Intel", r"[exl]53\d\d|\b51\d\d\b", "xeon-e5345"),
    ("AMD", r"epyc 9\w{2}5", "epyc-9555"),
    ("AMD", r"epyc [98]\w{2}4", "epyc-9354"),
    ("AMD", r"epyc 7\w{2}3", "epyc-7543"),
    ("AMD", r"epyc 7\w{2}2", "epyc-7452"),
    ("AMD", r"epyc 7\w{2}1", "epyc-7401"),
    ("AMD", r"opteron.* 63\d\d", "opteron-6376"),
    ("AMD", r"opteron.* 62\d\d", "opteron-6276"),
    ("AMD", r"opteron.* ([28]2\d\d|[128]\d\d)\b", "opteron-2218"),
    ("AMD", r"opteron", "opteron-2356"),
)
"""Vendor, pattern of a processor's name, and the catalog model that stands for its generation. The first match wins."""


def processor_vendor(manufacturer: str, model: str) -> str:
    """Return Intel or AMD for Windows' `GenuineIntel` or `AuthenticAMD`, and otherwise the manufacturer's name."""
    text = f"{manufacturer} {model}".lower()
    if "intel" in text:
        return "Intel"
    if "amd" in text:
        return "AMD"
    return manufacturer or "Intel"


def assumed_features(vendor: str, model: str) -> tuple[str, ...]:
    """Guess features from a processor's name (Windows doesn't list them): those of its generation, or of the oldest."""
    return PROCESSOR_MODELS[_generation(vendor, model) or "xeon-e5540"].features


def assumed_slat(vendor: str, model: str) -> bool:
    """Guess from its name whether a processor has second level address translation. Unknown ones are assumed to."""
    key = _generation(vendor, model)
    return key is None or PROCESSOR_MODELS[key].slat


def is_recognized(vendor: str, model: str) -> bool:
    """Return whether a processor's name tells its generation. Otherwise `assumed_features` are made up."""
    return _generation(vendor, model) is not None


def _generation(vendor: str, model: str) -> str | None:
    """Return the key of the catalog model with this name, or else of the one of the same generation."""
    for key, known_model in PROCESSOR_MODELS.items():
        if known_model.name == model:
            return key
    for maker, pattern, key in _GENERATIONS:
        if maker == vendor and re.search(pattern, model.lower()):
            return key
    return None
