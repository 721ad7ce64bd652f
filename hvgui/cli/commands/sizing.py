"""Sizing for `hvgui inventory`: plans a cluster that can host a table of VMs, such as an RVTools export."""

import argparse
from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import asdict, replace

from hvgui.cli.terminal import BadInputError, progress
from hvgui.cluster.records.events import Level
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.host_reserve import HOST_RESERVE_FORMULA
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes, format_compared_bytes, parse_bytes, parse_drive_bytes
from hvgui.exchange.findings import Finding
from hvgui.exchange.tables.headings import ColumnMeaning
from hvgui.exchange.tables.opening import OpenedTable, open_table
from hvgui.exchange.tables.out_of_memory import out_of_memory_as_sentence
from hvgui.exchange.tables.questions import OpenQuestionError
from hvgui.exchange.tables.sheets import READ, UNUSED, sheet_subject
from hvgui.exchange.tables.sized_lab import SizedLab, build_sized_lab
from hvgui.exchange.tables.sizing import calculate_sizing, propose_node_count
from hvgui.exchange.tables.sizing_plan import (
    POOL_RESILIENCIES,
    NewNodes,
    NewPool,
    PlannedPool,
    SizingPlan,
    chosen_vms,
    plan_problem,
    with_fewest_nodes,
)
from hvgui.exchange.tables.sizing_result import Proposal, Sizing
from hvgui.exchange.tables.summary import describe_vm, summarize
from hvgui.exchange.tables.table import ColumnUse, ListedInventory, SourceTable, TableError, TableQuestion, VmLimit

_MAX_UNUSED = 12
"""Maximum columns listed per sheet. --json lists all."""
_CLUSTER_OPTIONS = (
    ("--name", "cluster_name", "NAME", "name of the planned cluster"),
    ("--platform", "profile", "PLATFORM", "release of Windows Server: '2019', '2022' (the default), '2025' ..."),
    ("--nodes", "node_count", "N", "new nodes instead of the hosts in the table (default: the fewest with N-1)"),
    ("--processor", "processor", "MODEL", "processor model of new nodes: xeon-gold-6430, epyc-9354 ..."),
    ("--sockets", "sockets", "N", "processors in each new node"),
    ("--memory", "memory", "SIZE", "memory of each new node, such as 512GB"),
    (
        "--host-reserve",
        "host_reserve",
        "SIZE",
        f"memory that each node keeps for itself (default: {HOST_RESERVE_FORMULA})",
    ),
    (
        "--storage",
        "storage",
        "SIZE",
        "size of the shared storage (default: as in the table, or as needed), or 'direct'",
    ),
    ("--drives", "drives", "N", "with Storage Spaces Direct: drives in each node (default 6)"),
    ("--drive-size", "drive_size", "SIZE", "size of each of those drives as it is sold (default 3.84TB)"),
    (
        "--resiliency",
        "resiliency",
        "KIND",
        "such as 'dual parity' (default: three-way mirror)",
    ),
)


class TablePlan(NamedTuple):
    """The table that was read, and the cluster that was planned for it."""

    listed: ListedInventory
    sizing: Sizing
    proposal: Proposal
    lab: SizedLab
    are_nodes_assumed: bool
    """Whether neither the table nor the options specify the size of the nodes."""
    left_out_off: tuple[str, ...] = ()
    """Names of the VMs that aren't planned because they are off."""


