"""Checks of the names of sites and racks, and of whether a release has them."""

from hvgui.cluster.cluster import Cluster
from hvgui.requests.core.problems import Problem

MAX_PLACE_NAME_LENGTH = 80


def fault_domain_release_problems(cluster: Cluster) -> tuple[Problem, ...]:
    """Check that the cluster's release supports sites and racks."""
    if cluster.profile.failures.preferred_site:
        return ()
    text = f"Windows Server {cluster.profile.title} doesn't support sites and racks."
    return (Problem("no-fault-domains", text, "Use a cluster of Windows Server 2016 or later."),)


def place_name_problems(what: str, name: str) -> tuple[Problem, ...]:
    """Check the name of a site or a rack."""
    if len(name) <= MAX_PLACE_NAME_LENGTH and name == name.strip() and name.isprintable():
        return ()
    text = f"The name of a {what} has up to {MAX_PLACE_NAME_LENGTH} characters on one line, and no spaces around it."
    return (Problem("name", text, "Enter another name."),)


def site_problems(cluster: Cluster, site: str) -> tuple[Problem, ...]:
    """Check that the release supports sites, and that this is a valid site name."""
    return fault_domain_release_problems(cluster) or place_name_problems("site", site)


def sites_of(cluster: Cluster) -> tuple[str, ...]:
    """Return the sites that contain nodes of the cluster, by name."""
    return tuple(sorted({node.site for node in cluster.member_nodes if node.site}))
