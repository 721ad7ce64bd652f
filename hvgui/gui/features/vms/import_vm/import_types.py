"""Hyper-V Manager's three types of import, with their names in the form and in the dialog's title."""

import enum

from hvgui.exchange.imports.copy_plan import CopyChoices
from hvgui.gui.features.vms.import_vm.job import ImportJob
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.choices import Choice


class ImportType(enum.Enum):
    """What an import does with the unique ID and the files of an export."""

    COPY = "copy"
    RESTORE = "restore"
    REGISTER = "register"

    @classmethod
    def of(cls, choices: CopyChoices) -> ImportType:
        """Return the type of a planned import. One with a new ID is a copy, even if it uses its files in place."""
        if not choices.restores:
            return cls.COPY
        return cls.REGISTER if choices.in_place else cls.RESTORE


_NAMES = {
    ImportType.COPY: "Copy (new ID)",
    ImportType.RESTORE: "Restore (existing ID)",
    ImportType.REGISTER: "Register in place",
}
_TITLES = {
    ImportType.COPY: "Import with new ID",
    ImportType.RESTORE: "Restore with existing ID",
    ImportType.REGISTER: "Register in place",
}
_EXPLANATIONS = {
    ImportType.COPY: "The VM gets a new unique ID, so that it can run beside its original.",
    ImportType.RESTORE: "The VM keeps its unique ID, name, MAC addresses and SID. Its files are copied.",
    ImportType.REGISTER: "The VM keeps its unique ID, name, MAC addresses and SID. Its files are used where they are.",
}


def type_choices(why_id_is_taken: str) -> list[Choice[ImportType]]:
    """Return the entries of the form's list. With a reason, only the copy can be selected."""
    return [
        Choice(kind, tr(name), reason="" if kind is ImportType.COPY else why_id_is_taken)
        for kind, name in _NAMES.items()
    ]


def type_explanation(kind: ImportType) -> str:
    """Return what a type does."""
    return tr(_EXPLANATIONS[kind])


def title_of(job: ImportJob) -> str:
    """Return the title of the dialog, which follows the type."""
    plan = job.draft.plan
    origin = job.origin
    # A job that was made from a task has no plan, and its task doesn't say whether the files were copied.
    if not plan.copies and origin is not None and any(vm.guid == origin.guid for vm in job.records):
        return tr("Import with existing ID")
    return tr(_TITLES[ImportType.of(plan.choices)])
