"""The accepted risks of a lab, which reports and alerts keep quiet about."""

from pathlib import Path
from typing import NamedTuple, Self

from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.lab.file.opening import last_saved_world
from hvgui.lab.health.risk_objects import risks_with_objects
from hvgui.lab.messages.errors import LabError


class LabRisks(NamedTuple):
    """Nothing else of the lab is used: a fix that was only tried there mustn't hide a finding of the real cluster."""

    path: Path
    cluster: str
    accepted: AcceptedRisks

    @classmethod
    def read(cls, path: Path) -> Self:
        """Return the risks of a lab, which isn't changed. Raises LabError."""
        cluster = last_saved_world(path).cluster
        return cls(path, cluster.name, risks_with_objects(cluster))

    def check_cluster(self, name: str) -> None:
        """Raise LabError if the lab is of another cluster, whose findings can have the same keys."""
        if _plain_name(name) != _plain_name(self.cluster):
            raise LabError(
                f"Can't use the risks of {self.path.name} because that is a lab of {self.cluster}. "
                f"Name a lab of {name}."
            )


def _plain_name(name: str) -> str:
    return name.removesuffix(" (simulated)").partition(".")[0].casefold()
