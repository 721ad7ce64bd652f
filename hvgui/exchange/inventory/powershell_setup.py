"""What on this computer keeps hvgui's scripts from running, and how to cure each obstacle.

A policy that blocks scripts would also block a script that looks for it, so this is one command without a file. It only
reads, needs nothing that constrained language forbids, and prints names that no language translates. It starts no
other program; hvgui's rights come from `own_rights.py`.
"""

import enum
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

import msgspec

from hvgui.cluster.rules.knowledge.access_barriers import ReadTarget
from hvgui.requests.core.powershell import quoted_list

CLUSTER_MODULE = "FailoverClusters"
HYPER_V_MODULE = "Hyper-V"
UNBLOCK_CURE = (
    "Select Unblock in the properties of hvgui's zip file, and extract it again. Or run Get-ChildItem -Recurse | "
    "Unblock-File in hvgui's folder."
)
COLLECT_ELSEWHERE_CURE = "Run the collector on a management computer, and open its file here."
RIGHTS_CURE = "Run hvgui as administrator, or add your account to the group Hyper-V Administrators and sign in again."
_FEATURES_BY_MODULE = {
    CLUSTER_MODULE: ("RSAT-Clustering-PowerShell", "optional feature Rsat.FailoverCluster.Management.Tools"),
    HYPER_V_MODULE: ("Hyper-V-PowerShell", "Windows feature Microsoft-Hyper-V-Management-PowerShell"),
}
"""What installs each module on a server, and on a desktop."""
_BLOCKING_POLICIES = ("Restricted", "AllSigned")
_POLICIES_THAT_HEED_THE_MARK = ("RemoteSigned", "Unrestricted")
"""The first refuses a downloaded script. The second asks, which fails without a console."""
_LINE = re.compile(r"^hvgui-setup (\w+) ([\w-]*)\s*$", re.MULTILINE | re.ASCII)


class SetupPart(enum.Enum):
    """What the command reads. The values are the titles in Check the connection."""

    POLICY = "Execution policy"
    DOWNLOAD_MARK = "Download mark"
    NETWORK_FOLDER = "Folder on a share"
    LANGUAGE = "Language mode"
    ELEVATION = "Elevation"
    CLUSTER_TOOLS = "Module FailoverClusters"
    HYPER_V_TOOLS = "Module Hyper-V"


class SetupObstacle(NamedTuple):
    """An obstacle on this computer. Its sentences have no names, so that they can be shared."""

    part: SetupPart
    cause: str
    cure: str
    is_certain: bool = True
    """False: it's only a possible cause, and scripts may run in spite of it."""

    @property
    def blocks_script_files(self) -> bool:
        """Whether PowerShell refuses a script before its first line."""
        return self.part in (SetupPart.POLICY, SetupPart.DOWNLOAD_MARK)

    @property
    def is_missing_module(self) -> bool:
        """Whether scripts start in spite of it."""
        return self.part in (SetupPart.CLUSTER_TOOLS, SetupPart.HYPER_V_TOOLS)


