"""Makes parameters of the paths in a step that the lab doesn't know. See `requests/core/asked_folders.py`."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.runbook.core.plan import Parameter, RunbookStep
from hvgui.requests.core.asked_folders import FolderQuestions
from hvgui.requests.core.powershell import quoted


def with_folder_parameters(step: RunbookStep, *clusters: Cluster) -> RunbookStep:
    """Return the step with a parameter for each such path, which it and the preflight check first of all.

    Guards can so be written with the lab's paths. Call it again after adding some: what is rewritten stays as it is.
    """
    questions = FolderQuestions(*clusters)

    def rewritten(lines: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(map(questions.rewritten, lines))

    step = replace(
        step,
        before=rewritten(step.before),
        run=rewritten(step.run),
        after=rewritten(step.after),
        left_behind=rewritten(step.left_behind),
    )
    if not questions.asked:
        return step
    guards = tuple(question.guard for question in questions.asked)
    parameters = (Parameter(question.variable, quoted(question.prompt)) for question in questions.asked)
    return replace(
        step,
        early=tuple(dict.fromkeys((*guards, *step.early))),
        before=(*guards, *(line for line in step.before if line not in guards)),
        run=tuple(line for line in step.run if line not in guards),
        parameters=tuple(dict.fromkeys((*step.parameters, *parameters))),
    )
