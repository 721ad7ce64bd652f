"""Fields and texts for the hardware of a new server: processors, virtualization and connection speeds."""

from collections.abc import Mapping

from hvgui.cluster.releases.processors import PROCESSOR_MODELS, ProcessorModel
from hvgui.cluster.releases.profiles import Profile
from hvgui.cluster.rules.host_reserve import default_host_reserve_bytes
from hvgui.cluster.values.units import format_bytes, format_link_speed
from hvgui.gui.model.labels.releases import is_of_2008
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import Field, check_box

_LAST_YEAR_OF_2008 = 2009
_USUAL_SPEEDS = tuple(megabits * 125_000.0 for megabits in (100, 1_000, 2_500, 10_000, 25_000, 40_000, 100_000))


def virtualization_field(processor: Field[str], caption: str = "") -> Field[bool]:
    """Create the field for hardware virtualization, which depends on the selected processor."""

    def why_not() -> str:
        model = PROCESSOR_MODELS.get(processor.value)
        if model is None or model.virtualises:
            return ""
        return tr("The {model} doesn't support it.", model=model.name)

    label = caption or tr("Enable hardware &virtualization in the firmware")
    return check_box("hardware virtualisation", label, True, sets="hardware_virtualisation", disabled_reason=why_not)


def processor_titles(profile: Profile | None = None, kept: str = "") -> Mapping[str, str]:
    """Return the titles of the processor models for a release, or of all. `kept` is listed in any case."""
    models = PROCESSOR_MODELS.items()
    return {key: _title(key) for key, model in models if profile is None or key == kept or suits(model, profile)}


def suits(model: ProcessorModel, profile: Profile) -> bool:
    """Return whether a model is offered for a release. Those from the time of 2008 R2 are only offered there."""
    return is_of_2008(profile) or model.year > _LAST_YEAR_OF_2008


def _title(key: str) -> str:
    model = PROCESSOR_MODELS[key]
    slat = "" if model.slat else tr(", no SLAT")
    template = tr("{name} ({year}, {cores} cores{slat})")
    return template.format(name=model.name, year=model.year, cores=model.cores_per_socket, slat=slat)


def server_text(logical: int, memory_bytes: int, *, slat: bool, virtualises: bool = True) -> str:
    """Describe processors, memory, and missing features."""
    sentences = [tr("{logical} logical processors.", logical=logical)]
    if not slat:
        sentences.append(
            tr(
                "Without Second Level Address Translation, shadow page tables use about 10 % of processor time and "
                "1 MB per virtual machine."
            )
        )
    sentences.append(
        tr("The host is assumed to reserve {size}.", size=format_bytes(default_host_reserve_bytes(memory_bytes)))
    )
    if not virtualises:
        sentences.append(tr("Virtual machines can't run on this server because it has no hardware virtualization."))
    return " ".join(sentences)


def speed_titles(*others: float) -> dict[float, str]:
    """Return the usual speeds and the existing ones, by bytes per second."""
    return {speed: format_link_speed(speed) for speed in sorted({*_USUAL_SPEEDS, *others})}
