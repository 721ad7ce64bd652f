"""Makes parameters of the switches in a step if no host's switches were read. The lab names them after networks."""

import re

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import GapCause, Topic
from hvgui.cluster.rules.knowledge.facts import gap_of
from hvgui.exchange.runbook.core.plan import Parameter, RunbookStep, code_of
from hvgui.requests.core.asked_folders import variable_for
from hvgui.requests.core.powershell import LITERAL_OR_COMMENT, quoted, quoted_pattern

_BEFORE_A_SWITCH = re.compile(
    r"""
    (?: SwitchName(?:\ -eq)?
      | Get-VMSwitch\b [^|]* \|\ Where-Object\ \{\ \$_\.Name\ -eq
      | Assert-HasSwitch\ '' (?:\ '',)*
    )\ $
    | \$_\.SwitchName\b .* @\( (?:'',\ )* $
    """,
    re.VERBOSE,
)
"""The code in front of a literal that names a switch. Elsewhere, the same name is that of the network."""
_BEFORE_A_PATTERN = re.compile(r"-VM\w*\b[^|]* -SwitchName $")


def with_switch_parameters(step: RunbookStep, cluster: Cluster) -> RunbookStep:
    """Return the step with a parameter in place of each switch whose name the lab has made up."""
    if not _has_no_read_switches(cluster):
        return step
    names = [network.name for network in cluster.networks.values()]
    networks = {literal(name): name for name in names for literal in (quoted, quoted_pattern)}
    parameters = dict.fromkeys(step.parameters)

    def asked_for(text: re.Match[str]) -> str:
        network = networks.get(text[0])
        code_before = code_of(text.string[: text.start()])
        if network is None or not _BEFORE_A_SWITCH.search(code_before):
            return text[0]
        prompt = quoted(f"The name of the virtual switch for the network {network}")
        parameter = Parameter(variable_for("SwitchFor", network), prompt)
        parameters[parameter] = None
        if _BEFORE_A_PATTERN.search(code_before):
            return f"([WildcardPattern]::Escape(${parameter.name}))"
        return f"${parameter.name}"

    def rewritten(lines: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(LITERAL_OR_COMMENT.sub(asked_for, line) for line in lines)

    step = replace(step, before=rewritten(step.before), run=rewritten(step.run), after=rewritten(step.after))
    return replace(step, parameters=tuple(parameters))


def _has_no_read_switches(cluster: Cluster) -> bool:
    members = cluster.member_nodes
    gaps = [gap_of(cluster, Topic.SWITCHES, node) for node in members]
    return bool(gaps) and all(gap is not None and gap.cause is not GapCause.UNCLEAR for gap in gaps)