def add_table_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the arguments of `hvgui inventory` that apply only to tables."""
    table = parser.add_argument_group("for tables")
    table.add_argument(
        "--cluster",
        dest="clusters",
        nargs="+",
        metavar="NAME",
        help="only VMs of these clusters; * matches any text",
    )
    table.add_argument(
        "--sheet",
        dest="sheets",
        nargs="+",
        action="extend",
        metavar="NAME",
        help="only VMs of these sheets; * matches any text (default: all sheets that list VMs)",
    )
    table.add_argument("--include-off", action="store_true", help="include VMs that are off, with room to start them")
    table.add_argument("--include-templates", action="store_true", help="include templates")
    for option, name, metavar, meaning in _CLUSTER_OPTIONS:
        table.add_argument(option, dest=name, metavar=metavar, help=meaning)
    table.add_argument("--profile", metavar="PLATFORM", help="the former name of --platform")
    table.add_argument("--no-reserve", action="store_true", help="let volumes use the pool's reserve for repairs")
    table.add_argument(
        "--vcpus-per-core",
        type=float,
        metavar="N",
        help="maximum number of virtual processors per core (default 4; 0: no limit)",
    )
    table.add_argument(
        "--growth", type=float, default=0.0, metavar="PERCENT", help="expected growth of the VMs in percent"
    )
    table.add_argument("--years", type=int, default=1, metavar="N", help="years over which --growth is compounded")
    table.add_argument(
        "--column",
        dest="columns",
        action="extend",
        nargs="+",
        metavar="FIELD=HEADING",
        help="the meaning of a column that wasn't recognized: name, processors, memory, assigned, disk, used, "
        "state, template, generation, host, cluster, system or network",
    )
    table.add_argument(
        "--answer",
        dest="answers",
        nargs="+",
        action="extend",
        metavar="SUBJECT=ANSWER",
        help="the answer to a question about the table, such as Memory=GB",
    )


def table_options(options: argparse.Namespace) -> list[str]:
    """Return the options for tables that were given."""
    given = {
        **{option: getattr(options, name) is not None for option, name, _, _ in _CLUSTER_OPTIONS},
        "--cluster": options.clusters,
        "--sheet": options.sheets,
        "--include-off": options.include_off,
        "--include-templates": options.include_templates,
        "--no-reserve": options.no_reserve,
        "--vcpus-per-core": options.vcpus_per_core is not None,
        "--growth": options.growth,
        "--years": options.years != 1,
        "--column": options.columns,
        "--answer": options.answers,
    }
    return [option for option, value in given.items() if value]


def planned_lab(options: argparse.Namespace) -> TablePlan:
    """Return whether the VMs fit, and the planned cluster. Raises BadInputError."""
    try:
        with out_of_memory_as_sentence(Path(options.file).name):
            listed = _read_table(options)
            plan = _plan(options, listed)
            proposal = propose_node_count(listed, plan)
            if plan.new_nodes is not None and options.node_count is None and proposal.count is not None:
                plan = replace(plan, new_nodes=replace(plan.new_nodes, count=proposal.count))
            elif options.node_count is None and plan_problem(listed, plan):
                plan = with_fewest_nodes(plan)
            sizing = calculate_sizing(listed, plan)
            lab = build_sized_lab(listed, plan, sizing)
    except OpenQuestionError as error:
        raise BadInputError(f"{error} Or use {_how_to_answer(error.question)}.") from None
    except (TableError, ValueError) as error:
        text = str(error)
        raise BadInputError(text if text.endswith(".") else f"{text}.") from None
    if plan.new_nodes is not None and (options.memory is None or options.processor is None):
        nodes = f"{len(sizing.nodes)} new nodes with {_hardware(proposal)}"
        text = f"The plan assumes {nodes}. Describe yours with --nodes, --memory, --processor and --sockets."
        findings = (Finding(Level.WARNING, "nodes", text), *lab.findings)
        lab = replace(lab, findings=tuple(sorted(findings, key=lambda finding: -finding.severity)))
    off = sorted({*chosen_vms(listed, replace(plan, with_off=True))} - {*chosen_vms(listed, plan)})
    are_nodes_assumed = plan.new_nodes is not None and options.memory is None
    return TablePlan(listed, sizing, proposal, lab, are_nodes_assumed, tuple(listed.vms[vm].name for vm in off))


def _read_table(options: argparse.Namespace) -> ListedInventory:
    with progress("Reading") as bar:
        opened = open_table(Path(options.file), lambda sheet: bar.reached(0, 1, sheet), _vm_limit(options))
    columns, disk_headings = _chosen_columns(opened, options.columns or ())
    answers = {}
    for text in options.answers or ():
        subject, _, answer = text.rpartition("=")
        answers[subject.strip()] = answer.strip()
    further_disks = dict.fromkeys(_headings_in(opened.table, disk_headings)[1:], "disk")
    listed = opened.read(columns, _selected_sheets(opened, options.sheets) | answers | further_disks)
    subjects = [question.subject for question in listed.questions]
    for subject in answers:
        if subject.casefold() not in map(str.casefold, subjects):
            raise ValueError(
                f"--answer: there is no question about '{subject[:60]}'. Questions: {', '.join(subjects) or 'none'}"
            )
    return listed


def _chosen_columns(opened: OpenedTable, assignments: Sequence[str]) -> tuple[dict[ColumnMeaning, str], list[str]]:
    """Return the heading for each meaning after `--column`, and all that it names as disks. Raises ValueError."""
    meanings = {meaning.value: meaning for meaning in ColumnMeaning}
    columns = dict(opened.columns)
    disk_headings = []
    for text in assignments:
        name, equals, heading = text.partition("=")
        field = meanings.get(name.strip().lower())
        if field is None or not equals:
            fields = ", ".join(meanings)
            raise ValueError(f"--column: '{text[:60]}' isn't valid. Use memory='RAM GB', with one of {fields}")
        columns = {meaning: chosen for meaning, chosen in columns.items() if chosen != heading}
        if field is ColumnMeaning.DISK and heading:
            disk_headings.append(heading)
            heading = disk_headings[0]
        columns[field] = heading
    columns = {meaning: heading for meaning, heading in columns.items() if heading}
    if opened.table is not None and ColumnMeaning.NAME not in columns:
        headings = ", ".join(heading for heading in opened.table.headings if heading)[:300]
        raise ValueError(
            f"{opened.title}: no column with the names of the VMs was found. Select it with --column name=HEADING; "
            f"the headings are: {headings or 'none'}"
        )
    return columns, disk_headings


def _selected_sheets(opened: OpenedTable, patterns: Sequence[str] | None) -> dict[str, str]:
    """Return the answers that select these sheets and leave out the others."""
    if patterns is None:
        return {}
    names = opened.sheet_names
    for pattern in patterns:
        if not any(_matches(name, pattern) for name in names):
            available = _name_list(names, _MAX_UNUSED)
            raise ValueError(f"The sheet '{pattern[:60]}' wasn't found in {opened.title}. Available: {available}.")
    selected = {name for name in names if any(_matches(name, pattern) for pattern in patterns)}
    return {sheet_subject(name): READ if name in selected else UNUSED for name in names}


def _headings_in(table: SourceTable | None, names: Sequence[str]) -> list[str]:
    """Return headings as the table spells them. Raises ValueError for one that it doesn't have."""
    if table is None:
        return []
    spellings = []
    for name in names:
        place = table.headings.index(name) if name in table.headings else table.place(name)
        if place is None:
            headings = ", ".join(heading for heading in table.headings if heading)[:300]
            raise ValueError(f"--column: the table has no column '{name[:60]}'. Its columns are: {headings}")
        spellings.append(table.headings[place])
    return spellings


