"""A failover cluster in Python: try maintenance, failures and policies on it in a few lines.

>>> from hvgui import Lab
>>> lab = Lab.sample("medium-business-6", seed=7)
>>> move = lab.live_migrate("FILE01", to="HOST4")
>>> lab.run_until_idle()
>>> move.state
'succeeded'

A `Lab` holds a simulated cluster and its clock. Time passes only when you let it: with `run`, `run_until`,
`run_until_idle` or `step`. The same cluster, seed and requests always have the same outcome.

- **Make one**: `Lab.sample`, `Lab.new`, `Lab.open` (a lab file), `Lab.inventory` (your own cluster).
- **Ask for something**: methods such as `live_migrate`, `drain` and `crash`, or `ask` for everything that the window
  and scenarios can do. What takes time is a `LabTask`, or a `LabOperation` if it's about nodes or storage. What can't
  be done raises `RefusedError`.
- **Look at it**: `vms`, `nodes`, `volumes`, `pool`, `drives`, `events`, `tasks`, `figures`, `readings`.
  `incidents` tells which VMs were down, for how long, and why.
- **Check it**: `health` lists what to fix first. `try_fix`, `fix` and `accept_risk` take one of its findings.
  `capacity` says how many more VMs fit, and until when the cluster lasts.
- **Try things out**: `fork` makes an independent copy within milliseconds. `forecast`, `what_if`, `balance_plan`,
  `plan_maintenance` and `validate` answer questions and leave the lab as it is.
"""

from hvgui.simulation.errors import RefusedError, WrongArgumentError, WrongRequestError
from hvgui.simulation.figures import Figures
from hvgui.simulation.lab import Lab
from hvgui.simulation.operations import LabOperation
from hvgui.simulation.records import Records
from hvgui.simulation.tasks import LabTask
lazy from hvgui.simulation.capacity import LabCapacity
lazy from hvgui.simulation.health import LabHealth, LabHealthFinding
lazy from hvgui.simulation.incidents import LabIncident
lazy from hvgui.simulation.maintenance import LabMaintenancePlan

__all__ = [
    "Figures",
    "Lab",
    "LabCapacity",
    "LabHealth",
    "LabHealthFinding",
    "LabIncident",
    "LabMaintenancePlan",
    "LabOperation",
    "LabTask",
    "Records",
    "RefusedError",
    "WrongArgumentError",
    "WrongRequestError",
]
