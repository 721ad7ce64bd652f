"""The warnings on a draft that leaves out some of what was selected. The rest works, so they aren't refusals."""

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.harm import Harm
from hvgui.cluster.results.harm_answer import few_names
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import plural
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request, vm_name

RefusedPart = tuple[Request | VmId | str, Problem]
"""A request that is left out, a VM for which none was found, or the name of a new VM, with its first refusal."""


def with_left_out(harm: Harm, cluster: Cluster, refused: Iterable[RefusedPart]) -> Harm:
    """Return the harm of the other requests with the warnings on these."""
    return replace(harm, caveats=(*left_out_warnings(cluster, refused), *harm.caveats))


def left_out_warnings(cluster: Cluster, refused: Iterable[RefusedPart], *, is_over: bool = False) -> list[Remark]:
    """Return one warning for each cause, with the reason and the code of its first refusal."""
    names_by_code: dict[str, list[str]] = {}
    first_by_code: dict[str, Problem] = {}
    for request, refusal in refused:
        names_by_code.setdefault(refusal.code, []).append(_name_of(cluster, request))
        first_by_code.setdefault(refusal.code, refusal)
    verbs = ("was", "were") if is_over else ("is", "are")
    warnings = []
    for code, names in names_by_code.items():
        text = f"{few_names(names)} {plural(len(names), *verbs)} left out. {first_by_code[code]}"
        warnings.append(Remark(Rating.WARNING, text, code, names[0]))
    return warnings


def left_out_names(cluster: Cluster, refused: Iterable[RefusedPart]) -> list[str]:
    """Return the name of each VM that is left out."""
    return [_name_of(cluster, part) for part, _ in refused]


def _name_of(cluster: Cluster, part: Request | VmId | str) -> str:
    if isinstance(part, Request):
        return part.object_name(cluster)
    return part if isinstance(part, str) else vm_name(cluster, part)