def _vm_limit(options: argparse.Namespace) -> VmLimit | None:
    """Return the limit on the VMs that the options select. None: the release is unknown, which the plan reports."""
    profile = PROFILES.get(options.profile or SizingPlan().profile)
    patterns = options.clusters

    def is_chosen(cluster: str) -> bool:
        return any(_matches(cluster, pattern) for pattern in patterns or ())

    if profile is None:
        return None
    return VmLimit(profile, is_chosen if patterns else None, with_off=options.include_off)


def _matches(name: str, pattern: str) -> bool:
    return name.casefold() == pattern.casefold() or fnmatchcase(name.casefold(), pattern.casefold())


def _how_to_answer(question: TableQuestion) -> str:
    return f'--answer "{question.subject}={"|".join(question.options)}"'


def _plan(options: argparse.Namespace, listed: ListedInventory) -> SizingPlan:
    default = SizingPlan()
    return SizingPlan(
        cluster=options.cluster_name or default.cluster,
        profile=options.profile or default.profile,
        clusters=_clusters(options.clusters, listed),
        with_off=options.include_off,
        with_templates=options.include_templates,
        new_nodes=_new_nodes(options, listed),
        storage_bytes=0 if options.storage is None or _is_direct(options) else parse_bytes(options.storage),
        pool=_pool(options),
        vcpus_per_core=default.vcpus_per_core if options.vcpus_per_core is None else options.vcpus_per_core,
        growth_percent=options.growth,
        growth_years=options.years,
        host_reserve_bytes=None if options.host_reserve is None else parse_bytes(options.host_reserve),
    )