class PowerShellSetup(msgspec.Struct, frozen=True):
    """How Windows PowerShell is set up for this account on this computer."""

    group_policy: str | None = ""
    """The execution policy that a group policy sets, which beats Bypass. Empty: none does. None: it wasn't read."""
    is_marked: bool = False
    """Whether one of hvgui's scripts is marked as downloaded."""
    language_mode: str = "FullLanguage"
    is_elevated: bool | None = None
    is_hyper_v_administrator: bool = False
    modules: frozenset[str] = frozenset(_FEATURES_BY_MODULE)
    is_on_share: bool = False
    """Whether hvgui's scripts have a UNC path."""

    @property
    def summary(self) -> str:
        """Return all that was read, as sentences."""
        policy = {None: "not read", "": "not set"}.get(self.group_policy, self.group_policy)
        mark = "The scripts are marked as downloaded." if self.is_marked else ""
        elevation = {True: "hvgui runs as administrator.", False: "hvgui doesn't run as administrator.", None: ""}
        sentences = (
            f"Execution policy by group policy: {policy}. Language mode: {self.language_mode}.",
            f"Modules: {', '.join(sorted(self.modules)) or 'none'}.",
            elevation[self.is_elevated],
            mark,
        )
        return " ".join(filter(None, sentences))

    def find_obstacles(self, target: ReadTarget) -> Iterator[SetupObstacle]:
        """Yield every obstacle to reading a target, also those that only show once the one before is cured."""
        if self.group_policy in _BLOCKING_POLICIES:
            cause = f"A group policy sets the execution policy {self.group_policy}, which blocks hvgui's scripts."
            cure = "Have it changed to RemoteSigned, or use hvgui or its collector on a computer that allows scripts."
            yield SetupObstacle(SetupPart.POLICY, cause, cure)
        if self.is_marked and self.group_policy in (*_BLOCKING_POLICIES, *_POLICIES_THAT_HEED_THE_MARK):
            cause = "hvgui's scripts are marked as downloaded, so PowerShell doesn't run them under a group policy."
            yield SetupObstacle(SetupPart.DOWNLOAD_MARK, cause, UNBLOCK_CURE)
        # Another computer doesn't care whether hvgui is elevated here.
        if target is ReadTarget.THIS_COMPUTER and self.is_elevated is False and not self.is_hyper_v_administrator:
            cause = "hvgui runs neither as administrator nor as a member of Hyper-V Administrators."
            yield SetupObstacle(SetupPart.ELEVATION, cause, RIGHTS_CURE)
        if target is ReadTarget.CLUSTER and CLUSTER_MODULE not in self.modules:
            yield _missing_module(SetupPart.CLUSTER_TOOLS, CLUSTER_MODULE, "a cluster needs")
        if HYPER_V_MODULE not in self.modules:
            yield _missing_module(SetupPart.HYPER_V_TOOLS, HYPER_V_MODULE, "steps on VMs need")
        yield from self._find_possible_causes()

    def _find_possible_causes(self) -> Iterator[SetupObstacle]:
        if self.language_mode != "FullLanguage":
            # That was read with a typed command. A script that the policy allows isn't restricted.
            cause = "Application control may restrict hvgui's scripts to constrained language, as it does commands."
            yield SetupObstacle(SetupPart.LANGUAGE, cause, COLLECT_ELSEWHERE_CURE, is_certain=False)
        if self.is_on_share and self.group_policy in (*_BLOCKING_POLICIES, *_POLICIES_THAT_HEED_THE_MARK):
            cause = "hvgui's folder is on a share, so PowerShell may take its scripts for downloaded ones."
            cure = "Copy the folder to a drive of this computer."
            yield SetupObstacle(SetupPart.NETWORK_FOLDER, cause, cure, is_certain=False)


def _missing_module(part: SetupPart, module: str, who_needs_it: str) -> SetupObstacle:
    on_server, on_desktop = _FEATURES_BY_MODULE[module]
    cause = f"The PowerShell module {module}, which {who_needs_it}, isn't installed."
    cure = f"Run Install-WindowsFeature {on_server} on a server, or add the {on_desktop} on a desktop."
    return SetupObstacle(part, cause, cure)


def describe_obstacles(obstacles: Sequence[SetupObstacle]) -> str:
    """Return each obstacle with its cure. Several are numbered, and the possible causes follow them."""
    texts = [f"{obstacle.cause} {obstacle.cure}" for obstacle in obstacles if obstacle.is_certain]
    if len(texts) > 1:
        texts = [f"({number}) {text}" for number, text in enumerate(texts, start=1)]
    possible = (obstacle for obstacle in obstacles if not obstacle.is_certain)
    texts += (f"Possible cause: {obstacle.cause} {obstacle.cure}" for obstacle in possible)
    return " ".join(texts)


def setup_command(script_paths: Sequence[str]) -> str:
    """Return the text for `-Command`. It has no double quotes, which a Windows command line would spoil."""
    marks = f"Get-Content -LiteralPath {quoted_list(script_paths)} -Stream Zone.Identifier"
    modules = f"Get-Module -ListAvailable -Name {quoted_list(_FEATURES_BY_MODULE)}"
    statements = (
        "$ErrorActionPreference = 'SilentlyContinue'",
        "'hvgui-setup machine ' + (Get-ExecutionPolicy -Scope MachinePolicy)",
        "'hvgui-setup user ' + (Get-ExecutionPolicy -Scope UserPolicy)",
        f"if (({marks}) -match 'ZoneId=[34]') {{ 'hvgui-setup marked yes' }}",
        f"{modules} | ForEach-Object {{ 'hvgui-setup module ' + $_.Name }}",
        # It comes last, so it also shows that the command has run to its end.
        "'hvgui-setup language ' + $ExecutionContext.SessionState.LanguageMode",
    )
    return "; ".join(statements)


def parse_setup(output: str) -> PowerShellSetup | None:
    """Return what the command has printed. None: it hasn't run to its end."""
    lines = _LINE.findall(output)
    values = dict(lines)
    if not values.get("language"):
        return None
    # The computer's policy beats the user's.
    policies = (values.get(scope) or None for scope in ("machine", "user"))
    return PowerShellSetup(
        group_policy=next((policy for policy in policies if policy != "Undefined"), ""),
        is_marked="marked" in values,
        language_mode=values["language"],
        modules=frozenset(value for key, value in lines if key == "module"),
    )
