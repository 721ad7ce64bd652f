"""Does Health find something new after a request whose forecast was green and silent?

Each lab is drawn from its number, and gets requests of the whole catalogue. Health looks at the lab with and without
the request at the same moment. A request that does no harm stays, so that the lab drifts toward its limits.
`--seed N --cases 60` repeats one lab. The exit code is 1 if a find isn't in `EXPECTED`.
"""

import argparse
import contextlib
import sys
from collections import Counter
from collections.abc import Iterator
from fnmatch import fnmatch
from itertools import count, islice
from pathlib import Path
from random import Random
from typing import NamedTuple

from hvgui import Lab
from hvgui.cluster.results.brief import RedundancyNote
from hvgui.lab.health.check import evidence_of, findings_of
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.request import Request
from hvgui.requests.health.report import HealthFinding
from tests.bench.measuring import say
from tests.harness.answers.drawn_requests import RequestDrawer
from tests.harness.clusters.tight_labs import tight_lab

EXPECTED = {
    "correct-* *": "A correction only enters the truth, which was as bad before.",
    "set-domain-controller no-controller": "This correction only names the VM, which was down before.",
    "*-node node": "Taking the node out of service is the request's purpose.",
    "stop-cluster-service node": "Taking the node out of service is the request's purpose.",
    "shut-down-cluster *": "Stopping everything is the request's purpose.",
    "*-maintenance *": "Maintenance is the request's purpose, and ends again.",
    "take-volume-offline storage": "That the volume is offline is the request's purpose.",
    "turn-on-redirected-access storage": "Redirected access is the request's purpose.",
    "present-lun validate:storage.potential": "The request says which nodes have the LUN, and Health repeats that.",
    "set-reservations validate:storage.reservation": "The request describes a SAN, and Health repeats that.",
    "set-link-speed validate:network.speed": "The request describes a link. Health compares it with the others.",
    "new-server validate:network.speed": "The request describes links. Health compares them with the others.",
    "* runs-out": "Health extends the growth of past months to a date. A job only answers for today's margins.",
    "pause patch-night": "A paused VM can't be drained until it's resumed, as the user knows.",
}
"""Why a find is no fault, by a pattern of `request finding`."""

_CASES_PER_LAB = 60
_MANY_VMS = 30
"""A larger lab gets a third of the requests, and follows each for a shorter time."""
_SAMPLES = Path(__file__).resolve().parents[3] / "resources" / "samples"
_GIVEN_LABS = (
    *("article-lab-4", "small-business-2", "medium-business-6", "hyperconverged-2", "inherited-cluster"),
    *(str(_SAMPLES / name) for name in ("inherited-september.json", "inherited-bad-night.json", "one-host.json")),
)
_FAILURES = (
    *("crash-*", "fail-*", "hang-*", "cut-link", "partition-network", "misconfigure-node"),
    *("start-chaos", "set-heartbeat-loss", "restore-later"),
)
_DEPEND_ON_VALUES = ("start", "new-vm", "clone-vm", "add-disks", "set-memory", "live-migrate", "move-storage")
"""These are drawn a dozen times as often."""
_KINDS_WITH_CAUSES = ("validate", "overload", "sites", "full-nodes")


class Find(NamedTuple):
    """Something that Health finds worse after a green and silent forecast."""

    name: str
    """The request's kind and the finding's kind."""
    details: str

    @property
    def is_expected(self) -> bool:
        return any(fnmatch(self.name, pattern) for pattern in EXPECTED)