def _new_nodes(options: argparse.Namespace, listed: ListedInventory) -> NewNodes | None:
    """Return the nodes to buy. None: the table has hosts, and no option describes others."""
    given = (options.node_count, options.processor, options.sockets, options.memory)
    if listed.hosts and all(value is None for value in given):
        return None
    usual = NewNodes()
    return NewNodes(
        _parse_integer("--nodes", options.node_count, usual.count),
        options.processor or usual.processor,
        _parse_integer("--sockets", options.sockets, usual.sockets),
        usual.memory_bytes if options.memory is None else parse_bytes(options.memory),
    )


def _is_direct(options: argparse.Namespace) -> bool:
    return str(options.storage).strip().lower() == "direct"


def _pool(options: argparse.Namespace) -> NewPool | None:
    """Return the planned pool. Each of its options implies `--storage direct`."""
    given = (options.drives, options.drive_size, options.resiliency)
    if not _is_direct(options) and not options.no_reserve and all(value is None for value in given):
        return None
    usual = NewPool()
    kinds = {kind.value.replace("-", " "): kind for kind in POOL_RESILIENCIES}
    resiliency = kinds.get(str(options.resiliency).strip().lower().replace("-", " "))
    if options.resiliency is not None and resiliency is None:
        known = ", ".join(kind.value for kind in POOL_RESILIENCIES)
        raise ValueError(f"--resiliency: '{options.resiliency[:60]}' isn't valid. Use one of: {known}")
    return NewPool(
        _parse_integer("--drives", options.drives, usual.drives),
        usual.drive_bytes if options.drive_size is None else parse_drive_bytes(options.drive_size),
        resiliency,
        keeps_reserve=not options.no_reserve,
    )


def _clusters(patterns: Sequence[str] | None, listed: ListedInventory) -> tuple[str, ...] | None:
    """Return the clusters in the table that match a pattern, ignoring case."""
    if patterns is None:
        return None
    clusters = []
    for pattern in patterns:
        matching = [name for name in listed.clusters if _matches(name, pattern)]
        if not matching:
            available = ", ".join(name or "''" for name in listed.clusters[:10])
            raise ValueError(f"The cluster '{pattern[:60]}' wasn't found in {listed.source}. Available: {available}.")
        clusters += matching
    return tuple(clusters)


def _parse_integer(option: str, text: str | None, default: int) -> int:
    if text is None:
        return default
    if not text.isdecimal() or len(text) > 9:
        raise ValueError(f"{option}: '{text[:60]}' isn't a whole number")
    return int(text)


def summary_lines(plan: TablePlan) -> Iterator[str]:
    """Yield the totals and the largest VMs. They are printed first, because they reveal a misread table."""
    summary = summarize(plan.listed.vms)
    yield f"{plan.listed.source} lists {summary.totals}. The largest:"
    yield from (f"  {describe_vm(vm)}" for vm in summary.largest)
    if len(plan.listed.sheets) > 1:
        read = [f"{sheet.name} ({sheet.vms:,})" for sheet in plan.listed.sheets if sheet.is_read]
        yield f"VMs by sheet: {_name_list(read, _MAX_UNUSED)}. To select sheets, add --sheet NAME."


def sizing_lines(plan: TablePlan) -> Iterator[str]:
    """Return how the table was read, the verdict and the proposal."""
    yield from _column_lines(plan.listed.columns)
    for question in plan.listed.questions:
        how = _how_to_answer(question)
        if question in plan.sizing.questions:
            yield f"Question: {question.sentence} Assumed: {question.answer}. Use {how}."
        elif not question.is_answered and not question.decides:
            yield f"Assumed for '{question.subject}': {question.answer}. To change that, use {how}."
    if plan.left_out_off:
        yield f"VMs that are off aren't counted: {_name_list(plan.left_out_off)}. To count them, add --include-off."
    yield from _verdict_lines(plan.sizing, are_nodes_assumed=plan.are_nodes_assumed)
    if plan.sizing.overloads:
        yield plan.sizing.overloads[0].forecast
    if plan.sizing.processor_load is None:
        yield "Not checked: the load of processors, disks and networks."
    else:
        yield f"{plan.sizing.processor_load.sentence} Not checked: the load of disks and networks."
    yield _proposal_sentence(plan)


