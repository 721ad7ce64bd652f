"""Requests that let a whole site, rack or chassis fail, and restore it: every server and every SAN in it."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.fault_domains import FaultDomain, has_witness, nodes_in, places, sans_in
from hvgui.cluster.membership import has_witness_without_site
from hvgui.requests.faults import CrashNode, PowerOnNode
from hvgui.requests.network_faults import FailWitnessShare, RestoreWitnessShare
from hvgui.requests.powershell import comment
from hvgui.requests.problems import Problem, blockers, warning
from hvgui.requests.request import Request, node_names
from hvgui.requests.storage_faults import FailSan, RestoreSan
from hvgui.requests.storage_losses import loss_warnings, vms_on_san


class PlaceRequest(Request, frozen=True):
    """The base of the requests on one site, rack or chassis. One of the names is enough."""

    site: str = ""
    rack: str = ""
    chassis: str = ""

    @property
    def place(self) -> FaultDomain:
        """Return the site, rack or chassis that the names describe."""
        return FaultDomain(self.site, self.rack, self.chassis)

    def names(self, cluster: Cluster) -> dict[str, str]:
        place = self.place
        within = f" in {self.site}" if self.site and place.name != self.site else ""
        return {**super().names(cluster), "place": f"the {place.kind} {place.name}{within}"}

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        place, name = self.place, self.names(cluster)["place"]
        if not place.name:
            text = "No site, rack or chassis was given."
            return (Problem("no-place", text, "Enter the name of one."),)
        if not nodes_in(cluster, place) and not sans_in(cluster, place) and not has_witness(cluster, place):
            text = f"No node or storage system of {cluster.name} is in {name}."
            names = ", ".join(dict.fromkeys(one.name for one in places(cluster) if one.kind == place.kind))
            remedy = f"Use one of these: {names}." if names else f"Set the {place.kind} of nodes first."
            return (Problem("no-such-place", text, remedy),)
        return self.place_problems(cluster, name)

    def place_problems(self, cluster: Cluster, name: str) -> tuple[Problem, ...]:
        """Return why the request is impossible, and warnings. `name`: the place in words."""
        raise NotImplementedError

    def parts(self, cluster: Cluster) -> tuple[Request, ...]:
        """Return the requests on single servers and SANs that do the same, except those without an effect."""
        raise NotImplementedError


def _possible(cluster: Cluster, requests: tuple[Request, ...]) -> tuple[Request, ...]:
    return tuple(one for one in requests if not blockers(one.check(cluster)))


class FailPlace(PlaceRequest, frozen=True, tag="fail-fault-domain"):
    """Cut the power of a whole site, rack or chassis: its servers, SANs and witness fail in the same instant."""

    acts_over_time = True
    title_text = "Simulate failure of {place}"

    def parts(self, cluster: Cluster) -> tuple[Request, ...]:
        sans = (FailSan(san) for san in sans_in(cluster, self.place))
        witness = (FailWitnessShare(),) if has_witness(cluster, self.place) else ()
        return _possible(cluster, (*(CrashNode(node) for node in nodes_in(cluster, self.place)), *sans, *witness))

    def place_problems(self, cluster: Cluster, name: str) -> tuple[Problem, ...]:
        if not self.parts(cluster):
            return (Problem("failed-already", f"All servers and storage systems in {name} have already failed."),)
        nodes, sans = nodes_in(cluster, self.place), [cluster.sans[san] for san in sans_in(cluster, self.place)]
        inside = {vm for node in nodes for vm in cluster.vms_on(node)}
        running = sum(cluster.vms[vm].state.holds_memory for vm in inside)
        found: tuple[Problem, ...] = ()
        if running:
            count = "One virtual machine" if running == 1 else f"{running} virtual machines"
            found = (warning("vms-die", f"{count} in {name} will fail."),)
        above = sorted({vm for san in sans for vm in vms_on_san(cluster, san.id)} - inside)
        found += loss_warnings(cluster, tuple(above), *(replace(san, up=False) for san in sans))
        return (*found, *self._witness_problems(cluster, name))

    def _witness_problems(self, cluster: Cluster, name: str) -> Iterator[Problem]:
        """Warn that the file share witness fails as well, or that it's only assumed to survive."""
        if has_witness(cluster, self.place):
            yield warning("witness-fails", f"The file share witness is in {name}, so its vote is lost as well.")
        elif self.place.kind == "site" and has_witness_without_site(cluster):
            text = f"The file share witness has no site, so it's assumed to survive the failure of {name}."
            yield warning("witness-without-site", text, "Set its site in the quorum settings.")

    def powershell(self, cluster: Cluster) -> str:
        names = self.names(cluster)["place"]
        nodes = node_names(cluster, nodes_in(cluster, self.place))
        return comment(f"No cmdlet lets {names} fail. Turn off its servers{f': {nodes}' if nodes else ''}.")


class RestorePlace(PlaceRequest, frozen=True, tag="restore-fault-domain"):
    """Give a site, rack or chassis its power back: its SANs are available again, and its servers boot and join."""

    title_text = "Restore {place}"

    def parts(self, cluster: Cluster) -> tuple[Request, ...]:
        nodes = (PowerOnNode(node) for node in nodes_in(cluster, self.place))
        witness = (RestoreWitnessShare(),) if has_witness(cluster, self.place) else ()
        return _possible(cluster, (*(RestoreSan(san) for san in sans_in(cluster, self.place)), *witness, *nodes))

    def place_problems(self, cluster: Cluster, name: str) -> tuple[Problem, ...]:
        if self.parts(cluster):
            return ()
        return (Problem("up-already", f"All servers and storage systems in {name} are already on."),)

    def powershell(self, cluster: Cluster) -> str:
        nodes = node_names(cluster, nodes_in(cluster, self.place))
        return comment(f"Turn on the storage systems first, then the servers{f': {nodes}' if nodes else ''}.")