def _lab_of(seed: int) -> Lab:
    """Every sixth is a sample or an example inventory. In the others, a node can nearly always just fail."""
    if seed % 6:
        return tight_lab(Random(seed), fullness=(0.75, 1.0))
    return Lab.load(_GIVEN_LABS[seed // 6 % len(_GIVEN_LABS)])


def _troubles(lab: Lab) -> dict[str, HealthFinding]:
    """Return the warnings and critical findings of Health's first look, which simulates no failure."""
    findings = findings_of(evidence_of(lab.world, lambda: None))
    return {finding.key: finding for finding in findings if finding.severity.rating.is_trouble}


def _kind_of(key: str) -> str:
    """Return a finding's key without the name of its object."""
    kind, _, rest = key.partition(":")
    return f"{kind}:{rest.split()[0]}" if kind in _KINDS_WITH_CAUSES and rest else kind


def _worse_findings(before: Lab, after: Lab) -> Iterator[HealthFinding]:
    """Yield each finding that is new, graver, or a quarter nearer."""
    old = _troubles(before)
    new = _troubles(after)
    renamed = {(_kind_of(key), finding.severity) for key, finding in old.items() if key not in new}
    for key, finding in new.items():
        earlier = old.get(key)
        if earlier is None:
            is_worse = (_kind_of(key), finding.severity) not in renamed
        else:
            is_nearer = finding.days_left is not None and finding.days_left < 0.75 * (earlier.days_left or 0)
            is_worse = is_nearer or finding.severity.is_worse_than(earlier.severity)
        if is_worse:
            yield finding


def _is_green_and_silent(forecast: Forecast) -> bool:
    if forecast.result != "succeeded" or forecast.problems or forecast.consequences.warning:
        return False
    if any(isinstance(caveat, RedundancyNote) for caveat in forecast.harm.caveats):
        return False
    ratings = [forecast.harm.rating]
    if forecast.brief is not None:
        ratings += [forecast.brief.rating, *(remark.rating for remark in forecast.brief.remarks)]
    return not any(rating.is_trouble for rating in ratings)


def _try_request(lab: Lab, request: Request) -> tuple[Lab, list[Find]]:
    """Return the lab to go on with, and the finds."""
    before = lab.fork()
    after = lab.fork()
    after.ask(request)
    with contextlib.suppress(TimeoutError):  # Health then sees the work under way.
        after.run_until_idle(at_most_hours=0.5 if len(lab.vms) <= _MANY_VMS else 0.1)
    after.run(seconds=90)
    before.run(seconds=after.now_seconds - lab.now_seconds)
    worse = list(_worse_findings(before, after))
    if not worse:
        is_calm = all(node.is_up for node in after.nodes)
        is_as_busy = sum(vm.is_running for vm in after.vms) >= sum(vm.is_running for vm in lab.vms)
        return (after if is_calm and is_as_busy else lab), []
    if not _is_green_and_silent(lab.forecast(request)):  # Forecasts cost the most, so they come last.
        return lab, []
    kind = request.__struct_config__.tag
    return lab, [Find(f"{kind} {_kind_of(finding.key)}", f"{finding.sentence} {request!r:.300}") for finding in worse]


def _cases_of(seed: int) -> Iterator[list[Find]]:
    """Yield the finds of each request in one lab."""
    lab = _lab_of(seed)
    dice = Random(seed)
    kinds = [kind for kind in REQUEST_TYPES if not any(fnmatch(kind, pattern) for pattern in _FAILURES)]
    deck = [*kinds, *_DEPEND_ON_VALUES * 12]
    left_count = _CASES_PER_LAB if len(lab.vms) <= _MANY_VMS else _CASES_PER_LAB // 3
    for kind in dice.sample(deck, len(deck)):
        request = RequestDrawer(dice, lab.world.cluster).accepted(REQUEST_TYPES[kind])
        if request is None:
            continue
        lab, finds = _try_request(lab, request)
        yield [find._replace(details=f"seed {seed}: {find.details}") for find in finds]
        left_count -= 1
        if not left_count:
            return


def main() -> int:
    """Print each unexpected find, and then how often each kind was found."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--cases", type=int, default=2_000)
    arguments = parser.parse_args()
    cases = (finds for seed in count(arguments.seed) for finds in _cases_of(seed))
    counts: Counter[str] = Counter()
    unexpected_count = 0
    for finds in islice(cases, arguments.cases):
        for find in finds:
            counts[find.name] += 1
            if not find.is_expected:
                unexpected_count += 1
                say(f"{find.name}, {find.details}")
    for name, find_count in sorted(counts.items()):
        say(f"{find_count:4}  {name}")
    say(f"{arguments.cases} requests, {unexpected_count} went wrong")
    return int(bool(unexpected_count))


if __name__ == "__main__":
    sys.exit(main())