def _column_lines(columns: Sequence[ColumnUse]) -> Iterator[str]:
    sheets = list(dict.fromkeys(column.sheet for column in columns if column.heading))
    for sheet in sheets:
        sheet_columns = [column for column in columns if column.sheet == sheet]
        sheet_suffix = f" of {sheet}" if len(sheets) > 1 else ""
        used = [_column_text(column) for column in sheet_columns if column.used_as]
        yield f"Columns{sheet_suffix} used: {', '.join(used) or 'none'}."
        if unused := [column.heading for column in sheet_columns if not column.used_as]:
            yield f"Columns{sheet_suffix} not used: {_name_list(unused, _MAX_UNUSED)}."
    if unread := [column.sheet for column in columns if not column.heading]:
        yield f"Sheets not used: {_name_list(unread, _MAX_UNUSED)}."
    uses = {column.used_as for column in columns}
    if "" in uses and uses - {"", "used"}:
        yield "To use another column, add --column FIELD=HEADING."


def _column_text(column: ColumnUse) -> str:
    if column.used_as == "used":
        return column.heading
    return f"{column.heading} ({column.used_as})"


def _hardware(proposal: Proposal) -> str:
    node = proposal.node
    processors = f"{node.processor.sockets} x {node.processor.model}"
    return f"{node.cores} cores ({processors}) and {format_bytes(node.memory_bytes)} of memory each"


def _proposal_sentence(plan: TablePlan) -> str:
    proposal = plan.proposal
    if proposal.too_large:
        return (
            f"Proposal: larger nodes. Too large for nodes with {_hardware(proposal)}: {_name_list(proposal.too_large)}."
        )
    if proposal.lacks_storage:
        return "Proposal: more or larger drives, or another resiliency. No pool with these drives holds the disks."
    if proposal.count is None:
        return f"Proposal: larger nodes, or several clusters. No cluster of nodes with {_hardware(proposal)} is enough."
    caveats = ""
    if plan.sizing.unknown:
        caveats = " This is based on memory sizes that aren't known."
    elif plan.sizing.question_on("n_minus_1"):
        caveats = " This is based on assumed answers."
    nodes = f"{proposal.count} nodes with {_hardware(proposal)}"
    if proposal.pool is not None:
        if plan.sizing.without_disks:
            caveats += " Not all disk sizes are known."
        return f"Proposal: {nodes} are the fewest with N-1 capacity and a pool that holds the disks.{caveats}"
    if not plan.sizing.fits_storage:
        caveats += " They also need more storage."
    return f"Proposal: {nodes} are the fewest with N-1 capacity.{caveats}"


def _verdict_lines(sizing: Sizing, *, are_nodes_assumed: bool) -> Iterator[str]:
    if sizing.homeless:
        yield f"The VMs don't fit. No node has room for {_vm_names(sizing, sizing.homeless)}."
        if sizing.lacks_memory:
            needed, available = format_compared_bytes(sizing.needed_memory_bytes, sizing.memory_bytes)
            yield f"They need {needed} of memory, and the nodes provide {available} for VMs."
        elif sizing.lacks_processors:
            limit = f"{sizing.most_vcpus:,.0f}"
            yield f"They have {sizing.vcpus:,} virtual processors, and --vcpus-per-core allows {limit}."
    if sizing.pool is not None:
        yield f"Storage Spaces Direct: {sizing.pool.description}"
    if sizing.storage_doubt:
        yield f"Enough storage: unknown. It wasn't checked, because {sizing.storage_doubt}."
    else:
        yield f"Enough storage: {sizing.enough_storage}. {sizing.storage_sentence}"
    yield from _n_minus_1_lines(sizing, are_nodes_assumed=are_nodes_assumed)


