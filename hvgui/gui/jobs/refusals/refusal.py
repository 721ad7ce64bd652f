"""Finds the refusal of a draft, and words the answer that stands above its picture."""

from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.versions import binding_features
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.jobs.answers.sentences import with_explanations
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.drafts.draft import Draft
from hvgui.requests.core.lack_of_room import LackOfMemory, LackOfRoom, LackOfSpace
from hvgui.requests.core.problems import Problem, Severity
from hvgui.requests.core.request import Request
from hvgui.requests.placing.migration_bookings import Migration

OLDER_PROCESSOR = "processor-features"
OTHER_VENDOR = "processor-vendor"


class RefusedRequest(NamedTuple):
    """A request with the first problem that refuses it."""

    request: Request
    problem: Problem

    @property
    def between_processors(self) -> Migration | None:
        """The migration, if the target's processor refuses it."""
        if isinstance(self.request, Migration) and self.problem.code in (OLDER_PROCESSOR, OTHER_VENDOR):
            return self.request
        return None

    def has_its_objects(self, cluster: Cluster) -> bool:
        """Return False if one was removed, and the form is yet to be checked again."""
        request, problem = self
        if isinstance(request, Migration) and (request.vm not in cluster.vms or request.to not in cluster.nodes):
            return False
        if isinstance(problem, LackOfMemory):
            return problem.node in cluster.nodes
        return not isinstance(problem, LackOfSpace) or problem.place.exists_in(cluster)


def first_refused(draft: Draft) -> RefusedRequest | None:
    """Return the refusal that an answer leads with. What only wasn't read is none."""
    for request, problems in draft.checks:
        for problem in problems:
            if problem.severity is Severity.BLOCKER:
                return RefusedRequest(request, draft.for_all_requests(problem))
    return None


def above_picture(brief: Brief, cluster: Cluster, refused: RefusedRequest) -> Brief:
    """Return the answer in a few words, because the picture has the details."""
    problem = refused.problem
    if brief.code != problem.code:
        return brief
    if isinstance(problem, LackOfMemory):
        return _on_room(brief, tr("{node} has too little memory", node=cluster.nodes[problem.node].name), problem)
    if isinstance(problem, LackOfSpace):
        return _on_room(brief, tr("{place} has too little space", place=problem.place.name_in(cluster)), problem)
    if migration := refused.between_processors:
        return with_explanations(_on_processors(brief, cluster, migration), [str(problem)])
    return brief


def _on_room(brief: Brief, headline: str, lack: LackOfRoom) -> Brief:
    missing = Figure(format_bytes(lack.needed_bytes - max(0, lack.free_bytes)), tr("missing"), Rating.BAD)
    brief = replace(brief, sentence=headline, outcome=lack.message, figures=(missing,))
    return with_explanations(brief, [str(lack)])


def _on_processors(brief: Brief, cluster: Cluster, migration: Migration) -> Brief:
    vm = cluster.vms[migration.vm]
    target = cluster.nodes[migration.to]
    if brief.code == OTHER_VENDOR:
        headline = tr("{vm} can't keep running on {vendor}", vm=vm.name, vendor=target.processor.vendor)
        return replace(brief, sentence=headline, outcome=tr("Compatibility only works within one manufacturer."))
    count = len(set(binding_features(cluster, vm)).difference(target.processor.features))
    if not count:
        return brief  # Another VM on its LUN uses them.
    outcome = tr("Compatibility would hide the newer instructions.")
    if vm.processor_compatibility:
        outcome = tr("After a restart, it only uses what all nodes have.")
    headline = tr("{node}'s processor is too old for {vm}", node=target.name, vm=vm.name)
    missing = Figure(str(count), counted(count, "feature missing", "features missing"), Rating.BAD)
    return replace(brief, sentence=headline, outcome=outcome, figures=(missing,))