def _n_minus_1_lines(sizing: Sizing, *, are_nodes_assumed: bool) -> Iterator[str]:
    if len(sizing.nodes) < 2:
        yield "N-1 capacity: no. There is no other node that could host the VMs."
    elif sizing.losses:
        yield "N-1 capacity: no. If one of these nodes fails, the others can't host all of its VMs:"
        yield from (f"  {sizing.nodes[loss.node].name}: {_vm_names(sizing, loss.vms)}" for loss in sizing.losses)
    elif sizing.is_too_busy and not sizing.homeless:
        yield "N-1 capacity: no. If a node fails, the processors of the others can't carry the measured load."
    elif sizing.n_minus_1 == "no":
        yield "N-1 capacity: no. The VMs don't fit even without a failure."
    elif not sizing.unknown and (question := sizing.question_on("n_minus_1")):
        yield f"N-1 capacity: unknown. It depends on the answer about '{question.subject}'."
    elif sizing.n_minus_1 == "unknown":
        yield f"N-1 capacity: unknown. The table doesn't list the memory of {_vm_names(sizing, sizing.unknown)}."
    else:
        answer = "yes. If any one node fails, the others can host all of its VMs."
        if are_nodes_assumed:
            answer = "yes for the assumed nodes, which aren't from the table."
        if not sizing.fits_storage:
            answer += " But the storage is too small."
        yield f"N-1 capacity: {answer}"


def _vm_names(sizing: Sizing, vms: Sequence[int]) -> str:
    return _name_list([sizing.vms[vm].name for vm in vms])


def _name_list(names: Sequence[str], limit: int = 5) -> str:
    return list_names(names, limit, commas_only=True)


def sizing_json(plan: TablePlan) -> dict[str, object]:
    """Return the keys that `--json` prints for the plan."""
    sizing = plan.sizing
    pool = sizing.pool
    return {
        "fits": sizing.fits,
        "survives_one": sizing.survives_one,
        "without_room": [sizing.vms[vm].name for vm in sizing.homeless],
        "losses": [
            {"node": sizing.nodes[loss.node].name, "without_room": [sizing.vms[vm].name for vm in loss.vms]}
            for loss in sizing.losses
        ],
        "storage_bytes": sizing.storage_bytes,
        "needed_storage_bytes": sizing.needed_storage_bytes,
        "memory_file_bytes": sizing.needed_memory_bytes,
        "used_storage_bytes": sizing.used_storage_bytes,
        "nodes_assumed": plan.are_nodes_assumed,
        "storage_assumed": sizing.is_storage_assumed,
        "used_storage_estimated": sizing.is_use_estimated,
        "enough_storage": sizing.enough_storage,
        "left_out_off": plan.left_out_off,
        "n_minus_1": sizing.n_minus_1,
        "unknown_memory": [sizing.vms[vm].name for vm in sizing.unknown],
        "proposed_nodes": plan.proposal.count,
        "columns": plan.listed.columns,
        "questions": [
            {key: value for key, value in asdict(question).items() if key != "vms"}
            for question in plan.listed.questions
        ],
        "open_questions": [question.subject for question in sizing.questions],
        "sheets": plan.listed.sheets,
        "totals": _totals_json(plan.listed),
        "host_reserve_bytes": [node.reserve_bytes for node in sizing.nodes],
        "host_reserve_assumed": bool(sizing.reserve_assumption),
        "processor_load": sizing.processor_load,
        **({} if pool is None else {"pool": _pool_json(pool)}),
    }


def _totals_json(listed: ListedInventory) -> dict[str, object]:
    summary = summarize(listed.vms)
    largest = [
        {"name": vm.name, "vcpus": vm.vcpus, "memory_bytes": vm.memory_bytes, "disk_bytes": vm.disk_bytes}
        for vm in summary.largest
    ]
    return asdict(summary) | {"largest": largest}


def _pool_json(pool: PlannedPool) -> dict[str, object]:
    return {
        "drives": len(pool.record.drives),
        "drive_bytes": pool.record.drives[0].size_bytes,
        "resiliency": pool.resiliency.value,
        "raw_bytes": pool.raw_bytes,
        "reserve_bytes": pool.reserve_bytes,
        "usable_bytes": pool.usable_bytes,
    }
